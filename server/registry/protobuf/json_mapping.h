// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/wire_format_lite.h>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/registry/protobuf/file_set.h"
#include "server/registry/schema/json.h"

namespace gneiss::registry::protobuf {

// Protobuf's JSON mapping. libprotobuf's own needs a DescriptorPool, which refuses some schemas
// that the registry accepts, and takes no limit on memory or work.

// Fields without presence are shown with their zero values. Unknown fields and extensions are
// skipped.
Result<std::string> DecodeToJson(const FileSet& files, const Message& type, std::string_view bytes);
Result<std::string> EncodeFromJson(const FileSet& files, const Message& type, const Json& json);

// The rest is shared by the decoder and the encoder.

using Wire = pb::internal::WireFormatLite;

// How a message is written in JSON. kOnlyField: wrappers, Struct and ListValue.
enum class JsonForm { kObject, kOnlyField, kValue, kTimestamp, kDuration, kFieldMask, kAny };

JsonForm JsonFormOf(const Message& type);
// For a well-known type that came as a reference, the built-in one: its fields can be relied on.
const Message& PreferBuiltIn(const Message& type);
const Message* FindByTypeUrl(const FileSet& files, std::string_view url);
Wire::WireType WireTypeOf(const Field& field);
bool IsPackable(const Field& field);
pb::io::CodedInputStream InputOf(std::string_view bytes);
void AppendVarint(std::uint64_t value, std::string& out);

}  // namespace gneiss::registry::protobuf
