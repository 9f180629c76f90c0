// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/tools/reassignment_file.h"
#include "server/tools/reassignment_throttles.h"

namespace gneiss::tools {
namespace {

using ::testing::ElementsAre;

std::string WhyNotExecutable(const std::string& entries) {
  try {
    CheckExecutable(ReadReassignmentFile("{\"partitions\":[" + entries + "]}"));
  } catch (const Failure& failure) {
    return failure.message();
  }
  return "";
}

TEST(ReassignmentFileTest, IsWrittenAsItIsRead) {
  const std::string text = R"({"version":1,"partitions":[{"topic":"a","partition":3,)"
                           R"("replicas":[2,1],"log_dirs":["any","/disk \"2\""]}]})";
  const ReassignmentFile file = ReadReassignmentFile(text);
  EXPECT_THAT(file.replicas.at({"a", 3}), ElementsAre(2, 1));
  EXPECT_EQ(file.log_dirs.size(), 1u);
  EXPECT_EQ(FormatReassignmentFile(file.replicas, file.log_dirs), text);
}

TEST(ReassignmentFileTest, RefusesReplicasThatAreNoBrokerIds) {
  const std::string entry = R"({"topic":"a","partition":0,"replicas":)";
  EXPECT_EQ(WhyNotExecutable(entry + "[1]}"), "");
  EXPECT_EQ(WhyNotExecutable(entry + "[]}"), "Partition replica list cannot be empty");
  EXPECT_EQ(WhyNotExecutable(entry + "null}"), "Expected an array as \"replicas\"");
  EXPECT_EQ(WhyNotExecutable(entry + "[\"1\"]}"), "Expected a whole number as \"replica\"");
  EXPECT_EQ(WhyNotExecutable(entry + "[4294967297]}"), "There is no replica 4294967297");
}

TEST(ThrottledReplicasTest, OnlyNewReplicasAreThrottledAsFollowers) {
  const TopicPartition partition{"a", 0};
  const ThrottledReplicas throttled =
      FindThrottledReplicas({}, {{partition, {1, 2}}}, {{partition, {2, 3}}});
  EXPECT_THAT(throttled.topics.at("a").leaders, ElementsAre("0:1", "0:2"));
  EXPECT_THAT(throttled.topics.at("a").followers, ElementsAre("0:3"));
  EXPECT_THAT(throttled.brokers, ElementsAre(1, 2, 3));
}

TEST(ThrottledReplicasTest, ReassignmentsInProgressStayThrottled) {
  const TopicPartition untouched{"a", 0};
  const TopicPartition resubmitted{"a", 1};
  Reassignment to_second;
  to_second.replicas = {2, 1};
  to_second.adding_replicas = {2};
  const ThrottledReplicas throttled =
      FindThrottledReplicas({{untouched, to_second}, {resubmitted, to_second}},
                            {{resubmitted, {2, 1}}}, {{resubmitted, {2, 3}}});
  EXPECT_THAT(throttled.topics.at("a").leaders, ElementsAre("0:1", "1:1"));
  EXPECT_THAT(throttled.topics.at("a").followers, ElementsAre("0:2", "1:2", "1:3"));
}

}  // namespace
}  // namespace gneiss::tools
