// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/file_set.h"

#include <utility>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"

namespace gneiss::registry::protobuf {

const ProtoFile* FileSet::FindFile(std::string_view path) const {
  for (const ProtoFile& file : files_) {
    if (!path.empty() && file.path == path) return &file;
  }
  return base_ != nullptr ? base_->FindFile(path) : nullptr;
}

const FileSet::Symbol* FileSet::Find(Symbols FileSet::* table, std::string_view name,
                                     std::string_view scope) const {
  if (name.starts_with('.')) {
    name.remove_prefix(1);
    scope = {};
  }
  while (true) {
    const std::string candidate = Qualify(scope, name);
    for (const FileSet* set = this; set != nullptr; set = set->base_) {
      const auto found = (set->*table).find(candidate);
      if (found != (set->*table).end()) return &found->second;
    }
    if (scope.empty()) return nullptr;
    scope = scope.substr(0, scope.contains('.') ? scope.rfind('.') : 0);
  }
}

const FileSet::Symbol* FileSet::FindType(std::string_view name, std::string_view scope) const {
  return Find(&FileSet::types_, name, scope);
}

const FileSet::Symbol* FileSet::FindExtension(std::string_view name, std::string_view scope) const {
  return Find(&FileSet::extensions_, name, scope);
}

Status FileSet::Define(Symbols& table, const std::string& full_name, Symbol symbol) {
  if (full_name.size() > kNameBytesMax) {
    return Fail(Errc::kInvalidArgument, "the name " + full_name + " is longer than " +
                                            std::to_string(kNameBytesMax) + " bytes");
  }
  auto& [name, entry] = *table.try_emplace(full_name).first;
  if (entry.file == &last()) return Fail(Errc::kInvalidArgument, name + " is defined twice");
  entry = symbol;
  entry.full_name = name;
  entry.file = &last();
  return {};
}

Status FileSet::DefineMembers(Message& message) {
  message.file = &last();
  for (Message& nested : message.messages) {
    nested.full_name = Qualify(message.full_name, nested.name);
    GNEISS_RETURN_IF_ERROR(Define(types_, nested.full_name, {.message = &nested}));
    GNEISS_RETURN_IF_ERROR(DefineMembers(nested));
  }
  for (const Enum& nested : message.enums) {
    GNEISS_RETURN_IF_ERROR(
        Define(types_, Qualify(message.full_name, nested.name), {.enumeration = &nested}));
  }
  for (const Extend& extend : message.extends) {
    for (const Field& field : extend.fields) {
      GNEISS_RETURN_IF_ERROR(
          Define(extensions_, Qualify(message.full_name, field.name), {.extension = &field}));
    }
  }
  return {};
}

Status FileSet::Resolve(TypeReference& type, std::string_view scope, std::string_view user) const {
  if (const Symbol* symbol = FindType(type.name, scope)) {
    type.full_name = symbol->full_name;
    type.message = symbol->message;
    type.enumeration = symbol->enumeration;
    return {};
  }
  std::string detail = "unknown type " + type.name + " in " + Qualify(scope, user);
  for (const std::string& path : last().imports) {
    if (FindFile(path) != nullptr) continue;
    detail += "; the import " + MendedUtf8(path, kNameBytesMax) + " has no reference";
    break;
  }
  return Fail(Errc::kInvalidArgument, detail);
}

Status FileSet::Link(Field& field, const Message& scope) const {
  if (field.label == Label::kRequired && last().syntax == "proto3") {
    return Fail(Errc::kInvalidArgument,
                Qualify(scope.full_name, field.name) + ": proto3 has no required fields");
  }
  if (field.kind != FieldProto::TYPE_MESSAGE && field.kind != FieldProto::TYPE_ENUM &&
      !field.is_group())
    return {};
  GNEISS_RETURN_IF_ERROR(Resolve(field.type, scope.full_name, field.name));
  if (field.type.enumeration != nullptr) field.kind = FieldProto::TYPE_ENUM;
  return {};
}

Status FileSet::Link(Message& message) const {
  Status status;
  ForEachField(message, [&](Field& field) {
    if (status) status = Link(field, message);
  });
  if (!status) return status;
  for (const Field& field : message.fields) message.by_number[field.number] = &field;
  for (const Oneof& oneof : message.oneofs) {
    for (const Field& field : oneof.fields) message.by_number[field.number] = &field;
  }
  for (Extend& extend : message.extends) {
    GNEISS_RETURN_IF_ERROR(Resolve(extend.extendee, message.full_name, extend.fields[0].name));
  }
  for (Message& nested : message.messages) GNEISS_RETURN_IF_ERROR(Link(nested));
  return {};
}

Status FileSet::Add(std::string_view path, ProtoFile unlinked) {
  if (Split(unlinked.package, '.').size() > kNestingMax) {
    return Fail(Errc::kInvalidArgument, "the package name has too many parts");
  }
  ProtoFile& file = files_.emplace_back(std::move(unlinked));
  file.path = path;
  file.top.full_name = file.package;
  GNEISS_RETURN_IF_ERROR(DefineMembers(file.top));
  for (Service& service : file.services) {
    for (Method& method : service.methods) {
      for (TypeReference* type : {&method.input, &method.output}) {
        GNEISS_RETURN_IF_ERROR(Resolve(*type, file.package, Qualify(service.name, method.name)));
      }
    }
  }
  return Link(file.top);
}

}  // namespace gneiss::registry::protobuf
