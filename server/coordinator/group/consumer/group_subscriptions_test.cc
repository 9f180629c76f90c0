// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/consumer/group_subscriptions.h"

#include <random>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "server/coordinator/group/testing/consumer_group_harness.h"

namespace gneiss::server {
namespace {

ResolvedRegex Resolved(std::vector<std::string> topics) {
  ResolvedRegex regex;
  regex.topics = std::move(topics);
  return regex;
}

TEST(GroupSubscriptionsTest, WhoReadsTheSameSharesAList) {
  GroupSubscriptions subscriptions;
  const TopicNames first = subscriptions.Add({"a", "b"}, "");
  EXPECT_EQ(subscriptions.Add({"a", "b"}, "").address(), first.address());
  EXPECT_NE(subscriptions.Add({"a"}, "").address(), first.address());
  subscriptions.Remove(first, "");
  EXPECT_TRUE(subscriptions.Contains("b"));
  subscriptions.Remove(first, "");
  EXPECT_FALSE(subscriptions.Contains("b"));
  EXPECT_TRUE(subscriptions.Contains("a"));
}

TEST(GroupSubscriptionsTest, ATopicIsReadAsLongAsARegexStandsForIt) {
  GroupSubscriptions subscriptions;
  subscriptions.Add({"a"}, "a.*");
  subscriptions.SetResolved("a.*", Resolved({"a", "ab"}));
  subscriptions.SetResolved("a.*", Resolved({"a", "ac"}));
  EXPECT_EQ(subscriptions.Topics(), (std::set<std::string, std::less<>>{"a", "ac"}));
  EXPECT_TRUE(subscriptions.DropUnused().empty());
  subscriptions.Remove({"a"}, "a.*");
  EXPECT_EQ(subscriptions.DropUnused(), std::vector<std::string>{"a.*"});
  EXPECT_TRUE(subscriptions.Topics().empty());
}

// The hash is kept up to date step by step, and has to be that of the topics all the same.
TEST(GroupSubscriptionsTest, TheHashDependsOnTheTopicsAlone) {
  std::mt19937 random(1);
  const auto below = [&random](std::size_t bound) { return random() % bound; };
  FakeTopics topics;
  for (std::uint8_t id = 1; id < 8; ++id) topics.Set("t" + std::to_string(id), id, 3);
  GroupSubscriptions subscriptions;
  EXPECT_EQ(subscriptions.MetadataHash(topics), 0);
  std::vector<TopicNames> members;
  for (int step = 0; step < 500; ++step) {
    if (members.empty() || below(2) == 0) {
      std::vector<std::string> names;
      for (int i = 0; i < 3; ++i) names.push_back("t" + std::to_string(below(10)));
      members.push_back(subscriptions.Add(ToTopicNames(std::move(names)), ""));
    } else {
      std::swap(members[below(members.size())], members.back());
      subscriptions.Remove(members.back(), "");
      members.pop_back();
    }
    if (below(10) == 0) {
      topics.Set("t" + std::to_string(below(8)), 1, static_cast<std::int32_t>(below(9) + 1));
    }
    GroupSubscriptions anew;
    for (const TopicNames& names : members) anew.Add(names, "");
    ASSERT_EQ(subscriptions.MetadataHash(topics), anew.MetadataHash(topics)) << step;
  }
}

}  // namespace
}  // namespace gneiss::server
