// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/loader.h"

#include <span>

#include "server/base/text.h"
#include "server/registry/json_schema/keywords.h"
#include "server/registry/json_schema/ref_resolver.h"

namespace gneiss::registry::json_schema {
namespace {

constexpr std::size_t kStepsPerNode = 20;  // at most 100,000 nodes

std::string SortedText(Json value) {
  value.SortKeys();
  return WriteJson(value);
}

std::size_t TextSteps(std::string_view text) { return 1 + text.size() / kBytesPerStep; }

// Returns `text`, which a comparison of `node` will have to read.
std::string Charged(std::string text, Node& node) {
  node.steps += TextSteps(text);
  return text;
}

TextSet ChargedNames(const Json& array, Node& node) {
  TextSet names;
  for (const Json& name : array.items()) names.insert(Charged(name.text(), node));
  return names;
}

// Recursion follows the nesting of the text only: the targets of $refs are loaded afterwards.
class Loader {
 public:
  Loader(Draft draft, RefResolver& resolver, WorkBudget& budget)
      : draft_(draft), resolver_(resolver), budget_(budget) {}

  Graph Run(const Json& document) {
    graph_.root = Load(document);
    while (!unresolved_.empty()) {
      Node* ref = unresolved_.back();
      unresolved_.pop_back();
      Resolve(*ref);
    }
    for (const std::unique_ptr<Node>& node : graph_.nodes) {
      if (node->kind == Kind::kRef) SkipRefChain(*node);
    }
    return std::move(graph_);
  }

  const std::string& first_error() const { return first_error_; }

 private:
  bool modern() const { return draft_ >= Draft::k2019; }

  void Refuse(std::string_view subject, std::string_view rule, const Json& value) {
    if (!first_error_.empty()) return;
    first_error_ = std::string(subject) + " must be " + std::string(rule) + ", but is " +
                   server::Quotable(WriteJson(value));
    if (!property_.empty()) first_error_ += " (in '" + server::Quotable(property_) + "')";
  }

  // Null if the keyword is absent, invalid or not of this draft.
  const Json* Get(const Json& schema, std::string_view name) const {
    const Json* value = schema.Find(name);
    const Keyword* keyword = value ? FindKeyword(name, draft_) : nullptr;
    return keyword && keyword->shape.accepts(*value) ? value : nullptr;
  }

  Node& NewNode(Kind kind, const Json& schema) {
    budget_.Spend(kStepsPerNode);
    Node& node = *graph_.nodes.emplace_back(std::make_unique<Node>());
    node.kind = kind;
    sources_[&node] = &schema;
    return node;
  }

  const Node* Load(const Json& schema) {
    if (budget_.exceeded() && !graph_.nodes.empty()) return graph_.nodes.front().get();
    const Node*& loaded = loaded_[&schema];
    if (loaded) return loaded;
    if (!schema.is_object() && !schema.is_bool())
      Refuse("a schema", "an object, true or false", schema);
    const std::vector<Node*> parts = LoadParts(schema);
    Node& node = parts.size() == 1 ? *parts[0] : NewNode(Kind::kEmpty, schema);
    if (parts.size() > 1) {
      node.kind = Kind::kAllOf;
      node.implicit = true;
      node.members.assign(parts.begin(), parts.end());
    }
    if (schema.is_bool() && !schema.is_true()) node.kind = Kind::kFalse;
    node.has_default = schema.Find("default") != nullptr;
    const Json* connect_type = schema.Find("connect.type");
    node.connect_bytes = connect_type && connect_type->text() == "bytes";
    for (const char* keyword : {"$defs", "definitions"}) LoadNamed(Get(schema, keyword), node);
    return loaded = &node;
  }

  const Node* LoadKeyword(const Json& schema, std::string_view name) {
    const Json* value = Get(schema, name);
    return value ? Load(*value) : nullptr;
  }

  NodesByName LoadNamed(const Json* schemas, Node& parent) {
    NodesByName nodes;
    if (!schemas) return nodes;
    const std::string_view enclosing = property_;
    for (const JsonMember& member : schemas->members()) {
      property_ = member.key;
      nodes[Charged(member.key, parent)] = Load(member.value);
    }
    property_ = enclosing;
    return nodes;
  }

  bool IsVacuous(std::string_view keyword, const Json& value) const {
    return modern() && (keyword == "properties" || keyword == "patternProperties") &&
           value.members().empty();
  }

  std::set<Kind> CheckKeywords(const Json& schema) {
    std::set<Kind> kinds;
    for (const auto& [name, value] : schema.members()) {
      const Keyword* keyword = FindKeyword(name, draft_);
      if (!keyword) continue;
      if (!keyword->shape.accepts(value)) {
        Refuse("'" + name + "'", keyword->shape.description, value);
      } else if (keyword->kind != Kind::kEmpty && !IsVacuous(name, value)) {
        kinds.insert(keyword->kind);
      }
    }
    return kinds;
  }

  // One node for the type, and one for each other kind of which the schema has keywords.
  std::vector<Node*> LoadParts(const Json& schema) {
    if (!modern() && Get(schema, "$ref")) return {&LoadPart(Kind::kRef, schema)};
    std::set<Kind> kinds = CheckKeywords(schema);
    std::vector<Node*> parts;
    const auto load_type = [&](const Json& name) {
      Node& node = LoadPart(*KindOfType(name.text()), schema);
      node.integer = name.text() == "integer";
      kinds.erase(node.kind);
      return &node;
    };
    if (const Json* type = Get(schema, "type")) {
      parts.push_back(type->is_array() ? &NewNode(Kind::kAnyOf, schema) : load_type(*type));
      parts[0]->single = type->items().size() == 1;
      TextSet seen;
      for (const Json& name : type->items()) {
        if (seen.insert(name.text()).second) parts[0]->members.push_back(load_type(name));
      }
    }
    for (const Kind kind : kinds) parts.push_back(&LoadPart(kind, schema));
    return parts;
  }

  Node& LoadPart(Kind kind, const Json& schema) {
    Node& node = NewNode(kind, schema);
    LoadBounds(schema, node);
    switch (kind) {
      case Kind::kObject:
        LoadObject(schema, node);
        break;
      case Kind::kArray:
        LoadArray(schema, node);
        break;
      case Kind::kNot:
        node.inner = LoadKeyword(schema, "not");
        break;
      case Kind::kAllOf:
        LoadMembers(*schema.Find("allOf"), node);
        break;
      case Kind::kAnyOf:
        LoadMembers(*schema.Find("anyOf"), node);
        break;
      case Kind::kOneOf:
        LoadMembers(*schema.Find("oneOf"), node);
        break;
      case Kind::kRef:
        unresolved_.push_back(&node);
        break;
      case Kind::kOpaque:
        for (const char* name : {"if", "then", "else"}) LoadKeyword(schema, name);
        break;
      default:
        LoadScalar(schema, node);
    }
    return node;
  }

  void LoadScalar(const Json& schema, Node& node) const {
    if (node.kind == Kind::kString) {
      if (const Json* pattern = Get(schema, "pattern"))
        node.pattern = Charged(pattern->text(), node);
    } else if (node.kind == Kind::kNumber) {
      if (const Json* of = Get(schema, "multipleOf")) node.multiple_of = Charged(of->text(), node);
    } else if (node.kind == Kind::kConst) {
      node.values.insert(Charged(SortedText(*schema.Find("const")), node));
    } else if (node.kind == Kind::kEnum) {
      for (const Json& value : schema.Find("enum")->items()) {
        node.values.insert(Charged(SortedText(value), node));
      }
    }
  }

  void LoadBounds(const Json& schema, Node& node) const {
    for (const Bound& bound : kBounds) {
      if (bound.kind != node.kind) continue;
      if (modern() && bound.keyword.ends_with("Contains")) {
        if (!Get(schema, "contains")) continue;
        if (!bound.upper) node.bounds[&bound] = 1;
      }
      const Json* value = schema.Find(bound.keyword);
      if (value && value->is_number()) node.bounds[&bound] = *value->AsDouble();
    }
  }

  void LoadAdditional(const Json* additional, Node& node) {
    if (!additional) return;
    if (additional->is_bool()) {
      node.closed = !additional->is_true();
    } else {
      node.additional = Load(*additional);
    }
  }

  void LoadObject(const Json& schema, Node& node) {
    node.properties = LoadNamed(Get(schema, "properties"), node);
    node.pattern_properties = LoadNamed(Get(schema, "patternProperties"), node);
    LoadAdditional(Get(schema, "additionalProperties"), node);
    node.unevaluated = LoadKeyword(schema, "unevaluatedProperties");
    LoadKeyword(schema, "propertyNames");
    if (const Json* required = Get(schema, "required"))
      node.required = ChargedNames(*required, node);
    for (const char* keyword : {"dependencies", "dependentRequired", "dependentSchemas"}) {
      if (const Json* dependencies = Get(schema, keyword)) LoadDependencies(*dependencies, node);
    }
  }

  void LoadDependencies(const Json& dependencies, Node& node) {
    for (const auto& [name, value] : dependencies.members()) {
      if (!value.is_array()) {
        node.dependent_schemas[Charged(name, node)] = Load(value);
      } else if (!value.items().empty()) {
        node.dependent_required[Charged(name, node)] = ChargedNames(value, node);
      }
    }
  }

  void LoadArray(const Json& schema, Node& node) {
    const Json* items = Get(schema, "items");
    const bool items_are_tuple = items && items->is_array();
    if (const Json* tuple = items_are_tuple ? items : Get(schema, "prefixItems")) {
      for (const Json& item : tuple->items()) node.members.push_back(Load(item));
    }
    if (!modern() || items_are_tuple) LoadAdditional(Get(schema, "additionalItems"), node);
    if (items && !items_are_tuple) {
      if (modern() && (items->is_bool() || !node.members.empty())) {
        LoadAdditional(items, node);
      } else {
        node.inner = Load(*items);
        node.closed = false;
      }
    }
    node.unevaluated = LoadKeyword(schema, "unevaluatedItems");
    LoadKeyword(schema, "contains");
    const Json* unique = Get(schema, "uniqueItems");
    node.unique_items = unique && unique->is_true();
  }

  // Equal members count once. From draft 2019-09 on, Confluent's registry counts each part of a
  // member as a member, and its verdicts depend on that.
  void LoadMembers(const Json& schemas, Node& node) {
    TextSet seen;
    for (const Json& schema : schemas.items()) {
      const Node* const member = Load(schema);
      const bool split = modern() && member->implicit;
      for (const Node* part : split ? std::span(member->members) : std::span(&member, 1)) {
        if (budget_.exceeded()) return;
        node.single = seen.empty();
        if (seen.insert(Identity(*part)).second) node.members.push_back(part);
      }
    }
  }

  // The text of the keywords that made the node.
  std::string Identity(const Node& node) {
    const Json& schema = *sources_[&node];
    if (schema.is_bool()) return WriteJson(schema);
    const bool whole = loaded_[&schema] == &node;
    TextSet texts = {std::to_string(std::to_underlying(node.kind)), node.integer ? "integer" : ""};
    for (const auto& [name, value] : schema.members()) {
      const Keyword* keyword = FindKeyword(name, draft_);
      if (name == "type" ? node.combined() : whole || (keyword && keyword->kind == node.kind)) {
        texts.insert(name + ":" + WriteJson(value));
      }
    }
    std::string identity = Join(texts, ",");
    budget_.Spend(TextSteps(identity));
    return identity;
  }

  void Resolve(Node& node) {
    const Json& ref = *sources_[&node]->Find("$ref");
    if (const Json* target = resolver_.Resolve(ref)) {
      node.inner = Load(*target);
      return;
    }
    node.kind = Kind::kOpaque;
    if (!IsMetaSchemaUri(ref.text()))
      Refuse("'$ref'", "a part of the schema or of one of its references", ref);
  }

  void SkipRefChain(Node& node) {
    std::set<const Node*> passed = {&node};
    while (node.inner->kind == Kind::kRef) {
      if (!passed.insert(node.inner).second || !budget_.Spend()) {
        node.kind = Kind::kOpaque;
        return;
      }
      node.inner = node.inner->inner;
    }
  }

  const Draft draft_;
  RefResolver& resolver_;
  WorkBudget& budget_;
  Graph graph_;
  std::map<const Json*, const Node*> loaded_;
  std::map<const Node*, const Json*> sources_;
  std::vector<Node*> unresolved_;
  std::string_view property_;
  std::string first_error_;
};

}  // namespace

Result<Graph> LoadGraph(const Json& document, const SchemaSource& source) {
  const Draft draft = DraftOf(document);
  WorkBudget budget;
  RefResolver resolver(document, draft == Draft::k4 ? "id" : "$id", budget);
  std::vector<Json> references;
  references.reserve(source.references.size());  // the resolver points to them
  for (const ResolvedReference& reference : source.references) {
    Result<Json> parsed = ParseJson(reference.text);
    if (!parsed) {
      return Fail(Errc::kMalformed,
                  "reference '" + server::Quotable(reference.name) + "': " + parsed.error().detail);
    }
    resolver.AddReference(reference.name, references.emplace_back(std::move(*parsed)));
  }
  Loader loader(draft, resolver, budget);
  Graph graph = loader.Run(document);
  if (budget.exceeded()) {
    return Fail(Errc::kMalformed, "the schema is too complex: loading it takes more than " +
                                      std::to_string(kStepsMax) + " steps, " +
                                      std::to_string(kStepsPerNode) + " for each subschema");
  }
  if (!source.stored && !loader.first_error().empty())
    return Fail(Errc::kMalformed, loader.first_error());
  return graph;
}

}  // namespace gneiss::registry::json_schema
