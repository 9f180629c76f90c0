// SPDX-License-Identifier: Apache-2.0
//
// A partition whose batches go into segments, seen from outside.
#include <gtest/gtest.h>

#include <filesystem>
#include <future>
#include <limits>
#include <string>
#include <thread>

#include "engine/database/batch_cursor.h"
#include "engine/rocks/rocksdb_releases.h"
#include "engine/testing/replicated_log.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

using format::FactKind;
using testing::BatchOf;
using testing::From;
using testing::Values;

class SegmentedLogTest : public testing::SegmentedFixture {
 protected:
  // Of all that the state family of the closed store holds, as any RocksDB program sees it.
  FactKind NewestFactKind() const {
    const std::string path = dir_ / "store-00";
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    std::unique_ptr<rocksdb::DB> db;
    const rocksdb::Status status = rocksdb::DB::OpenForReadOnly(
        rocksdb::DBOptions(), path,
        {{rocksdb::kDefaultColumnFamilyName, {}}, {format::kStateFamily, {}}}, &handles, OutDb(db));
    EXPECT_TRUE(status.ok()) << status.ToString();
    std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(rocksdb::ReadOptions(), handles.back()));
    auto newest = FactKind::kLogStart;
    for (it->Seek("\x02"); it->Valid() && it->key().starts_with("\x02"); it->Next()) {
      const auto key = format::DecodeFactKey(it->key().ToStringView());
      if (key && key->kind == FactKind::kArrivals) continue;  // every log has them
      EXPECT_TRUE(key.has_value()) << it->key().ToString(/*hex=*/true);
      if (key) newest = std::max(newest, key->kind);
    }
    it.reset();
    for (rocksdb::ColumnFamilyHandle* handle : handles) db->DestroyColumnFamilyHandle(handle);
    return newest;
  }
  std::uint64_t BatchesInRocks() const {
    std::uint64_t keys = 0;
    const std::unique_ptr<rocksdb::Iterator> it(
        store().db().NewIterator(rocksdb::ReadOptions(), family()));
    for (it->SeekToFirst(); it->Valid(); it->Next()) ++keys;
    return keys;
  }
};

// It may be an event loop, which must not wait for a disk.
TEST_F(SegmentedLogTest, TheThreadThatAppendsWritesNoFile) {
  const auto written_here = std::make_shared<std::atomic<int>>(0);
  disk().BeforeEachEnds([written_here, here = std::this_thread::get_id()](const std::string&) {
    if (std::this_thread::get_id() == here) ++*written_here;
  });
  for (int i = 0; i < 50; ++i) Append({"unsynced"});
  SetFlushMessages(1);
  for (int i = 0; i < 50; ++i) Append({"synced"});
  EXPECT_EQ(*written_here, 0);
}

TEST_F(SegmentedLogTest, WhatIsWrittenIsReadFromTheSegmentAndLaterFromRocks) {
  Append({"a", "b"});
  Append({"c"});
  EXPECT_EQ(Segments(), 1u);
  EXPECT_EQ(BatchesInRocks(), 0u);
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "c"}));
  EXPECT_EQ(ReadFrom(Offset(1)), (Values{"a", "b", "c"})) << "the batch that holds the offset";
  const auto reader = BatchCursor::Open(Partition(), ReadTier::kAll, Pinning::kKeep);
  TakeOver();
  EXPECT_EQ(Segments(), 0u);
  EXPECT_EQ(BatchesInRocks(), 2u);
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "c"}));
  // Who began before goes on in what it has seen.
  ASSERT_TRUE(reader->Seek(Offset(2)).has_value());
  EXPECT_EQ(reader->base_offset(), Offset(2));
  Append({"d"});
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "c", "d"}));
}

// So a replica that is far behind needs no other way to write each byte once.
TEST_F(SegmentedLogTest, WhatAFollowerFetchesGoesIntoSegmentsToo) {
  const auto leader = engine_->OpenPartition({"leader", PartitionId(0)}, Uuid::Random(), config_);
  ASSERT_TRUE(leader.has_value());
  ASSERT_TRUE((*leader)->BecomeLeader(LeaderEpoch(1)).has_value());
  for (const char* const value : {"a", "b", "c"}) {
    ASSERT_TRUE(testing::AppendAndWait(**leader, BatchOf({value})).has_value());
  }
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(1)).has_value());
  ASSERT_TRUE(testing::CatchUp(*log_, **leader, LeaderEpoch(1), Offset(3)).has_value());
  EXPECT_EQ(Segments(), 1u);
  EXPECT_EQ(BatchesInRocks(), 0u);
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "c"}));
}

TEST_F(SegmentedLogTest, FilesMemtablesAndSegmentsAreOneLog) {
  engine_options_.segments.busy_bytes = 0;
  Reopen();
  Append({"file"});
  Flush();
  Append({"memtable"});
  engine_options_.segments.busy_bytes = 1;
  Abandon();
  Open();
  Append({"segment"});
  EXPECT_EQ(ReadAll(), (Values{"file", "memtable", "segment"}));
  EXPECT_EQ(log_->size_bytes(), 3 * 61 + 40);
  TakeOver();
  EXPECT_EQ(ReadAll(), (Values{"file", "memtable", "segment"}));
}

TEST_F(SegmentedLogTest, ACleanShutdownLeavesNoSegments) {
  Next("a");
  Next("b");
  Close();
  EXPECT_TRUE(std::filesystem::is_empty(SegmentsDir()));
  EXPECT_EQ(NewestFactKind(), FactKind::kProducer)
      << "an older build refuses what it does not know";
  engine_options_.segments.busy_bytes = 0;  // as an older build, which knows of none
  Open();
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
  ExpectSequenceGoesOn("b");
}

TEST_F(SegmentedLogTest, AKilledProcessLosesNothing) {
  for (int life = 0; life < 4; ++life) {
    const std::string value = std::to_string(life);
    Next(value);
    if (life % 2 == 1) TakeOver();
    Next(value + "!");
    Abandon();
    Open();
    ExpectSequenceGoesOn(value + "!");
  }
  EXPECT_EQ(ReadAll(), (Values{"0", "0!", "after", "1", "1!", "after", "2", "2!", "after", "3",
                               "3!", "after"}));
}

TEST_F(SegmentedLogTest, TransactionsAreToldByTheirBatches) {
  const From first{.producer_id = 1, .sequence = 0, .transactional = true};
  const From second{.producer_id = 2, .sequence = 0, .transactional = true};
  Append({"aborted"}, first);
  Append({"open"}, second);
  Append(testing::MarkerOf(records::ControlType::kAbort, first));
  Abandon();
  Open();
  EXPECT_EQ(log_->offsets().last_stable, Offset(1));
  const auto aborted = log_->AbortedTransactions(Offset(0), Offset(10));
  ASSERT_EQ(aborted.size(), 1u);
  EXPECT_EQ(aborted.front().first_offset, Offset(0));
  Append(testing::MarkerOf(records::ControlType::kCommit, second));
  EXPECT_EQ(log_->offsets().last_stable, Offset(4));
  Reopen();
  EXPECT_EQ(log_->offsets().last_stable, Offset(4));
  EXPECT_EQ(log_->AbortedTransactions(Offset(0), Offset(10)).size(), 1u);
}

TEST_F(SegmentedLogTest, APowerCutTakesASuffixAndNothingThatWasPromised) {
  SetFlushMessages(1);
  Next("a");
  Next("b");
  SetFlushMessages(1'000'000);
  Next("c");
  LosePower();
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
  sequence_ = 2;
  ExpectSequenceGoesOn("b");
}

TEST_F(SegmentedLogTest, ADeletedPartitionLeavesNoFiles) {
  Append({"a"});
  ASSERT_FALSE(std::filesystem::is_empty(SegmentsDir()));
  engine_->DropPartition(tp_, topic_id_);
  while (!std::filesystem::is_empty(SegmentsDir())) std::this_thread::yield();
}

// As a clone has it that ends before its source does.
TEST_F(SegmentedLogTest, FilesAreTakenOverWhereARangeWasDeleted) {
  Next("a");
  Next("b");
  TakeOver();
  const format::BatchKey cut = format::EncodeBatchKey(Offset(2));
  const rocksdb::Slice from(cut.data(), cut.size());
  rocksdb::DB& db = store().db();
  ASSERT_TRUE(db.DeleteRange(rocksdb::WriteOptions(), family(), from, format::kBatchKeysEnd).ok());
  Next("c");
  TakeOver();
  EXPECT_EQ(Segments(), 0u);
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "c"}));
}

TEST_F(SegmentedLogTest, RetentionSeesWhatIsInFullSegments) {
  config_.segment_bytes = 1000;
  log_->SetConfig(config_);
  for (int i = 0; i < 20; ++i) Append({std::string(400, 'x')});
  EXPECT_GT(Segments(), 3u);
  config_.retention_bytes = 3000;
  log_->SetConfig(config_);
  engine_->housekeeper().LookAtAll();
  EXPECT_GT(log_->offsets().log_start, Offset(5));
  EXPECT_LT(log_->offsets().log_start, Offset(15));
}

// They are not as old as the segment behind them.
TEST_F(SegmentedLogTest, RetentionSeesWhatLiesInMemtablesBeforeAFullSegment) {
  engine_options_.segments.busy_bytes = 0;
  Reopen();
  const TimestampMs now = Clock::System().WallMs();
  Append(BatchOf({"young"}, {}, {now}));
  engine_options_.segments.busy_bytes = 1;
  config_.segment_bytes = 100;
  config_.retention_ms = 3'600'000;
  Abandon();
  Open();
  const std::string old(100, 'o');
  Append(BatchOf({old}, {}, {1}));
  EXPECT_EQ(Segments(), 1u);
  engine_->housekeeper().LookAtAll();
  EXPECT_EQ(log_->offsets().log_start, Offset(0));
  TakeOver();
  engine_->housekeeper().LookAtAll();
  EXPECT_EQ(ReadAll(), (Values{"young", old}));
}

TEST_F(SegmentedLogTest, ACrashKeepsEpochsInSegmentsAlthoughALaterOneIsStored) {
  for (const int epoch : {1, 2, 3}) {
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(epoch)));
    Append({"a"});
    Append({"b"});
  }
  ASSERT_TRUE(Partition()->segments().segmented());
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(4)));
  ASSERT_TRUE(AdvanceLogStart(Offset(2)));  // stores epoch 4
  Append({"c"});
  for (int crashes = 0; crashes < 2; ++crashes) {
    Abandon();
    Open();
    std::vector<int> epochs;
    for (Offset offset{1}; offset < Offset(7); offset = offset + 1)
      epochs.push_back(log_->EpochAt(offset).value());
    EXPECT_EQ(epochs, (std::vector{-1, 2, 2, 3, 3, 4}));
    Flush();
  }
}

}  // namespace
}  // namespace gneiss::engine
