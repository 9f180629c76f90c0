// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/reader.h"

#include <re2/re2.h>
#include <algorithm>
#include <cctype>
#include <limits>
#include <set>
#include <utility>

#include "protocol/base/base64.h"
#include "server/registry/protobuf/confluent_grammar.h"
#include "server/registry/protobuf/descriptor_options.h"
#include "server/registry/protobuf/printer.h"
#include "server/registry/protobuf/source_text.h"

namespace gneiss::registry::protobuf {
namespace {

constexpr std::size_t kDescriptorMemoryMax = std::size_t{32} << 20;

// Converts a descriptor: the parser's with its `source`, or a compiled one without.
class FileReader {
 public:
  FileReader(const pb::FileDescriptorProto& descriptor, SourceText* source)
      : descriptor_(descriptor), source_(source) {}

  ProtoFile Read() {
    ProtoFile file;
    // Confluent prints a file of an edition without a syntax, and its features as options.
    if (descriptor_.syntax() != "editions") file.syntax = descriptor_.syntax();
    file.package = descriptor_.package();
    const auto& public_list = descriptor_.public_dependency();
    const std::set<int> public_indexes(public_list.begin(), public_list.end());
    for (int i = 0; i < descriptor_.dependency_size(); ++i) {
      (public_indexes.contains(i) ? file.public_imports : file.imports)
          .push_back(descriptor_.dependency(i));
    }
    ReadScope(descriptor_, descriptor_.message_type(), file.top);
    for (const auto& service : descriptor_.service()) file.services.push_back(ReadService(service));
    return file;
  }

 private:
  template <class Proto>
  Options OptionsOf(const Proto& proto) {
    if (!proto.has_options()) return {};
    return source_ != nullptr ? WrittenOptions(proto.options().uninterpreted_option())
                              : ReadDescriptorOptions(proto.options());
  }

  Options WrittenOptions(const pb::RepeatedPtrField<pb::UninterpretedOption>& written) {
    Options options;
    for (const pb::UninterpretedOption& proto : written) {
      Option option{.name = proto.name(0).name_part(),
                    .value = source_->ReadValue(proto, SourceText::Part::OPTION_VALUE),
                    .custom = proto.name(0).is_extension()};
      for (int i = 1; i < proto.name_size(); ++i) {
        const std::string& part = proto.name(i).name_part();
        option.path.push_back(proto.name(i).is_extension() ? "(" + part + ")" : part);
      }
      options.push_back(std::move(option));
    }
    return options;
  }

  Label LabelOf(const FieldProto& proto) const {
    if (proto.proto3_optional()) return Label::kOptional;
    if (proto.has_oneof_index()) return Label::kNone;
    if (proto.label() == FieldProto::LABEL_REPEATED) return Label::kRepeated;
    if (proto.label() == FieldProto::LABEL_REQUIRED) return Label::kRequired;
    return descriptor_.syntax() == "proto3" ? Label::kNone : Label::kOptional;
  }

  OptionValue DefaultOf(const FieldProto& proto) {
    if (source_ != nullptr) return source_->ReadValue(proto, SourceText::Part::DEFAULT_VALUE);
    OptionValue value{.text = proto.default_value()};
    if (proto.type() == FieldProto::TYPE_BYTES) {
      pb::io::Tokenizer::ParseString('"' + proto.default_value() + '"', &value.text);
    } else if (proto.type() != FieldProto::TYPE_STRING) {
      value.kind = OptionValue::Kind::kIdentifier;
    }
    return value;
  }

  Field ReadField(const FieldProto& proto) {
    Field field;
    field.label = LabelOf(proto);
    if (proto.has_type()) field.kind = proto.type();
    // Confluent prints the group of a compiled descriptor as a message and a field.
    if (source_ == nullptr && field.is_group()) field.kind = FieldProto::TYPE_MESSAGE;
    field.type.name =
        proto.has_type_name()
            ? proto.type_name()
            : pb::FieldDescriptor::TypeName(static_cast<pb::FieldDescriptor::Type>(field.kind));
    field.written_as_map = source_ != nullptr && source_->IsMap(proto);
    field.name = proto.name();
    field.json_name = proto.has_json_name() ? proto.json_name() : LowerCamelCase(proto.name());
    field.number = proto.number();
    field.default_value = proto.default_value();
    field.options = OptionsOf(proto);
    if (proto.has_default_value()) field.options.push_back({"default", DefaultOf(proto)});
    if (proto.has_json_name()) {
      field.options.push_back({"json_name", {.text = proto.json_name()}});
    }
    return field;
  }

  static RangeStatement StatementOf(int first, std::int64_t last) {
    return {{{.form = first == last ? Range::Form::kNumber : Range::Form::kInterval,
              .first = first,
              .last = static_cast<int>(last)}}};
  }

  template <class Proto>
  std::vector<RangeStatement> ReservedOf(const Proto& proto) {
    constexpr bool kIsEnum = std::is_same_v<Proto, pb::EnumDescriptorProto>;
    if (proto.reserved_range().empty() && proto.reserved_name().empty()) return {};
    if (source_ != nullptr) {
      return source_->ReadRanges(
          proto, "reserved",
          kIsEnum ? std::numeric_limits<int>::max() : pb::FieldDescriptor::kMaxNumber);
    }
    std::vector<RangeStatement> statements;
    for (const auto& range : proto.reserved_range()) {
      statements.push_back(
          StatementOf(range.start(), std::int64_t{range.end()} - (kIsEnum ? 0 : 1)));
    }
    for (const std::string& name : proto.reserved_name()) {
      statements.push_back({{{.form = Range::Form::kName, .name = name}}});
    }
    return statements;
  }

  std::vector<RangeStatement> ExtensionsOf(const pb::DescriptorProto& proto) {
    std::vector<RangeStatement> statements;
    if (source_ == nullptr || proto.extension_range().empty()) {
      for (const auto& range : proto.extension_range()) {
        statements.push_back(StatementOf(range.start(), std::int64_t{range.end()} - 1));
      }
      return statements;
    }
    statements = source_->ReadRanges(proto, "extensions", pb::FieldDescriptor::kMaxNumber);
    int index = 0;
    for (RangeStatement& statement : statements) {
      if (index >= proto.extension_range_size()) break;
      statement.options = OptionsOf(proto.extension_range(index));
      index += static_cast<int>(statement.ranges.size());
    }
    return statements;
  }

  std::vector<Extend> ReadExtends(const pb::RepeatedPtrField<FieldProto>& fields) {
    std::vector<Extend> extends;
    std::map<std::string, std::size_t> positions;
    for (const FieldProto& field : fields) {
      // The parser locates the extendee for the first field of each block only.
      if (source_ != nullptr && source_->Has(field, SourceText::Part::EXTENDEE)) positions.clear();
      const auto [position, is_new] = positions.emplace(field.extendee(), extends.size());
      if (is_new) extends.push_back({.extendee = {field.extendee()}});
      extends[position->second].fields.push_back(ReadField(field));
    }
    return extends;
  }

  Enum ReadEnum(const pb::EnumDescriptorProto& proto) {
    Enum result{proto.name(), ReservedOf(proto), OptionsOf(proto), {}};
    for (const auto& value : proto.value()) {
      result.values.push_back({value.name(), value.number(), OptionsOf(value)});
    }
    return result;
  }

  // What files and messages have in common.
  template <class Proto>
  void ReadScope(const Proto& proto, const pb::RepeatedPtrField<pb::DescriptorProto>& nested,
                 Message& scope) {
    scope.options = OptionsOf(proto);
    scope.extends = ReadExtends(proto.extension());
    for (const auto& one : proto.enum_type()) scope.enums.push_back(ReadEnum(one));
    ReadNested(nested, scope);
  }

  void ReadNested(const pb::RepeatedPtrField<pb::DescriptorProto>& nested, Message& scope) {
    std::set<std::string_view> groups;
    ForEachField(scope, [&](const Field& field) {
      if (field.is_group()) groups.insert(field.type.name);
    });
    for (const bool implicit : {false, true}) {
      for (const pb::DescriptorProto& proto : nested) {
        const bool of_map = source_ != nullptr && proto.options().map_entry();
        if (implicit != (of_map || groups.contains(proto.name()))) continue;
        scope.messages.emplace_back(ReadMessage(proto)).implicit = implicit;
      }
    }
  }

  Message ReadMessage(const pb::DescriptorProto& proto) {
    Message message;
    message.name = proto.name();
    message.reserved = ReservedOf(proto);
    message.extensions = ExtensionsOf(proto);
    for (const auto& oneof : proto.oneof_decl())
      message.oneofs.push_back({oneof.name(), OptionsOf(oneof)});
    for (const FieldProto& field : proto.field()) {
      const auto index = static_cast<std::size_t>(field.oneof_index());
      const bool in_oneof =
          field.has_oneof_index() && !field.proto3_optional() && index < message.oneofs.size();
      (in_oneof ? message.oneofs[index].fields : message.fields).push_back(ReadField(field));
    }
    std::erase_if(message.oneofs, [](const Oneof& oneof) { return oneof.fields.empty(); });
    ReadScope(proto, proto.nested_type(), message);
    const OptionValue* declared = FindStandardOption(message.options, "map_entry");
    message.map_entry =
        (proto.options().map_entry() || (declared != nullptr && declared->text == "true")) &&
        message.fields.size() == 2 && message.fields[0].name == "key" &&
        message.fields[1].name == "value";
    return message;
  }

  Service ReadService(const pb::ServiceDescriptorProto& proto) {
    Service service{proto.name(), OptionsOf(proto)};
    for (const auto& method : proto.method()) {
      service.methods.push_back({method.name(),
                                 {method.input_type()},
                                 {method.output_type()},
                                 method.client_streaming(),
                                 method.server_streaming(),
                                 OptionsOf(method)});
    }
    return service;
  }

  const pb::FileDescriptorProto& descriptor_;
  SourceText* source_;
};

// Whether all that is printed without quotes is a single word.
bool HasPlainNames(const pb::Message& proto) {
  const auto is_word = [](const std::string& text) {
    return std::ranges::all_of(text, [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '_' || c == '.' || c == '-' || c == '+';
    });
  };
  const auto* field = dynamic_cast<const FieldProto*>(&proto);
  const bool has_text = field != nullptr && (field->type() == FieldProto::TYPE_STRING ||
                                             field->type() == FieldProto::TYPE_BYTES);
  const pb::Reflection& reflection = *proto.GetReflection();
  std::vector<const pb::FieldDescriptor*> members;
  reflection.ListFields(proto, &members);
  for (const pb::FieldDescriptor* member : members) {
    if (member->is_repeated() && member->message_type() != nullptr) {
      for (int i = 0; i < reflection.FieldSize(proto, member); ++i) {
        if (!HasPlainNames(reflection.GetRepeatedMessage(proto, member, i))) return false;
      }
    } else if (!member->is_repeated() && member->type() == pb::FieldDescriptor::TYPE_STRING) {
      const bool quoted =
          member->name() == "json_name" || (has_text && member->name() == "default_value");
      if (!quoted && !is_word(reflection.GetString(proto, member))) return false;
    }
  }
  return true;
}

Result<ProtoFile> ReadParsed(SourceText& source) {
  ProtoFile file = FileReader(source.descriptor(), &source).Read();
  GNEISS_RETURN_IF_ERROR(source.status());
  return file;
}

// Errors are those of the text as it was written.
Result<ProtoFile> ReadText(std::string_view text, WorkBudget& budget) {
  const WorkBudget before = budget;
  std::optional<SourceText> source(std::in_place);
  const Status parsed = source->Parse(text, budget);
  Result<ProtoFile> file = parsed ? ReadParsed(*source) : std::unexpected(parsed.error());
  if (file || budget.exceeded()) return file;
  if (static const RE2 edition(R"((?m)^\s*edition\s*=\s*["'])"); RE2::PartialMatch(text, edition)) {
    return Fail(Errc::kInvalidArgument,
                file.error().detail +
                    " The text of a file with a Protobuf edition is not supported; send its "
                    "descriptor in Base64, as serializers do.");
  }
  budget = before;
  const std::string rewritten = ToProtocGrammar(text);
  if (rewritten == text || !source.emplace().Parse(rewritten, budget)) return file;
  source->RestoreDisguisedNames();
  return ReadParsed(*source);
}

}  // namespace

ProtoFile FromDescriptor(const pb::FileDescriptorProto& descriptor) {
  return FileReader(descriptor, nullptr).Read();
}

Result<ProtoFile> ReadProtoFile(std::string_view text, WorkBudget& budget) {
  if (text.size() > kSchemaBytesMax) return Fail(Errc::kInvalidArgument, "the schema is too large");
  const pb::LogSilencer silencer;
  const std::optional<std::string> bytes =
      text.ends_with('=') ? FromBase64(text) : FromUnpaddedBase64(text);
  pb::FileDescriptorProto descriptor;
  if (!bytes || !descriptor.ParseFromString(*bytes)) return ReadText(text, budget);
  if (descriptor.SpaceUsedLong() > kDescriptorMemoryMax) {
    return Fail(Errc::kInvalidArgument, "the descriptor is too large");
  }
  descriptor.clear_name();
  if (!HasPlainNames(descriptor)) {
    return Fail(Errc::kInvalidArgument, "the descriptor has a name that is not an identifier");
  }
  // The text is what will be stored, so it has to pass the parser.
  return ReadText(PrintCanonical(FromDescriptor(descriptor)), budget);
}

}  // namespace gneiss::registry::protobuf
