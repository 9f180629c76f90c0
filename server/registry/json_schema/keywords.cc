// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/keywords.h"

#include <algorithm>

#include "server/registry/json_schema/patterns.h"

namespace gneiss::registry::json_schema {
namespace {

bool IsSchema(const Json& value) { return value.is_object() || value.is_bool(); }
bool IsTypeName(const Json& value) { return KindOfType(value.text()).has_value(); }
bool IsArrayOf(const Json& value, bool (*accepts)(const Json&)) {
  return value.is_array() && std::ranges::all_of(value.items(), accepts);
}
bool IsObjectOf(const Json& value, bool (*accepts)(const Json&)) {
  return value.is_object() && std::ranges::all_of(value.members(), accepts, &JsonMember::value);
}
bool IsString(const Json& value) { return value.is_string(); }
bool IsNames(const Json& value) { return IsArrayOf(value, IsString); }
bool IsDependency(const Json& value) { return IsNames(value) || IsSchema(value); }
bool IsPatternMap(const Json& value) {
  return IsObjectOf(value, IsSchema) &&
         std::ranges::all_of(value.members(), IsWellFormedPattern, &JsonMember::key);
}

constexpr Shape kAnything{[](const Json&) { return true; }, ""};
constexpr Shape kFlag{[](const Json& v) { return v.is_bool(); }, "true or false"};
constexpr Shape kText{IsString, "a string"};
constexpr Shape kNumeric{[](const Json& v) { return v.is_number(); }, "a number"};
constexpr Shape kList{[](const Json& v) { return v.is_array(); }, "an array"};
constexpr Shape kNames{IsNames, "an array of strings"};
constexpr Shape kSchema{IsSchema, "a schema"};
constexpr Shape kSchemas{[](const Json& v) { return IsArrayOf(v, IsSchema); },
                         "an array of schemas"};
constexpr Shape kItems{[](const Json& v) { return IsSchema(v) || IsArrayOf(v, IsSchema); },
                       "a schema or an array of schemas"};
constexpr Shape kSchemaMap{[](const Json& v) { return IsObjectOf(v, IsSchema); },
                           "an object of schemas"};
constexpr Shape kNamesMap{[](const Json& v) { return IsObjectOf(v, IsNames); },
                          "an object of arrays of strings"};
constexpr Shape kDependencies{[](const Json& v) { return IsObjectOf(v, IsDependency); },
                              "an object of schemas or arrays of strings"};
constexpr Shape kPattern{
    [](const Json& v) { return v.is_string() && IsWellFormedPattern(v.text()); },
    "a regular expression"};
constexpr Shape kPatternMap{IsPatternMap, "an object of schemas by regular expression"};
constexpr Shape kTypes{[](const Json& v) { return IsTypeName(v) || IsArrayOf(v, IsTypeName); },
                       "null, boolean, string, integer, number, object, array, or a list of these"};

constexpr Keyword kKeywords[] = {
    {"type", Kind::kEmpty, kTypes},
    {"title", Kind::kEmpty, kText},
    {"description", Kind::kEmpty, kText},
    {"id", Kind::kEmpty, kText, Draft::k4, Draft::k4},
    {"$id", Kind::kEmpty, kText, Draft::k6},
    {"readOnly", Kind::kEmpty, kFlag, Draft::k7},
    {"writeOnly", Kind::kEmpty, kFlag, Draft::k7},
    {"$defs", Kind::kEmpty, kSchemaMap, Draft::k2019},
    {"definitions", Kind::kEmpty, kAnything, Draft::k2019},
    {"deprecated", Kind::kEmpty, kFlag, Draft::k2019},
    {"format", Kind::kEmpty, kText, Draft::k2019},
    {"$ref", Kind::kRef, kText},
    {"enum", Kind::kEnum, kList},
    {"const", Kind::kConst, kAnything, Draft::k6},
    {"not", Kind::kNot, kSchema},
    {"allOf", Kind::kAllOf, kSchemas},
    {"anyOf", Kind::kAnyOf, kSchemas},
    {"oneOf", Kind::kOneOf, kSchemas},
    {"if", Kind::kOpaque, kSchema, Draft::k7},
    {"then", Kind::kOpaque, kSchema, Draft::k7, Draft::k7},
    {"else", Kind::kOpaque, kSchema, Draft::k7, Draft::k7},

    {"maxLength", Kind::kString, kNumeric},
    {"minLength", Kind::kString, kNumeric},
    {"pattern", Kind::kString, kPattern},
    {"format", Kind::kString, kText, Draft::k4, Draft::k7},

    {"maximum", Kind::kNumber, kNumeric},
    {"minimum", Kind::kNumber, kNumeric},
    {"exclusiveMaximum", Kind::kNumber, kFlag, Draft::k4, Draft::k4},
    {"exclusiveMinimum", Kind::kNumber, kFlag, Draft::k4, Draft::k4},
    {"exclusiveMaximum", Kind::kNumber, kNumeric, Draft::k6},
    {"exclusiveMinimum", Kind::kNumber, kNumeric, Draft::k6},
    {"multipleOf", Kind::kNumber, kNumeric},

    {"properties", Kind::kObject, kSchemaMap},
    {"patternProperties", Kind::kObject, kPatternMap},
    {"additionalProperties", Kind::kObject, kSchema},
    {"unevaluatedProperties", Kind::kObject, kSchema, Draft::k2019},
    {"propertyNames", Kind::kObject, kSchema, Draft::k6},
    {"required", Kind::kObject, kNames},
    {"maxProperties", Kind::kObject, kNumeric},
    {"minProperties", Kind::kObject, kNumeric},
    {"dependencies", Kind::kObject, kDependencies, Draft::k4, Draft::k7},
    {"dependentRequired", Kind::kObject, kNamesMap, Draft::k2019},
    {"dependentSchemas", Kind::kObject, kSchemaMap, Draft::k2019},

    {"items", Kind::kArray, kItems, Draft::k4, Draft::k2019},
    {"items", Kind::kArray, kSchema, Draft::k2020},
    {"prefixItems", Kind::kArray, kSchemas, Draft::k2019},
    {"additionalItems", Kind::kArray, kSchema, Draft::k4, Draft::k2019},
    {"unevaluatedItems", Kind::kArray, kSchema, Draft::k2019},
    {"contains", Kind::kArray, kSchema, Draft::k6},
    {"uniqueItems", Kind::kArray, kFlag},
    {"maxItems", Kind::kArray, kNumeric},
    {"minItems", Kind::kArray, kNumeric},
    {"maxContains", Kind::kEmpty, kNumeric, Draft::k2019},
    {"minContains", Kind::kEmpty, kNumeric, Draft::k2019},
};

// "" for a URI of another site.
std::string_view MetaSchemaPath(std::string_view uri) {
  for (const std::string_view site : {"http://json-schema.org/", "https://json-schema.org/"}) {
    if (uri.starts_with(site)) return uri.substr(0, uri.find('#')).substr(site.size());
  }
  return "";
}

}  // namespace

Draft DraftOf(const Json& document) {
  const Json* uri = document.Find("$schema");
  const std::string_view path = uri ? MetaSchemaPath(uri->text()) : "";
  if (path == "draft-04/schema" || path == "schema") return Draft::k4;
  if (path == "draft-06/schema") return Draft::k6;
  if (path == "draft/2019-09/schema") return Draft::k2019;
  if (path == "draft/2020-12/schema") return Draft::k2020;
  return Draft::k7;
}

bool IsMetaSchemaUri(std::string_view uri) { return MetaSchemaPath(uri).starts_with("draft"); }

std::optional<Kind> KindOfType(std::string_view type) {
  if (type == "null") return Kind::kNull;
  if (type == "boolean") return Kind::kBoolean;
  if (type == "string") return Kind::kString;
  if (type == "integer" || type == "number") return Kind::kNumber;
  if (type == "object") return Kind::kObject;
  if (type == "array") return Kind::kArray;
  return std::nullopt;
}

const Keyword* FindKeyword(std::string_view name, Draft draft) {
  for (const Keyword& keyword : kKeywords) {
    if (keyword.name == name && keyword.first <= draft && draft <= keyword.last) return &keyword;
  }
  return nullptr;
}

}  // namespace gneiss::registry::json_schema
