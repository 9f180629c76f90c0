// SPDX-License-Identifier: Apache-2.0
// Each input is tried as .proto text, as a descriptor, as a payload and as a record's JSON.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>

#include "protocol/base/base64.h"
#include "server/registry/protobuf/protobuf_schema.h"
#include "server/registry/schema/json.h"

namespace gneiss::registry {
namespace {

constexpr std::string_view kRecordSchema = R"(package google.protobuf.test;
message M {
  optional M m = 1; repeated sint64 n = 2; map<int32, float> f = 3; optional Any a = 4;
  oneof o { bytes b = 5; Syntax e = 6; } optional Value v = 7; optional Timestamp t = 8;
  optional Duration d = 9; optional FieldMask k = 10; repeated group G = 11 { optional M m = 1; }
})";

void TryRecord(const Schema& schema, std::string_view input) {
  const Result<std::string> json = schema.PayloadToJson(input);
  if (json && json->size() < 1000)
    CHECK(ParseJson(*json)) << *json;  // a longer one may be too deep
  (void)schema.JsonToPayload(json ? *json : input, "");
}

void TrySchema(std::string_view text, const Schema& other) {
  const Result<SchemaPtr> parsed = ParseProtobufSchema({text});
  if (!parsed) return;
  const Schema& schema = **parsed;
  const std::string canonical = schema.CanonicalText();
  const Result<SchemaPtr> again = ParseProtobufSchema({canonical});
  CHECK(again) << again.error().detail << "\n" << canonical;
  CHECK_EQ((*again)->CanonicalText(), canonical);
  CHECK_EQ((*again)->NormalizedText(), schema.NormalizedText());
  (void)schema.FormattedText("serialized");
  (void)schema.CheckReads(**again, {});
  (void)schema.CheckReads(other, {});
  TryRecord(schema, std::string_view("\0\x0a\2\x08\1\x10\1\x22\0", 9));
}

}  // namespace
}  // namespace gneiss::registry

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace registry = gneiss::registry;
  static const registry::SchemaPtr kSchema =
      *registry::ParseProtobufSchema({registry::kRecordSchema});
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  registry::TrySchema(input, *kSchema);
  registry::TrySchema(gneiss::Base64(input), *kSchema);
  registry::TryRecord(*kSchema, input);
  return 0;
}
