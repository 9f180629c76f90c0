// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/descriptor_options.h"

#include <google/protobuf/text_format.h>
#include <google/protobuf/unknown_field_set.h>
#include <array>
#include <map>
#include <span>
#include <utility>

#include "protocol/base/text.h"
#include "server/registry/protobuf/option_text.h"

namespace gneiss::registry::protobuf {
namespace {

// In the order in which Confluent prints them.
// clang-format off
constexpr const char* kStandardOptions[] = {
    "java_package", "java_outer_classname", "java_multiple_files", "java_generate_equals_and_hash",
    "java_string_check_utf8", "optimize_for", "go_package", "cc_generic_services",
    "java_generic_services", "py_generic_services", "no_standard_descriptor_accessor",
    "allow_alias", "ctype", "packed", "jstype", "deprecated", "map_entry", "idempotency_level",
    "cc_enable_arenas", "objc_class_prefix", "csharp_namespace", "swift_prefix", "php_class_prefix",
    "php_namespace", "php_metadata_namespace", "ruby_package"};
// clang-format on

// A field of confluent.Meta or of a message in it; the numbers count from 1.
struct MetaField {
  const char* name;
  bool repeated = false;
  std::span<const MetaField> fields{};  // none for a string
};
constexpr MetaField kParamFields[] = {{"key"}, {"value"}};
constexpr MetaField kRuleFields[] = {{"name"}, {"doc"}, {"expr"}, {"sql"}};
constexpr MetaField kMetaFields[] = {
    {"doc"}, {"params", true, kParamFields}, {"tags", true}, {"rules", true, kRuleFields}};
constexpr int kMetaNumber = 1088;

// The options that libprotobuf 3.21 has as unknown fields.
struct ExtraOptions {
  std::string_view meta{};
  int debug_redact_number = 0;
  int features_number = 0;
};

// The fields of FeatureSet that Confluent prints, and their values. Both count from 1.
struct Feature {
  const char* name;
  std::array<const char*, 3> values;
};
constexpr Feature kFeatures[] = {{"field_presence", {"EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"}},
                                 {"enum_type", {"OPEN", "CLOSED"}},
                                 {"repeated_field_encoding", {"PACKED", "EXPANDED"}},
                                 {"utf8_validation", {nullptr, "VERIFY", "NONE"}},
                                 {"message_encoding", {"LENGTH_PREFIXED", "DELIMITED"}},
                                 {"json_format", {"ALLOW", "LEGACY_BEST_EFFORT"}}};

ExtraOptions ExtraOptionsOf(const pb::Message& proto) {
  const std::string& type = proto.GetDescriptor()->name();
  if (type == "FileOptions") return {"confluent.file_meta", 0, 50};
  if (type == "MessageOptions") return {"confluent.message_meta", 0, 12};
  if (type == "FieldOptions") return {"confluent.field_meta", 16, 21};
  if (type == "EnumOptions") return {"confluent.enum_meta", 0, 7};
  if (type == "EnumValueOptions") return {"confluent.enum_value_meta", 3, 2};
  if (type == "OneofOptions") return {.features_number = 1};
  if (type == "ServiceOptions") return {.features_number = 34};
  if (type == "MethodOptions") return {.features_number = 35};
  return {};
}

std::vector<std::string> StringsAt(const pb::UnknownFieldSet& set, int number) {
  std::vector<std::string> strings;
  for (int i = 0; i < set.field_count(); ++i) {
    const pb::UnknownField& field = set.field(i);
    if (field.number() == number && field.type() == pb::UnknownField::TYPE_LENGTH_DELIMITED) {
      strings.push_back(field.length_delimited());
    }
  }
  return strings;
}

OptionValue ReadMeta(const std::string& bytes, std::span<const MetaField> fields) {
  if (fields.empty()) return {.text = bytes};
  OptionValue message{.kind = OptionValue::Kind::kMessage};
  pb::UnknownFieldSet set;
  if (!set.ParseFromString(bytes)) return message;
  std::vector<OptionValue>& items = message.items;
  int number = 0;
  for (const MetaField& field : fields) {
    OptionValue list{.kind = OptionValue::Kind::kList};
    for (const std::string& one : StringsAt(set, ++number))
      list.items.push_back(ReadMeta(one, field.fields));
    if (list.items.empty()) continue;
    items.emplace_back(std::move(field.repeated ? list : list.items.back())).key = field.name;
  }
  // Confluent prints the value first for these two parameters.
  if (items.size() == 2 && items[0].key == "key" &&
      (items[0].text == "precision" || items[0].text == "scale")) {
    std::swap(items[0], items[1]);
  }
  return message;
}

std::string WriteMeta(const OptionValue& value, std::span<const MetaField> fields) {
  if (fields.empty()) return value.text;
  pb::UnknownFieldSet set;
  int number = 0;
  for (const MetaField& field : fields) {
    ++number;
    for (const OptionValue& item : value.items) {
      if (item.key != field.name) continue;
      const bool is_list = item.kind == OptionValue::Kind::kList;
      for (const OptionValue& one : is_list ? std::span(item.items) : std::span(&item, 1)) {
        set.AddLengthDelimited(number, WriteMeta(one, field.fields));
      }
    }
  }
  std::string bytes;
  set.SerializeToString(&bytes);
  return bytes;
}

OptionValue ReadFeatures(const std::string& bytes) {
  OptionValue message{.kind = OptionValue::Kind::kMessage};
  pb::UnknownFieldSet set;
  if (!set.ParseFromString(bytes)) return message;
  std::map<int, std::uint64_t> values;
  for (int i = 0; i < set.field_count(); ++i) {
    const pb::UnknownField& field = set.field(i);
    if (field.type() == pb::UnknownField::TYPE_VARINT) values[field.number()] = field.varint();
  }
  int number = 0;
  for (const auto& [name, names] : kFeatures) {
    const std::uint64_t index = values[++number] - 1;
    if (index >= names.size() || names[index] == nullptr) continue;
    message.items.push_back(
        {.kind = OptionValue::Kind::kIdentifier, .text = names[index], .key = name});
  }
  return message;
}

}  // namespace

Options ReadDescriptorOptions(const pb::Message& proto) {
  constexpr auto kIdentifier = OptionValue::Kind::kIdentifier;
  const pb::Reflection& reflection = *proto.GetReflection();
  Options options;
  for (const char* name : kStandardOptions) {
    const pb::FieldDescriptor* field = proto.GetDescriptor()->FindFieldByName(name);
    if (field == nullptr || !reflection.HasField(proto, field)) continue;
    if (field->type() == pb::FieldDescriptor::TYPE_STRING) {
      options.push_back({name, {.text = reflection.GetString(proto, field)}});
    } else {
      options.push_back({name, {.kind = kIdentifier}});
      pb::TextFormat::PrintFieldValueToString(proto, field, -1, &options.back().value.text);
    }
  }
  const ExtraOptions extra = ExtraOptionsOf(proto);
  const pb::UnknownFieldSet& unknown = reflection.GetUnknownFields(proto);
  for (int i = 0; i < unknown.field_count(); ++i) {
    const pb::UnknownField& field = unknown.field(i);
    if (field.number() == extra.debug_redact_number &&
        field.type() == pb::UnknownField::TYPE_VARINT) {
      options.push_back({"debug_redact", {kIdentifier, field.varint() != 0 ? "true" : "false"}});
    }
  }
  if (const auto features = StringsAt(unknown, extra.features_number); !features.empty())
    options.push_back({"features", ReadFeatures(Join(features, ""))});
  OptionValue meta = ReadMeta(Join(StringsAt(unknown, kMetaNumber), ""), kMetaFields);
  if (!extra.meta.empty() && !meta.items.empty()) {
    options.push_back({.name = std::string(extra.meta), .value = std::move(meta), .custom = true});
  }
  return options;
}

void WriteDescriptorOptions(const Options& options, pb::Message& proto) {
  for (const char* name : kStandardOptions) {
    const pb::FieldDescriptor* field = proto.GetDescriptor()->FindFieldByName(name);
    const OptionValue* value = FindStandardOption(options, name);
    if (field == nullptr || value == nullptr) continue;
    const bool is_string = field->type() == pb::FieldDescriptor::TYPE_STRING;
    // A value of the wrong type leaves the option unset.
    pb::TextFormat::ParseFieldValueFromString(is_string ? QuotedString(value->text) : value->text,
                                              field, &proto);
  }
  const ExtraOptions extra = ExtraOptionsOf(proto);
  pb::UnknownFieldSet& unknown = *proto.GetReflection()->MutableUnknownFields(&proto);
  const OptionValue* redact = FindStandardOption(options, "debug_redact");
  if (redact != nullptr && extra.debug_redact_number != 0) {
    unknown.AddVarint(extra.debug_redact_number, redact->text == "true" ? 1 : 0);
  }
  std::string meta;
  for (const Option& option : options) {
    const std::string name = option.name.substr(option.name.starts_with('.') ? 1 : 0);
    if (option.custom && name == extra.meta) meta += WriteMeta(WholeValue(option), kMetaFields);
  }
  if (!meta.empty()) unknown.AddLengthDelimited(kMetaNumber, meta);
}

}  // namespace gneiss::registry::protobuf
