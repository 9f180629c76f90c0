// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/upstream_directory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/proxy_server/node_listeners.h"

namespace gneiss::server::proxy {
namespace {

using namespace std::chrono_literals;

class UpstreamDirectoryTest : public ::testing::Test {
 protected:
  static HostPort At(char host) { return {{host}, 9092}; }

  // Broker n is at the nth letter of `hosts`, unless that is a blank.
  bool List(char from, const std::string& cluster_id, const std::string& hosts) {
    protocol::MetadataResponse listing;
    listing.cluster_id = cluster_id;
    for (std::int32_t id = 0; const char host : hosts) {
      if (host != ' ') listing.brokers.push_back({id, {host}, 9092, std::nullopt});
      ++id;
    }
    return directory_.Accept(At(from), listing, now_).has_value();
  }
  std::string Order() {
    std::string hosts;
    for (const HostPort& address : directory_.Candidates(now_)) hosts += address.host;
    return hosts;
  }
  void Try(char host) { ASSERT_TRUE(directory_.BeginAttempt(At(host), now_ += 1ms)); }
  void Reach(char host) {
    Try(host);
    directory_.NoteResponse(At(host));
  }

  TimePoint now_ = TimePoint() + 1h;
  UpstreamDirectory directory_{{At('a'), At('b'), At('c')}, ""};
};

TEST_F(UpstreamDirectoryTest, AServerThatHangsNeverGetsItsTurnBack) {
  Try('a');
  Reach('b');
  Reach('c');
  now_ += 24h;
  for (const std::string expected : {"bca", "cba", "bca"}) {
    EXPECT_EQ(Order(), expected);
    Reach(expected[0]);
  }
}

TEST_F(UpstreamDirectoryTest, FurtherAttemptsDoNotHideThatAServerHasBegunToHang) {
  Reach('a');
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(Order(), "abc");
    Try('a');
    now_ += UpstreamDirectory::kSuspectAfter / 2;
  }
  EXPECT_EQ(Order(), "bca");
}

TEST_F(UpstreamDirectoryTest, WhenAllFailEachGetsATurn) {
  ASSERT_TRUE(List('a', "blue", "x"));
  for (const char host : std::string("abcxabcx")) {
    EXPECT_EQ(Order()[0], host);
    Try(host);
    directory_.NoteFailure(At(host), {Errc::kTimedOut, ""}, now_);
  }
}

TEST_F(UpstreamDirectoryTest, NothingIsLearnedFromAnotherCluster) {
  ASSERT_TRUE(List('a', "blue", "x"));
  EXPECT_FALSE(List('a', "green", "yz"));
  Reach('a');
  EXPECT_EQ(Order(), "bcxa");
  EXPECT_THAT(directory_.CheckCluster(At('a'), now_).error().detail,
              ::testing::ContainsRegex("green.*blue"));
  EXPECT_TRUE(List('a', "blue", "x"));
  EXPECT_EQ(Order(), "abcx");
}

TEST_F(UpstreamDirectoryTest, AConfiguredClusterIdHoldsFromTheStart) {
  EXPECT_FALSE(UpstreamDirectory({At('a')}, "blue").Accept(At('a'), {}, now_));
}

TEST_F(UpstreamDirectoryTest, AnAddressBelongsToTheBrokerThatIsListedThere) {
  ASSERT_TRUE(List('a', "blue", "xy"));
  const auto has_moved = directory_.Find(BrokerId(1))->has_moved;
  ASSERT_TRUE(List('a', "blue", " y"));
  EXPECT_TRUE(directory_.IsAddressOf(BrokerId(0), At('x')));
  EXPECT_FALSE(*has_moved);
  EXPECT_EQ(Order(), "abcyx");
  ASSERT_TRUE(List('a', "blue", " x"));
  EXPECT_FALSE(directory_.IsAddressOf(BrokerId(0), At('x')));
  EXPECT_FALSE(directory_.IsAddressOf(BrokerId(1), At('y')));
  EXPECT_TRUE(directory_.IsAddressOf(BrokerId(1), At('x')));
  EXPECT_TRUE(*has_moved);
}

TEST_F(UpstreamDirectoryTest, ClientsDoNotProlongTheBackoffAfterARefusedLogin) {
  for (const auto later : {0ms, 900ms}) {
    directory_.NoteFailure(At('a'), {Errc::kInvalidArgument, "refused"}, now_ + later);
    EXPECT_FALSE(directory_.BeginAttempt(At('a'), now_ + later));
  }
  EXPECT_TRUE(directory_.BeginAttempt(At('a'), now_ + UpstreamDirectory::kLoginBackoff));
}

TEST(UsualPortTest, CommonListenersAndNodeIdsShareNone) {
  EXPECT_EQ(UsualPortOf(BrokerId(1), 9092), 23053);
  EXPECT_EQ(UsualPortOf(BrokerId(1), 19092), 21044);
  std::map<int, std::string> owners;
  for (const int listener : {9092, 9093, 9094, 19092, 19093, 29092, 29093, 39092}) {
    for (const int node : {0, 1, 2, 3, 4, 5, 101, 102, 103, 1001, 1002, 1003, 10001}) {
      std::string& owner =
          owners[UsualPortOf(BrokerId(node), static_cast<std::uint16_t>(listener))];
      EXPECT_EQ(owner, "") << listener << " " << node;
      owner = std::to_string(listener) + " " + std::to_string(node);
    }
  }
}

}  // namespace
}  // namespace gneiss::server::proxy
