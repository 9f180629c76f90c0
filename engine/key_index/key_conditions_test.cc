// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <random>

#include "engine/key_index/key_store.h"
#include "engine/state/key_tail.h"
#include "engine/testing/keyed_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine::testing {
namespace {

class KeyConditionsTest : public KeyedFixture {
 protected:
  using Offsets = std::vector<std::int64_t>;

  KeyConditionsTest() : KeyedFixture(KeyUse::kHistory) {}

  Offsets History(std::string_view key, HistoryRange range = {Offset(0), Offset(9999), 9999},
                  ScanBudget budget = {1 << 20}) {
    Offsets offsets;
    const auto found = index_->History(*log_, key, range, budget);
    for (const Offset offset : found.value()) offsets.push_back(offset.value());
    return offsets;
  }
  // Changes the closed index.
  void Tamper(const std::function<void(KeyStore&, rocksdb::WriteBatch&)>& change) {
    RestartIndex();
    const auto store = KeyStore::Open(index_path_).value();
    rocksdb::WriteBatch batch;
    change(*store, batch);
    ASSERT_TRUE(store->Commit(batch, partition_, store->FindCheckpoint(partition_).value()));
  }

  const std::string partition_ = format::KeyIndexPartition(topic_id_, tp_.partition);
};

TEST_F(KeyConditionsTest, EarlierRecordsOfTheBatchAndTombstonesCount) {
  EXPECT_EQ(Write({{"a", -1}, {"a", -1}}), "conflict 0");
  EXPECT_EQ(Write({{"a", -1}, {"a", 0, std::nullopt}}), "0");
  EXPECT_EQ(Write({{"a", 0}}), "conflict -1");
  EXPECT_EQ(Write({{"a", 1, std::nullopt}}), "2");
  Index();
  EXPECT_EQ(Write({{"a", -1}}), "3");
  EXPECT_FALSE(TryAppend(BatchOf({"unchecked"})));
}

TEST_F(KeyConditionsTest, RetryDoesNotConflictWithItself) {
  const records::BatchOptions first{
      .producer_id = ProducerId(7), .producer_epoch = 0, .base_sequence = 0};
  EXPECT_EQ(Write({{"a", -1}}, first), "0");
  EXPECT_EQ(Write({{"a", -1}}, first), "0");
}

TEST_F(KeyConditionsTest, RivalThatIsIndexedAfterTheLookupStillConflicts) {
  Prepared slow = Prepare({{"a", -1}});
  EXPECT_EQ(Write({{"a", -1}}), "0");
  Index();
  EXPECT_EQ(Finish(std::move(slow)), "conflict 0");
  Index();
  EXPECT_EQ(rocks_log().key_view().tail->size(), 0);
}

TEST_F(KeyConditionsTest, WritesWaitForIndexAndTailButMarkersDoNot) {
  Write({{"a"}});
  Write({{"b"}}, InTransaction(7));
  Write({{"c"}}, InTransaction(8));
  Prepared early = Prepare({{"d", -1}});
  ASSERT_TRUE(index_->Retain({}));
  EXPECT_EQ(Finish(std::move(early)), "wait");
  EXPECT_EQ(Write({{"a", -1}}), "wait");
  Commit(8);
  Index();
  EXPECT_EQ(Write({{"a", -1}}), "conflict 0");
  EXPECT_EQ(Write({{"b", 1}}), "conflict 1");
  EXPECT_EQ(Write({{"c", 2}}), "4");
}

TEST_F(KeyConditionsTest, LongTransactionsStallOnlyTheirOwnPartitions) {
  RestartIndex({.partition = 4, .shared = 4, .reserved = 2});
  Index();
  Write({{"a"}}, InTransaction(7));
  Write({{"b"}, {"c"}, {"d"}});
  Index();
  EXPECT_FALSE(index_->HasRoom(*log_, kNoProducerId));
  EXPECT_TRUE(index_->HasRoom(*log_, ProducerId(7)));
  const auto other = engine_->OpenPartition({"orders", PartitionId(1)}, topic_id_, config_).value();
  ASSERT_TRUE(index_->Update(*other));
  EXPECT_TRUE(index_->HasRoom(*other, kNoProducerId));
  Abort(7);
  Index();
  EXPECT_TRUE(index_->HasRoom(*log_, kNoProducerId));
}

TEST_F(KeyConditionsTest, TailIsDiscardedAtALeaderChange) {
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
  records::BatchBuilder builder({.leader_epoch = LeaderEpoch(2)});
  builder.Add("a", "from the other leader", clock_.WallMs());
  ASSERT_TRUE(AwaitLog([&](PartitionLog::FetchedDone done) {
    log_->AppendFetched(LeaderEpoch(2), {SharedBytes::Own(builder.Build().value())},
                        std::move(done));
  }));
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(3), Replication::kReplicated));
  Index();
  EXPECT_EQ(Write({{"a", -1}}), "conflict 0");  // although it is above the high watermark
}

TEST_F(KeyConditionsTest, TailIsDiscardedWhenTheStateIsReadBack) {
  rocks_log().ReadBack(store());
  EXPECT_EQ(Write({{"a", -1}}), "wait");
}

TEST_F(KeyConditionsTest, TruncatedRecordsDoNotCount) {
  Write({{"a"}});
  Write({{"a"}});
  Index();
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
  ASSERT_TRUE(TruncateAndWait(*log_, LeaderEpoch(2), Offset(1)));
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(3)));
  Index();
  EXPECT_EQ(Write({{"a", 1}}), "conflict 0");
  EXPECT_EQ(History("a"), Offsets{0});
}

TEST_F(KeyConditionsTest, EntryOfALostRecordDoesNotBlockItsKey) {
  Write({{"a"}, {"b"}});
  Index();
  Tamper([&](KeyStore& keys, rocksdb::WriteBatch& batch) {
    batch.Put(keys.EntryKey(partition_, "a"), format::KeyIndexEntry{Offset(1)}.Encode());
  });
  Index();
  EXPECT_EQ(Write({{"a", 0}}), "wait");
  Index();
  EXPECT_EQ(Write({{"a", 0}}), "2");
}

TEST_F(KeyConditionsTest, IndexThatHasLostAnEarlierWriteIsRebuilt) {
  Write({{"a"}});
  Index();
  Tamper([&](KeyStore& keys, rocksdb::WriteBatch& batch) {
    batch.Put(keys.EntryKey(partition_, "a"), format::KeyIndexEntry{Offset(0), true}.Encode());
    batch.Put(format::KeyIndexNumbered(format::kKeyIndexWritePrefix, 1), "");
  });
  EXPECT_FALSE(index_->Retain({&log_, 1}));
  Index();
  EXPECT_EQ(Write({{"a", -1}}), "conflict 0");
}

TEST_F(KeyConditionsTest, HistoryJoinsIndexAndLogInBothDirections) {
  Write({{"a"}, {"b"}, {"a"}, {"a"}});
  Index();
  Write({{"a"}});
  EXPECT_EQ(History("a", {Offset(1), Offset(9), 2}, {0}), (Offsets{2, 3}));
  EXPECT_EQ(History("a", {Offset(0), Offset(9), 3, true}), (Offsets{4, 3, 2}));
  ASSERT_TRUE(AdvanceLogStart(Offset(3)));
  EXPECT_EQ(History("a"), (Offsets{3, 4}));
  EXPECT_EQ(Write({{"b", -1}}), "5");
}

TEST_F(KeyConditionsTest, AgreesWithAModelOfTransactions) {
  std::mt19937 random(1);
  std::map<std::string, Offsets> committed;
  std::map<std::string, std::pair<std::int64_t, Offsets>> open;  // with the producer
  std::map<std::int64_t, std::int32_t> sequences;
  const auto end_transaction = [&](std::int64_t producer, bool commits) {
    const auto ended = std::erase_if(open, [&](const auto& entry) {
      if (entry.second.first != producer) return false;
      if (commits)
        std::ranges::copy(entry.second.second, std::back_inserter(committed[entry.first]));
      return true;
    });
    if (ended > 0) commits ? Commit(producer) : Abort(producer);
  };
  for (int step = 0; step < 1000; ++step) {
    const std::string key = std::to_string(random() % 8);
    const auto producer = static_cast<std::int64_t>(random() % 3);  // 0: no transaction
    const std::int64_t newest = committed[key].empty() ? -1 : committed[key].back();
    const std::int64_t expected = newest + (random() % 4 == 0 ? 1 : 0);
    const std::string outcome =
        Write({{key, expected}}, producer == 0 ? records::BatchOptions()
                                               : InTransaction(producer, sequences[producer]));
    const bool conflicts =
        expected != newest || (open.contains(key) && open[key].first != producer);
    ASSERT_EQ(outcome.starts_with("conflict"), conflicts) << step;
    if (!conflicts) {
      ++sequences[producer];
      if (producer != 0) open[key].first = producer;
      (producer == 0 ? committed[key] : open[key].second).push_back(std::stoll(outcome));
    }
    if (random() % 3 == 0) end_transaction(producer, random() % 2 == 0);
    if (random() % 6 != 0) continue;
    if (random() % 3 == 0) rocks_log().DiscardKeys();
    Index();
  }
  for (const std::int64_t producer : {1, 2}) end_transaction(producer, true);
  for (const auto& [key, offsets] : committed) EXPECT_EQ(History(key), offsets);
}

}  // namespace
}  // namespace gneiss::engine::testing
