// SPDX-License-Identifier: Apache-2.0
#include "server/registry/avro/parser.h"

#include <algorithm>
#include <span>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "server/registry/avro/logical_types.h"
#include "server/registry/avro/values.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::avro {
namespace {

// The budget bounds memory, too: a step stands for a few dozen bytes at most.
constexpr std::size_t kStepsPerNode = 10;
constexpr std::size_t kTextBytesPerStep = 16;

constexpr std::string_view kTypeAttributes[] = {
    "type", "name", "namespace", "doc", "aliases", "fields", "symbols", "items", "values", "size"};
constexpr std::string_view kFieldAttributes[] = {"name",    "type",  "doc",
                                                 "default", "order", "aliases"};

std::string Quoted(std::string_view text) { return "'" + std::string(Utf8Prefix(text, 200)) + "'"; }

std::optional<std::string> TextAttribute(const Json& json, std::string_view key) {
  const Json* value = json.Find(key);
  return value != nullptr && value->is_string() ? std::optional(value->text()) : std::nullopt;
}

Json PropertiesOf(const Json& json, std::span<const std::string_view> reserved) {
  Json properties = Json::Object();
  for (const JsonMember& member : json.members()) {
    if (std::ranges::count(reserved, member.key) == 0) properties.members().push_back(member);
  }
  return properties;
}

bool IsIdentifier(std::string_view name) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return !name.empty() && !is_digit(name.front()) && std::ranges::all_of(name, [&](char c) {
    return is_digit(c) || c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  });
}

bool EqualInAnyOrder(Json a, Json b) {
  a.SortKeys();
  b.SortKeys();
  return a == b;
}

bool SameDefinition(const Type& a, const Type& b);

// Named types are compared where they are defined.
bool SameType(const Type* a, const Type* b) {
  return a == b || (a->name == b->name && (!a->name.empty() || SameDefinition(*a, *b)));
}

bool SameField(const Field& a, const Field& b) {
  return a.name == b.name && a.order == b.order && SameType(a.type, b.type) &&
         a.default_value.has_value() == b.default_value.has_value() &&
         (!a.default_value || EqualInAnyOrder(*a.default_value, *b.default_value)) &&
         EqualInAnyOrder(a.properties, b.properties);
}

// As in Java, docs, aliases and an enum's default do not count.
bool SameDefinition(const Type& a, const Type& b) {
  return a.kind == b.kind && a.size == b.size && a.symbols == b.symbols &&
         EqualInAnyOrder(a.properties, b.properties) && SameType(a.element, b.element) &&
         std::ranges::equal(a.branches, b.branches, SameType) &&
         std::ranges::equal(a.fields, b.fields, SameField);
}

// Adds one text after another to a graph. `space` is always the enclosing namespace.
class Parser {
 public:
  enum class Validation { kStructure, kNamesAndDefaults };

  explicit Parser(TypeGraph& graph) : graph_(graph) {}

  Result<const Type*> ParseText(std::string_view text, Validation validation) {
    strict_ = validation == Validation::kNamesAndDefaults;
    if (text.size() > kSchemaBytesMax || !budget_.Spend(text.size() / kTextBytesPerStep))
      return TooLarge();
    GNEISS_ASSIGN_OR_RETURN(Json json, ParseJson(text, {.comments = true}));
    CanonicalizeNumbers(json, budget_);
    const std::size_t first = graph_.types.size();
    GNEISS_ASSIGN_OR_RETURN(const Type* root, ParseType(json, ""));
    if (!undefined_.empty()) return Invalid("undefined type " + Quoted(undefined_.begin()->first));
    for (std::size_t i = first; strict_ && i < graph_.types.size(); ++i) {
      GNEISS_RETURN_IF_ERROR(CheckDefaults(graph_.types[i]));
    }
    return root;
  }

 private:
  std::unexpected<Error> Invalid(std::string problem) const {
    if (!field_.empty()) problem += " in field " + Quoted(field_);
    return Fail(Errc::kInvalidArgument, std::move(problem));
  }

  static std::unexpected<Error> TooLarge() {
    return Fail(Errc::kInvalidArgument,
                "the schema and its references are too large or too deeply nested");
  }

  Type& Add(Kind kind) {
    budget_.Spend(kStepsPerNode);
    Type& type = graph_.types.emplace_back();
    type.kind = kind;
    type.properties = Json::Object();
    return type;
  }

  Status CheckLength(std::string_view name) {
    if (!budget_.Spend(name.size() / kTextBytesPerStep)) return TooLarge();
    if (name.size() <= kNameBytesMax) return {};
    return Invalid("the name " + Quoted(name) + " is longer than " + std::to_string(kNameBytesMax) +
                   " bytes");
  }

  Status CheckIdentifier(std::string_view name) {
    if (!strict_ || IsIdentifier(name)) return CheckLength(name);
    return Invalid("the name " + Quoted(name) + " does not match [A-Za-z_][A-Za-z0-9_]*");
  }

  Result<std::string> FullName(const std::string& name, std::string_view space) {
    std::string full = space.empty() || name.contains('.') ? name : std::string(space) + "." + name;
    GNEISS_RETURN_IF_ERROR(CheckLength(full));
    return full;
  }

  Status AddPosition(std::string_view what, std::string_view key, Type& type) const {
    if (type.positions.emplace(key, type.positions.size()).second) return {};
    return Invalid("duplicate " + std::string(what) + " " + Quoted(key));
  }

  Result<const Json*> ArrayAttribute(const Json& json, std::string_view key) const {
    const Json* value = json.Find(key);
    if (value == nullptr || !value->is_array()) return Invalid(Quoted(key) + " must be an array");
    return value;
  }

  Result<const Type*> ParseType(const Json& json, std::string_view space) {
    const WorkBudget::Level level(budget_);
    if (budget_.exceeded()) return TooLarge();
    if (json.is_string()) return Resolve(json.text(), space);
    if (json.is_array()) return ParseUnion(json, space);
    const std::optional<std::string> keyword = TextAttribute(json, "type");
    if (!keyword) return Invalid("expected a name, a union or an object whose 'type' is a string");
    const std::optional<Kind> kind = ParseKind(*keyword == "error" ? "record" : *keyword);
    if (!kind || kind == Kind::kUnion) return Resolve(*keyword, space);

    Type& type = Add(*kind);
    type.is_error = *keyword == "error";
    type.properties = PropertiesOf(json, kTypeAttributes);
    if (IsPrimitive(*kind)) return &type;
    if (IsNamed(*kind)) return ParseNamed(json, space, type);
    const Json* element = json.Find(ElementKey(*kind));
    if (element == nullptr) return Invalid(*keyword + " without " + Quoted(ElementKey(*kind)));
    GNEISS_ASSIGN_OR_RETURN(type.element, ParseType(*element, space));
    return &type;
  }

  // A name that is not defined yet gets a placeholder, which Define() fills.
  Result<const Type*> Resolve(const std::string& name, std::string_view space) {
    if (const std::optional<Kind> kind = ParseKind(name); kind && IsPrimitive(*kind)) {
      Type*& primitive = defined_[name];
      if (primitive == nullptr) primitive = &Add(*kind);
      return primitive;
    }
    GNEISS_ASSIGN_OR_RETURN(const std::string full, FullName(name, space));
    auto found = defined_.find(full);
    if (found == defined_.end()) found = defined_.find(name);
    if (found != defined_.end()) return found->second;
    Type*& placeholder = undefined_[full];
    if (placeholder == nullptr) {
      placeholder = &Add(Kind::kRecord);
      placeholder->name = full;
    }
    return placeholder;
  }

  Result<const Type*> Define(Type& type) {
    Type*& definition = defined_[type.name];
    if (definition != nullptr) {
      if (SameDefinition(*definition, type)) return &type;
      return Invalid("a different second definition of " + Quoted(type.name));
    }
    definition = &type;
    if (const auto placeholder = undefined_.extract(type.name)) {
      definition = placeholder.mapped();
      std::swap(*definition, type);
    }
    return definition;
  }

  Result<const Type*> ParseUnion(const Json& json, std::string_view space) {
    Type& type = Add(Kind::kUnion);
    for (const Json& item : json.items()) {
      if (item.is_array()) return Invalid("a union directly inside a union");
      GNEISS_ASSIGN_OR_RETURN(const Type* branch, ParseType(item, space));
      GNEISS_RETURN_IF_ERROR(AddPosition("union branch", branch->label(), type));
      type.branches.push_back(branch);
    }
    return &type;
  }

  Result<const Type*> ParseNamed(const Json& json, std::string_view space, Type& type) {
    GNEISS_RETURN_IF_ERROR(ParseName(json, space, type));
    type.doc = TextAttribute(json, "doc");
    GNEISS_ASSIGN_OR_RETURN(type.aliases, ParseAliases(json, NamespaceOf(type.name)));
    for (const std::string& alias : type.aliases) {
      GNEISS_RETURN_IF_ERROR(CheckIdentifier(SimpleName(alias)));
    }
    if (type.kind == Kind::kRecord) GNEISS_RETURN_IF_ERROR(ParseFields(json, type));
    if (type.kind == Kind::kEnum) GNEISS_RETURN_IF_ERROR(ParseSymbols(json, type));
    if (type.kind == Kind::kFixed) GNEISS_RETURN_IF_ERROR(ParseSize(json, type));
    return Define(type);
  }

  Status ParseName(const Json& json, std::string_view space, Type& type) {
    const std::string name = TextAttribute(json, "name").value_or("");
    if (SimpleName(name).empty())
      return Invalid(std::string(KindName(type.kind)) + " without a name");
    GNEISS_ASSIGN_OR_RETURN(
        type.name, FullName(name, TextAttribute(json, "namespace").value_or(std::string(space))));
    if (type.name.rfind('.') == 0) type.name.erase(0, 1);
    for (const std::string_view part : Split(type.name, '.')) {
      GNEISS_RETURN_IF_ERROR(CheckIdentifier(part));
    }
    if (const std::optional<Kind> kind = ParseKind(type.name); kind && IsPrimitive(*kind)) {
      return Invalid("a definition of the primitive type " + Quoted(type.name));
    }
    return {};
  }

  Result<std::vector<std::string>> ParseAliases(const Json& json, std::string_view space) {
    std::vector<std::string> aliases;
    if (json.Find("aliases") == nullptr) return aliases;
    GNEISS_ASSIGN_OR_RETURN(const Json* list, ArrayAttribute(json, "aliases"));
    std::set<std::string> seen;
    for (const Json& item : list->items()) {
      if (!item.is_string()) return Invalid("an alias must be a string");
      GNEISS_ASSIGN_OR_RETURN(std::string alias, FullName(item.text(), space));
      if (seen.insert(alias).second) aliases.push_back(std::move(alias));
    }
    return aliases;
  }

  Status ParseSize(const Json& json, Type& type) const {
    const Json* attribute = json.Find("size");
    const auto size = attribute != nullptr ? JsonToInteger(*attribute, Kind::kInt) : std::nullopt;
    if (!size || *size < 0) return Invalid(Quoted(type.name) + " has no valid 'size'");
    type.size = static_cast<std::size_t>(*size);
    return {};
  }

  Status ParseSymbols(const Json& json, Type& type) {
    GNEISS_ASSIGN_OR_RETURN(const Json* list, ArrayAttribute(json, "symbols"));
    for (const Json& symbol : list->items()) {
      if (!symbol.is_string()) return Invalid("a symbol must be a string");
      GNEISS_RETURN_IF_ERROR(CheckIdentifier(symbol.text()));
      GNEISS_RETURN_IF_ERROR(AddPosition("symbol", symbol.text(), type));
      type.symbols.push_back(symbol.text());
    }
    std::erase_if(type.properties.members(),
                  [](const JsonMember& member) { return member.key == "default"; });
    type.default_symbol = TextAttribute(json, "default");
    if (!type.default_symbol || type.Find(*type.default_symbol)) return {};
    return Invalid("the default " + Quoted(*type.default_symbol) + " is not a symbol of " +
                   Quoted(type.name));
  }

  Status ParseFields(const Json& json, Type& record) {
    GNEISS_ASSIGN_OR_RETURN(const Json* list, ArrayAttribute(json, "fields"));
    for (const Json& item : list->items()) {
      const Json* name = item.Find("name");
      if (name == nullptr || !name->is_string())
        return Invalid("a field of " + Quoted(record.name) + " has no name");
      budget_.Spend(kStepsPerNode);
      Field& field = record.fields.emplace_back();
      field.name = name->text();
      GNEISS_RETURN_IF_ERROR(CheckIdentifier(field.name));
      GNEISS_RETURN_IF_ERROR(AddPosition("field", field.name, record));
      const std::string_view outer = std::exchange(field_, name->text());
      GNEISS_RETURN_IF_ERROR(ParseField(item, NamespaceOf(record.name), field));
      field_ = outer;
    }
    return {};
  }

  Status ParseField(const Json& json, std::string_view space, Field& field) {
    const Json* type = json.Find("type");
    if (type == nullptr) return Invalid("no 'type'");
    GNEISS_ASSIGN_OR_RETURN(field.type, ParseType(*type, space));
    GNEISS_ASSIGN_OR_RETURN(field.aliases, ParseAliases(json, ""));
    field.doc = TextAttribute(json, "doc");
    field.properties = PropertiesOf(json, kFieldAttributes);
    if (const Json* order = json.Find("order")) {
      field.order = LowerCase(order->text());
      if (field.order == "ascending") {
        field.order.clear();
      } else if (field.order != "descending" && field.order != "ignore") {
        return Invalid("'order' must be ascending, descending or ignore");
      }
    }
    if (const Json* value = json.Find("default")) field.default_value = *value;
    if (HasQuotedNumber(field)) {
      const std::optional<double> number = JsonToDouble(*field.default_value);
      if (!number) return Invalid("the default is not a number");
      field.default_value = DoubleToJson(*number);
    }
    return {};
  }

  static bool HasQuotedNumber(const Field& field) {
    return IsFloatingPoint(field.type->kind) && field.default_value &&
           field.default_value->is_string();
  }

  Status CheckDefaults(const Type& record) {
    for (const Field& field : record.fields) {
      if (!field.default_value || HasQuotedNumber(field)) continue;
      if (IsValidDefault(*field.type, *field.default_value, budget_)) continue;
      if (budget_.exceeded()) return TooLarge();
      return Invalid("the default " + Quoted(WriteJson(*field.default_value)) + " of field " +
                     Quoted(field.name) + " does not match its type, " +
                     std::string(field.type->label()));
    }
    return {};
  }

  TypeGraph& graph_;
  WorkBudget budget_;
  bool strict_ = false;
  std::string_view field_;  // the innermost field being parsed, for errors
  std::map<std::string, Type*> defined_;
  std::map<std::string, Type*> undefined_;
};

}  // namespace

Result<std::unique_ptr<const TypeGraph>> ParseTypes(const SchemaSource& source) {
  using enum Parser::Validation;
  auto graph = std::make_unique<TypeGraph>();
  Parser parser(*graph);
  for (const ResolvedReference& reference : source.references) {
    const Result<const Type*> type = parser.ParseText(reference.text, kStructure);
    if (!type)
      return Fail(type.error().code,
                  "reference " + Quoted(reference.name) + ": " + type.error().detail);
    if (IsNamed((*type)->kind)) graph->referenced_names.insert((*type)->name);
  }
  GNEISS_ASSIGN_OR_RETURN(
      graph->root, parser.ParseText(source.text, source.stored ? kStructure : kNamesAndDefaults));
  for (Type& type : graph->types) type.logical = FindLogicalType(type);
  return graph;
}

}  // namespace gneiss::registry::avro
