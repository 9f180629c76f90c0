// SPDX-License-Identifier: Apache-2.0
#include "engine/state/producer_cache.h"

#include <gtest/gtest.h>

#include "engine/api/producer_list.h"
#include "engine/state/read_fact.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/damage.h"
#include "engine/testing/manual_clock.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

// The parameter: whether the partition has segments.
class ColdProducerTest : public testing::SegmentedFixture,
                         public ::testing::WithParamInterface<bool> {
 protected:
  ColdProducerTest() {
    engine_options_.segments.busy_bytes = GetParam() ? 1 : 0;
    engine_options_.segments.full_age_max = std::chrono::hours(1);  // tests count the segments
    engine_options_.clock = &clock_;
    Reopen();
  }
  ~ColdProducerTest() override {
    Close();
    ProducerCache::FixCapacity(capacity_before_);
  }
  // Each of so many new producers writes one batch.
  void Churn(int count) {
    for (int i = 1; i <= count; ++i) {
      const auto done = StartAppend(testing::BatchOf({"a"}, {.producer_id = next_id_++}));
      if (i % 500 == 0 || i == count) done.wait();
    }
  }
  Result<AppendResult> Send(const testing::From& from) {
    return TryAppend(testing::BatchOf({"a"}, from));
  }
  RocksPartitionLog& Rocks() const { return static_cast<RocksPartitionLog&>(*log_); }

  const std::size_t capacity_before_ = ProducerCache::FixCapacity(4);
  testing::ManualClock clock_;
  std::int64_t next_id_ = 100;
};

TEST_P(ColdProducerTest, IsCheckedLikeAnyOther) {
  Append({"a"}, {.producer_id = 255, .epoch = 2});
  Append({"a"}, {.producer_id = 999, .transactional = true});
  for (std::size_t round = 1; round <= 3; ++round) {
    Churn(30);
    EXPECT_LE(CachedProducers(*log_).size(), 5U);
    EXPECT_EQ(CachedProducers(*log_).back().current_txn_start_offset, Offset(1));
    EXPECT_EQ(log_->ActiveProducers().size(), 2 + 30 * round);
    EXPECT_EQ(Rocks().LastRecordsOfProducers().known.at(ProducerId(255)).data_offset, Offset(0));
    EXPECT_EQ(Send({.producer_id = 255, .epoch = 1}).error().code, Errc::kFencedProducer);
    EXPECT_EQ(Send({.producer_id = 101, .sequence = 5}).error().code, Errc::kOutOfOrderSequence);
    for (int id = 100; id < next_id_; ++id)
      EXPECT_TRUE(Send({.producer_id = id}).value().duplicate);
    EXPECT_LE(CachedProducers(*log_).size(), 6U);
    round == 1 ? Abandon() : Close();
    Open();
  }
}

TEST_P(ColdProducerTest, Expires) {
  Churn(300);
  clock_.Advance(config_.producer_id_expiration_ms / 2);
  Churn(300);
  clock_.Advance(config_.producer_id_expiration_ms / 2);
  Churn(20);
  config_.producer_id_expiration_ms *= 10;  // shows all that are stored
  Reopen();
  EXPECT_EQ(log_->ActiveProducers().size(), 320U);
}

TEST_P(ColdProducerTest, AFailedLookupIsRetriable) {
  Churn(30);
  Reopen();
  std::vector<rocksdb::LiveFileMetaData> files;
  store().db().GetLiveFilesMetaData(&files);
  const auto flip = [&] {
    for (const auto& file : files) {
      if (file.column_family_name == format::kStateFamily)
        testing::FlipByteAt(file.db_path + file.name, 20);
    }
  };
  flip();
  EXPECT_EQ(Send({.producer_id = 120}).error().code, Errc::kStorage);
  EXPECT_FALSE(ListProducers(*log_));
  EXPECT_EQ(Rocks().LastRecordsOfProducers().incomplete_from, ProducerId(0));
  flip();
  EXPECT_TRUE(Send({.producer_id = 120}).value().duplicate);
}

TEST_P(ColdProducerTest, TruncationRestoresOneThatNoSnapshotHas) {
  Append({"a"}, {.producer_id = 1});
  Append({"a"}, {.producer_id = 2, .epoch = 3});
  ASSERT_TRUE(AdvanceLogStart(Offset(1)));
  Churn(30);
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(1), Replication::kReplicated));
  Churn(2);  // the first snapshot
  const Offset end = Append({"a"}, {.producer_id = 1, .sequence = 1});
  Append({"a"}, {.producer_id = 2, .epoch = 4});
  Append({"a"}, {.producer_id = 3});
  Churn(GetParam() ? 11'000 : 30);  // a range deletion, or single ones
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
  ASSERT_TRUE(testing::TruncateAndWait(*log_, LeaderEpoch(2), end));
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(3)));
  EXPECT_EQ(log_->ActiveProducers().size(), 34U);
  EXPECT_TRUE(Send({.producer_id = 1}).value().duplicate);
  EXPECT_TRUE(Send({.producer_id = 2, .epoch = 3}).value().duplicate);
  EXPECT_FALSE(Send({.producer_id = 1, .sequence = 1}).value().duplicate);

  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(4)));
  ASSERT_TRUE(testing::RestartAndWait(*log_, LeaderEpoch(4), Offset(50'000)));
  EXPECT_TRUE(log_->ActiveProducers().empty());
}

INSTANTIATE_TEST_SUITE_P(Segments, ColdProducerTest, ::testing::Bool());

class ManyProducersTest : public ColdProducerTest {};

TEST_P(ManyProducersTest, AStartStoresTheFactsOfSegmentsAsItGoes) {
  ProducerCache::FixCapacity(0);
  Churn(36'000);
  EXPECT_LT(CachedProducers(*log_).size(), 2000U);
  ASSERT_EQ(Segments(), 3U);
  engine_options_.segments.quiet_bytes = 0;
  engine_options_.segments.look_interval = std::chrono::milliseconds(5);
  Abandon();
  Open();
  EXPECT_LT(Partition()->segments().facts().size(), 17'000U);
  const auto facts_end = [&] {
    return ReadFact(store().state(), format::SegmentedKey(Rocks().ref()), format::DecodeSegmented)
        .value()
        .value()
        .facts_end;
  };
  const Offset stored = facts_end();
  ASSERT_TRUE(AdvanceLogStart(Partition()->segments().segments()->front()->end()));
  ASSERT_TRUE(testing::ComesTrue([&] { return Segments() == 2; }));
  EXPECT_EQ(facts_end(), stored) << "batches would be applied twice";
  LosePower();
  EXPECT_EQ(log_->offsets().log_end, Offset(36'000));
  for (int id = 100; id < next_id_; id += 7)
    ASSERT_TRUE(Send({.producer_id = id}).value().duplicate);
  EXPECT_GT(CachedProducers(*log_).size(), 3000U) << "the cache grows for producers that return";
}

INSTANTIATE_TEST_SUITE_P(Segments, ManyProducersTest, ::testing::Values(true));

}  // namespace
}  // namespace gneiss::engine
