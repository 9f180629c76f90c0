// SPDX-License-Identifier: Apache-2.0
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/utc_text.h"
#include "server/seed/format/reader.h"
#include "server/seed/format/timestamp.h"
#include "server/seed/format/writer.h"

namespace gneiss::seed {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

Seed Parse(const std::string& text) {
  Seed seed;
  const Status status = AddSeedFile("f", text, seed);
  EXPECT_TRUE(status) << status.error().detail << "\n" << text;
  return seed;
}

std::string ErrorOf(const std::string& text) {
  Seed seed;
  const Status status = AddSeedFile("f", text, seed);
  return status ? "" : status.error().detail;
}

NullableBytes ValueOf(const std::string& text) { return Parse(text).records.at(0).value; }

TEST(SeedFormatTest, ScalarsKeepTheirSpelling) {
  for (const std::string text : {"007", "1.10", "no", "12:30", "2026-01-31", "1e3"}) {
    EXPECT_EQ(ValueOf("topic: t\nvalue: " + text), text);
  }
  EXPECT_EQ(ValueOf("topic: t\nvalue: null"), std::nullopt);
  EXPECT_EQ(ValueOf("topic: t\nvalue: 'null'"), "null");
  EXPECT_EQ(ValueOf("topic: t\nvalue: ''"), "");
}

TEST(SeedFormatTest, CollectionsBecomeJsonInTheOrderWritten) {
  EXPECT_EQ(ValueOf("topic: t\nvalue: {z: 1.10, a: [007, no, True, '1', ~]}"),
            R"({"z":1.10,"a":["007","no",true,"1",null]})");
  const std::string json = R"({"z":-1.10,"a":[123456789012345678901234567890,1e3,-7,0,-0,{}]})";
  EXPECT_EQ(ValueOf(R"({"topic":"t","value":)" + json + "}"), json);
  EXPECT_EQ(ValueOf(R"({"topic":"t","value":"\ud83d\ude00"})"), "\U0001f600");
}

TEST(SeedFormatTest, YamlNumbersBecomeJsonNumbers) {
  EXPECT_EQ(ValueOf("topic: t\nvalue: [.5, -.5e3, +5, 5., 0x1F, 0o17, +0, ., e3, +4930123456, 0x]"),
            R"([0.5,-0.5e3,5,5.0,31,15,0,".","e3","+4930123456","0x"])");
}

TEST(SeedFormatTest, SurrogatePairsAreEscapesOnlyInDoubleQuotes) {
  EXPECT_EQ(ValueOf(R"(topic: t # "é
value: ["é\ud83d\ude00\\", '\ud83d\ude00', {"\uD83D\uDE00": a"\ud83d\ude00}])"),
            R"(["é😀\\","\\ud83d\\ude00",{"😀":"a\"\\ud83d\\ude00"}])");
  EXPECT_THAT(ErrorOf(R"(value: "\ud83d")"), HasSubstr("invalid YAML"));
}

TEST(SeedFormatTest, LikelySlipsAreRefusedWithTheirLine) {
  const std::string start = "topic: t # é\nrecords:\n- ";
  for (const char* slip :
       {"value: {id:1}", "value: {name: Smith, Alice}", "value: {total: 19,90 }",
        "key:a\n  value:b", "value=b", "value: #ff0000", "value: a:1\n    b:2"}) {
    EXPECT_THAT(ErrorOf(start + slip), StartsWith("f:3: ")) << slip;
  }
  for (const char* meant : {"value:", "value: # a tombstone", "value: {a: , b: null}", "'key:a'",
                            "http://a", "value: #1\n    a: b", "value: a:1 b:2"}) {
    EXPECT_EQ(ErrorOf(start + meant), "") << meant;
  }
}

TEST(SeedFormatTest, JsonMayBeIndentedOrHaveCommentLines) {
  const Seed seed =
      Parse("# one\n{\"topic\": \"a\"},\n\n// two\n[{\n\t\"topic\": \"b\",\n}]{\"topic\":\"c\"}");
  ASSERT_EQ(seed.topics.size(), 3U);
  EXPECT_EQ(seed.topics[1].source.line, 5);
}

TEST(SeedFormatTest, MergeKeysAddWhatIsMissing) {
  const Seed seed = Parse("x-a: &a {name: a, partitions: 3}\ntopics: [{<<: *a, name: b}]");
  EXPECT_EQ(seed.topics.at(0).name, "b");
  EXPECT_EQ(seed.topics.at(0).partitions, 3);
  EXPECT_EQ(ValueOf("topic: t\nvalue: {'<<': {a: 1}}"), R"({"<<":{"a":1}})");
}

TEST(SeedFormatTest, ReadsUtf8WithAnyLineEndsAndNamesTheLineOfOtherText) {
  EXPECT_EQ(ValueOf("topic: t\r\nvalue: |\r\n  Zoë\r\n  x"), "Zoë\nx\n");
  EXPECT_EQ(ValueOf("\ufefftopic: t\rvalue: |\r Zoë\r x\r"), "Zoë\nx\n");
  Seed seed;
  EXPECT_EQ(AddSeedFile("f", "topic: t\nvalue: Zo\xeb", seed).error().detail,
            "f:2: not UTF-8; save the file in that encoding");
  EXPECT_FALSE(AddSeedFile("f", std::string("t\0:\0", 4), seed));
}

TEST(SeedFormatTest, ErrorsNameFileLineAndField) {
  const std::pair<const char*, const char*> cases[] = {
      {"topics:\n- name: a\n  partitons: 3",
       "f:3: partitons: not a field of a topic; did you mean partitions?"},
      {"topic: a\r\npartitions: 0", "f:2: partitions: expected a whole number from 1"},
      {"topics: {a: b}", "f:1: topics: expected a list, found a mapping"},
      {"topic: a\nvalue: 1\nvalue: 2", "f:3: value: given twice"},
      {"topic: a\nkey: k", "f:1: value: missing"},
      {"topic: a\nvalue: a: b", "f:2: value: invalid YAML"},
      {"topic: a\nvalue: !important", "f:2: value: YAML tags"},
      {"topic: a\nvalue_base64: '?'", "f:2: value_base64: expected Base64"},
      {"topic: a\nvalue: 1\ntimestamp: 01/02/2026", "f:3: timestamp: expected a time"},
      {"group: g\ntopic: a\noffset: -1", "f:3: offset: expected"},
      {"{\"topic\":\"a\"}\n\n{\"topic\":\"a\",\"value\":x}", "f:3: value: invalid JSON"},
      {"{\"topic\":\"a\"}\n{\"topic\":\"b\"", "f:2: topic: invalid JSON"},
      {"{\"value\":1}", "f:1: topic: missing"}};
  for (const auto& [text, error] : cases) EXPECT_THAT(ErrorOf(text), StartsWith(error));
  EXPECT_THAT(ErrorOf("topics:\n\t- a"), HasSubstr("not tabs"));
}

TEST(SeedFormatTest, NestingAndAliasesAreBounded) {
  EXPECT_THAT(ErrorOf(std::string(100'000, '[')), HasSubstr("levels deep"));
  EXPECT_THAT(ErrorOf("a: " + std::string(100'000, '[')), HasSubstr("levels deep"));
  std::string doubling = "- &a " + std::string(10'000, 'x') + "\n";
  for (int i = 0; i < 40; ++i) doubling += "- &a [*a, *a]\n";
  EXPECT_THAT(ErrorOf(doubling), HasSubstr("aliases expand"));
  EXPECT_THAT(ErrorOf("&a [*a]"), HasSubstr("no anchor"));
}

TEST(SeedFormatTest, Timestamps) {
  for (const char* text :
       {"86400000", "1970-01-02", "1970-01-02 05:30 +0530", "1970-01-01T23:00:00.000999-01:00"}) {
    EXPECT_EQ(ParseTimestamp(text), 86'400'000) << text;
  }
  for (const char* text : {"", "-2", "2026-02-30", "1969-12-31", "2026-01-01T24:00"}) {
    EXPECT_EQ(ParseTimestamp(text), std::nullopt) << text;
  }
  EXPECT_EQ(UtcText(86'400'050), "1970-01-02T00:00:00.050Z");
}

TEST(SeedFormatTest, WrittenRecordsReadBackByteForByte) {
  for (const Format format : {Format::kYaml, Format::kJsonLines}) {
    for (const std::string text : {"", "null", " a: #b ", "'\"\\", "{\"a\": 1}", "a\r\n\tb", "\x01",
                                   "\x7f\xc2\x85\u2028\ufeff\uffff", "\U0001f600", "<<"}) {
      const Record record{.topic = "t",
                          .key = "\xff",
                          .value = text,
                          .headers = {{text, text}, {"", std::nullopt}}};
      std::ostringstream out;
      SeedWriter writer(out, format);
      writer.Write(Topic{.name = "t"});
      writer.Write(record);
      const Record read = Parse(out.str()).records.at(0);
      EXPECT_EQ(read.key, record.key);
      EXPECT_EQ(read.value, record.value);
      EXPECT_EQ(read.headers, record.headers);
    }
  }
}

}  // namespace
}  // namespace gneiss::seed
