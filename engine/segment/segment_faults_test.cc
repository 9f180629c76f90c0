// SPDX-License-Identifier: Apache-2.0
//
// Disks that are full, or bad, while batches go into segments and while RocksDB takes these over.
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <thread>

#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::Values;

rocksdb::IOStatus NoSpace() { return rocksdb::IOStatus::NoSpace("full"); }
rocksdb::IOStatus BadSector() { return rocksdb::IOStatus::IOError("a bad sector"); }

class SegmentFaultsTest : public testing::SegmentedFixture {
 protected:
  // Appends go on by themselves where they were.
  void ExpectGoesOn(const std::string& value) {
    const Offset end = log_->offsets().log_end;
    Result<AppendResult> result = Fail(Errc::kDiskFull, "");
    while (!result && result.error().code == Errc::kDiskFull) {
      result = TryAppend(NextBatch(value));
      std::this_thread::yield();
    }
    ASSERT_TRUE(result.has_value()) << result.error().detail;
    EXPECT_FALSE(result->duplicate);
    EXPECT_EQ(result->base_offset, end);
    ++sequence_;
  }

  // As it is, after a kill, and after a clean shutdown.
  void ExpectHolds(const Values& values) {
    EXPECT_EQ(ReadAll(), values);
    Abandon();
    Open();
    EXPECT_EQ(ReadAll(), values);
    Reopen();
    EXPECT_EQ(ReadAll(), values);
    ExpectSequenceGoesOn(values.back());
  }
};

TEST_F(SegmentFaultsTest, ADiskThatIsFullInTheMiddleOfAnAppendTakesItLater) {
  Next("a");
  disk().FailWrites(On::kSegments, NoSpace());
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(TryAppend(NextBatch("refused")).error().code, Errc::kDiskFull);
  }
  EXPECT_EQ(ReadAll(), Values{"a"});
  disk().FailWrites(On::kSegments, rocksdb::IOStatus::OK());
  ExpectGoesOn("b");
  ExpectHolds({"a", "b"});
}

TEST_F(SegmentFaultsTest, ADiskThatIsFullWhenASegmentIsMadeKeepsNothingOfIt) {
  disk().FailWrites(On::kSegments, NoSpace());
  EXPECT_EQ(TryAppend(NextBatch("refused")).error().code, Errc::kDiskFull);
  EXPECT_TRUE(std::filesystem::is_empty(SegmentsDir()));
  disk().FailWrites(On::kSegments, rocksdb::IOStatus::OK());
  ExpectGoesOn("a");
  ExpectGoesOn("b");
  ExpectHolds({"a", "b"});
}

// The fact that a partition is segmented goes into RocksDB's log.
TEST_F(SegmentFaultsTest, ADiskThatIsFullForTheLogTakesTheSegmentBack) {
  for (const bool kill : {false, true}) {
    if (kill) TakeOver();  // so that the next append says it again
    disk().FailWalWrites(NoSpace());
    EXPECT_EQ(TryAppend(NextBatch("refused")).error().code, Errc::kDiskFull);
    disk().FailWalWrites(rocksdb::IOStatus::OK());
    if (kill) {
      Abandon();
      Open();
    }
    ExpectGoesOn(kill ? "b" : "a");
  }
  ExpectHolds({"a", "b"});
}

TEST_F(SegmentFaultsTest, ASegmentIsSealedWhenThereIsRoomForItsIndex) {
  Next("a");
  disk().FailWrites(On::kSegments, NoSpace());
  EXPECT_EQ(TryTakeOver().error().code, Errc::kDiskFull);
  EXPECT_EQ(ReadAll(), Values{"a"});
  disk().FailWrites(On::kSegments, rocksdb::IOStatus::OK());
  ExpectGoesOn("b");
  TakeOver();
  EXPECT_EQ(Segments(), 0u);
  ExpectHolds({"a", "b"});
}

TEST_F(SegmentFaultsTest, ATakeOverThatCannotBeWrittenDownIsMadeLater) {
  for (const On files : {On::kWal, On::kManifest}) {
    for (const bool kill : {false, true}) {
      SCOPED_TRACE(static_cast<int>(files) * 2 + kill);
      const Values before = ReadAll();
      Next("a");
      disk().FailWrites(files, NoSpace());
      EXPECT_EQ(TryTakeOver().error().code, Errc::kDiskFull);
      if (kill) Abandon();
      disk().FailWrites(files, rocksdb::IOStatus::OK());
      if (kill) Open();
      ExpectGoesOn("b");
      TakeOver();
      EXPECT_EQ(Segments(), 0u);
      Values after = before;
      after.insert(after.end(), {"a", "b"});
      EXPECT_EQ(ReadAll(), after);
    }
  }
  const Values all = ReadAll();
  ExpectHolds(all);
}

// What an fsync that failed has left on the disk nobody knows, and the next one would say OK.
TEST_F(SegmentFaultsTest, AfterAFailedFsyncNothingIsWrittenUntilTheStoreIsReopened) {
  for (const auto& failure : {BadSector(), NoSpace()}) {
    SetFlushMessages(1'000'000);
    const Values before = ReadAll();
    Next("a");
    SetFlushMessages(1);
    Next("b");
    disk().FailSyncs(On::kSegments, failure);
    const std::string not_journaled(kJournaledBytesMax, 'r');
    EXPECT_EQ(TryAppend(NextBatch(not_journaled)).error().code, Errc::kStorage);
    disk().FailSyncs(On::kSegments, rocksdb::IOStatus::OK());
    EXPECT_EQ(TryAppend(NextBatch("refused")).error().code, Errc::kStorage);
    EXPECT_FALSE(TryTakeOver().has_value());
    LosePower();
    Values after = before;
    after.insert(after.end(), {"a", "b"});
    EXPECT_EQ(ReadAll(), after);
    ExpectSequenceGoesOn("b");
  }
}

TEST_F(SegmentFaultsTest, AnFsyncThatIsDueAndFailsCountsTheSame) {
  config_.flush_ms = 1;
  log_->SetConfig(config_);
  disk().FailSyncs(On::kSegments, NoSpace());
  Next("a");
  while (store().committer().health()) std::this_thread::yield();
  disk().FailSyncs(On::kSegments, rocksdb::IOStatus::OK());
  EXPECT_EQ(TryAppend(NextBatch("refused")).error().code, Errc::kStorage);
  Abandon();
}

TEST_F(SegmentFaultsTest, ASegmentWhoseFsyncFailsIsNotTakenOver) {
  Next("a");
  disk().FailSyncs(On::kSegments, BadSector());
  EXPECT_EQ(TryTakeOver().error().code, Errc::kStorage);
  disk().FailSyncs(On::kSegments, rocksdb::IOStatus::OK());
  const auto refused = TryAppend(NextBatch("refused"));
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Errc::kStorage);
  EXPECT_FALSE(TryTakeOver().has_value());
  EXPECT_EQ(ReadAll(), Values{"a"});
  Abandon();
  Open();
  ExpectHolds({"a"});
}

// RocksDB tells it to who writes there next, which here is nobody.
TEST_F(SegmentFaultsTest, AFlushThatFailsIsHeardOfWhereAllWriteIntoOpenSegments) {
  engine_options_.segments.busy_bytes = 1000;
  const std::string large(1000, 'x');
  for (const auto& failure : {NoSpace(), BadSector()}) {
    Reopen();
    const Errc code = failure.IsNoSpace() ? Errc::kDiskFull : Errc::kStorage;
    Next("in a memtable");
    Next(large);
    ASSERT_EQ(Segments(), 1u);
    disk().FailWrites(On::kOthers, failure);
    EXPECT_EQ(TryTakeOver().error().code, code);
    const auto refused = TryAppend(NextBatch("refused"));
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().code, code);
    disk().FailWrites(On::kOthers, rocksdb::IOStatus::OK());
    if (code == Errc::kDiskFull) {
      ExpectGoesOn("b");
    } else {
      Abandon();
      Open();
    }
  }
  ExpectHolds({"in a memtable", large, "b", "in a memtable", large});
}

// A start drops segments of which the state family does not know.
TEST_F(SegmentFaultsTest, APartitionThatCannotGoBackToMemtablesIsKnownToHaveSegments) {
  Values all;
  for (const bool is_taken_over : {false, true}) {
    SCOPED_TRACE(is_taken_over);
    Next("a");
    if (is_taken_over) {
      disk().BeforeWalSync([&] { disk().FailWalWrites(NoSpace()); });
    } else {
      disk().FailWalSyncs(NoSpace());
    }
    const Status refused = TryTakeOver();
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().code, Errc::kDiskFull);
    disk().BeforeWalSync(nullptr);
    disk().FailWalWrites(rocksdb::IOStatus::OK());
    disk().FailWalSyncs(rocksdb::IOStatus::OK());
    ExpectGoesOn("b");
    Abandon();
    Open();
    all.insert(all.end(), {"a", "b"});
    EXPECT_EQ(ReadAll(), all);
  }
  ExpectHolds(all);
}

}  // namespace
}  // namespace gneiss::engine
