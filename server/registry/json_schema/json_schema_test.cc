// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/json_schema.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "protocol/base/text.h"

namespace gneiss::registry {
namespace {

using ::testing::HasSubstr;

// The tests write ' for ".
std::string Quoted(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

std::string Modern(const std::string& members) {
  return "{'$schema':'https://json-schema.org/draft/2020-12/schema'," + members + "}";
}

SchemaPtr Parsed(const std::string& text, const std::vector<ResolvedReference>& references = {}) {
  const Result<SchemaPtr> schema =
      ParseJsonSchema({.text = Quoted(text), .references = references});
  EXPECT_TRUE(schema) << schema.error().detail;
  return schema.value();
}

std::string Refusal(const std::string& text) {
  const Result<SchemaPtr> schema = ParseJsonSchema({.text = Quoted(text)});
  return schema ? "" : schema.error().detail;
}

std::string Errors(const std::string& writer, const std::string& reader,
                   const CompatibilityOptions& options = {}) {
  return Join(Parsed(reader)->CheckReads(*Parsed(writer), options), " ",
              [](const Incompatibility& found) { return found.type; });
}

void ExpectNarrows(const std::string& wide, const std::string& narrow, const std::string& errors) {
  EXPECT_EQ(Errors(wide, narrow), errors) << wide << narrow;
  EXPECT_EQ(Errors(narrow, wide), "") << narrow << wide;
  EXPECT_EQ(Errors(narrow, narrow), "") << narrow;
}

// Each definition uses the next one twice.
std::string Chain(int length, const std::string& last) {
  std::string text = "{'$ref':'#/d/0','d':[";
  for (int i = 1; i <= length; ++i) {
    const std::string next = "{'$ref':'#/d/" + std::to_string(i) + "'}";
    text += "{'properties':{'a':" + next + ",'b':" + next + "}},";
  }
  return text + last + "]}";
}

TEST(JsonSchemaTest, CanonicalTextKeepsOrderAndNormalizedTextSorts) {
  const SchemaPtr schema = Parsed("{ 'title': 'Pump', 'enum': [2, {'b':1, 'a':1}] }");
  EXPECT_EQ(schema->CanonicalText(), Quoted("{'title':'Pump','enum':[2,{'b':1,'a':1}]}"));
  EXPECT_EQ(schema->NormalizedText(), Quoted("{'enum':[2,{'a':1,'b':1}],'title':'Pump'}"));
  EXPECT_EQ(schema->RecordName(""), "Pump");
  EXPECT_EQ(Parsed("{'x':[1.50,1e3,-12.5e4,1e-3,0.0000001,-0.0,-0,100]}")->CanonicalText(),
            Quoted("{'x':[1.50,1E+3,-1.25E+5,0.001,1E-7,0.0,0,100]}"));
}

TEST(JsonSchemaTest, ANameThatBecomesRequiredNarrowsWhateverItsSchema) {
  const std::string open = "{'type':'object'}";
  ExpectNarrows(open, "{'type':'object','required':['a']}", "REQUIRED_ATTRIBUTE_ADDED");
  ExpectNarrows(open, "{'type':'object','properties':{'a':{}},'required':['a']}",
                "REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL");
}

TEST(JsonSchemaTest, AConstIsAnEnumOfOneValue) {
  ExpectNarrows("{'enum':['new','paid']}", "{'const':'new'}", "ENUM_ARRAY_NARROWED");
  ExpectNarrows("{'enum':['x']}", "{'const':'x'}", "");
}

TEST(JsonSchemaTest, RefusesInvalidSchemasUnlessStored) {
  for (const char* text :
       {"[]", "3", "{'type':'text'}", "{'required':true}", "{'$ref':'#/x'}",
        "{'$ref':'other.json'}", "{'pattern':'(a'}", "{'exclusiveMinimum':true}"}) {
    EXPECT_THAT(Refusal(text), HasSubstr("must be")) << text;
    EXPECT_TRUE(ParseJsonSchema({.text = Quoted(text), .stored = true})) << text;
  }
  EXPECT_THAT(Refusal("{'properties':{'flow':{'type':'float'}}}"), HasSubstr("'flow'"));
  for (const char* text : {"true", "{'$ref':'#'}", "{'pattern':'^(?!a)[(]'}", "{'x':1}"}) {
    EXPECT_EQ(Errors(text, text), "");
  }
}

TEST(JsonSchemaTest, ComparesScalars) {
  ExpectNarrows(Modern("'properties':{}"), "{'properties':{}}", "TYPE_CHANGED");
  ExpectNarrows("{}", "{'type':'null'}", "TYPE_CHANGED");
  ExpectNarrows("{'type':'null'}", "false", "TYPE_CHANGED");
  ExpectNarrows("{'type':'number'}", "{'type':'integer'}", "TYPE_NARROWED");
  ExpectNarrows("{'type':'string'}", "{'minLength':1,'pattern':'a'}",
                "MIN_LENGTH_ADDED PATTERN_ADDED");
  ExpectNarrows("{'exclusiveMaximum':9}", "{'exclusiveMaximum':8}", "EXCLUSIVE_MAXIMUM_DECREASED");
  ExpectNarrows("{'multipleOf':0.025}", "{'multipleOf':0.3}", "MULTIPLE_OF_EXPANDED");
  ExpectNarrows("{'enum':[1,'a']}", "{'enum':['a']}", "ENUM_ARRAY_NARROWED");
  ExpectNarrows("{'not':{'type':'integer'}}", "{'not':{'type':'number'}}", "NOT_TYPE_EXTENDED");
}

TEST(JsonSchemaTest, ComparesObjects) {
  const std::string flow = "{'properties':{'flow':{'type':'integer'}}";
  const std::string closed = "'additionalProperties':false}";
  ExpectNarrows("{'type':'object'}", flow + "}", "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL");
  EXPECT_EQ(Errors("{'type':'object'}", flow + "}", {.lenient = true}), "");
  ExpectNarrows(flow + "," + closed, "{" + closed, "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL");
  ExpectNarrows(flow + "}", flow + "," + closed, "ADDITIONAL_PROPERTIES_REMOVED");
  ExpectNarrows(flow + "}", flow + ",'required':['flow']}", "REQUIRED_ATTRIBUTE_ADDED");
  for (const std::string pattern : {"^f", "^(?=f)"}) {
    ExpectNarrows("{'patternProperties':{'" + pattern +
                      "':{'type':'number'}},'additionalProperties':{'type':'integer'}}",
                  flow + ",'additionalProperties':{'type':'integer'}}",
                  "TYPE_NARROWED PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL");
  }
  ExpectNarrows("{'dependencies':{'a':['b']}}", Modern("'dependentRequired':{'a':['b','c']}"),
                "DEPENDENCY_ARRAY_EXTENDED");
  ExpectNarrows("{'type':'object'}", Modern("'unevaluatedProperties':false"),
                "UNEVALUATED_PROPERTIES_REMOVED");
}

TEST(JsonSchemaTest, ComparesArrays) {
  ExpectNarrows("{'type':'array'}", "{'uniqueItems':true,'items':{}}",
                "UNIQUE_ITEMS_ADDED SCHEMA_ADDED");
  ExpectNarrows("{'items':[{}]}", "{'items':[{},{'const':1}]}", "ITEM_ADDED_TO_OPEN_CONTENT_MODEL");
  ExpectNarrows("{'items':[{},{}],'additionalItems':false}",
                Modern("'prefixItems':[{}],'items':false"),
                "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL");
}

TEST(JsonSchemaTest, ComparesCombinedSchemas) {
  ExpectNarrows("{'type':['null','string']}", "{'type':'string'}", "TYPE_CHANGED");
  ExpectNarrows("{'type':'string'}", "{'type':'string','enum':['a']}", "TYPE_CHANGED");
  ExpectNarrows("{'type':['null','array','string']}", "{'type':['string','null']}",
                "SUM_TYPE_NARROWED");
  // The first member must give up the first partner that it finds.
  ExpectNarrows("{'anyOf':[{'enum':[1,2]},{'enum':[1]}]}", "{'oneOf':[{'enum':[1]},{'enum':[2]}]}",
                "COMBINED_TYPE_CHANGED");
  EXPECT_EQ(Errors("{'oneOf':[{'const':1},{'const':1}]}", "{'oneOf':[{'const':1}]}"), "");
}

TEST(JsonSchemaTest, NamesTheFieldInsideAnAlternative) {
  const std::string start = "{'oneOf':[{'type':'null'},{'properties':{'flow':{'type':";
  const auto found =
      Parsed(start + "'string'}}}]}")->CheckReads(*Parsed(start + "'null'}}}]}"), {});
  ASSERT_EQ(found.size(), 2U);
  EXPECT_THAT(found[1].description, HasSubstr("'#/oneOf/1/properties/flow'"));
}

TEST(JsonSchemaTest, ResolvesRefs) {
  const std::vector<ResolvedReference> references = {
      {"lib/unit.json", Quoted("{'definitions':{'a/b c':{'$id':'#unit','const':7}}}")},
      {"lib/gauge.json", Quoted("{'$ref':'unit.json#unit'}")}};
  for (const std::string id : {"", "urn:pump", "app://plant/v1/pump.json"}) {
    for (const std::string ref : {"lib/unit.json#/definitions/a~1b%20c",
                                  "lib/unit.json#/$defs/a~1b c", "./lib/../lib/gauge.json"}) {
      const SchemaPtr schema = Parsed("{'$id':'" + id + "','$ref':'" + ref + "'}", references);
      EXPECT_TRUE(schema->CheckReads(*Parsed("{'const':7}"), {}).empty()) << id << ref;
      EXPECT_FALSE(schema->CheckReads(*Parsed("{'const':8}"), {}).empty()) << id << ref;
    }
  }
}

// While x is tried, y passes on the assumption that x does. The trial fails, but its anyOf passes.
TEST(JsonSchemaTest, ForgetsVerdictsThatRestOnAFailedAssumption) {
  const std::string shared =
      ",{'$ref':'#/y'}],'y':{'items':{'$ref':'#/x'}},'x':{'items':{'$ref':'#/y'}";
  EXPECT_EQ(Errors("{'items':[{'$ref':'#/x'}" + shared + "}}",
                   "{'items':[{'anyOf':[{'$ref':'#/x'},{}]}" + shared + ",'maxItems':1}}"),
            "MAX_ITEMS_ADDED");
}

TEST(JsonSchemaTest, WorkIsBounded) {
  ExpectNarrows(Chain(100, "{'type':'array'}"), Chain(100, "{'maxItems':1}"), "MAX_ITEMS_ADDED");
  EXPECT_EQ(Errors(Chain(100, "{'$ref':'#'}"), Chain(100, "{'$ref':'#'}")), "");
  EXPECT_EQ(Errors(Chain(600, "{}"), Chain(600, "{}")), "TOO_COMPLEX");
  EXPECT_THAT(Refusal("{'items':[" + Join(std::vector<std::string>(100'000, "{}"), ",") + "]}"),
              HasSubstr("too complex"));
}

TEST(JsonSchemaTest, PayloadsAreJsonText) {
  EXPECT_EQ(Parsed("{}")->JsonToPayload("[ 1.0 ]", "").value(), "[1.0]");
  EXPECT_FALSE(Parsed("{}")->PayloadToJson("[1"));
}

}  // namespace
}  // namespace gneiss::registry
