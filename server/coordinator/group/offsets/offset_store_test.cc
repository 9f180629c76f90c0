// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/offsets/offset_store.h"

#include <gtest/gtest.h>

#include "server/coordinator/runtime/state_memory.h"

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;

const TopicPartition kOrders0{"orders", PartitionId(0)};
const TopicPartition kOrders1{"orders", PartitionId(1)};
const TopicPartition kLogs0{"logs", PartitionId(0)};

CommittedOffset At(std::int64_t offset, TimestampMs commit_time = 1000) {
  return {.offset = Offset(offset), .commit_time = commit_time};
}

TEST(OffsetStoreTest, FindsWhatWasSet) {
  OffsetStore store;
  EXPECT_EQ(store.Find("orders", PartitionId(0)), std::nullopt);
  store.Set(kOrders0, At(5));
  store.Set(kOrders0, At(6));
  ASSERT_NE(store.Find("orders", PartitionId(0)), std::nullopt);
  EXPECT_EQ(store.Find("orders", PartitionId(0))->offset, Offset(6));
  EXPECT_EQ(store.Find("orders", PartitionId(1)), std::nullopt);
  EXPECT_EQ(store.Find("logs", PartitionId(0)), std::nullopt);
}

TEST(OffsetStoreTest, OffsetsAreSmallAndKeepTheirOwnFields) {
  const std::size_t before = StateBytes();
  OffsetStore store;
  for (int i = 19; i >= 0; --i) store.Set({"orders", PartitionId(i)}, At(i));
  EXPECT_LT(StateBytes() - before, 20U * 60);
  std::vector<CommittedOffset> others(4, At(7));
  others[0].metadata = "m";
  others[1].expire_time = 5;
  others[2].topic_id = Uuid{{7}};
  others[3].is_copied = true;
  for (const CommittedOffset& other : others) {
    store.Set(kOrders0, At(0));
    store.Set(kOrders1, other);
    EXPECT_EQ(store.Find("orders", PartitionId(0)), At(0));
    EXPECT_EQ(store.Find("orders", PartitionId(1)), other);
    store.Erase(kOrders1);
    EXPECT_EQ(store.size(), 19U);
  }
  for (const TopicPartition& tp : store.Partitions()) store.Erase(tp);
  EXPECT_EQ(StateBytes(), before);
}

TEST(OffsetStoreTest, MetadataCountsTheSameWhetherItIsSharedOrNot) {
  OffsetStore store;
  const auto commit_all = [&](int step) {
    for (int i = 0; i < 20; ++i) {
      CommittedOffset offset = At(i);
      offset.metadata = std::string(4000, static_cast<char>('a' + i * step));
      store.Set({"orders", PartitionId(i)}, offset);
    }
    return StateBytes();
  };
  const std::size_t shared = commit_all(0);
  EXPECT_EQ(commit_all(1), shared);
}

TEST(OffsetStoreTest, ErasingTheLastOffsetLeavesNothing) {
  OffsetStore store;
  store.Set(kOrders0, At(5));
  store.Erase(kOrders0);
  EXPECT_TRUE(store.empty());
  store.Erase(kOrders0);  // was never there: as good
  EXPECT_TRUE(store.empty());
}

// A deletion must write a tombstone for a commit that is still on its way, or the commit would
// come back with a restart.
TEST(OffsetStoreTest, AWriteOnItsWayIsKnownButDoesNotShow) {
  OffsetStore store;
  store.BeginWrite(kOrders0);
  EXPECT_EQ(store.Find("orders", PartitionId(0)), std::nullopt);
  EXPECT_TRUE(store.Has(kOrders0));
  EXPECT_EQ(store.Partitions(), std::vector{kOrders0});
  EXPECT_FALSE(store.empty());
  store.EndWrite(kOrders0);
  EXPECT_TRUE(store.empty());
}

TEST(OffsetStoreTest, AnOffsetInATransactionShowsWhenThatIsCommitted) {
  OffsetStore store;
  store.Set(kOrders0, At(5), Offset(1));
  store.SetPending(kOrders0, ProducerId(7), At(6), Offset(2));
  store.SetPending(kOrders1, ProducerId(7), At(8), Offset(3));
  EXPECT_EQ(store.Find("orders", PartitionId(0))->offset, Offset(5));
  EXPECT_EQ(store.Find("orders", PartitionId(1)), std::nullopt);
  EXPECT_TRUE(store.HasPending(kOrders1));
  EXPECT_EQ(store.OpenTransactions(), std::vector{ProducerId(7)});
  store.CommitTransaction(ProducerId(7));
  EXPECT_EQ(store.Find("orders", PartitionId(0))->offset, Offset(6));
  EXPECT_EQ(store.Find("orders", PartitionId(1))->offset, Offset(8));
  EXPECT_FALSE(store.HasPending(kOrders1));
  EXPECT_TRUE(store.OpenTransactions().empty());
}

TEST(OffsetStoreTest, AnAbortedTransactionLeavesNothing) {
  OffsetStore store;
  store.SetPending(kOrders0, ProducerId(7), At(6), Offset(2));
  store.SetPending(kOrders0, ProducerId(8), At(7), Offset(3));
  EXPECT_TRUE(store.Has(kOrders0));
  store.AbortTransaction(ProducerId(7));
  EXPECT_TRUE(store.HasPending(kOrders0));
  store.AbortTransaction(ProducerId(8));
  store.AbortTransaction(ProducerId(8));  // a marker may be written again
  EXPECT_TRUE(store.empty());
}

// Log compaction would keep the later record, and so would a restart.
TEST(OffsetStoreTest, OfACommitOutsideAndOneWithinATransactionTheLaterRecordHolds) {
  OffsetStore store;
  store.SetPending(kOrders0, ProducerId(7), At(6), Offset(2));
  store.Set(kOrders0, At(9), Offset(3));
  store.SetPending(kOrders1, ProducerId(7), At(6), Offset(5));
  store.Set(kOrders1, At(9), Offset(4));
  store.CommitTransaction(ProducerId(7));
  EXPECT_EQ(store.Find("orders", PartitionId(0))->offset, Offset(9));
  EXPECT_EQ(store.Find("orders", PartitionId(1))->offset, Offset(6));
}

TEST(OffsetStoreTest, ATombstoneTakesOffsetsOfOpenTransactionsAlong) {
  OffsetStore store;
  store.SetPending(kOrders0, ProducerId(7), At(6), Offset(2));
  store.Erase(kOrders0);
  EXPECT_TRUE(store.empty());
  EXPECT_TRUE(store.OpenTransactions().empty());
  store.CommitTransaction(ProducerId(7));
  EXPECT_TRUE(store.empty());
}

TEST(OffsetStoreTest, NothingExpiresThatATransactionIsAboutToChange) {
  OffsetStore store;
  store.Set(kOrders0, At(5), Offset(1));
  store.SetPending(kOrders0, ProducerId(7), At(6), Offset(2));
  const OffsetExpiryRule rule{.base = OffsetExpiryRule::Base::kCommitTime};
  EXPECT_TRUE(store.Expired(rule, milliseconds(10), 1'000'000).empty());
  store.AbortTransaction(ProducerId(7));
  EXPECT_EQ(store.Expired(rule, milliseconds(10), 1'000'000), std::vector{kOrders0});
}

TEST(OffsetStoreTest, SeveralWritesOfOnePartitionAreCounted) {
  OffsetStore store;
  store.BeginWrite(kOrders0);
  store.BeginWrite(kOrders0);
  store.EndWrite(kOrders0);
  EXPECT_TRUE(store.Has(kOrders0));
  store.Set(kOrders0, At(7));
  store.EndWrite(kOrders0);
  EXPECT_EQ(store.Find("orders", PartitionId(0))->offset, Offset(7));
}

TEST(OffsetStoreTest, ListsThePartitionsOfSomeTopics) {
  OffsetStore store;
  store.Set(kOrders1, At(1));
  store.BeginWrite(kOrders0);
  store.Set(kLogs0, At(2));
  EXPECT_EQ(store.PartitionsOf({"orders"}), (std::vector{kOrders0, kOrders1}));
  EXPECT_EQ(store.PartitionsOf({"orders", "b", "c", "d"}), (std::vector{kOrders0, kOrders1}));
  EXPECT_TRUE(store.PartitionsOf({"other"}).empty());
}

TEST(OffsetStoreTest, OffsetsExpireByTheTimeOfTheirCommit) {
  OffsetStore store;
  store.Set(kOrders0, At(1, 1000));
  store.Set(kOrders1, At(1, 2000));
  const OffsetExpiryRule rule{.base = OffsetExpiryRule::Base::kCommitTime};
  EXPECT_TRUE(store.Expired(rule, milliseconds(500), 1499).empty());
  EXPECT_EQ(store.Expired(rule, milliseconds(500), 1500), std::vector{kOrders0});
  EXPECT_EQ(store.Expired(rule, milliseconds(500), 2500).size(), 2U);
}

TEST(OffsetStoreTest, OffsetsOfAnEmptyGroupExpireTogether) {
  OffsetStore store;
  store.Set(kOrders0, At(1, 1000));
  store.Set(kOrders1, At(1, 9000));
  const OffsetExpiryRule rule{.base = OffsetExpiryRule::Base::kEmptySince, .empty_since = 5000};
  EXPECT_TRUE(store.Expired(rule, milliseconds(500), 5499).empty());
  EXPECT_EQ(store.Expired(rule, milliseconds(500), 5500).size(), 2U);
}

TEST(OffsetStoreTest, SubscribedTopicsAreKept) {
  OffsetStore store;
  store.Set(kOrders0, At(1, 1000));
  store.Set(kLogs0, At(1, 1000));
  const OffsetExpiryRule rule{.base = OffsetExpiryRule::Base::kCommitTime,
                              .kept_topics = {"orders"}};
  EXPECT_EQ(store.Expired(rule, milliseconds(500), 9999), std::vector{kLogs0});
}

TEST(OffsetStoreTest, NothingExpiresWhileTheGroupRebalances) {
  OffsetStore store;
  store.Set(kOrders0, At(1, 1000));
  EXPECT_TRUE(store.Expired({}, milliseconds(500), 1'000'000).empty());
}

TEST(OffsetStoreTest, AClientsOwnExpiryTimeWins) {
  OffsetStore store;
  CommittedOffset offset = At(1, 1000);
  offset.expire_time = 8000;
  store.Set(kOrders0, offset);
  const OffsetExpiryRule rule{.base = OffsetExpiryRule::Base::kCommitTime};
  EXPECT_TRUE(store.Expired(rule, milliseconds(500), 7999).empty());
  EXPECT_EQ(store.Expired(rule, milliseconds(500), 8000), std::vector{kOrders0});
}

TEST(OffsetStoreTest, AnOffsetThatIsBeingWrittenDoesNotExpire) {
  OffsetStore store;
  store.Set(kOrders0, At(1, 1000));
  store.BeginWrite(kOrders0);
  const OffsetExpiryRule rule{.base = OffsetExpiryRule::Base::kCommitTime};
  EXPECT_TRUE(store.Expired(rule, milliseconds(500), 9999).empty());
}

}  // namespace
}  // namespace gneiss::server
