// SPDX-License-Identifier: Apache-2.0
#include "server/tools/options.h"

#include <cstdint>
#include <optional>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/tools/failure.h"

namespace gneiss::tools {
namespace {

using ::testing::ElementsAre;

constexpr OptionSpec kSpecs[] = {
    {"list", Takes::kNothing, "", "List."},
    {"state", Takes::kMaybeValue, "state", "States."},
    {"topic", Takes::kValue, "topic", "The topic."},
};

Options Read(const Arguments& arguments) {
  return Options(kSpecs, arguments, Options::OnMistake::kThrow);
}

std::string MistakeIn(const Arguments& arguments) {
  try {
    Read(arguments);
  } catch (const Failure& mistake) {
    return mistake.message();
  }
  return "";
}

TEST(OptionsTest, AValueFollowsOrStandsBehindAnEqualSign) {
  EXPECT_EQ(Read({"--topic", "a"}).Get("topic"), "a");
  EXPECT_EQ(Read({"--topic=a=b"}).Get("topic"), "a=b");
  EXPECT_EQ(Read({"-topic", "a"}).Get("topic"), "a");
  EXPECT_EQ(Read({"--topic", "--list"}).Get("topic"), "--list");
}

TEST(OptionsTest, AValueMayBeLeftOutWhereTheOptionAllowsIt) {
  const Options options = Read({"--state", "--list"});
  EXPECT_TRUE(options.Has("state"));
  EXPECT_TRUE(options.Has("list"));
  EXPECT_EQ(options.Find("state"), std::nullopt);
  EXPECT_EQ(Read({"--state", "Empty"}).Get("state"), "Empty");
}

TEST(OptionsTest, BrokerListIsTheOldNameOfTheServersUnlessAToolMeansBrokers) {
  constexpr OptionSpec kServers[] = {{"bootstrap-server", Takes::kValue, "", ""}};
  constexpr OptionSpec kBoth[] = {{"bootstrap-server", Takes::kValue, "", ""},
                                  {"broker-list", Takes::kValue, "", ""}};
  const Arguments typed{"--broker-list", "1"};
  EXPECT_EQ(Options(kServers, typed, Options::OnMistake::kThrow).Get("bootstrap-server"), "1");
  const Options brokers(kBoth, typed, Options::OnMistake::kThrow);
  EXPECT_EQ(brokers.Get("broker-list"), "1");
  EXPECT_FALSE(brokers.Has("bootstrap-server"));
}

TEST(OptionsTest, MistakesAreToldInKafkasWords) {
  EXPECT_EQ(MistakeIn({"--tropic", "a"}), "tropic is not a recognized option");
  EXPECT_THAT(MistakeIn({"--zookeeper", "a:2181"}), ::testing::HasSubstr("say --bootstrap-server"));
  EXPECT_EQ(MistakeIn({"--topic"}), "Option topic requires an argument");
  const Options twice = Read({"--topic", "a", "--topic", "b"});
  EXPECT_THAT(twice.All("topic"), ElementsAre("a", "b"));
  EXPECT_THROW(twice.Get("topic"), Failure);
  EXPECT_THROW(Read({"--topic", "x"}).FindInt("topic"), Failure);
}

TEST(OptionsTest, NoWordIsIgnored) {
  EXPECT_THAT(MistakeIn({"--topic", "a", "b"}), ::testing::StartsWith("'b' belongs to no option"));
  EXPECT_NE(MistakeIn({"--list", "false"}), "");
  EXPECT_NE(MistakeIn({"--list=false"}), "");
  EXPECT_EQ(MistakeIn({"--list", "true", " ", "--list=true", "", "--"}), "");
}

TEST(OptionsTest, NumbersAreReadAsJavaReadsThem) {
  EXPECT_EQ(ParseLong("+12"), 12);
  EXPECT_EQ(ParseInt("-2147483648"), INT32_MIN);
  for (const char* const text : {"", "+", "+-1", "++1", " 1", "1 ", "1a", "2147483648"}) {
    EXPECT_EQ(ParseInt(text), std::nullopt) << text;
  }
}

TEST(OptionsTest, WhatIsMissingEndsTheTool) {
  ::testing::internal::CaptureStderr();
  EXPECT_THROW(Read({"--list"}).Require({"topic"}), Exit);
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::StartsWith("Missing required argument \"[topic]\"\nOption  "));
}

}  // namespace
}  // namespace gneiss::tools
