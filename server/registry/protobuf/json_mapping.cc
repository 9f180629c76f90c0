// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/json_mapping.h"

#include <array>

#include "server/registry/protobuf/built_in_files.h"

namespace gneiss::registry::protobuf {

const Message& PreferBuiltIn(const Message& type) {
  const bool well_known = type.full_name.starts_with("google.protobuf.");
  const FileSet::Symbol* symbol = well_known ? BuiltInFiles().FindType(type.full_name) : nullptr;
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the schema owns its types
  return symbol != nullptr && symbol->message != nullptr ? *symbol->message : type;
}

JsonForm JsonFormOf(const Message& type) {
  if (type.file->package != "google.protobuf" ||
      BuiltInFiles().FindFile(type.file->path) != type.file)
    return JsonForm::kObject;
  if (type.name == "Value") return JsonForm::kValue;
  if (type.name == "Timestamp") return JsonForm::kTimestamp;
  if (type.name == "Duration") return JsonForm::kDuration;
  if (type.name == "FieldMask") return JsonForm::kFieldMask;
  if (type.name == "Any") return JsonForm::kAny;
  const bool wraps = type.name == "Struct" || type.name == "ListValue" ||
                     type.file->path.ends_with("/wrappers.proto");
  return wraps ? JsonForm::kOnlyField : JsonForm::kObject;
}

const Message* FindByTypeUrl(const FileSet& files, std::string_view url) {
  const FileSet::Symbol* symbol = files.FindType(url.substr(url.rfind('/') + 1));
  return symbol != nullptr && symbol->message != nullptr ? &PreferBuiltIn(*symbol->message)
                                                         : nullptr;
}

Wire::WireType WireTypeOf(const Field& field) {
  return Wire::WireTypeForFieldType(static_cast<Wire::FieldType>(field.kind));
}

bool IsPackable(const Field& field) {
  return field.is_repeated() && !field.is_group() &&
         WireTypeOf(field) != Wire::WIRETYPE_LENGTH_DELIMITED;
}

pb::io::CodedInputStream InputOf(std::string_view bytes) {
  return pb::io::CodedInputStream(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                  static_cast<int>(bytes.size()));
}

void AppendVarint(std::uint64_t value, std::string& out) {
  std::array<std::uint8_t, 10> buffer{};
  out.append(buffer.data(), pb::io::CodedOutputStream::WriteVarint64ToArray(value, buffer.data()));
}

}  // namespace gneiss::registry::protobuf
