// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/descriptor_writer.h"

#include <algorithm>
#include <set>

#include "server/registry/protobuf/descriptor_options.h"

namespace gneiss::registry::protobuf {
namespace {

template <class Proto>
void SetOptions(const Options& options, Proto& proto) {
  if (options.empty()) return;
  WriteDescriptorOptions(options, *proto.mutable_options());
  if (proto.options().ByteSizeLong() == 0) proto.clear_options();
}

std::string AbsoluteName(const TypeReference& type) { return "." + std::string(type.full_name); }

int ExclusiveEnd(const Range& range) {
  return std::min(range.last, int{pb::FieldDescriptor::kMaxNumber}) + 1;
}

template <class Proto>
void WriteReserved(const std::vector<RangeStatement>& statements, Proto& proto) {
  for (const RangeStatement& statement : statements) {
    for (const Range& range : statement.ranges) {
      if (range.form == Range::Form::kName) {
        proto.add_reserved_name(range.name);
        continue;
      }
      auto& added = *proto.add_reserved_range();
      added.set_start(range.first);
      added.set_end(std::is_same_v<Proto, pb::EnumDescriptorProto> ? range.last
                                                                   : ExclusiveEnd(range));
    }
  }
}

FieldProto& WriteField(const Field& field, FieldProto& proto) {
  proto.set_name(field.name);
  proto.set_number(field.number);
  proto.set_label(field.is_repeated() ? FieldProto::LABEL_REPEATED : FieldProto::LABEL_OPTIONAL);
  if (field.label == Label::kRequired) proto.set_label(FieldProto::LABEL_REQUIRED);
  proto.set_type(field.kind);
  if (!field.type.full_name.empty()) proto.set_type_name(AbsoluteName(field.type));
  if (FindStandardOption(field.options, "default") != nullptr)
    proto.set_default_value(field.default_value);
  if (FindStandardOption(field.options, "json_name") != nullptr)
    proto.set_json_name(field.json_name);
  SetOptions(field.options, proto);
  return proto;
}

void WriteEnum(const Enum& type, pb::EnumDescriptorProto& proto) {
  proto.set_name(type.name);
  for (const EnumValue& value : type.values) {
    auto& added = *proto.add_value();
    added.set_name(value.name);
    added.set_number(value.number);
    SetOptions(value.options, added);
  }
  WriteReserved(type.reserved, proto);
  SetOptions(type.options, proto);
}

template <class Proto>
void WriteScope(const Message& scope, Proto& proto) {
  for (const Enum& type : scope.enums) WriteEnum(type, *proto.add_enum_type());
  for (const Extend& extend : scope.extends) {
    for (const Field& field : extend.fields) {
      WriteField(field, *proto.add_extension()).set_extendee(AbsoluteName(extend.extendee));
    }
  }
  SetOptions(scope.options, proto);
}

void WriteMessage(const Message& message, pb::DescriptorProto& proto) {
  proto.set_name(message.name);
  for (const Oneof& oneof : message.oneofs) {
    for (const Field& field : oneof.fields)
      WriteField(field, *proto.add_field()).set_oneof_index(proto.oneof_decl_size());
    proto.add_oneof_decl()->set_name(oneof.name);
  }
  for (const Field& field : message.fields) {
    FieldProto& added = WriteField(field, *proto.add_field());
    if (field.label != Label::kOptional || message.file->syntax != "proto3") continue;
    added.set_proto3_optional(true);
    added.set_oneof_index(proto.oneof_decl_size());
    proto.add_oneof_decl()->set_name("_" + field.name);
  }
  for (const Message& nested : message.messages) WriteMessage(nested, *proto.add_nested_type());
  for (const RangeStatement& statement : message.extensions) {
    for (const Range& range : statement.ranges) {
      auto& added = *proto.add_extension_range();
      added.set_start(range.first);
      added.set_end(ExclusiveEnd(range));
    }
  }
  WriteReserved(message.reserved, proto);
  WriteScope(message, proto);
  if (message.map_entry) proto.mutable_options()->set_map_entry(true);
}

void WriteService(const Service& service, pb::ServiceDescriptorProto& proto) {
  proto.set_name(service.name);
  for (const Method& method : service.methods) {
    auto& added = *proto.add_method();
    added.set_name(method.name);
    added.set_input_type(AbsoluteName(method.input));
    added.set_output_type(AbsoluteName(method.output));
    if (method.client_streaming) added.set_client_streaming(true);
    if (method.server_streaming) added.set_server_streaming(true);
    SetOptions(method.options, added);
  }
  SetOptions(service.options, proto);
}

}  // namespace

std::string SerializeDescriptor(const FileSet& files) {
  const pb::LogSilencer silencer;
  const ProtoFile& file = files.last();
  pb::FileDescriptorProto proto;
  proto.set_name("default");
  if (!file.package.empty()) proto.set_package(file.package);
  if (!file.syntax.empty()) proto.set_syntax(file.syntax);
  std::set<std::string_view> listed;
  for (const auto* paths : {&file.imports, &file.public_imports}) {
    for (const std::string& path : *paths) {
      // A client could not load an import that has no reference.
      if (!listed.insert(path).second || files.FindFile(path) == nullptr) continue;
      if (paths == &file.public_imports) proto.add_public_dependency(proto.dependency_size());
      proto.add_dependency(path);
    }
  }
  for (const Message& message : file.top.messages) WriteMessage(message, *proto.add_message_type());
  for (const Service& service : file.services) WriteService(service, *proto.add_service());
  WriteScope(file.top, proto);
  return proto.SerializeAsString();
}

}  // namespace gneiss::registry::protobuf
