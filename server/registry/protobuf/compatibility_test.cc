// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/text.h"
#include "server/registry/protobuf/testing/parse.h"

namespace gneiss::registry::protobuf {
namespace {

using ::testing::HasSubstr;

std::string Verdict(const SchemaPtr& writer, const SchemaPtr& reader) {
  return Join(reader->CheckReads(*writer, {}), " ",
              [](const Incompatibility& one) { return one.type; });
}

SchemaPtr WithBody(const std::string& body) {
  const std::string text = "message M {" + body + "} message N {} enum E { Z = 0; }";
  return Parsed(body.contains("required") ? text : Proto3(text));
}

TEST(ProtobufCompatibilityTest, JudgesChangesOfAMessage) {
  const std::array<const char*, 3> cases[] = {
      {"int32 a = 1;", "string b = 2;", ""},
      {"int32 a = 1;", "E b = 1;", ""},
      {"int32 a = 1;", "sint32 a = 1;", "FIELD_SCALAR_KIND_CHANGED"},
      {"bytes a = 1;", "N a = 1;", "FIELD_KIND_CHANGED"},
      {"M a = 1;", ".M a = 1;", ""},
      {"M a = 1;", "N a = 1;", "FIELD_NAMED_TYPE_CHANGED"},
      {"int32 a = 1;", "repeated int32 a = 1;", ""},
      {"optional int32 a = 1;", "repeated int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED"},
      {"optional string a = 1;", "repeated bytes a = 1;", ""},
      {"map<int32, N> a = 1;", "", ""},
      {"map<int32, N> a = 1;", "map<int64, N> b = 1;", ""},
      {"map<int32, N> a = 1;", "map<string, N> a = 1;", "FIELD_SCALAR_KIND_CHANGED"},
      {"map<int32, N> a = 1;", "repeated N a = 1;", "FIELD_KIND_CHANGED"},
      {"message I {}", "", "MESSAGE_REMOVED"},
      {"", "required N a = 1;", "REQUIRED_FIELD_ADDED"},
      {"required N a = 1;", "", "REQUIRED_FIELD_REMOVED"},
      {"required N a = 1;", "oneof o { N a = 1; N b = 2; }", ""},
      {"oneof o { N a = 1; N b = 2; }", "", ""},
      {"oneof o { N a = 1; N b = 2; }", "oneof o { N a = 1; }", "ONEOF_FIELD_REMOVED"},
      {"N a = 1; N b = 2;", "oneof o { N a = 1; N b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF"},
      {"N a = 1; oneof o { N b = 2; }", "oneof o { N a = 1; N b = 2; }",
       "FIELD_MOVED_TO_EXISTING_ONEOF"},
      {"oneof o { N a = 1; } oneof p { N b = 2; }", "oneof q { N a = 1; N b = 2; }",
       "FIELD_MOVED_TO_EXISTING_ONEOF"},
      {"int64 a = 1;", "oneof o { sint64 a = 1; }", "FIELD_SCALAR_KIND_CHANGED"},
      {"oneof o { M a = 1; }", "N a = 1;", "FIELD_NAMED_TYPE_CHANGED"},
      {"oneof o { N a = 1; N b = 2; }", "N a = 1; oneof p { N b = 2; }", ""},
      {"oneof o { N a = 1; N b = 2; }", "oneof p { N a = 1; }", "ONEOF_FIELD_REMOVED"},
  };
  for (const auto& [writer, reader, verdict] : cases) {
    EXPECT_EQ(Verdict(WithBody(writer), WithBody(reader)), verdict) << writer << " -> " << reader;
  }
  EXPECT_EQ(Verdict(Parsed("package a;"), Parsed("package b;")), "PACKAGE_CHANGED");
}

TEST(ProtobufCompatibilityTest, NamesAFieldThatChangedInAReference) {
  const auto with = [](const std::string& type) {
    return Parsed(Proto3("import 'p.proto'; message M { p.Price p = 1; }"),
                  {{"p.proto", Proto3("package p; message Price {" + type + " cents = 2; }")}});
  };
  EXPECT_EQ(Verdict(with("int32"), with("int64")), "");
  EXPECT_THAT(with("float")->CheckReads(*with("int32"), {}).at(0).description,
              HasSubstr("'cents' at path '#/Price/2' is 'float' in the new"));
}

TEST(ProtobufCompatibilityTest, AFileThatOnlyImportsAnotherStandsForIt) {
  const auto with = [](const std::string& type) {
    return Parsed(Proto3("import public 'p.proto';"),
                  {{"p.proto", Proto3("message Price {" + type + " cents = 1; }")}});
  };
  EXPECT_EQ(Verdict(with("int64"), with("sint64")), "FIELD_SCALAR_KIND_CHANGED");
}

}  // namespace
}  // namespace gneiss::registry::protobuf
