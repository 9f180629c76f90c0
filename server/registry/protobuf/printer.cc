// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/printer.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "protocol/base/text.h"
#include "server/registry/protobuf/option_text.h"

namespace gneiss::registry::protobuf {
namespace {

// A blank line goes before each part of a file or block that is not empty.
std::string Section(const std::string& lines) { return lines.empty() ? "" : "\n" + lines; }

std::string Block(const std::string& head, std::initializer_list<std::string> sections) {
  std::string text = head + " {";
  for (const std::string& section : sections) text += Section(Indented(section));
  return text + "}\n";
}

std::string LabelText(Label label) {
  if (label == Label::kNone) return "";
  if (label == Label::kOptional) return "optional ";
  return label == Label::kRequired ? "required " : "repeated ";
}

class Printer {
 public:
  struct Style {
    const FileSet* normalize_with = nullptr;
    bool extensions = true;
  };

  explicit Printer(Style style) : style_(style) {}

  std::string FileText(const ProtoFile& file) {
    scope_ = file.package;
    std::string text;
    if (normalizes() ? file.syntax == "proto3" : !file.syntax.empty()) {
      text += "syntax = " + QuotedString(file.syntax) + ";\n";
    }
    if (!file.package.empty()) text += "package " + file.package + ";\n";
    text +=
        Section(Imports("import ", file.imports) + Imports("import public ", file.public_imports));
    text += Section(OptionStatements(file.top.options));
    text += Section(Types(file.top));
    text += Section(Extends(file.top));
    return text +
           Section(Join(file.services, "", [&](const Service& one) { return ServiceText(one); }));
  }

 private:
  // Statements in their order as written, or by key when normalizing.
  using Statements = std::multimap<std::pair<int, std::string>, std::string>;

  bool normalizes() const { return style_.normalize_with != nullptr; }

  void Add(Statements& statements, Statements::key_type key, std::string text) const {
    statements.emplace(normalizes() ? std::move(key) : Statements::key_type{}, std::move(text));
  }

  static std::string Lines(const Statements& statements) {
    std::string text;
    for (const auto& [key, statement] : statements) text += statement;
    return text;
  }

  std::string Imports(const std::string& keyword, const std::vector<std::string>& paths) const {
    const auto line = [&](const std::string& path) { return keyword + QuotedString(path) + ";\n"; };
    if (!normalizes()) return Join(paths, "", line);
    return Join(std::set<std::string>(paths.begin(), paths.end()), "", line);
  }

  Options Shown(Options options) const {
    if (normalizes()) return NormalizeOptions(std::move(options), *style_.normalize_with, scope_);
    std::erase_if(options, [&](const Option& option) {
      return !style_.extensions && option.custom && !option.name.starts_with("confluent.");
    });
    return options;
  }

  std::string OptionStatements(const Options& options) const {
    return Join(Shown(options), "",
                [](const Option& one) { return "option " + OptionText(one) + ";\n"; });
  }

  std::string StatementEnd(const Options& options) const {
    return BracketedOptions(Shown(options)) + ";\n";
  }

  std::string TypeName(const TypeReference& type) const {
    return normalizes() && !type.full_name.empty() ? "." + std::string(type.full_name) : type.name;
  }

  std::string RangeText(const Range& range) const {
    if (range.form == Range::Form::kName) return QuotedString(range.name);
    if (range.form == Range::Form::kNumber || (normalizes() && range.first == range.last))
      return std::to_string(range.first);
    return std::to_string(range.first) + " to " +
           (range.last < pb::FieldDescriptor::kMaxNumber ? std::to_string(range.last) : "max");
  }

  std::string Ranges(const std::string& keyword, const std::vector<RangeStatement>& written) const {
    Statements statements;
    const auto text = [&](const Range& range) { return RangeText(range); };
    for (const auto& [ranges, options] : written) {
      const std::string end = StatementEnd(options);
      if (!normalizes()) {
        Add(statements, {}, keyword + Join(ranges, ", ", text) + end);
        continue;
      }
      for (const Range& range : ranges) {
        const int rank =
            range.form == Range::Form::kName ? std::numeric_limits<int>::max() : range.first;
        Add(statements, {rank, range.name}, keyword + text(range) + end);
      }
    }
    return Lines(statements);
  }

  std::string FieldText(const Field& field) {
    const std::string number = " = " + std::to_string(field.number);
    const Message* message = field.type.message;
    if (field.is_group()) {
      return MessageText(LabelText(field.label) + "group " + message->name + number, *message);
    }
    std::string type = LabelText(field.label) + TypeName(field.type);
    if (field.is_map() && (normalizes() || field.written_as_map)) {
      type = "map<" + TypeName(message->fields[0].type) + ", " + TypeName(message->fields[1].type) +
             ">";
    }
    return type + " " + field.name + number + StatementEnd(field.options);
  }

  // The fields that are not groups, and those that are.
  std::pair<std::string, std::string> FieldsAndGroups(const std::vector<Field>& all) {
    Statements fields;
    Statements groups;
    for (const Field& field : all)
      Add(field.is_group() ? groups : fields, {field.number, ""}, FieldText(field));
    return {Lines(fields), Lines(groups)};
  }

  std::string Oneofs(const Message& message) {
    Statements statements;
    for (const Oneof& oneof : message.oneofs) {
      const auto [fields, groups] = FieldsAndGroups(oneof.fields);
      Add(statements, {std::ranges::min_element(oneof.fields, {}, &Field::number)->number, ""},
          Block("oneof " + oneof.name, {OptionStatements(oneof.options), fields, groups}));
    }
    return Lines(statements);
  }

  std::string Extends(const Message& message) {
    if (!style_.extensions) return "";
    std::vector<std::pair<std::string, Statements>> blocks;
    std::map<std::string, std::size_t> positions;
    for (const Extend& extend : message.extends) {
      if (!normalizes()) positions.clear();
      const auto [position, is_new] = positions.emplace(TypeName(extend.extendee), blocks.size());
      if (is_new) blocks.emplace_back().first = position->first;
      for (const Field& field : extend.fields)
        Add(blocks[position->second].second, {field.number, ""}, FieldText(field));
    }
    return Join(blocks, "", [](const auto& block) {
      return Block("extend " + block.first, {Lines(block.second)});
    });
  }

  std::string EnumText(const Enum& type) const {
    Statements values;
    for (const auto& [name, number, options] : type.values) {
      Add(values, {number, name}, name + " = " + std::to_string(number) + StatementEnd(options));
    }
    return Block("enum " + type.name, {Ranges("reserved ", type.reserved) +
                                       OptionStatements(type.options) + Lines(values)});
  }

  std::string Types(const Message& scope) {
    std::string text;
    for (const Message& message : scope.messages) {
      if (message.implicit || (normalizes() && message.map_entry)) continue;
      text += MessageText("message " + message.name, message);
    }
    for (const Enum& type : scope.enums) text += EnumText(type);
    return text;
  }

  std::string MessageText(const std::string& head, const Message& message) {
    const std::string_view outer = std::exchange(scope_, message.full_name);
    const auto [fields, groups] = FieldsAndGroups(message.fields);
    std::string text =
        Block(head, {Ranges("reserved ", message.reserved), OptionStatements(message.options),
                     fields, Oneofs(message), groups,
                     style_.extensions ? Ranges("extensions ", message.extensions) : "",
                     Extends(message), Types(message)});
    scope_ = outer;
    return text;
  }

  std::string ServiceText(const Service& service) const {
    std::string methods;
    for (const Method& method : service.methods) {
      methods += "rpc " + method.name + (method.client_streaming ? " (stream " : " (") +
                 TypeName(method.input) + ") returns (" +
                 (method.server_streaming ? "stream " : "") + TypeName(method.output) + ")";
      const std::string options = OptionStatements(method.options);
      methods += options.empty() ? ";\n" : " {\n" + Indented(options) + "};\n";
    }
    return Block("service " + service.name, {OptionStatements(service.options), methods});
  }

  Style style_;
  std::string_view scope_;
};

}  // namespace

std::string PrintCanonical(const ProtoFile& file) {
  return Printer(Printer::Style{}).FileText(file);
}

std::string PrintNormalized(const FileSet& files) {
  return Printer({.normalize_with = &files}).FileText(files.last());
}

std::string PrintWithoutExtensions(const ProtoFile& file) {
  return Printer({.extensions = false}).FileText(file);
}

}  // namespace gneiss::registry::protobuf
