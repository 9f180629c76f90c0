// SPDX-License-Identifier: Apache-2.0
#include "server/registry/avro/avro_schema.h"

#include <algorithm>
#include <stdexcept>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/text.h"
#include "server/registry/schema/json.h"

namespace gneiss::registry {
namespace {

using namespace std::string_literals;
using ::testing::HasSubstr;

// JSON is written with single quotes here.
std::string J(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

std::string Record(const std::string& fields, const std::string& name = "R") {
  return J("{'type':'record','name':'" + name + "','fields':[" + fields + "]}");
}

SchemaPtr Parse(const std::string& text, const std::vector<ResolvedReference>& references = {}) {
  const auto schema = ParseAvroSchema({.text = J(text), .references = references});
  if (!schema) throw std::runtime_error(schema.error().detail);
  return *schema;
}

std::string Refusal(const std::string& text) {
  const auto schema = ParseAvroSchema({.text = J(text)});
  return schema ? "accepted" : schema.error().detail;
}

std::string Verdict(const std::string& reader, const std::string& writer) {
  return Join(Parse(reader)->CheckReads(*Parse(writer), {}), " ",
              [](const Incompatibility& found) { return found.type; });
}

std::string TextOf(const Result<std::string>& result) {
  return result ? *result : result.error().detail;
}
std::string Decode(const std::string& schema, const std::string& payload) {
  return TextOf(Parse(schema)->PayloadToJson(payload));
}
std::string Encode(const std::string& schema, const std::string& json) {
  return TextOf(Parse(schema)->JsonToPayload(J(json), ""));
}

TEST(AvroSchemaTest, CanonicalTextIsWhatJavaWrites) {
  const SchemaPtr schema = Parse(R"({'aliases':['a.Z','b.Y'], 'z':1.50, 'a':1e7, /* comment */
    'fields':[{'p':1, 'order':'ascending', 'default':'2', 'type':{'type':'float'}, 'name':'f'},
              {'name':'g', 'type':['a.R', {'size':1, 'type':'fixed', 'name':'F', 'namespace':''}]}],
    'doc':'d', 'name':'a.R', 'type':'record'})");
  EXPECT_EQ(schema->CanonicalText(),
            J("{'type':'record','name':'R','namespace':'a','doc':'d','fields':["
              "{'name':'f','type':'float','default':2.0,'p':1},"
              "{'name':'g','type':['R',{'type':'fixed','name':'F','namespace':'','size':1}]}],"
              "'z':1.5,'a':1.0E7,'aliases':['Z','b.Y']}"));
  EXPECT_EQ(schema->RecordName(""), "a.R");
}

TEST(AvroSchemaTest, NormalizingSortsButKeepsAValidLogicalTypeFirst) {
  EXPECT_EQ(Parse("{'type':'int','z':{'b':1,'a':2},'c':1,'logicalType':'date'}")->NormalizedText(),
            J("{'type':'int','logicalType':'date','c':1,'z':{'a':2,'b':1}}"));
  EXPECT_EQ(Parse("{'type':'long','logicalType':'date','c':1}")->NormalizedText(),
            J("{'type':'long','c':1,'logicalType':'date'}"));
  EXPECT_EQ(Parse(Record("{'name':'f','type':'double','default':1,'aliases':['b','a']}"))
                ->NormalizedText(),
            Record("{'name':'f','type':'double','default':1.0,'aliases':['a','b']}"));
}

TEST(AvroSchemaTest, EquivalenceIgnoresTheOrderOfProperties) {
  const SchemaPtr schema = Parse("{'type':'int','a':1,'b':2}");
  EXPECT_TRUE(schema->IsEquivalentTo(*Parse("{'type':'int','b':2,'a':1}")));
  EXPECT_FALSE(schema->IsEquivalentTo(*Parse("{'type':'int','b':1,'a':2}")));
}

TEST(AvroSchemaTest, OnlyTheTopLevelTypeOfAReferenceStaysAName) {
  const std::string inner = Record("", "Inner");
  const std::string outer = Record("{'name':'i','type':" + inner + "}", "Outer");
  const SchemaPtr schema = Parse("['Outer','Inner']", {{"Outer", outer}});
  EXPECT_EQ(schema->CanonicalText(), J("['Outer'," + inner + "]"));
  EXPECT_EQ(schema->FormattedText("resolved"), J("[" + outer + ",'Inner']"));
}

TEST(AvroSchemaTest, RefusalsSayWhatIsWrong) {
  const std::pair<std::string, std::string> cases[] = {
      {"'Missing'", "undefined type 'Missing'"},
      {"['int','int']", "duplicate union branch 'int'"},
      {"[['int']]", "inside a union"},
      {"{'type':'fixed','name':'F','size':-1}", "'size'"},
      {"{'type':'enum','name':'E','symbols':['A','A']}", "duplicate symbol"},
      {"{'type':'enum','name':'E','symbols':['A'],'default':'B'}", "not a symbol"},
      {"{'type':'record','name':'R'}", "'fields'"},
      {Record("", "1a"), "'1a'"},
      {Record("", "int"), "primitive"},
      {Record("", std::string(2000, 'a')), "longer than 1024"},
      {Record("{'name':'f','type':{'type':'array'}}"), "'items' in field 'f'"},
      {Record("{'name':'f','type':'int'},{'name':'f','type':'int'}"), "duplicate field"},
      {Record("{'name':'f','type':'int','default':2147483648}"), "of field 'f'"},
      {Record("{'name':'f','type':" + Record("") + "}"), "second definition of 'R'"},
  };
  for (const auto& [text, problem] : cases) EXPECT_THAT(Refusal(text), HasSubstr(problem));
}

TEST(AvroSchemaTest, AStoredSchemaMayHaveInvalidNamesAndDefaults) {
  EXPECT_TRUE(ParseAvroSchema(
      {.text = Record("{'name':'a-b','type':'int','default':null}"), .stored = true}));
}

TEST(AvroSchemaTest, AFlatChainOfForwardReferencesCannotOverflowTheStack) {
  for (const int length : {200, 20'000}) {
    std::string text = "[";
    for (int i = 0; i < length; ++i) {
      text +=
          Record("{'name':'f','type':'R" + std::to_string(i + 1) + "'}", "R" + std::to_string(i)) +
          ",";
    }
    EXPECT_THAT(Refusal(text + Record("", "R" + std::to_string(length)) + "]"),
                HasSubstr(length == 200 ? "in canonical form" : "too deeply nested"));
  }
}

TEST(AvroCompatibilityTest, FollowsSchemaResolution) {
  const std::string f = Record("{'name':'f','type':'int'}");
  const std::string list = Record("{'name':'next','type':['null','R']}");
  const std::string ab = "{'type':'enum','name':'E','symbols':['A','B']}";
  const std::string cases[][3] = {
      {"'double'", "['int','long','float']", ""},
      {"'int'", "'long'", "TYPE_MISMATCH"},
      {"['null','bytes']", "'string'", ""},
      {"['int']", "['null','int']", "MISSING_UNION_BRANCH"},
      {list, list, ""},
      {Record(""), f, ""},
      {list, f, "READER_FIELD_MISSING_DEFAULT_VALUE"},
      {Record("{'name':'g','type':'null','default':null}"), f, ""},
      {Record("{'name':'g','type':'long','aliases':['f']}"), f, ""},
      {Record("", "other.R"), f, ""},
      {Record("", "S"), f, "NAME_MISMATCH"},
      {"{'type':'record','name':'S','fields':[],'aliases':['R']}", f, ""},
      {"{'type':'enum','name':'E','symbols':['A']}", ab, "MISSING_ENUM_SYMBOLS"},
      {"{'type':'enum','name':'E','symbols':['A'],'default':'A'}", ab, ""},
      {"{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'F','size':2}",
       "FIXED_SIZE_MISMATCH"},
  };
  for (const auto& [reader, writer, verdict] : cases)
    EXPECT_EQ(Verdict(reader, writer), verdict) << reader;
}

TEST(AvroCompatibilityTest, NamesTheFieldInsideAUnion) {
  const auto found = Parse("['null'," + Record("{'name':'age','type':'int'}") + "]")
                         ->CheckReads(*Parse(Record("{'name':'age','type':'long'}")), {});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_THAT(found[0].description, HasSubstr("Field 'age' at path '/fields/0/type'"));
}

TEST(AvroPayloadTest, ConvertsBothWays) {
  const std::string cases[][3] = {
      {"'long'", "-65", "\x81\x01"},
      {"'float'", "0.1", "\xcd\xcc\xcc\x3d"},
      {"'double'", "'-Infinity'", "\0\0\0\0\0\0\xf0\xff"s},
      {"'bytes'", "'x\u00ff'", "x\xff"},
      {"['null','bytes']", "{'bytes':'x'}", "\2\2x"},
      {"{'type':'map','values':'boolean'}", "{'k':true}", "\2\2k\1\0"s},
      {"{'type':'enum','name':'E','symbols':['A','B']}", "'B'", "\2"},
      {Record("{'name':'n','type':['null','R']}"), "{'n':{'R':{'n':null}}}", "\2\0"s},
  };
  for (const auto& [schema, json, payload] : cases) {
    EXPECT_EQ(Encode(schema, json), payload);
    EXPECT_EQ(Decode(schema, payload), J(json));
  }
  EXPECT_EQ(Decode("{'type':'array','items':'int'}", "\3\4\2\4\2\6\0"s), "[1,2,3]");
}

TEST(AvroPayloadTest, EncodesBareUnionValuesAndDefaults) {
  const std::string schema = Record(
      "{'name':'u','type':['null','double','string']},{'name':'d','type':'int','default':3}");
  EXPECT_EQ(Encode(schema, "{'u':'7'}"), "\4\0027\6");
  EXPECT_EQ(Encode(schema, "{}"), "missing field 'u'");
  EXPECT_EQ(Encode(schema, "{'u':null,'x':1}"), "unknown field 'x'");
  EXPECT_EQ(Encode(schema, "{'u':'','d':1.5}"), "expected a value of type 'int' in field 'd'");
}

std::string Logical(const std::string& type, const std::string& name,
                    const std::string& more = "") {
  return "{'type':'" + type + "','name':'F','logicalType':'" + name + "'" + more + "}";
}
std::string Money() { return Logical("bytes", "decimal", ",'precision':6,'scale':2"); }

TEST(AvroPayloadTest, LogicalTypesConvertBothWays) {
  const auto number = [](const char* text) { return Encode("'long'", text); };
  const std::string cases[][3] = {
      {Money(), "19.90", "\x07\xc6"},
      {Money(), "0.00", "\0"s},
      {Money(), "1.28", "\0\x80"s},
      {Money(), "-1.28", "\x80"},
      {Money(), "-1.29", "\xff\x7f"},
      {Money(), "{'hex':''}", ""},
      {Money(), "{'value':2114127281.12,'hex':'31392e3930'}", "19.90"},
      {"['null'," + Money() + "]", "{'bytes':0.49}", "\2\0021"},
      {Logical("fixed", "decimal", ",'size':3,'precision':6"), "-2", "\xff\xff\xfe"},
      {Logical("bytes", "decimal", ",'precision':38,'scale':1"), "1844674407370955161.7",
       "\1\0\0\0\0\0\0\0\1"s},
      {Logical("bytes", "decimal"), "'1'", "1"},
      {Logical("bytes", "big-decimal"), "19.90", "\4\x07\xc6\4"},
      {Logical("bytes", "big-decimal"), "5E+3", "\2\5\5"},
      {Logical("fixed", "uuid", ",'size':16"), "'30313233-3435-3637-3839-616263646566'",
       "0123456789abcdef"},
      {Logical("fixed", "duration", ",'size':12"),
       "{'months':1,'days':2,'milliseconds':4294967295}", "\1\0\0\0\2\0\0\0\xff\xff\xff\xff"s},
      {Logical("int", "date"), "'2026-01-31'", number("20484")},
      {Logical("int", "date"), "'0001-01-01'", number("-719162")},
      {Logical("int", "date"), "2147483647", number("2147483647")},
      {Logical("int", "time-millis"), "'00:01:00.250'", number("60250")},
      {Logical("long", "time-micros"), "-1", number("-1")},
      {Logical("long", "timestamp-micros"), "'1969-12-31T23:59:59.999999Z'", number("-1")},
      {Logical("long", "timestamp-nanos"), "'1677-09-21T00:12:43.145224192Z'",
       number("-9223372036854775808")},
      {Logical("long", "local-timestamp-millis"), "'1970-01-01T00:00:01'", number("1000")},
  };
  for (const auto& [schema, json, payload] : cases) {
    EXPECT_EQ(Encode(schema, json), payload) << json;
    EXPECT_EQ(Decode(schema, payload), J(json));
  }
}

TEST(AvroPayloadTest, ADecimalHasManySpellingsAndIsNeverRounded) {
  for (const char* json : {"19.9", "'19.90'", "'+19.900'", "1.99e1", "'\\u0007Æ'"})
    EXPECT_EQ(Encode(Money(), json), "\x07\xc6") << json;
  for (const char* json : {"19.901", "'19.901'", "10000", "1e30000", "'19,90'", "'£5'", "'n/a'",
                           "''", "'19.90\\r'", "'\\t19'"})
    EXPECT_THAT(Encode(Money(), json), HasSubstr("4 digits before the point and 2 after")) << json;
  EXPECT_EQ(TextOf(Parse(Money())->ValueToPayload(Json::String("12"),
                                                  {.decimal_strings_are_bytes = true})),
            "12");
  EXPECT_EQ(Encode(Record("{'name':'f','default':'1','type':" + Money() + "}"), "{}"), "\0021");
}

TEST(AvroPayloadTest, ATimeThatDoesNotFitIsAnError) {
  const std::string cases[][3] = {
      {"int", "date", "'2026-02-30'"},
      {"int", "date", "'2026-01-31T10:00'"},
      {"int", "time-millis", "'10:00:00.0001'"},
      {"long", "timestamp-nanos", "'2263-01-01'"},
      {"long", "local-timestamp-millis", "'2026-01-31T10:00+01:00'"},
  };
  for (const auto& [type, name, json] : cases)
    EXPECT_THAT(Encode(Logical(type, name), json), HasSubstr("expected a " + name));
}

TEST(AvroPayloadTest, ABareValueTakesTheBranchThatKeepsIt) {
  const std::string cases[][3] = {
      {"['null','double','long']", "9007199254740993", "long"},
      {"['double','long']", "5", "double"},
      {"['float','int']", "16777217", "int"},
      {"['float','double']", "0.1", "float"},
      {"['float','double']", "0.12345678901234567890123", "double"},
      {"['int','double']", "1.0", "double"},
      {"['double'," + Logical("bytes", "big-decimal") + "]", "0.12345678901234567890", "bytes"},
      {"[" + Money() + ",'string']", "'unknown'", "string"},
      {"[" + Record("{'name':'f','type':'float'}") + ",{'type':'map','values':'int'}]",
       "{'f':16777217}", "map"},
  };
  for (const auto& [schema, json, branch] : cases)
    EXPECT_THAT(Decode(schema, Encode(schema, json)), HasSubstr(J("{'" + branch + "':"))) << json;
}

TEST(AvroPayloadTest, RefusesBrokenAndEndlessValues) {
  EXPECT_THAT(Decode("'string'", "\1"), HasSubstr("truncated"));
  EXPECT_THAT(Decode("'int'", "\2\2"), HasSubstr("after the value"));
  EXPECT_THAT(Decode("['int']", "\2"), HasSubstr("unknown union branch"));
  EXPECT_THAT(Decode("{'type':'array','items':'null'}", "\xfe\xff\xff\xff\x7f"),
              HasSubstr("too large"));
  const std::string endless = Record("{'name':'r','type':'R','default':{}}");
  EXPECT_THAT(Decode(endless, ""), HasSubstr("too deeply nested"));
  EXPECT_THAT(Encode(endless, "{}"), HasSubstr("too deeply nested"));
}

}  // namespace
}  // namespace gneiss::registry
