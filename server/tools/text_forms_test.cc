// SPDX-License-Identifier: Apache-2.0
// What the tools read and print, in the forms of their Java originals.
#include <filesystem>
#include <fstream>
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "server/tools/failure.h"
#include "server/tools/feature_levels.h"
#include "server/tools/input_lines.h"
#include "server/tools/line_reader.h"
#include "server/tools/offsets_file.h"
#include "server/tools/text.h"
#include "server/tools/time_text.h"

namespace gneiss::tools {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;
using ::testing::Pair;

TEST(TextTest, NumbersLookAsInJava) {
  EXPECT_EQ(JavaDouble(1000), "1000.0");
  EXPECT_EQ(JavaDouble(0.25), "0.25");
  EXPECT_EQ(JavaDouble(1e7), "1.0E7");
  EXPECT_EQ(JavaDouble(1234567890), "1.23456789E9");
  EXPECT_EQ(JavaDouble(0.0001), "1.0E-4");
}

TEST(FailureTest, ARefusedRecordIsToldTheUsualReason) {
  const Failure refused = Failure::Of(protocol::ToWire(protocol::ErrorCode::kInvalidRecord));
  EXPECT_THAT(refused.message(), ::testing::HasSubstr("without a key"));
}

TEST(FeatureLevelsTest, AReleaseMeansItsLastLevels) {
  EXPECT_EQ(MetadataLevel("4.4"), 33);
  EXPECT_EQ(MetadataLevel("4.4-IV1"), 32);
  EXPECT_EQ(MetadataLevel("4.0.1"), 25);
  EXPECT_EQ(MetadataLevel("4.5-IV0"), 34);
  for (const char* const unknown : {"4.5", "3.2", "4", "", "IV2"}) {
    EXPECT_EQ(MetadataLevel(unknown), std::nullopt) << unknown;
  }
  EXPECT_EQ(MetadataLevelName(7), "3.3-IV3");
  EXPECT_EQ(MetadataLevelName(33), "4.4-IV2");
  EXPECT_EQ(MetadataLevelName(6), std::nullopt);
  EXPECT_EQ(MetadataLevelName(35), std::nullopt);
  std::map<std::string_view, int> levels;
  for (const KnownFeature& feature : KnownFeatures()) levels[feature.name] = feature.LevelWith(25);
  EXPECT_THAT(levels,
              ElementsAre(Pair("eligible.leader.replicas.version", 0), Pair("group.version", 1),
                          Pair("kraft.version", 1), Pair("share.version", 0),
                          Pair("streams.version", 0), Pair("transaction.version", 2)));
}

TEST(TimeTextTest, TimesAreOfUtcUnlessTheySayOtherwise) {
  EXPECT_EQ(ParseDateTime("1970-01-02T00:00:00.005"), 86'400'005);
  EXPECT_EQ(ParseDateTime("1970-01-02T00:00:00.000+01:00"), 82'800'000);
  EXPECT_EQ(ParseDateTime("1970-01-02T00:00:00"), std::nullopt);
  EXPECT_EQ(ParseDateTime("2026-02-30T00:00:00.000"), std::nullopt);
}

TEST(TimeTextTest, DurationsAreOfDaysAndSmallerUnits) {
  EXPECT_EQ(ParseDuration("P1D"), milliseconds(86'400'000));
  EXPECT_EQ(ParseDuration("P1DT2H3M4.5S"), milliseconds(93'784'500));
  EXPECT_EQ(ParseDuration("PT0S"), milliseconds(0));
  for (const char* wrong : {"", "P", "PT", "1D", "P1M", "PT1D"}) {
    EXPECT_EQ(ParseDuration(wrong), std::nullopt) << wrong;
  }
}

std::string RefusalOf(std::string_view offsets_file) {
  try {
    ReadOffsetsFile(offsets_file);
  } catch (const Failure& failure) {
    return failure.message();
  }
  return "";
}

TEST(OffsetsFileTest, ReadsWhatAPersonWrites) {
  const auto offsets = ReadOffsetsFile(
      R"( {"partitions": [{"topic": "a", "partition": 1, "offset": -1, "why": null},
                          {"topic": "\u0061", "partition": 0, "offset": 7}], "version": 1} )");
  EXPECT_THAT(offsets,
              ElementsAre(Pair(TopicPartition{"a", 0}, 7), Pair(TopicPartition{"a", 1}, -1)));
}

TEST(OffsetsFileTest, WhatIsWrongIsSaidAsByKafka) {
  for (const char* wrong : {"", "{", "[1,]", "{\"a\"}", "\"a", "[1 2]", "{a:1}"}) {
    EXPECT_EQ(RefusalOf(wrong), "The input string is not a valid JSON") << wrong;
  }
  EXPECT_EQ(RefusalOf("[]"), "Missing partitions field");
  EXPECT_EQ(RefusalOf(R"({"version": 2})"), "Not supported version field value 2");
  EXPECT_EQ(RefusalOf(R"({"partitions": [{"topic": 1}]})"), "Expected a text as \"topic\"");
  EXPECT_EQ(RefusalOf(R"({"partitions": [{"topic": "a", "partition": 0.5}]})"),
            "Expected a whole number as \"partition\"");
  for (const char* const number : {"4294967296", "-4294967296", "2147483648"}) {
    EXPECT_EQ(RefusalOf(R"({"partitions": [{"topic": "a", "offset": 1, "partition": )" +
                        std::string(number) + "}]}"),
              "There is no partition " + std::string(number));
  }
  EXPECT_EQ(RefusalOf(R"({"partitions": [{"topic": "a", "partition": 0, "offset": 1},
                                         {"topic": "a", "partition": 0, "offset": 1}]})"),
            "Offset json file contains duplicate topic partitions: a-0");
}

TEST(InputLinesTest, LinesEndAsJavaEndsThem) {
  int ends[2] = {-1, -1};
  ASSERT_EQ(::pipe(ends), 0);
  const std::string_view text = "a\nb\r\n\rc\n\nlast";
  ASSERT_EQ(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
  ::close(ends[1]);
  InputLines lines(ends[0]);
  std::vector<std::string> found;
  while (std::optional<std::string> line = lines.Next()) found.push_back(std::move(*line));
  ::close(ends[0]);
  EXPECT_THAT(found, ElementsAre("a", "b", "", "c", "", "last"));
}

TEST(LineReaderTest, ALineHasHeadersKeyAndValueIfItIsToldSo) {
  LineReader reader({{"parse.key", "true"},
                     {"parse.headers", "true"},
                     {"key.separator", "|"},
                     {"headers.delimiter", ";"},
                     {"null.marker", "NULL"}});
  const LineRecord record = reader.Parse("a:1,b:NULL;key|va|ue");
  EXPECT_THAT(record.headers, ElementsAre(Pair("a", "1"), Pair("b", std::nullopt)));
  EXPECT_EQ(record.key, "key");
  EXPECT_EQ(record.value, "va|ue");
  const LineRecord nulls = reader.Parse("NULL;NULL|NULL");
  EXPECT_TRUE(nulls.headers.empty());
  EXPECT_EQ(nulls.key, std::nullopt);
  EXPECT_EQ(nulls.value, std::nullopt);
}

}  // namespace
}  // namespace gneiss::tools
