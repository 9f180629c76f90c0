// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/base64.h"
#include "server/registry/protobuf/testing/parse.h"

namespace gneiss::registry::protobuf {
namespace {

using ::testing::HasSubstr;

std::string Refusal(const std::string& text) { return ErrorOf(ParseProtobufSchema({text})); }

std::string Times(int count, const std::string& text) {
  std::string result;
  for (int i = 0; i < count; ++i) result += text;
  return result;
}

constexpr char kShop[] = R"(syntax='proto3'; // a comment
	option java_package = "a" 'b'; import "google/type/date.proto"; package shop;
service Till { rpc Pay(stream Order) returns (Order.Line) { option deprecated = true; } }
enum State { PAID = 1; NEW = 0; reserved -3, 9 to max; }
import "confluent/meta.proto";
message Order { map<string,Line> lines = 0x4; message Line {}
  oneof when { google.type.Date day = 3; } reserved "old"; reserved 9, 5 to 7;
  optional State state = 1 [json_name="s", (confluent.field_meta) = {tags: "x" tags: "y"}]; })";

TEST(ProtobufSchemaTest, PrintsTheCanonicalText) {
  EXPECT_EQ(Parsed(kShop)->CanonicalText(), R"(syntax = "proto3";
package shop;

import "google/type/date.proto";
import "confluent/meta.proto";

option java_package = "ab";

message Order {
  reserved "old";
  reserved 9, 5 to 7;

  map<string, Line> lines = 4;
  optional State state = 1 [
    (confluent.field_meta) = {
      tags: [
        "x",
        "y"
      ]
    },
    json_name = "s"
  ];

  oneof when {
    google.type.Date day = 3;
  }

  message Line {}
}
enum State {
  reserved -3, 9 to max;
  PAID = 1;
  NEW = 0;
}

service Till {
  rpc Pay (stream Order) returns (Order.Line) {
    option deprecated = true;
  };
}
)");
}

TEST(ProtobufSchemaTest, KeepsGroupsExtendsAndTheSpellingOfNumbers) {
  const std::string text = R"(
message A {
  optional float f = 1 [default = -1.50];
  optional bytes b = 2 [default = "\000\377\n"];

  repeated group G = 3 {
    required int32 i = 4 [(undeclared).x = 0x10];
  }

  extensions 10, 20 to max;
}

extend A {
  optional A x = 10;
  optional A y = 20;
}
extend A {
  optional A z = 21;
}
)";
  EXPECT_EQ(Parsed(text)->CanonicalText(), text);
  const std::string normalized = Parsed(text)->NormalizedText();
  for (const char* part : {"= -1.5]", ".x = 16]", "extensions 10;", "y = 20;\n  optional .A z"}) {
    EXPECT_THAT(normalized, HasSubstr(part));
  }
  EXPECT_THAT(Parsed(text)->FormattedText("ignore_extensions"),
              ::testing::EndsWith("i = 4;\n  }\n}\n"));
}

TEST(ProtobufSchemaTest, ADescriptorAndItsTextNormalizeAlike) {
  const SchemaPtr compiled = Parsed(Parsed(kShop)->FormattedText("serialized"));
  EXPECT_THAT(compiled->CanonicalText(), HasSubstr("repeated .shop.Order.LinesEntry lines = 4;"));
  EXPECT_THAT(compiled->CanonicalText(),
              HasSubstr("Line {}\n  message LinesEntry {\n    option map_entry = true;\n  \n"));
  EXPECT_EQ(compiled->NormalizedText(), Parsed(kShop)->NormalizedText());
  for (const char* part : {"];\n  map<string, .shop.Order.Line> lines", "NEW = 0;\n  PAID",
                           "5 to 7;\n  reserved 9;\n  reserved \"old\""}) {
    EXPECT_THAT(compiled->NormalizedText(), HasSubstr(part));
  }
  EXPECT_TRUE(compiled->IsEquivalentTo(*Parsed(kShop)));
  EXPECT_FALSE(compiled->IsEquivalentTo(*Parsed("package shop;")));
  EXPECT_TRUE(compiled->CheckReads(*Parsed(kShop), {}).empty());
  EXPECT_TRUE(Parsed(kShop)->CheckReads(*compiled, {}).empty());
}

TEST(ProtobufSchemaTest, NormalizingJoinsThePartsOfAnOption) {
  EXPECT_EQ(
      Parsed("option (confluent.file_meta).tags = 't'; option (.confluent.file_meta).doc = 'd';")
          ->NormalizedText(),
      "\noption (confluent.file_meta) = {\n  doc: \"d\",\n  tags: \"t\"\n};\n");
}

TEST(ProtobufSchemaTest, AcceptsWhatOnlyProtocRefuses) {
  EXPECT_EQ(Refusal(Proto3("message A { int32 a = 0; int32 b = 1; int32 c = 1; } enum E { X = 1; } "
                           "enum F { X = 0; }")),
            "");
}

TEST(ProtobufSchemaTest, KeepsTheNamesThatConfluentAccepts) {
  const std::string text = R"(package db-1.2024_orders;

message order-line {
  optional .db-1.2024_orders.order-line 2nd = 1 [(my-option) = -1e-5];
  map<string, 1E> 3d-prices = 2;
  optional 1E 4 = 3 [default = NOT-SET];
}
enum 1E {
  NOT-SET = -1;
}
)";
  const SchemaPtr schema = Parsed(text);
  EXPECT_EQ(schema->CanonicalText(), text);
  EXPECT_TRUE(Parsed(schema->FormattedText("serialized"))->IsEquivalentTo(*schema));
  const std::string json = R"({"3d-prices":{"a":"NOT-SET"}})";
  EXPECT_EQ(schema->PayloadToJson(schema->JsonToPayload(json, "").value()).value(), json);
}

TEST(ProtobufSchemaTest, WhatConfluentStoredEqualsItsOriginal) {
  using namespace std::string_literals;
  const std::string bytes = "optional bytes a = 1 ";
  const std::string cases[][2] = {
      {bytes + "[default = abc];", bytes + "[default='abc'];"},
      {bytes + "[default = ];", bytes + "[default=''];"},
      {bytes + "[default = it's, \0];"s, bytes + R"([default="it's, \0"];)"},
      {bytes + "[\n    deprecated = true,\n    default = 1,\n    json_name = \"b\"\n  ];",
       bytes + "[default='1', json_name='b', deprecated=true];"},
      {bytes + "[\n    (x) = 1,\n    (y) = 2\n  ];\n  optional int32 b = 2 [\n    (x) = 1,\n    "
               "default = 5\n  ];\n  optional bytes c = 3 [\n    (x) = 1,\n    default = c\n  ];",
       bytes + "[(x)=1, (y)=2]; optional int32 b = 2 [(x)=1, default=5]; optional bytes c = 3 "
               "[(x)=1, default='c'];"},
      {"option (a) = \"\0001\";"s, R"(option (a) = "\0" "1";)"},
      {"oneof o {}", "oneof o { }"},
  };
  for (const auto& [stored, original] : cases) {
    const auto schema =
        ParseProtobufSchema({.text = "message M {\n  " + stored + "\n}\n", .stored = true});
    ASSERT_EQ(ErrorOf(schema), "") << stored;
    EXPECT_EQ((*schema)->CanonicalText(), Parsed("message M {" + original + "}")->CanonicalText());
  }
  EXPECT_TRUE(Parsed(R"(option a = "\xfe";)")->IsEquivalentTo(*Parsed("option a = 'þ';")));
  EXPECT_FALSE(Parsed(R"(option a = "\\376";)")->IsEquivalentTo(*Parsed(R"(option a = '\\þ';)")));
}

TEST(ProtobufSchemaTest, AnOptionMayBeAList) {
  EXPECT_EQ(Parsed("option (a).b = ['\t']; /**/\toption (c) = [1f, X];")->CanonicalText(),
            "\noption (a).b = [\"\\t\"];\noption (c) = [\n  1f,\n  X\n];\n");
  EXPECT_THAT(Refusal(Times(50'000, "=[")), HasSubstr("nested"));
}

TEST(ProtobufSchemaTest, SaysWhyItRefuses) {
  EXPECT_THAT(Refusal("message A {\n int32 a = 1; }"), HasSubstr("line 2, column 2"));
  EXPECT_THAT(Refusal("edition = '2023';"), HasSubstr("line 1"));
  EXPECT_EQ(Refusal(Proto3("import 'b.proto'; message A { B b = 1; }")),
            "unknown type B in A.b; the import b.proto has no reference");
  EXPECT_EQ(Refusal("message A {} message A {}"), "A is defined twice");
  EXPECT_THAT(Refusal(Base64("\x12\x02x;")), HasSubstr("not an identifier"));
}

TEST(ProtobufSchemaTest, EnforcesLimitsBeforeParsing) {
  EXPECT_EQ(Refusal(Times(64, "message A {") + Times(64, "}")), "");
  EXPECT_THAT(Refusal(Times(50'000, "message A {")), HasSubstr("nested"));
  EXPECT_THAT(Refusal("option a = {" + Times(50'000, "a<") + "};"), HasSubstr("nested"));
  EXPECT_THAT(Refusal("option (a)" + Times(5000, ".(b)") + " = 1;"), HasSubstr("nested"));
  EXPECT_THAT(Refusal("package a" + Times(5000, ".a") + ";"), HasSubstr("too long"));
  EXPECT_THAT(Refusal("message A { extensions 1" + Times(300, ",1") + "[" + Times(5000, "a=1,") +
                      "a=1]; }"),
              HasSubstr("too many"));
}

}  // namespace
}  // namespace gneiss::registry::protobuf
