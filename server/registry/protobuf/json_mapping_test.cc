// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/hex.h"
#include "server/registry/protobuf/testing/parse.h"

namespace gneiss::registry::protobuf {
namespace {

using ::testing::HasSubstr;

SchemaPtr WithField(const std::string& type) {
  return Parsed(Proto3("package google.protobuf.test; message M {" + type +
                       " a = 1; } enum E { X = 0; Y = 1; }"));
}

std::string Decoded(const SchemaPtr& schema, const std::string& hex) {
  const Result<std::string> json = schema->PayloadToJson(FromHex(hex).value());
  return json.value_or(ErrorOf(json));
}

std::string Encoded(const SchemaPtr& schema, const std::string& json,
                    const std::string& name = "") {
  const Result<std::string> payload = schema->JsonToPayload(json, name);
  return payload ? ToHex(*payload) : ErrorOf(payload);
}

TEST(ProtobufJsonTest, CodesEachTypeBothWays) {
  const std::array<std::string, 3> cases[] = {
      {"int32", "0", ""},
      {"optional int32", "0", "0800"},
      {"int32", "-1", "08ffffffffffffffffff01"},
      {"sint32", "-2", "0803"},
      {"uint64", R"("300")", "08ac02"},
      {"sfixed32", "-2", "0dfeffffff"},
      {"float", "0.1", "0dcdcccc3d"},
      {"double", R"("-Infinity")", "09000000000000f0ff"},
      {"bytes", R"("AA==")", "0a0100"},
      {"repeated E", R"(["Y",7])", "0a020107"},
      {"map<bool, string>", R"({"true":"x"})", "0a050801120178"},
      {"M", "{}", "0a00"},
      {"Int32Value", "0", "0a00"},
      {"Timestamp", R"("1970-01-01T00:01:00Z")", "0a02083c"},
      {"Duration", R"("2s")", "0a020802"},
      {"FieldMask", R"("aB")", "0a050a03615f62"},
      {"Struct", R"({"k":[null]})", "0a0d0a0b0a016b120632040a020800"},
      {"Any", R"({"@type":"/google.protobuf.test.M"})",
       "0a190a17" + ToHex("/google.protobuf.test.M")},
  };
  for (const auto& [type, value, hex] : cases) {
    const std::string json = "{\"a\":" + value + "}";
    EXPECT_EQ(Encoded(WithField(type), json), "00" + hex) << type;
    EXPECT_EQ(Decoded(WithField(type), "00" + hex), json) << type;
  }
}

TEST(ProtobufJsonTest, MessageIndexesSelectTheMessage) {
  const SchemaPtr schema = Parsed(
      "package p; message A {} message B { map<int32, A> m = 1;"
      "message C { optional group G = 1 { required int32 the_id = 2; } } }");
  EXPECT_EQ(Encoded(schema, R"({"g":{"the_id":5}})", "p.B.C"), "0402000b10050c");
  EXPECT_EQ(Encoded(schema, R"({"g":{}})", "p.B.C"), "C.g.the_id: the required field is missing");
  EXPECT_EQ(Decoded(schema, "040200 0b10050c"), R"({"g":{"theId":5}})");
  EXPECT_EQ(schema->RecordName(""), "p.A");
  EXPECT_EQ(schema->RecordName("\2\2"), "p.B");
  EXPECT_EQ(schema->RecordName("\2\4"), "");
}

TEST(ProtobufJsonTest, MergesMessagesAndKeepsTheLastFieldOfAOneof) {
  const SchemaPtr schema =
      Parsed("message M { optional M m = 1; oneof o { int32 a = 2; int32 b = 3; } }");
  EXPECT_EQ(Decoded(schema, "00 0a021001 0a020a00 1801 1002 7800"),
            R"({"m":{"m":{},"a":1},"a":2})");
  EXPECT_THAT(Encoded(schema, R"({"a":1,"b":1})"), HasSubstr("oneof o"));
}

TEST(ProtobufJsonTest, RefusesBadInput) {
  EXPECT_EQ(Encoded(WithField("int32"), R"({"a":2147483648})"), "M.a: not a valid int32");
  EXPECT_EQ(Encoded(WithField("int32"), R"({"b":1})"), "M: unexpected field b");
  EXPECT_THAT(Decoded(WithField("string"), "00 0a05 61"), HasSubstr("not a valid"));
  std::string nested;
  while (nested.size() < 16'000) {
    const std::size_t size = nested.size();
    nested.insert(0, {'\x0a', static_cast<char>(size | 0x80U), static_cast<char>(size >> 7U)});
  }
  EXPECT_THAT(Decoded(WithField("M"), "00" + ToHex(nested)), HasSubstr("nested too deeply"));
}

}  // namespace
}  // namespace gneiss::registry::protobuf
