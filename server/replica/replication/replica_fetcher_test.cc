// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/replica_fetcher.h"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/comes_true.h"
#include "server/replica/replication/followed_partitions.h"
#include "server/testing/captured_log.h"
#include "server/testing/fake_leader.h"
#include "server/testing/gate.h"
#include "server/testing/memory_partition_log.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;
using ::testing::Contains;
using testing::FakeLeader;
using testing::Gate;
using testing::MemoryPartitionLog;
using ::testing::Not;

constexpr std::chrono::seconds kPatience{20};
// A request without news waits for longer than any test.
constexpr std::chrono::minutes kForEver{10};
constexpr LeaderEpoch kEpoch{1};
constexpr int kPartitions = 3;
constexpr std::size_t kCompacted = 2;  // of these
constexpr BrokerId kSelf{9};

Uuid TopicId() {
  Uuid id;
  id.bytes[0] = 5;
  return id;
}

using Watch = engine::PartitionLog::WatchId (engine::PartitionLog::*)(
    Offset, std::move_only_function<void()>);

void Await(MemoryPartitionLog& log, Watch watch, std::int64_t end) {
  auto reached = std::make_shared<std::promise<void>>();
  std::future<void> future = reached->get_future();
  if ((log.*watch)(Offset(end - 1), [reached] { reached->set_value(); }) == 0) return;
  ASSERT_EQ(future.wait_for(kPatience), std::future_status::ready)
      << "the log has got to " << log.offsets().log_end << ", not to " << end;
}
// These return once the log has all below `end`, or knows it to be committed.
void AwaitEnd(MemoryPartitionLog& log, std::int64_t end) {
  Await(log, &engine::PartitionLog::WatchLogEnd, end);
}
void AwaitWatermark(MemoryPartitionLog& log, std::int64_t end) {
  Await(log, &engine::PartitionLog::WatchHighWatermark, end);
}

// How the leaders serve their followers.
enum class Serves : std::uint8_t { kFetch, kFetchWriteBatches };

class ReplicaFetcherTest : public ::testing::TestWithParam<Serves> {
 protected:
  ReplicaFetcherTest() {
    if (GetParam() == Serves::kFetchWriteBatches) {
      for (FakeLeader& leader : leaders_) leader.Ship();
    }
    for (int i = 0; i < kPartitions; ++i) {
      logs_.push_back(
          std::make_shared<MemoryPartitionLog>(TopicPartition{"t", PartitionId(i)}, TopicId()));
      EXPECT_TRUE(logs_.back()->BecomeFollower(kEpoch).has_value());
    }
  }
  ~ReplicaFetcherTest() override { followed_.Stop(); }

  PartitionPtr PartitionOf(std::size_t index, LeaderEpoch epoch = kEpoch) {
    TopicConfig config;
    config.follower_throttled = throttled_;
    config.cleanup_compact = index == kCompacted;
    return std::make_shared<const Partition>(
        Partition{.tp = logs_.at(index)->topic_partition(),
                  .topic_id = TopicId(),
                  .leader_epoch = epoch,
                  .log = logs_.at(index),
                  .config = std::make_shared<const TopicConfig>(std::move(config))});
  }
  void Follow(std::size_t index, int leader = 0, LeaderEpoch epoch = kEpoch) {
    PartitionImage image;
    image.leader = BrokerId(leader);
    image.isr = isr_;
    followed_.BecomeFollower(PartitionOf(index, epoch), image);
  }
  MemoryPartitionLog& log(std::size_t index) { return *logs_.at(index); }
  // With a new log, since none goes back to an earlier epoch.
  void LeadInFirstEpoch(std::size_t index) {
    logs_.at(index) = std::make_shared<MemoryPartitionLog>(log(index).topic_partition(), TopicId());
    EXPECT_TRUE(log(index).BecomeLeader(LeaderEpoch(0), engine::Replication::kReplicated));
  }

  static constexpr std::int16_t kShips = protocol::FetchWriteBatchesRequest::kApiKey;

  FakeLeader leaders_[2] = {{"t", TopicId(), kPartitions}, {"t", TopicId(), kPartitions}};
  FakeLeader& leader_ = leaders_[0];
  std::vector<std::shared_ptr<MemoryPartitionLog>> logs_;
  ThrottledPartitions throttled_;
  std::vector<BrokerId> isr_;
  std::atomic<bool> distrusts_ = false;
  std::atomic<int> trust_checks_ = 0;
  ReplicationThrottle throttle_{{.samples = 10'000, .sample = milliseconds(20)}};
  FollowedPartitions followed_{{.own_id = kSelf,
                                .broker_epoch = [] { return 42; },
                                .address = [this](BrokerId id) -> Result<HostPort> {
                                  return leaders_[id == BrokerId(0) ? 0 : 1].node().address();
                                },
                                .settings = {.wait_max = kForEver, .backoff = milliseconds(32)},
                                .throttle = &throttle_,
                                .distrusts_leader =
                                    [this](const TopicPartition&) {
                                      ++trust_checks_;
                                      trust_checks_.notify_all();
                                      return distrusts_.load();
                                    }}};
};

TEST_P(ReplicaFetcherTest, RecordsArriveAsTheLeaderHasThem) {
  leader_.Put(0, 3);
  Follow(0);
  AwaitEnd(log(0), 3);
  leader_.Put(0);
  AwaitEnd(log(0), 4);
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
  const protocol::FetchRequest request = leader_.last_request();
  EXPECT_EQ(request.replica_state.replica_id, 9);
  EXPECT_EQ(request.replica_state.replica_epoch, 42);
}

TEST_P(ReplicaFetcherTest, PartitionsWithoutNewsAreNamedOnce) {
  for (std::size_t i = 0; i < kPartitions; ++i) Follow(i);
  const auto names_the_last = ::testing::Contains(::testing::HasSubstr("2@0"));
  ASSERT_TRUE(engine::testing::ComesTrue(
      [&] { return ::testing::Value(leader_.requests(), names_the_last); }));
  leader_.AwaitWaiting();
  const std::size_t before = leader_.requests().size();
  leader_.Put(1);
  AwaitEnd(log(1), 1);
  leader_.Put(1);
  AwaitEnd(log(1), 2);
  const std::vector<std::string> requests = leader_.requests();
  for (std::size_t i = before; i < requests.size(); ++i) {
    EXPECT_TRUE(requests[i].empty() || requests[i].starts_with("1@")) << requests[i];
  }
}

TEST_P(ReplicaFetcherTest, ASlowPartitionDoesNotHoldUpTheOthers) {
  log(0).HoldWork();
  Follow(0);
  Follow(1);
  leader_.Put(0);
  for (int i = 1; i <= 3; ++i) {
    leader_.Put(1);
    AwaitEnd(log(1), i);
  }
  leader_.Put(0);
  for (int i = 0; i < 2; ++i) {
    log(0).AwaitWork();
    log(0).FinishWork();
  }
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
}

TEST_P(ReplicaFetcherTest, APartitionWithEarlierWritesIsNotFetchedUntilTheyAreDone) {
  log(0).SetEarlierWrites(true);
  leader_.Put(0);
  Follow(0);
  Follow(1);
  leader_.Put(1);
  AwaitEnd(log(1), 1);
  EXPECT_THAT(leader_.requests(), Not(Contains(::testing::HasSubstr("0@"))));
  log(0).SetEarlierWrites(false);
  AwaitEnd(log(0), 1);
}

TEST_P(ReplicaFetcherTest, DamagedRecordsAreFetchedAgainWhileOthersGoOn) {
  leader_.DamageOnce(0);
  leader_.RefuseOnce(1, ErrorCode::kKafkaStorageError);
  for (std::size_t i = 0; i < kPartitions; ++i) {
    leader_.Put(i);
    Follow(i);
  }
  for (std::size_t i = 0; i < kPartitions; ++i) AwaitEnd(log(i), 1);
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
}

// Else it would wait until something happens in another partition.
TEST_P(ReplicaFetcherTest, ANewPartitionIsFetchedWhileARequestWaitsForNews) {
  Follow(0);
  leader_.AwaitWaiting();
  leader_.Put(0);
  AwaitEnd(log(0), 1);
  leader_.AwaitWaiting();
  leader_.log(1).Put();
  Follow(1);
  AwaitEnd(log(1), 1);
}

TEST_P(ReplicaFetcherTest, GoesOnWhenTheLeaderIsBack) {
  Follow(0);
  leader_.Put(0);
  AwaitEnd(log(0), 1);
  leader_.node().CloseConnections();
  leader_.Put(0);
  AwaitEnd(log(0), 2);
}

// As when the leader was started anew while it led nothing that is followed here.
TEST_P(ReplicaFetcherTest, AConnectionThatWasClosedWhileItSleptIsReplacedBeforeItIsUsed) {
  const testing::CapturedLog lines;
  log(0).HoldWork();
  leader_.Put(0);
  Follow(0);
  log(0).AwaitWork();  // there is nothing else to ask for
  leader_.node().CloseConnections();
  log(0).FinishWork();
  leader_.Put(0);
  log(0).AwaitWork();
  log(0).FinishWork();
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
  EXPECT_EQ(lines.Count("replica fetcher disconnected"), 0);
  EXPECT_EQ(lines.Count("falling back to Fetch"), 0);
}

// A leader that was replaced has appends on their way.
TEST_P(ReplicaFetcherTest, ALogThatGrowsAfterTheRequestIsAskedForAnew) {
  constexpr LeaderEpoch kNext{2};
  EXPECT_TRUE(leader_.log(0).BecomeLeader(kNext).has_value());
  EXPECT_TRUE(log(0).BecomeFollower(kNext).has_value());
  Follow(0, 0, kNext);
  leader_.AwaitWaiting();
  const auto last = std::make_shared<MemoryPartitionLog>(log(0).topic_partition());
  EXPECT_TRUE(last->BecomeLeader(kEpoch).has_value());
  last->Put(5);
  log(0).AppendFetched(kNext, {last->batches().front().bytes},
                       [](const Status& written) { EXPECT_TRUE(written.has_value()); });
  leader_.Put(0, 3);
  AwaitWatermark(log(0), 3);
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
  EXPECT_EQ(followed_.Report().at(0).refused, 0U);
}

TEST_P(ReplicaFetcherTest, WhatTheLeaderDoesNotHaveIsCut) {
  LeadInFirstEpoch(0);
  log(0).Put(5);
  log(0).Put(5);
  EXPECT_TRUE(log(0).BecomeFollower(kEpoch).has_value());
  EXPECT_TRUE(leader_.log(0).BecomeLeader(LeaderEpoch(2)).has_value());
  leader_.Put(0, 3);
  EXPECT_TRUE(log(0).BecomeFollower(LeaderEpoch(2)).has_value());
  Follow(0, 0, LeaderEpoch(2));
  AwaitWatermark(log(0), 3);
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
}

TEST_P(ReplicaFetcherTest, NothingIsTruncatedForADistrustedLeaderUnlessCompactionExplainsIt) {
  distrusts_ = true;
  for (const std::size_t index : {std::size_t{0}, kCompacted}) {
    LeadInFirstEpoch(index);
    log(index).Put(10);
    EXPECT_TRUE(log(index).BecomeFollower(kEpoch).has_value());
    leader_.Put(index, 12);
    Follow(index);
  }
  AwaitEnd(log(kCompacted), 12);
  for (int checks = 0; checks < 2; checks = trust_checks_) trust_checks_.wait(checks);
  EXPECT_EQ(log(0).offsets().log_end, Offset(10));
  distrusts_ = false;
  AwaitEnd(log(0), 12);
}

TEST_P(ReplicaFetcherTest, ALogThatEndsBeforeTheLeadersBeginsAnew) {
  leader_.Put(0, 5);
  leader_.Put(0, 5);
  leader_.log(0).AdvanceLogStart(Offset(7), [](const Result<Offset>&) {});
  Follow(0);
  AwaitEnd(log(0), 10);
  EXPECT_EQ(log(0).offsets().log_start, Offset(7));
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
}

TEST_P(ReplicaFetcherTest, FollowsTheNextLeader) {
  Follow(0);
  leader_.Put(0);
  AwaitEnd(log(0), 1);
  EXPECT_TRUE(leaders_[1].log(0).BecomeLeader(LeaderEpoch(1)).has_value());
  leaders_[1].log(0).Put();
  EXPECT_TRUE(leaders_[1].log(0).BecomeLeader(LeaderEpoch(2)).has_value());
  leaders_[1].log(0).Put();
  EXPECT_TRUE(log(0).BecomeFollower(LeaderEpoch(2)).has_value());
  Follow(0, 1, LeaderEpoch(2));
  AwaitEnd(log(0), 2);
  EXPECT_EQ(log(0).batches(), leaders_[1].log(0).batches());
}

TEST_P(ReplicaFetcherTest, APartitionThatIsForgottenLeavesTheSession) {
  Follow(0);
  Follow(1);
  leader_.Put(0);
  leader_.Put(1);
  AwaitEnd(log(0), 1);
  AwaitEnd(log(1), 1);
  followed_.Forget(TopicId(), PartitionId(1));
  leader_.Put(0);
  AwaitEnd(log(0), 2);
  leader_.Put(0);
  AwaitEnd(log(0), 3);
  EXPECT_THAT(leader_.requests(), Contains(::testing::HasSubstr("-1")));
}

TEST_P(ReplicaFetcherTest, OfThrottledPartitionsThoseOutOfSyncWait) {
  throttle_.SetRate(1);
  throttle_.Count(1'000'000, Clock::System().Now());
  throttled_.some = {PartitionId(0), PartitionId(1)};
  leader_.Put(0);
  Follow(0);
  isr_ = {kSelf};
  Follow(1);
  isr_ = {};
  Follow(2);
  for (int i = 1; i <= 3; ++i) {
    leader_.Put(1);
    leader_.Put(2);
    AwaitEnd(log(1), i);
    AwaitEnd(log(2), i);
  }
  EXPECT_EQ(log(0).offsets().log_end, Offset(0));
  throttle_.SetRate(ReplicationThrottle::kNoLimit);
  AwaitEnd(log(0), 1);
}

TEST_P(ReplicaFetcherTest, WhatThrottledPartitionsFetchCounts) {
  throttle_.SetRate(1);
  throttled_.all = true;
  leader_.Put(0);
  Follow(0);
  AwaitEnd(log(0), 1);
  EXPECT_GT(throttle_.Pause(Clock::System().Now()), milliseconds(0));
}

TEST_P(ReplicaFetcherTest, SeveralLinksShareTheLeadersPartitions) {
  followed_.SetLinksPerLeader(3);
  for (std::size_t i = 0; i < kPartitions; ++i) Follow(i);
  for (int end = 1; end <= 3; ++end) {
    for (std::size_t i = 0; i < kPartitions; ++i) leader_.Put(i);
    for (std::size_t i = 0; i < kPartitions; ++i) AwaitEnd(log(i), end);
  }
  for (const std::string& request : leader_.requests()) {
    EXPECT_FALSE(request.contains(' ')) << "a link has more than one partition: " << request;
  }
  const std::vector<FollowedLeader> report = followed_.Report();
  ASSERT_EQ(report.size(), 1U);
  EXPECT_EQ(report[0].partitions, 3U);
  EXPECT_TRUE(report[0].connected);
}

// Else two links would change one log, each by what it knows.
TEST_P(ReplicaFetcherTest, APartitionGoesToAnotherLinkWhenItsLogIsAtRest) {
  for (std::size_t i = 0; i < kPartitions; ++i) {
    log(i).HoldWork();
    leader_.Put(i);
    Follow(i);
    log(i).AwaitWork();
  }
  followed_.SetLinksPerLeader(2);
  followed_.SetLinksPerLeader(3);
  for (std::size_t i = 0; i < kPartitions; ++i) leader_.Put(i);
  for (std::size_t i = 0; i < kPartitions; ++i) {
    EXPECT_EQ(log(i).offsets().log_end, Offset(0));
    for (int work = 0; work < 2; ++work) {
      log(i).AwaitWork();
      log(i).FinishWork();
    }
    AwaitEnd(log(i), 2);
  }
  followed_.SetLinksPerLeader(1);
  for (std::size_t i = 0; i < kPartitions; ++i) {
    leader_.Put(i);
    log(i).AwaitWork();
    log(i).FinishWork();
    AwaitEnd(log(i), 3);
    EXPECT_EQ(log(i).batches(), leader_.log(i).batches());
  }
  EXPECT_EQ(followed_.Report().at(0).refused, 0U);
}

TEST_P(ReplicaFetcherTest, TheReportTellsHowFarThePartitionsAre) {
  log(1).HoldWork();
  Follow(0);
  Follow(1);
  leader_.Put(0, 4);
  leader_.Put(1, 4);
  AwaitEnd(log(0), 4);
  log(1).AwaitWork();
  const std::vector<FollowedLeader> report = followed_.Report();
  ASSERT_EQ(report.size(), 1U);
  EXPECT_EQ(report[0].leader, BrokerId(0));
  EXPECT_TRUE(report[0].connected);
  EXPECT_EQ(report[0].partitions, 2U);
  EXPECT_EQ(report[0].ships, GetParam() == Serves::kFetchWriteBatches);
  log(1).FinishWork();  // a held write keeps its log alive
}

INSTANTIATE_TEST_SUITE_P(Either, ReplicaFetcherTest,
                         ::testing::Values(Serves::kFetch, Serves::kFetchWriteBatches),
                         [](const auto& param) {
                           return param.param == Serves::kFetch ? "Fetch" : "FetchWriteBatches";
                         });

// By Kafka's Fetch alone.
class PlainLinkTest : public ReplicaFetcherTest {};

// Its leader does not repeat what was in the answer, such as the last high watermark.
TEST_P(PlainLinkTest, AfterARequestThatWasGivenUpAllPartitionsAreNamed) {
  Follow(0);
  leader_.Put(0);
  AwaitWatermark(log(0), 1);
  while (leader_.last_request().max_wait_ms != milliseconds(kForEver).count()) {
    std::this_thread::yield();
  }
  leader_.AwaitWaiting();
  leader_.log(1).Put();
  Follow(1);
  AwaitEnd(log(1), 1);
  EXPECT_THAT(leader_.requests(), Contains("0@1 1@0"));
}

INSTANTIATE_TEST_SUITE_P(Only, PlainLinkTest, ::testing::Values(Serves::kFetch));

// By FetchWriteBatches alone.
class ShippingLinkTest : public ReplicaFetcherTest {
 protected:
  // Of those from the n-th on, the ones that name partitions.
  std::vector<std::string> NamedSince(std::size_t n) const {
    std::vector<std::string> named = leader_.requests();
    named.erase(named.begin(), named.begin() + static_cast<std::ptrdiff_t>(n));
    std::erase(named, "");
    return named;
  }
};

TEST_P(ShippingLinkTest, WhatHasArrivedIsNotNamed) {
  Follow(0);
  Follow(1);
  std::size_t before = 0;
  for (int i = 1; i <= 5; ++i) {
    leader_.Put(0);
    leader_.Put(1);
    AwaitEnd(log(0), i);
    AwaitEnd(log(1), i);
    if (i == 1) before = leader_.requests().size();
  }
  EXPECT_THAT(NamedSince(before), ::testing::IsEmpty());
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
}

// With what is wrong here no partition can be believed.
TEST_P(ShippingLinkTest, AfterThreeBrokenAnswersFetchTakesTheirPlace) {
  leader_.Ship([broken = 0](protocol::FetchWriteBatchesResponse& response) mutable {
    switch (broken++) {
      case 0:
        response.partitions.front().slot = 99;
        return true;
      case 1:
        response.session_epoch = 5;
        return true;
      default:
        response.write_batch.Append(SharedBytes::CopyOf("more"));
        return true;
    }
  });
  leader_.Put(0, 3);
  Follow(0);
  AwaitEnd(log(0), 3);
  EXPECT_EQ(leader_.node().calls(kShips), 3U);
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
  EXPECT_FALSE(followed_.Report().at(0).ships);
}

TEST_P(ShippingLinkTest, ALeaderThatDoesNotAnswerIsAskedByFetch) {
  leader_.Ship([](protocol::FetchWriteBatchesResponse&) { return false; });
  leader_.Put(0);
  Follow(0);
  AwaitEnd(log(0), 1);
  EXPECT_EQ(leader_.node().calls(kShips), 3U);
}

TEST_P(ShippingLinkTest, RecordsThatAreRefusedAreCountedAndFetchedAgain) {
  leader_.DamageOnce(0);
  leader_.Put(0);
  Follow(0);
  AwaitEnd(log(0), 1);
  EXPECT_EQ(log(0).batches(), leader_.log(0).batches());
  const FollowedLeader report = followed_.Report().at(0);
  EXPECT_EQ(report.refused, 1U);
  EXPECT_TRUE(report.ships);
}

// As after a cut: what was sent meanwhile may take as long again to be sent once more.
TEST_P(ShippingLinkTest, AConnectionThatHasFallenSilentIsReplacedSoon) {
  const Gate over;
  const auto is_first = std::make_shared<std::atomic<bool>>(true);
  leader_.Ship([over, is_first](protocol::FetchWriteBatchesResponse&) {
    if (is_first->exchange(false)) over.Await();
    return true;
  });
  FollowedPartitions hasty({.own_id = kSelf,
                            .broker_epoch = [] { return 42; },
                            .address = [this](BrokerId) { return leader_.node().address(); },
                            .settings = {.wait_max = milliseconds(100)},
                            .patience = milliseconds(300)});
  leader_.Put(0);
  PartitionImage image;
  image.leader = BrokerId(0);
  hasty.BecomeFollower(PartitionOf(0), image);
  AwaitEnd(log(0), 1);
  hasty.Stop();
  over.Open();
}

INSTANTIATE_TEST_SUITE_P(Only, ShippingLinkTest, ::testing::Values(Serves::kFetchWriteBatches));

}  // namespace
}  // namespace gneiss::server
