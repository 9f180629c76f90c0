// SPDX-License-Identifier: Apache-2.0
#include "server/registry/avro/printer.h"

#include <algorithm>
#include <utility>

#include "server/registry/avro/values.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::avro {
namespace {

// The normalized form puts the properties of a valid logical type before the sorted others.
std::vector<std::string_view> LogicalTypeKeys(const Type& type) {
  if (!type.logical) return {};
  std::vector<std::string_view> keys{"logicalType"};
  if (type.logical->precision != 0) keys.emplace_back("precision");
  if (type.logical->scale != 0) keys.emplace_back("scale");
  return keys;
}

// Writes the numbers of a default in their type: 1 becomes 1.0 for a double. A union counts as its
// first branch.
void NormalizeDefault(const Type& declared, Json& value) {
  const Type& type = declared.branches.empty() ? declared : *declared.branches.front();
  if (const std::optional<double> number = value.AsDouble(); number && IsFloatingPoint(type.kind)) {
    Json typed = type.kind == Kind::kFloat ? FloatToJson(static_cast<float>(*number))
                                           : DoubleToJson(*number);
    if (typed.is_number()) value = std::move(typed);
  } else if (type.kind == Kind::kArray) {
    for (Json& item : value.items()) NormalizeDefault(*type.element, item);
  } else if (type.kind == Kind::kMap) {
    for (JsonMember& member : value.members()) NormalizeDefault(*type.element, member.value);
  } else if (type.kind == Kind::kRecord) {
    for (JsonMember& member : value.members()) {
      if (const auto at = type.Find(member.key))
        NormalizeDefault(*type.fields[*at].type, member.value);
    }
  }
}

std::string_view RelativeName(std::string_view full_name, std::string_view space) {
  const std::string_view name = SimpleName(full_name);
  const std::string_view own_space = NamespaceOf(full_name);
  return own_space.empty() || (own_space == space && !ParseKind(name)) ? name : full_name;
}

class Printer {
 public:
  Printer(const TypeGraph& graph, Form form) : form_(form) {
    if (form != Form::kResolved) known_ = graph.referenced_names;
  }

  Result<std::string> Print(const Type& root) {
    PrintType(root, "");
    if (budget_.exceeded()) return Fail(Errc::kInvalidArgument, "the types are too deeply nested");
    return std::move(out_);
  }

 private:
  bool normalizes() const { return form_ == Form::kNormalized; }
  bool sorts() const { return normalizes() || form_ == Form::kUnordered; }

  void Separate() {
    if (out_.back() != '{' && out_.back() != '[') out_ += ',';
  }

  void Key(std::string_view key) {
    Separate();
    AppendJsonString(key, out_);
    out_ += ':';
  }

  void Text(std::string_view key, std::string_view text) {
    Key(key);
    AppendJsonString(text, out_);
  }

  template <class Item, class PrintItem>
  void List(const std::vector<Item>& items, PrintItem print) {
    out_ += '[';
    for (const Item& item : items) {
      Separate();
      print(item);
    }
    out_ += ']';
  }

  void PrintType(const Type& type, std::string_view space) {
    const WorkBudget::Level level(budget_);
    if (budget_.exceeded()) return;
    if (type.kind == Kind::kUnion) {
      List(type.branches, [&](const Type* branch) { PrintType(*branch, space); });
    } else if (IsPrimitive(type.kind) && type.properties.members().empty()) {
      AppendJsonString(KindName(type.kind), out_);
    } else if (IsNamed(type.kind) && !known_.insert(type.name).second) {
      AppendJsonString(RelativeName(type.name, space), out_);
    } else {
      PrintObject(type, space);
    }
  }

  void PrintObject(const Type& type, std::string_view space) {
    out_ += '{';
    Text("type", type.is_error && !normalizes() ? "error" : KindName(type.kind));
    if (IsNamed(type.kind)) PrintDefinition(type, space);
    if (type.element != nullptr) {
      Key(ElementKey(type.kind));
      PrintType(*type.element, space);
    }
    PrintProperties(type.properties,
                    normalizes() ? LogicalTypeKeys(type) : std::vector<std::string_view>());
    PrintAliases(type.aliases, NamespaceOf(type.name));
    out_ += '}';
  }

  void PrintDefinition(const Type& type, std::string_view enclosing) {
    const std::string_view space = NamespaceOf(type.name);
    Text("name", SimpleName(type.name));
    if (space != enclosing) Text("namespace", space);
    if (type.doc && !(normalizes() && type.doc->empty())) Text("doc", *type.doc);
    if (type.kind == Kind::kRecord) {
      Key("fields");
      List(type.fields, [&](const Field& field) { PrintField(field, space); });
    } else if (type.kind == Kind::kEnum) {
      Key("symbols");
      List(type.symbols, [&](const std::string& symbol) { AppendJsonString(symbol, out_); });
      if (type.default_symbol) Text("default", *type.default_symbol);
    } else {
      Key("size");
      out_ += std::to_string(type.size);
    }
  }

  void PrintField(const Field& field, std::string_view space) {
    out_ += '{';
    Text("name", field.name);
    Key("type");
    PrintType(*field.type, space);
    if (field.doc) Text("doc", *field.doc);
    if (field.default_value) {
      Json value = *field.default_value;
      if (normalizes()) NormalizeDefault(*field.type, value);
      if (sorts()) value.SortKeys();
      Key("default");
      AppendJson(value, out_);
    }
    if (!field.order.empty()) Text("order", field.order);
    PrintAliases(field.aliases, std::nullopt);
    PrintProperties(field.properties, {});
    out_ += '}';
  }

  // A field's aliases have no namespace.
  void PrintAliases(std::vector<std::string> aliases, std::optional<std::string_view> space) {
    if (aliases.empty()) return;
    if (sorts()) std::ranges::sort(aliases);
    Key("aliases");
    List(aliases, [&](std::string_view alias) {
      AppendJsonString(space ? RelativeName(alias, *space) : alias, out_);
    });
  }

  void PrintProperties(Json properties, const std::vector<std::string_view>& leading) {
    if (sorts()) properties.SortKeys();
    for (const std::string_view key : leading) {
      Key(key);
      AppendJson(*properties.Find(key), out_);
    }
    for (const JsonMember& member : properties.members()) {
      if (std::ranges::count(leading, member.key) != 0) continue;
      Key(member.key);
      AppendJson(member.value, out_);
    }
  }

  Form form_;
  std::set<std::string_view> known_;
  WorkBudget budget_;
  std::string out_;
};

}  // namespace

Result<std::string> PrintSchema(const TypeGraph& graph, Form form) {
  return Printer(graph, form).Print(*graph.root);
}

}  // namespace gneiss::registry::avro
