// SPDX-License-Identifier: Apache-2.0
//
// Which segments of a partition go first, and what is known of the others by then.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "engine/log/rocks_partition_log.h"
#include "engine/testing/await_reserve.h"
#include "engine/testing/damage.h"
#include "engine/testing/log_fixture.h"
#include "engine/testing/quota_file_system.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::From;
using testing::Values;

const std::string kFull(1000, 'x');  // fills a segment

// Tells of the first segment that is removed, before it is; and has no room for the new name of the
// first that is sealed.
class WatchedFileSystem : public testing::QuotaFileSystem {
 public:
  std::function<void()> before_removal;

  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    if (armed && name.ends_with(".open") && armed.exchange(false)) before_removal();
    return QuotaFileSystem::DeleteFile(name, options, debug);
  }
  std::atomic<bool> armed = false;

  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    if (from.ends_with(".open") && full_once.exchange(false)) {
      return rocksdb::IOStatus::NoSpace("full");
    }
    return QuotaFileSystem::RenameFile(from, to, options, debug);
  }
  std::atomic<bool> full_once = false;
};

class SegmentOrderTest : public testing::LogFixture {
 protected:
  SegmentOrderTest() : LogFixture(std::make_shared<WatchedFileSystem>()) {
    engine_options_.segments.busy_bytes = 1;
    engine_options_.segments.look_interval = std::chrono::hours(1);
    config_.segment_bytes = std::ssize(kFull);
    Reopen();
  }

  WatchedFileSystem& disk() { return static_cast<WatchedFileSystem&>(*file_system_); }
  std::size_t Segments() const { return SegmentsOf({topic_id_, tp_.partition}); }
  std::size_t SegmentsOf(const format::PartitionRef& partition) const {
    const auto segments = store().FindFamily(partition)->segments().segments();
    return segments == nullptr ? 0 : segments->size();
  }
  // Another partition of the same store, of which a large machine has several.
  std::shared_ptr<PartitionLog> OpenNeighbour() {
    const Uuid topic_id = Uuid::Random();
    for (int i = 0;; ++i) {
      const auto log = *engine_->OpenPartition({"other", PartitionId(i)}, topic_id, config_);
      const auto place = dynamic_cast<const RocksPartitionLog&>(*log).store().lock();
      if (place.get() == &store()) return log;
    }
  }
  // The same with a full segment.
  Engine::PartitionToOpen MakeNeighbour() {
    const auto log = OpenNeighbour();
    EXPECT_TRUE(testing::AppendAndWait(*log, BatchOf({kFull})).has_value());
    return {log->topic_partition(), log->topic_id(), config_};
  }
  template <class Condition>
  static void WaitFor(Condition condition) {
    while (!condition()) std::this_thread::yield();
  }
};

TEST_F(SegmentOrderTest, TheOldestGoesFirstAlsoWhenTheLogStartMovesMeanwhile) {
  const auto other = OpenNeighbour();
  const auto fill_other = [&] {  // which has the full segments of the store looked at
    ASSERT_TRUE(testing::AppendAndWait(*other, BatchOf({kFull})).has_value());
  };
  Append({kFull});
  fill_other();
  Append({kFull});
  Append({"kept"});
  std::atomic<bool> moved = false;
  disk().before_removal = [&] {  // when the first of this partition was passed over already
    EXPECT_TRUE(AdvanceLogStart(Offset(2)).has_value());
    moved = true;
  };
  disk().armed = true;
  ASSERT_TRUE(testing::AdvanceLogStartAndWait(*other, Offset(1)).has_value());
  fill_other();
  WaitFor([&] { return moved.load(); });
  fill_other();
  WaitFor([&] { return Segments() == 1; });
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), Values{"kept"});
}

// Readers would pass over what went before it, and a start would drop it.
TEST_F(SegmentOrderTest, OneThatCannotBeTakenOverKeepsThoseBehindIt) {
  const std::string first(1000, 'a'), second(1000, 'b');
  Append({first});
  Append({second});
  const Engine::PartitionToOpen own{tp_, topic_id_, config_}, other = MakeNeighbour();
  Abandon();
  engine_options_.segments.full_bytes_max = 0;  // all go as soon as there is a look at them
  disk().full_once = true;
  OpenEngine();
  log_ = *engine_->OpenPartitions(std::vector{own, other}).front();
  WaitFor([&] { return SegmentsOf({other.topic_id, other.tp.partition}) == 0; });
  EXPECT_EQ(ReadAll(), (Values{first, second}));
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), (Values{first, second}));
}

// It is made at the start, after what follows on it was read back.
TEST_F(SegmentOrderTest, WhatStandsForLostRecordsGoesBeforeWhatFollows) {
  const std::string first(1000, 'a'), lost(1000, 'b'), last(1000, 'c');
  for (const std::string& value : {first, lost, last}) Append({value});
  const auto segments = testing::FilesWith(store().path() / format::kSegmentsDirectory, ".open");
  ASSERT_EQ(segments.size(), 3u);
  Abandon();
  std::filesystem::remove(segments[1]);
  engine_options_.segments.full_bytes_max = std::size_t{4} << 20;  // what one counts for
  engine_options_.segments.full_age_max = std::chrono::hours(1);
  Open();
  WaitFor([&] { return Segments() == 1; });
  EXPECT_EQ(ReadAll(), (Values{first, last}));
}

// The facts of all that was found are written with the first segment that is taken over.
TEST_F(SegmentOrderTest, TransactionsAreToldOnceByWhatTwoKillsHaveLeft) {
  const From producer{.producer_id = 1, .sequence = 0, .transactional = true};
  Append({kFull});
  Append({"aborted"}, producer);
  Append(testing::MarkerOf(records::ControlType::kAbort, producer));
  Append({"open"}, {.producer_id = 1, .sequence = 1, .transactional = true});
  Abandon();
  Open();
  ASSERT_EQ(Segments(), 2u);
  ASSERT_TRUE(AdvanceLogStart(Offset(1)).has_value());
  Append({kFull});
  WaitFor([&] { return Segments() == 2; });
  Abandon();
  Open();
  EXPECT_EQ(log_->offsets().last_stable, Offset(3));
  const auto aborted = log_->AbortedTransactions(Offset(1), Offset(10));
  ASSERT_EQ(aborted.size(), 1u);
  EXPECT_EQ(aborted.front().first_offset, Offset(1));
}

// As with RocksDB's log: the reserve is what the removal is written with.
TEST_F(SegmentOrderTest, RecordsCanBeDeletedWhenASegmentHasFoundTheDiskFull) {
  Close();
  engine_options_.disk_free_bytes_min = std::uint64_t{2} << 20;
  engine_options_.disk_reserve_bytes = std::uint64_t{1} << 20;
  engine_options_.disk_check_interval = std::chrono::hours(1);
  std::filesystem::remove(dir_ / format::kReserveFile);
  disk().Limit(dir_.path(), disk().UsedBytes() + (std::uint64_t{8} << 20));
  Open();
  Append({"first"});
  ASSERT_TRUE(testing::AwaitReserve(dir_.path(), std::uint64_t{1} << 20));
  disk().SetLimit(disk().UsedBytes());
  EXPECT_EQ(TryAppend(BatchOf({std::string(100'000, 'x')})).error().code, Errc::kDiskFull);
  Result<Offset> moved = Fail(Errc::kDiskFull, "");
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  WaitFor([&] {
    moved = AdvanceLogStart(Offset(1));
    return moved || moved.error().code != Errc::kDiskFull ||
           std::chrono::steady_clock::now() > give_up;
  });
  EXPECT_TRUE(moved.has_value()) << moved.error().detail;
  disk().SetLimit(disk().UsedBytes() + (std::uint64_t{8} << 20));
}

// Each holds a descriptor.
TEST_F(SegmentOrderTest, ManySmallOnesDoNotPileUp) {
  engine_options_.segments.full_age_max = std::chrono::hours(1);
  Reopen();
  for (int i = 0; i < 280; ++i) Append({kFull});
  WaitFor([&] { return Segments() <= 256; });
  EXPECT_EQ(ReadAll().size(), 280u);
}

using SegmentGapTest = testing::SegmentedFixture;

// The log start is fsynced, what was deleted with it need not be: a gap that nobody reads.
TEST_F(SegmentGapTest, WhatFollowsADeletedEndThatThePowerTookOutlivesAKill) {
  SetFlushMessages(1);
  Append({"a"});
  SetFlushMessages(1'000'000);
  Append({"b"});
  ASSERT_TRUE(AdvanceLogStart(Offset(2)).has_value());
  LosePower();
  EXPECT_EQ(Append({"kept"}), Offset(2));
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), Values{"kept"});
}

}  // namespace
}  // namespace gneiss::engine
