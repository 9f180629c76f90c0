// SPDX-License-Identifier: Apache-2.0
// The first line as an Avro schema. The rest as its payload, as a JSON value for it, and as a
// second schema that refers to it and is compared with it.

#include <cstdint>
#include <cstdlib>

#include "server/registry/avro/avro_schema.h"
#include "server/registry/schema/json.h"

namespace gneiss::registry {
namespace {

void Require(bool holds) {
  if (!holds) std::abort();
}

SchemaPtr ParseAndPrint(SchemaSource source) {
  const Result<SchemaPtr> schema = ParseAvroSchema(source);
  source.stored = true;
  if (!schema) return ParseAvroSchema(source).value_or(nullptr);
  const std::string canonical = (*schema)->CanonicalText();
  source.text = canonical;
  const Result<SchemaPtr> again = ParseAvroSchema(source);
  Require(again && (*again)->CanonicalText() == canonical);
  Require(ParseJson((*schema)->NormalizedText()).has_value());
  Require(!(*schema)->FormattedText("resolved").empty());
  return *schema;
}

void Run(std::string_view input) {
  const std::string_view first = input.substr(0, input.find('\n'));
  const std::string_view rest = input.substr(std::min(first.size() + 1, input.size()));
  const SchemaPtr schema = ParseAndPrint({.text = first});
  if (!schema) return;
  // Small values only: larger ones may meet a limit on the way back.
  const auto json = schema->PayloadToJson(rest);
  if (json && json->size() < 1000) Require(schema->JsonToPayload(*json, "").has_value());
  if (const auto payload = schema->JsonToPayload(rest, "")) {
    const auto decoded = schema->PayloadToJson(*payload);
    Require(decoded || decoded.error().detail.contains("too large"));
  }
  const ResolvedReference references[] = {{"first", std::string(first)}};
  for (const SchemaPtr& other : {schema, ParseAndPrint({.text = rest}),
                                 ParseAndPrint({.text = rest, .references = references})}) {
    if (!other) continue;
    schema->CheckReads(*other, {});
    other->CheckReads(*schema, {});
  }
}

}  // namespace
}  // namespace gneiss::registry

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gneiss::registry::Run(std::string(data, data + size));
  return 0;
}
