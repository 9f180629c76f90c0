// SPDX-License-Identifier: Apache-2.0
// Arguments and files of the admin tools.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/tools/configs.h"
#include "server/tools/consumer_groups.h"
#include "server/tools/name_filter.h"
#include "server/tools/offsets_file.h"
#include "server/tools/reset_plan.h"
#include "server/tools/subcommands.h"
#include "server/tools/text.h"
#include "server/tools/time_text.h"

namespace gneiss::tools {
namespace {

TEST(AdminInputTest, DatesMeanWhatTheySay) {
  const std::string midnight = "1970-01-02T00:00:00.";
  const std::map<std::string, std::int64_t> times{
      {"000+0800", 57'600'000}, {"000+08", 57'600'000},
      {"000+0530", 66'600'000}, {"000-05:30", 106'200'000},
      {"000 ", 86'400'000},     {"5Z", 86'400'500},
      {"000123", 86'400'000},   {"000 +01:00[Europe/Paris]", 82'800'000}};
  for (const auto& [end, time] : times) EXPECT_EQ(ParseDateTime(midnight + end), time) << end;
  for (const char* const end :
       {"", "000+8", "000z", "000+24:00", "000+053", "000Z+01", "000UTC", "-1"}) {
    EXPECT_EQ(ParseDateTime(midnight + end), std::nullopt) << end;
  }
  EXPECT_EQ(ParseDateTime(" 1970-1-2T0:0:0.0"), 86'400'000);
  EXPECT_EQ(ParseDateTime("1970-13-01T00:00:00.000"), std::nullopt);
}

TEST(AdminInputTest, DurationsFollowJavasGrammar) {
  const std::map<std::string, int> durations{{"pt1,5s", 1500},
                                             {"PT1M-1S", 59'000},
                                             {"-PT-0.25S", 250},
                                             {"+PT1.S", 1000},
                                             {"PT1.001S", 1001}};
  for (const auto& [text, ms] : durations) {
    EXPECT_EQ(ParseDuration(text), std::chrono::milliseconds(ms)) << text;
  }
  for (const char* const text :
       {"PT1.5H", "PT1S1M", "PT1e3S", "PTinfS", "P1DT", "P999999999999999D"}) {
    EXPECT_EQ(ParseDuration(text), std::nullopt) << text;
  }
}

TEST(AdminInputTest, AResetPlanIsCsv) {
  ResetPlan plan;
  plan["g"][{"o", 0}] = 1;
  for (const char* const text : {"o,0,1,", "o,0,1, \r\n\r\n", "o, +0 , 01", R"("o" ,"0","1")",
                                 "g,o,0,1,", "o,0,1\no,0,1", "\xEF\xBB\xBFo,0,1"}) {
    EXPECT_EQ(ReadResetPlan(text, "g"), plan) << text;
  }
  for (const char* const text :
       {"o,0,1,x", "o,0,1.0", "o;0;1", "\"o,0,1", "topic,partition,offset", "o,,1", "o,0", "o,0,",
        "o,0,null", "o,0,-1", "o,-1,0", "o,n/a,1200", "g,o,0", ",0,1", "o,0,7\no,0,1"}) {
    EXPECT_THROW(ReadResetPlan(text, "g"), Failure) << text;
  }
  const std::string group = " a,\"b";
  EXPECT_TRUE(ReadResetPlan(CsvField(group) + ",o,0,1", std::nullopt).contains(group));
}

TEST(AdminInputTest, AJsonFileHasOneValue) {
  const std::string file = R"({"partitions":[{"topic":"o","partition":0,"offset":1}]})";
  EXPECT_EQ(ReadOffsetsFile(file + " \r\n").size(), 1u);
  EXPECT_THROW(ReadOffsetsFile(file + "\n" + file), Failure);
  EXPECT_THROW(ReadOffsetsFile(file.substr(0, file.size() - 1)), Failure);
}

TEST(AdminInputTest, TopicFiltersHaveJavasSyntax) {
  for (const char* const regex : {"(?!__).*", ".*(?<!dlq)", R"(\p{Alpha}++)", R"((?<x>a)\k<x>b)"}) {
    EXPECT_TRUE(NameFilter(regex).Matches("aab")) << regex;
    EXPECT_FALSE(NameFilter(regex).Matches("__dlq")) << regex;
  }
  for (const char* const regex : {"*", "a(", "[a-z&&b]"})
    EXPECT_THROW(NameFilter{regex}, Failure) << regex;
  EXPECT_THROW(NameFilter("(?!b)(a*)*b").Matches(std::string(200, 'a')), Failure);
}

TEST(AdminInputTest, ListsMayEndWithCommas) {
  EXPECT_THAT(ParseTopicArgument("o:0,1,").partitions, ::testing::ElementsAre(0, 1));
  EXPECT_THROW(ParseTopicArgument("o:"), Failure);
  const auto alter = [](const char* broker) {
    return ReadConfigCommand(
               Options(kConfigOptions,
                       {"--bootstrap-server=b:1", "--alter", "--broker", broker, "--add-config",
                        "a = [x,y=z], b=,c=[1,d=2,", "--delete-config", "e,, f,"},
                       Options::OnMistake::kThrow))
        .changes;
  };
  EXPECT_EQ(alter("1").added, (Settings{{"a", "x,y=z"}, {"b", ""}, {"c", "1"}, {"d", "2"}}));
  EXPECT_THAT(alter("1").deleted, ::testing::ElementsAre("e", "f"));
  EXPECT_THROW(alter(""), Failure);
}

TEST(AdminInputTest, SubcommandsTakeAbbreviationsAndRefuseStrayArguments) {
  static constexpr OptionSpec kOptions[] = {{"cluster-id", Takes::kValue, "", ""},
                                            {"config", Takes::kValue, "", ""},
                                            {"standalone", Takes::kNothing, "", ""}};
  static constexpr Subcommand kCommands[] = {
      {"format", "", kOptions, "", "t=cluster-id s=standalone"}};
  const auto id = [](std::string_view line) {
    const std::vector<std::string_view> words = Split(line, ' ');
    return SubcommandLine("tool", "", kCommands, Arguments(words.begin(), words.end()))
        .options()
        .Get("cluster-id");
  };
  for (const char* const line :
       {"form --clu x", "format -t=x", "format -stx", "format -t y -t x --", "format  -t x"}) {
    EXPECT_EQ(id(line), "x") << line;
  }
  for (const char* const line : {"format --c x", "format -t x y", "format -t --standalone",
                                 "format -t", "format --standalone=true", "format -cluster-id x"}) {
    EXPECT_THROW(id(line), Exit) << line;
  }
}

}  // namespace
}  // namespace gneiss::tools
