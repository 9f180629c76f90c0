// SPDX-License-Identifier: Apache-2.0
#include "server/registry/schema/schema.h"

#include <utility>

#include "server/registry/schema/limits.h"

#include "server/registry/schema/json.h"

namespace gneiss::registry {

std::string_view SchemaTypeName(SchemaType type) {
  switch (type) {
    case SchemaType::kAvro:
      return "AVRO";
    case SchemaType::kProtobuf:
      return "PROTOBUF";
    case SchemaType::kJson:
      return "JSON";
  }
  std::unreachable();
}

std::optional<SchemaType> ParseSchemaType(std::string_view name) {
  for (const SchemaType type : {SchemaType::kAvro, SchemaType::kProtobuf, SchemaType::kJson}) {
    if (SchemaTypeName(type) == name) return type;
  }
  return std::nullopt;
}

std::string IncompatibilityText(const Incompatibility& incompatibility) {
  std::string text =
      "{errorType:'" + incompatibility.type + "', description:'" + incompatibility.description;
  if (!incompatibility.additional_info.empty()) {
    text += "', additionalInfo:'" + incompatibility.additional_info;
  }
  return text + "'}";
}

Incompatibility TooComplexToCompare() {
  return {.type = "TOO_COMPLEX",
          .description = "Comparing the schemas takes more than " + std::to_string(kStepsMax) +
                         " steps or " + std::to_string(kRecursionDepthMax) + " levels of nesting"};
}

Result<std::string> Schema::JsonToPayload(std::string_view json, std::string_view message) const {
  GNEISS_ASSIGN_OR_RETURN(const Json value, ParseJson(json));
  return ValueToPayload(value, {.message = message});
}

}  // namespace gneiss::registry
