// SPDX-License-Identifier: Apache-2.0
// Partitions that go from one data directory to another, and what may happen to them on the way.
#include "engine/move/partition_mover.h"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <iterator>
#include <limits>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "engine/api/await_log.h"
#include "engine/cleaner/cleaner_pool.h"
#include "engine/move/log_move.h"
#include "engine/rocks_engine.h"
#include "engine/store/pending_clones.h"
#include "engine/testing/await_reserve.h"
#include "engine/testing/batches.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/fault_file_system.h"
#include "engine/testing/quota_file_system.h"
#include "engine/testing/segments_of_this_run.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;
using testing::AppendAndWait;
using testing::BatchOf;
using testing::From;
using testing::MarkerOf;
using testing::Values;

constexpr double kCrawling = 1;  // bytes a second: a copy never gets beyond its first piece

// All that anybody can find out about a log.
struct Portrait {
  std::vector<std::int64_t> offsets;
  std::string batches;
  std::vector<std::vector<std::int64_t>> producers, aborted, epochs;
  std::vector<std::int64_t> times;
  std::int64_t size = 0;
  LogStartReason reason = LogStartReason::kBeginning;
  bool operator==(const Portrait&) const = default;
};

Portrait PortraitOf(const PartitionLog& log) {
  const LogOffsets now = log.offsets();
  Portrait portrait;
  portrait.offsets = {now.log_start.value(), now.last_stable.value(), now.high_watermark.value(),
                      now.log_end.value()};
  portrait.size = log.size_bytes();
  portrait.reason = log.retention_status().reason;
  const auto view = log.Read(now.log_start, {.bytes_max = std::numeric_limits<std::size_t>::max(),
                                             .upper_bound = now.log_end});
  EXPECT_TRUE(view) << view.error().detail;
  for (const SharedBytes& batch : view->batches) portrait.batches += batch.text();
  for (const ActiveProducer& producer : log.ActiveProducers()) {
    portrait.producers.push_back({producer.producer_id.value(), producer.producer_epoch,
                                  producer.last_sequence, producer.last_timestamp,
                                  producer.coordinator_epoch,
                                  producer.current_txn_start_offset.value()});
  }
  for (const AbortedTransaction& txn : log.AbortedTransactions(now.log_start, now.log_end)) {
    portrait.aborted.push_back({txn.producer_id.value(), txn.first_offset.value()});
  }
  for (int epoch = 0; epoch < 5; ++epoch) {
    const EpochEnd end = log.EndOffsetForEpoch(LeaderEpoch(epoch));
    portrait.epochs.push_back({end.leader_epoch.value(), end.end_offset.value()});
  }
  for (const TimestampMs time : {0, 1500, 2500, 9000}) {
    const auto found = log.FindTimestamp(time, now.log_end);
    portrait.times.push_back(found && *found ? (*found)->offset.value() : -2);
  }
  return portrait;
}

class PartitionMoverTest : public ::testing::Test {
 protected:
  PartitionMoverTest() {
    config_.retention_ms = -1;  // the records are of 1970
    Open();
  }

  void Open() {
    EngineOptions options;
    options.data_dirs = data_dirs_;
    options.metadata_dir = dir_ / "meta";
    options.segments = testing::SegmentsOfThisRun();
    options.disk_free_bytes_min = std::uint64_t{1} << 20;
    options.disk_reserve_bytes = std::uint64_t{1} << 20;
    options.disk_check_interval = std::chrono::milliseconds(10);
    options.cleaner.enabled = false;
    auto engine = RocksEngine::Open(std::move(options), file_system_);
    ASSERT_TRUE(engine) << engine.error().detail;
    engine_ = std::move(*engine);
    SetRate(MovePace().bytes_per_second);
    auto log = engine_->OpenPartition(tp_, topic_id_, config_);
    ASSERT_TRUE(log) << log.error().detail;
    log_ = *log;
    engine_->DropRemoved([](const Uuid&) { return false; });
  }
  // As kill -9 leaves it.
  void Reopen() {
    log_.reset();
    engine_.reset();
    Open();
  }
  std::shared_ptr<testing::FaultFileSystem> ReopenOnFaultFileSystem() {
    auto disk = std::make_shared<testing::FaultFileSystem>();
    file_system_ = disk;
    Reopen();
    return disk;
  }

  Offset Append(const Values& values, const From& from = {},
                const std::vector<TimestampMs>& timestamps = {}) {
    const auto result = AppendAndWait(*log_, BatchOf(values, from, timestamps));
    EXPECT_TRUE(result) << result.error().detail;
    return result ? result->base_offset : kNoOffset;
  }
  // Transactions, epochs, deleted records, some of it in files.
  void FillWithEverything() {
    const From writer{.producer_id = 7}, aborting{.producer_id = 8, .transactional = true};
    Append({"gone", "gone"}, writer, {1000, 1000});
    Append({"a", "b"}, {.producer_id = 7, .sequence = 2}, {2000, 1000});
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(2)));
    Append({"x"}, aborting);
    Flush();
    ASSERT_TRUE(AppendAndWait(*log_, MarkerOf(records::ControlType::kAbort, aborting)));
    ASSERT_TRUE(testing::AdvanceLogStartAndWait(*log_, Offset(2)));
    Append({"c"}, {.producer_id = 7, .sequence = 4}, {3000});
    Append({"open"}, {.producer_id = 9, .transactional = true});
    Append({"after"});
  }
  void Flush() {
    const auto family = FamilyIn(Here());
    ASSERT_TRUE(family->db().Flush(rocksdb::FlushOptions(), family->handle()).ok());
  }

  LogMove MoveOfLog() { return LogMove(std::static_pointer_cast<RocksPartitionLog>(log_)); }
  std::size_t Here() const { return static_cast<std::size_t>(log_->log_dir_index()); }
  std::size_t Elsewhere() const { return 1 - Here(); }
  Status Move(std::size_t directory) {
    const PartitionPlaces::PartitionToMove to{tp_, topic_id_, directory};
    return engine_->MovePartitions({&to, 1}).front();
  }
  void MoveAndWait(std::size_t directory) {
    const Status asked = Move(directory);
    ASSERT_TRUE(asked) << asked.error().detail;
    WaitUntil([&] { return engine_->Moves().empty(); });
    EXPECT_EQ(Here(), directory);
  }
  // Begins a move that gets no further than its first piece.
  void MoveALittle(std::size_t directory) {
    SetRate(kCrawling);
    ASSERT_TRUE(Move(directory));
    WaitUntil([&] { return !engine_->Moves().empty() && engine_->Moves()[0].copied_bytes > 0; });
  }
  void SetRate(double bytes_per_second) {
    engine_->SetMovePace(
        {.bytes_per_second = bytes_per_second, .retry_after = std::chrono::milliseconds(10)});
  }
  static void WaitUntil(const std::function<bool()>& done) {
    while (!done()) std::this_thread::yield();
  }

  std::shared_ptr<Family> FamilyIn(std::size_t directory) const {
    for (const auto& store : engine_->stores()) {
      if (store->path().parent_path() != data_dirs_[directory]) continue;
      if (auto family = store->FindFamily({topic_id_, tp_.partition})) return family;
    }
    return nullptr;
  }
  bool HasLeftovers() const {
    auto& metadata = dynamic_cast<RocksMetadataLog&>(engine_->metadata_log());
    MoveTable table(metadata);
    EXPECT_TRUE(table.Load());
    return !table.Copies().empty() || !table.Wanted().empty();
  }

  std::shared_ptr<Store> StoreIn(std::size_t directory) const {
    for (const auto& store : engine_->stores()) {
      if (store->path().parent_path() == data_dirs_[directory]) return store;
    }
    return nullptr;
  }

  testing::TempDir dir_;
  std::vector<fs::path> data_dirs_{dir_ / "one", dir_ / "two"};
  const TopicPartition tp_{"orders", PartitionId(0)};
  const Uuid topic_id_ = Uuid::Random();
  LogConfig config_;
  std::shared_ptr<rocksdb::FileSystem> file_system_ = rocksdb::FileSystem::Default();
  std::unique_ptr<RocksEngine> engine_;
  std::shared_ptr<PartitionLog> log_;
};

TEST_F(PartitionMoverTest, AMovedPartitionIsWhatItWasAndGoesOn) {
  FillWithEverything();
  const Portrait before = PortraitOf(*log_);
  const std::size_t from = Here(), to = Elsewhere();
  MoveAndWait(to);
  EXPECT_EQ(PortraitOf(*log_), before);
  const auto retry = AppendAndWait(*log_, BatchOf({"c"}, {.producer_id = 7, .sequence = 4}));
  EXPECT_TRUE(retry->duplicate);
  EXPECT_EQ(Append({"next"}, {.producer_id = 7, .sequence = 5}), Offset(before.offsets[3]));
  WaitUntil([&] { return FamilyIn(from) == nullptr && !HasLeftovers(); });

  const Portrait after = PortraitOf(*log_);
  Reopen();
  EXPECT_EQ(Here(), to);
  EXPECT_EQ(PortraitOf(*log_), after);
  MoveAndWait(from);
  EXPECT_EQ(PortraitOf(*log_), after);
}

TEST_F(PartitionMoverTest, OneWithoutRecordsGoesAtOnceAndItsFirstLandsThere) {
  const std::size_t to = Elsewhere();
  MoveAndWait(to);
  Reopen();
  EXPECT_EQ(Here(), to);
  Append({"a"});
  EXPECT_NE(FamilyIn(to), nullptr);
  EXPECT_EQ(FamilyIn(1 - to), nullptr);
}

TEST_F(PartitionMoverTest, WritersNoticeNothing) {
  config_.flush_messages = 1;  // or they fill the log faster than a busy machine moves it
  log_->SetConfig(config_);
  constexpr int kWriters = 3;
  std::atomic<bool> stop = false;
  std::vector<std::int32_t> written(kWriters);
  std::vector<std::thread> writers;
  for (int i = 0; i < kWriters; ++i) {
    writers.emplace_back([&, i] {
      for (std::int32_t& next = written[static_cast<std::size_t>(i)]; !stop; ++next) {
        const auto appended =
            AppendAndWait(*log_, BatchOf({std::to_string(i) + ":" + std::to_string(next)},
                                         {.producer_id = i, .sequence = next}));
        ASSERT_TRUE(appended) << appended.error().detail;
        ASSERT_FALSE(appended->duplicate);
      }
    });
  }
  for (int i = 0; i < 6; ++i) MoveAndWait(Elsewhere());
  stop = true;
  for (std::thread& writer : writers) writer.join();
  const LogOffsets now = log_->offsets();
  const auto view = log_->Read(Offset(0), {.bytes_max = std::numeric_limits<std::size_t>::max(),
                                           .upper_bound = now.log_end});
  std::vector<std::int32_t> found(kWriters);
  for (const std::string& value : testing::ValuesOf(*view)) {
    const auto writer = static_cast<std::size_t>(value[0] - '0');
    ASSERT_EQ(value.substr(2), std::to_string(found.at(writer)++));
  }
  EXPECT_EQ(found, written);
}

TEST_F(PartitionMoverTest, WhatIsUnderWayIsTold) {
  Append({std::string(1000, 'a')});
  MoveALittle(Elsewhere());
  const std::vector<PartitionMove> moves = engine_->Moves();
  ASSERT_EQ(moves.size(), 1u);
  EXPECT_EQ(moves[0].tp, tp_);
  EXPECT_EQ(moves[0].topic_id, topic_id_);
  EXPECT_EQ(moves[0].directory, Elsewhere());
  EXPECT_EQ(moves[0].copied_end, Offset(1));
  EXPECT_EQ(moves[0].copied_bytes, log_->size_bytes());
  EXPECT_EQ(engine_->move_stats().under_way, 1u);
  SetRate(1e9);
  WaitUntil([&] { return engine_->Moves().empty(); });
  EXPECT_EQ(engine_->move_stats().finished, 1u);
}

TEST_F(PartitionMoverTest, TheWishToStayCancelsAMove) {
  Append({"a"});
  const std::size_t here = Here(), there = Elsewhere();
  MoveALittle(there);
  ASSERT_TRUE(Move(here));
  EXPECT_TRUE(engine_->Moves().empty());
  WaitUntil([&] { return FamilyIn(there) == nullptr && !HasLeftovers(); });
  EXPECT_EQ(Here(), here);
  SetRate(1e9);
  MoveAndWait(there);  // nothing is in the way
  EXPECT_EQ(log_->offsets().log_end, Offset(1));
}

// Nothing is changed by a wish that cannot be recorded.
TEST_F(PartitionMoverTest, AMoveGoesOnWhenCallingItBackFails) {
  const auto disk = ReopenOnFaultFileSystem();
  Append({"a"});
  const std::size_t here = Here(), there = Elsewhere();
  MoveALittle(there);
  disk->FailWalWrites(rocksdb::IOStatus::NoSpace("played"));
  EXPECT_FALSE(Move(here));
  EXPECT_EQ(engine_->Moves().size(), 1u);
  disk->FailWalWrites(rocksdb::IOStatus::OK());
  SetRate(1e9);
  WaitUntil([&] { return engine_->Moves().empty(); });
  EXPECT_EQ(Here(), there);
}

TEST_F(PartitionMoverTest, PartitionStaysOnlineIfMetadataRefusesTheSwitch) {
  const auto disk = ReopenOnFaultFileSystem();
  Append({"a"});
  const std::size_t here = Here(), there = Elsewhere();
  MoveALittle(there);
  // Only the metadata database meets the failure, and refuses writes until the restart.
  for (const auto& store : engine_->stores()) ASSERT_TRUE(store->committer().Park());
  disk->FailWalWrites(rocksdb::IOStatus::IOError("injected"));
  EXPECT_FALSE(engine_->metadata_log().SetProperty("any", "value"));
  disk->FailWalWrites(rocksdb::IOStatus::OK());
  for (const auto& store : engine_->stores()) store->committer().Unpark();

  SetRate(1e9);
  EXPECT_TRUE(testing::ComesTrue([&] { return engine_->Moves().at(0).copied_bytes == 0; }));
  EXPECT_EQ(Here(), here);
  EXPECT_EQ(Append({"b"}), Offset(1));
  const Portrait before = PortraitOf(*log_);
  Reopen();
  MoveAndWait(there);
  EXPECT_EQ(PortraitOf(*log_), before);
}

// It could not let go of the partition, so all would be copied in vain, over and over.
TEST_F(PartitionMoverTest, NothingIsCopiedFromAStoreThatRefusesWrites) {
  Append({"a"});
  StoreIn(Here())->committer().ReportFailure(rocksdb::Status::IOError("played"));
  EXPECT_EQ(MoveOfLog().PauseCleaning().error().code, Errc::kStorage);
}

// Its flushes would else make larger files until the next round, which is minutes away.
TEST_F(PartitionMoverTest, AMovedPartitionKeepsToItsSegmentSize) {
  const auto fits = [&] {
    const std::shared_ptr<Family> family = FamilyIn(Here());
    return family->db().GetOptions(family->handle()).write_buffer_size <=
           static_cast<std::size_t>(config_.segment_bytes);
  };
  config_.segment_bytes = 1 << 20;
  log_->SetConfig(config_);
  Append({"a"});
  WaitUntil(fits);
  MoveAndWait(Elsewhere());
  WaitUntil(fits);
  engine_->housekeeper().LookAtAll();
  EXPECT_EQ(engine_->housekeeper().stats().rounds, 1u) << "a round has done it";
}

// They would fail when the copy turns out to be of nothing.
TEST_F(PartitionMoverTest, WritesAreNotHeldWhenTheFirstCameMeanwhile) {
  LogMove move = MoveOfLog();
  const auto nothing = move.PauseCleaning();
  ASSERT_TRUE(nothing && *nothing == nullptr);
  move.NoteFacts();
  Append({"a"});
  EXPECT_EQ(move.HoldWrites(StoreIn(Elsewhere()), *nothing).error().code, Errc::kWouldBlock);
  move.ResumeCleaning();
  EXPECT_EQ(Append({"b"}), Offset(1));
}

TEST_F(PartitionMoverTest, AfterARestartAMoveBeginsAnew) {
  FillWithEverything();
  const Portrait before = PortraitOf(*log_);
  const std::size_t there = Elsewhere();
  MoveALittle(there);
  Reopen();
  WaitUntil([&] { return engine_->Moves().empty(); });
  EXPECT_EQ(Here(), there);
  EXPECT_EQ(PortraitOf(*log_), before);
  WaitUntil([&] { return FamilyIn(1 - there) == nullptr && !HasLeftovers(); });
}

TEST_F(PartitionMoverTest, ADeletedPartitionLeavesNothingInEitherPlace) {
  Append({"a"});
  MoveALittle(Elsewhere());
  engine_->DropPartition(tp_, topic_id_);
  WaitUntil([&] {
    return FamilyIn(0) == nullptr && FamilyIn(1) == nullptr && !HasLeftovers() &&
           !engine_->MayHold(topic_id_);
  });
  EXPECT_TRUE(engine_->Moves().empty());
  EXPECT_EQ(Move(0).error().code, Errc::kNotFound);
}

TEST_F(PartitionMoverTest, RecordsThatAreDeletedMeanwhileStayDeleted) {
  for (int i = 0; i < 10; ++i) Append({std::to_string(i)});
  MoveALittle(Elsewhere());
  ASSERT_TRUE(testing::AdvanceLogStartAndWait(*log_, Offset(8)));
  SetRate(1e9);
  WaitUntil([&] { return engine_->Moves().empty(); });
  EXPECT_EQ(log_->offsets().log_start, Offset(8));
  Reopen();
  EXPECT_EQ(log_->offsets().log_start, Offset(8));
  EXPECT_EQ(log_->offsets().log_end, Offset(10));
  EXPECT_EQ(log_->Read(Offset(7), {.bytes_max = 1, .upper_bound = Offset(10)}).error().code,
            Errc::kOutOfRange);
}

// What is known of a log goes with its records: an abort marker that log compaction has done with,
// say, must not be forgotten for a copy that still has the records it is about.
TEST_F(PartitionMoverTest, LogCompactionWaitsForTheEndOfAMove) {
  config_.cleanup_compact = true;
  config_.min_cleanable_dirty_ratio = 0;
  log_->SetConfig(config_);
  for (int i = 0; i < 10; ++i) {
    Append({"same"}, {.keyed = true});
    Flush();
  }
  MoveALittle(Elsewhere());
  const auto log = std::static_pointer_cast<RocksPartitionLog>(log_);
  CleanerPool pool({.threads = 0}, Clock::System(), [&] { return std::vector{log}; });
  EXPECT_FALSE(pool.CleanDirtiest());
  SetRate(1e9);
  WaitUntil([&] { return engine_->Moves().empty(); });
  Append({"same"}, {.keyed = true});
  Flush();
  Append({"same"}, {.keyed = true});
  EXPECT_TRUE(pool.CleanDirtiest());
  const auto view = log_->Read(Offset(0), {.bytes_max = 1 << 20, .upper_bound = Offset(12)});
  EXPECT_LT(testing::BaseOffsetsOf(*view).size(), 12u);
}

// The next start is on the snapshot, which has both directories as they were at one moment.
TEST_F(PartitionMoverTest, ASnapshotTakenMeanwhileHoldsTheWholePartition) {
  FillWithEverything();
  const Portrait before = PortraitOf(*log_);
  MoveALittle(Elsewhere());
  const auto taken = engine_->Snapshot(dir_ / "snapshot");
  ASSERT_TRUE(taken) << taken.error().detail;
  EngineOptions options;
  options.data_dirs = {dir_ / "snapshot", format::SnapshotDataDir(dir_ / "snapshot", 1)};
  options.metadata_dir = dir_ / "snapshot";
  auto engine = RocksEngine::Open(std::move(options), file_system_);
  ASSERT_TRUE(engine) << engine.error().detail;
  const auto log = (*engine)->OpenPartition(tp_, topic_id_, config_);
  EXPECT_EQ(PortraitOf(**log), before);
}

TEST_F(PartitionMoverTest, ACloneTakenMeanwhileIsWhole) {
  Append({"a"});
  Append({"b"});
  MoveALittle(Elsewhere());
  const Uuid id = Uuid::Random();
  const PartitionToClone clone{.source = tp_,
                               .source_id = topic_id_,
                               .target = {"copy", PartitionId(0)},
                               .target_id = id,
                               .at = {}};
  ASSERT_TRUE(engine_->ClonePartitions({&clone, 1}));
  SetRate(1e9);
  WaitUntil([&] { return engine_->Moves().empty(); });
  const auto cloned = engine_->OpenPartition({"copy", PartitionId(0)}, id, config_);
  EXPECT_EQ((*cloned)->offsets().log_end, Offset(2));
  EXPECT_NE((*cloned)->log_dir_index(), log_->log_dir_index());
}

TEST_F(PartitionMoverTest, AnOfflineDirectoryIsRefused) {
  log_.reset();
  engine_.reset();
  fs::remove_all(dir_ / "two");
  std::ofstream(dir_ / "two") << "no directory";
  Open();
  EXPECT_EQ(Here(), 0u);
  EXPECT_EQ(Move(1).error().code, Errc::kStorage);
}

// What a move has left in a directory that was away then is dropped when it comes back.
TEST_F(PartitionMoverTest, ADirectoryThatComesBackHasNoSayAnyMore) {
  Append({"a"});
  const fs::path old = data_dirs_[Here()];
  const std::size_t there = Elsewhere();
  log_.reset();
  ASSERT_TRUE(engine_->Close());
  engine_.reset();
  fs::copy(old, dir_ / "away", fs::copy_options::recursive);
  Open();
  MoveAndWait(there);
  Append({"b"});
  // Killed before the copy in the old place was dropped.
  auto& metadata = dynamic_cast<RocksMetadataLog&>(engine_->metadata_log());
  WaitUntil([&] { return !HasLeftovers(); });
  for (const auto& store : engine_->stores()) {
    if (store->path().parent_path() != old) continue;
    const auto id = *format::ParseDirectoryId([&] {
      std::ifstream in(old / format::kDirectoryIdFile);
      return std::string(std::istreambuf_iterator<char>(in), {});
    }());
    const int number = *format::ParseStoreDirectory(store->path().filename().string());
    ASSERT_TRUE(MoveTable(metadata).AddCopy(
        {.partition = {topic_id_, tp_.partition}, .place = {.directory_id = id, .store = number}}));
  }
  log_.reset();
  engine_.reset();
  fs::remove_all(old);
  fs::rename(dir_ / "away", old);
  Open();
  EXPECT_EQ(Here(), there);
  EXPECT_EQ(log_->offsets().log_end, Offset(2));
  WaitUntil([&] { return FamilyIn(1 - there) == nullptr && !HasLeftovers(); });
}

TEST_F(PartitionMoverTest, ADirectoryThatWasEmptiedMayBeTakenAway) {
  Append({"a"});
  const std::size_t here = Here();
  MoveAndWait(Elsewhere());
  log_.reset();
  ASSERT_TRUE(engine_->Close());
  engine_.reset();
  fs::remove_all(data_dirs_[here]);
  data_dirs_.erase(data_dirs_.begin() + static_cast<std::ptrdiff_t>(here));
  Open();
  EXPECT_EQ(log_->offsets().log_end, Offset(1));
  EXPECT_EQ(Append({"b"}), Offset(1));
}

// The short time before a partition arrives, in which its writes wait.
class HeldWritesTest : public PartitionMoverTest {
 protected:
  HeldWritesTest() {
    Append({"a"}, {.producer_id = 7});
    MoveOfLog().NoteFacts();
    const auto held = MoveOfLog().HoldWrites(StoreIn(Elsewhere()), FamilyIn(Here()));
    EXPECT_TRUE(held) << held.error().detail;
    waiting_ = testing::StartAppend(*log_, BatchOf({"b"}, kNext));
    EXPECT_EQ(waiting_.wait_for(std::chrono::seconds(0)), std::future_status::timeout);
    EXPECT_EQ(log_->offsets().log_end, Offset(1));
  }
  static constexpr From kNext{.producer_id = 7, .sequence = 1};
  std::future<Result<AppendResult>> waiting_;
};

TEST_F(HeldWritesTest, TheyFailAndMayBeSentAgainWhenTheMoveIsGivenUp) {
  MoveOfLog().GoOnAsBefore();
  EXPECT_EQ(waiting_.get().error().code, Errc::kStorage);
  EXPECT_EQ(Append({"b"}, kNext), Offset(1));
}

TEST_F(HeldWritesTest, TheyAreRefusedUntilTheNextStartWhenNobodyKnowsWhereThePartitionLies) {
  MoveOfLog().GoOffline();
  EXPECT_EQ(waiting_.get().error().code, Errc::kStorage);
  EXPECT_EQ(AppendAndWait(*log_, BatchOf({"b"}, kNext)).error().code, Errc::kStorage);
  EXPECT_TRUE(log_->Read(Offset(0), {.bytes_max = 1, .upper_bound = Offset(1)}));
  Reopen();
  EXPECT_EQ(Append({"b"}, kNext), Offset(1));
}

TEST_F(HeldWritesTest, TheyFailWhenThePartitionIsDeletedAndItsDataGoAfterwards) {
  engine_->DropPartition(tp_, topic_id_);
  EXPECT_TRUE(engine_->MayHold(topic_id_));
  MoveOfLog().GoOnAsBefore();
  EXPECT_EQ(waiting_.get().error().code, Errc::kNotFound);
  WaitUntil([&] { return !engine_->MayHold(topic_id_); });
}

// A copy without the mover, to act at certain moments.
class PartitionCopyTest : public PartitionMoverTest {
 protected:
  // Does something when it is looked at.
  class ActingClock final : public Clock {
   public:
    std::function<void()> act = [] {};
    TimestampMs WallMs() const override { return System().WallMs(); }
    TimePoint Now() const override {
      act();
      return System().Now();
    }
  };

  PartitionCopy CopyTo(std::size_t directory) {
    return {std::static_pointer_cast<RocksPartitionLog>(log_),
            {.directory = directory, .store = StoreIn(directory)},
            throttle_,
            progress_};
  }

  ActingClock clock_;
  Throttle throttle_{kCrawling, clock_};
  CopyProgress progress_;
};

// Called back between its last look at that and its wait for the rate it slept on, for days, and no
// other partition moved.
TEST_F(PartitionCopyTest, OneThatIsCalledBackAtAnyMomentDoesNotWaitForTheRate) {
  Append({std::string(1000, 'a')});
  PartitionCopy copy = CopyTo(Elsewhere());
  ASSERT_TRUE(copy.TakeSource() && copy.Begin());
  clock_.act = [this] {
    progress_.cancelled = true;
    throttle_.Wake();
  };
  EXPECT_TRUE(copy.CatchUp());
}

// The first write waits for the end of the move, and its family is bound to the partition by the
// copy. The binding of the old one stood in its way: after a restart the family had no owner.
TEST_F(PartitionCopyTest, AFamilyToWhichNothingWasWrittenYetMovesToo) {
  log_.reset();
  ASSERT_TRUE(engine_->Close());
  engine_.reset();
  const auto disk = std::make_shared<testing::FaultFileSystem>();
  file_system_ = disk;
  Open();
  Commit any;  // RocksDB goes on after a full disk when it has something in memory
  any.facts.push_back({format::BindingKey("none"), std::nullopt});
  ASSERT_TRUE(CommitAndWait(StoreIn(Here())->committer(), std::move(any)));
  // The disk is full between the family and its first batch.
  disk->BeforeWalSync([&] { disk->FailWalWrites(rocksdb::IOStatus::NoSpace("played")); });
  EXPECT_FALSE(AppendAndWait(*log_, BatchOf({"lost"})));
  disk->BeforeWalSync(nullptr);
  disk->FailWalWrites(rocksdb::IOStatus::OK());
  WaitUntil([&] { return StoreIn(Here())->committer().health().has_value(); });

  const std::size_t there = Elsewhere();
  const Uuid other = Uuid::Random();  // so that the families have different ids
  std::promise<void> made;
  StoreIn(there)->MakeFamily({"other", PartitionId(0)}, other,
                             [&](const auto&) { made.set_value(); });
  made.get_future().wait();
  PartitionCopy copy = CopyTo(there);
  ASSERT_TRUE(copy.TakeSource() && copy.Begin() && copy.CatchUp());
  std::future<Result<AppendResult>> first;
  ASSERT_TRUE(copy.HandOver([&] {
    first = testing::StartAppend(*log_, BatchOf({"a"}));
    return PartitionCopy::Switched::kYes;
  }));
  ASSERT_TRUE(first.get());
  const std::shared_ptr<Store> store = StoreIn(there);
  const format::StateFact binding =
      Store::BindingFact(*FamilyIn(there), {topic_id_, tp_.partition});
  std::string found;
  ASSERT_TRUE(
      store->db().Get(rocksdb::ReadOptions(), store->state().handle(), binding.key, &found).ok());
  EXPECT_EQ(found, binding.value);
}

class FullTargetTest : public PartitionMoverTest {
 protected:
  testing::QuotaFileSystem& disk() { return static_cast<testing::QuotaFileSystem&>(*file_system_); }
};

TEST_F(FullTargetTest, AMoveWaitsForRoom) {
  for (int i = 0; i < 4; ++i) Append({std::string(1'000'000, 'a')});
  const std::size_t there = Elsewhere();
  log_.reset();
  ASSERT_TRUE(engine_->Close());
  engine_.reset();
  file_system_ = std::make_shared<testing::QuotaFileSystem>();
  const fs::path target = data_dirs_[there];
  disk().Limit(target, disk().UsedBytes() + (std::uint64_t{200} << 20));
  Open();
  disk().SetLimit(disk().UsedBytes() + (std::uint64_t{2} << 20));
  ASSERT_TRUE(Move(there));
  Append({"b"});
  EXPECT_EQ(Here(), 1 - there);
  EXPECT_EQ(engine_->Moves().size(), 1u);
  EXPECT_EQ(FamilyIn(there), nullptr) << "it would fill the disk";
  disk().SetLimit(std::uint64_t{1} << 40);
  WaitUntil([&] { return engine_->Moves().empty(); });
  EXPECT_EQ(Here(), there);
  EXPECT_EQ(log_->offsets().log_end, Offset(5));
}

TEST_F(FullTargetTest, APartitionLeavesAFullDisk) {
  // Less than the reserve: if a write fills the disk, the store has to flush this to resume.
  Append({std::string(500'000, 'a')});
  const std::size_t here = Here(), there = Elsewhere();
  log_.reset();
  ASSERT_TRUE(engine_->Close());
  engine_.reset();
  file_system_ = std::make_shared<testing::QuotaFileSystem>();
  disk().Limit(data_dirs_[here], std::uint64_t{1} << 30);
  Open();
  ASSERT_TRUE(testing::AwaitReserve(data_dirs_[here], std::uint64_t{1} << 20));
  disk().SetLimit(disk().UsedBytes() + (std::uint64_t{100} << 10));
  WaitUntil([&] { return !AppendAndWait(*log_, BatchOf({"b"})); });
  MoveAndWait(there);
  EXPECT_TRUE(AppendAndWait(*log_, BatchOf({"c"})));
}

// A move makes durable what it copies before the old copy goes.
class PowerCutWhileMovingTest : public PartitionMoverTest {
 protected:
  void StartOnWeakPower() {
    log_.reset();
    ASSERT_TRUE(engine_->Close());
    engine_.reset();
    file_system_ = std::make_shared<testing::FaultFileSystem>();
    Open();
  }
  void LosePower() {
    auto& disk = static_cast<testing::FaultFileSystem&>(*file_system_);
    disk.CutPower();
    log_.reset();
    engine_.reset();
    disk.DropUnsynced();
    Open();
  }
};

TEST_F(PowerCutWhileMovingTest, WhatHasMovedIsThere) {
  StartOnWeakPower();
  FillWithEverything();
  const Portrait before = PortraitOf(*log_);
  const std::size_t there = Elsewhere();
  MoveAndWait(there);
  LosePower();
  EXPECT_EQ(Here(), there);
  EXPECT_EQ(PortraitOf(*log_), before);
}

// A transaction's batch in the next store would be durable before the state that it builds on.
TEST_F(PowerCutWhileMovingTest, ADeferredFsyncEndsBeforeTheNextStoreTakesWrites) {
  config_.syncs_appends = true;
  StartOnWeakPower();
  Append({"makes the column family"});
  {
    LogMove move = MoveOfLog();
    const auto copied = move.PauseCleaning();
    ASSERT_TRUE(copied);
    move.NoteFacts();
    ASSERT_TRUE(testing::StartAppend(*log_, BatchOf({"deferred"}), {.defers_sync = true}).get());
    ASSERT_TRUE(move.HoldWrites(StoreIn(Elsewhere()), *copied));
    move.GoOnAsBefore();
    move.ResumeCleaning();
  }
  LosePower();
  EXPECT_EQ(log_->offsets().log_end, Offset(2));
}

TEST_F(PartitionMoverTest, AReplicaKeepsItsMarks) {
  Append({"a"});
  ASSERT_TRUE(AwaitLog(
      [this](auto done) { log_->SetMark(ReplicaMark::kFoundWrong, true, std::move(done)); }));
  MoveAndWait(Elsewhere());
  Reopen();
  EXPECT_TRUE(log_->health().Has(ReplicaMark::kFoundWrong));
}

}  // namespace
}  // namespace gneiss::engine
