// SPDX-License-Identifier: Apache-2.0
// Each line is a JSON Schema, which may refer to the one before it and is compared with it.

#include <cstdint>
#include <cstdlib>

#include "protocol/base/text.h"
#include "server/registry/json_schema/json_schema.h"

namespace gneiss::registry {
namespace {

void Require(bool holds) {
  if (!holds) std::abort();
}

void RequireStable(const Schema& schema, SchemaSource source) {
  for (const std::string& text : {schema.CanonicalText(), schema.NormalizedText()}) {
    source.text = text;
    const Result<SchemaPtr> again = ParseJsonSchema(source);
    Require(again && (*again)->CanonicalText() == text);
  }
  for (const Incompatibility& found : schema.CheckReads(schema, {})) {
    Require(found.type == TooComplexToCompare().type);
  }
}

void Run(const std::string& bytes) {
  SchemaPtr previous;
  std::vector<ResolvedReference> references;
  for (const std::string_view line : Split(bytes, '\n')) {
    const SchemaSource source{.text = line, .references = references, .stored = true};
    const Result<SchemaPtr> schema = ParseJsonSchema(source);
    if (!schema) continue;
    RequireStable(**schema, source);
    if (previous && (*schema)->CheckReads(*previous, {}).empty()) {
      Require((*schema)->CheckReads(*previous, {.lenient = true}).empty());
    }
    previous = *schema;
    references = {{"previous.json", previous->CanonicalText()}};
  }
}

}  // namespace
}  // namespace gneiss::registry

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gneiss::registry::Run(std::string(data, data + size));
  return 0;
}
