// SPDX-License-Identifier: Apache-2.0
//
// Disks without room, inodes or quota at the worst moments: while partitions come and go, while a
// store recovers, at a start. All of it is over by itself, unless the disk is bad as well.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "engine/database/flush.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/fault_file_system.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::ComesTrue;
using testing::FaultFileSystem;
using testing::Values;
using On = FaultFileSystem::On;

rocksdb::IOStatus NoSpace() { return rocksdb::IOStatus::NoSpace("full"); }
rocksdb::IOStatus BadSector() { return rocksdb::IOStatus::IOError("a bad sector"); }
// As RocksDB tells EDQUOT.
rocksdb::IOStatus NoQuota() {
  return rocksdb::IOStatus::IOError("While appending to file", "Disk quota exceeded");
}

class FullDiskTest : public testing::LogFixture {
 protected:
  FullDiskTest() : LogFixture(std::make_shared<FaultFileSystem>()) {
    engine_options_.disk_check_interval = std::chrono::milliseconds(1);
    Reopen();
  }

  FaultFileSystem& disk() { return static_cast<FaultFileSystem&>(*file_system_); }
  void EndFaults() {
    for (const On files : {On::kWal, On::kSegments, On::kManifest, On::kOthers}) {
      disk().FailWrites(files, rocksdb::IOStatus::OK());
    }
  }

  // Appends until it is not refused for want of room any more.
  static Result<AppendResult> AppendWhenThereIsRoom(PartitionLog& log, const Values& values) {
    Result<AppendResult> result = Fail(Errc::kDiskFull, "");
    ComesTrue([&] {
      result = testing::AppendAndWait(log, BatchOf(values));
      return result || result.error().code != Errc::kDiskFull;
    });
    return result;
  }
  void ExpectAppendsGoOn(const std::string& value) {
    const Offset end = log_->offsets().log_end;
    const auto result = AppendWhenThereIsRoom(*log_, {value});
    ASSERT_TRUE(result.has_value()) << result.error().detail;
    EXPECT_EQ(result->base_offset, end);
  }

  // So many that each store has several.
  std::vector<TopicPartition> MakeOthers() {
    std::vector<TopicPartition> others;
    const auto count = static_cast<int>(3 * engine_->stores().size());
    for (int i = 0; i < count; ++i) others.push_back({"other", PartitionId(i)});
    return others;
  }
  bool AnyStoreRefuses() const {
    for (const auto& store : engine_->stores()) {
      if (!store->committer().health()) return true;
    }
    return false;
  }
  bool FilesAreDeletedAgain() const {
    return std::ranges::all_of(engine_->stores(), [](const auto& store) {
      std::uint64_t enabled = 0;
      return store->db().GetIntProperty(rocksdb::DB::Properties::kIsFileDeletionsEnabled,
                                        &enabled) &&
             enabled != 0;
    });
  }
  // Of the partitions, in all stores.
  std::set<std::string> FamiliesOnDisk() const {
    std::set<std::string> families;
    for (const auto& entry : std::filesystem::directory_iterator(dir_.path())) {
      if (!entry.path().filename().string().starts_with("store-")) continue;
      std::vector<std::string> names;
      const auto listed =
          rocksdb::DB::ListColumnFamilies(rocksdb::DBOptions(), entry.path(), &names);
      EXPECT_TRUE(listed.ok()) << listed.ToString();
      families.insert(names.begin(), names.end());
    }
    families.erase(rocksdb::kDefaultColumnFamilyName);
    families.erase(format::kStateFamily);
    return families;
  }

  // As damage would: the family stays, and nothing says whose it is.
  void AbandonAndLoseBinding() {
    Reopen();
    const std::string binding = format::BindingKey(family()->GetName());
    ASSERT_TRUE(
        store().db().Delete(rocksdb::WriteOptions(), store().state().handle(), binding).ok());
    Abandon();
  }
};

TEST_F(FullDiskTest, AFlushAfterAFailedWriteDoesNotPreventTheRecovery) {
  Append({"a"});
  const auto written = store().PartitionFamilies().at(0);
  disk().FailWrites(On::kWal, NoSpace());
  EXPECT_FALSE(TryAppend(BatchOf({"refused"})));
  FlushFamily(*written).PermitUncheckedError();
  EndFaults();
  ExpectAppendsGoOn("b");
  EXPECT_TRUE(FlushFamily(*written).ok());
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

TEST_F(FullDiskTest, RefusedCommitsDoNotPostponeTheRecovery) {
  Append({"a"});
  Committer& committer = store().committer();
  committer.ReportFailure(NoSpace());
  EXPECT_TRUE(ComesTrue([&] {
    committer.Withdraw(committer.AdmitAlways());  // wakes its thread, as a refused commit does
    return committer.health().has_value();
  }));
}

TEST_F(FullDiskTest, NoFlushIsQueuedBetweenAttemptsToResume) {
  Append({"a"});
  const auto written = store().PartitionFamilies().at(0);
  for (const On files : {On::kWal, On::kOthers}) disk().FailWrites(files, NoSpace());
  EXPECT_FALSE(TryAppend(BatchOf({"refused"})));
  ASSERT_TRUE(ComesTrue([&] { return written->file_system().faults().is_resuming(); }));
  EXPECT_TRUE(FlushFamily(*written).ToString().contains("has not resumed"));
  EndFaults();
  ExpectAppendsGoOn("b");
  EXPECT_TRUE(FlushFamily(*written).ok());
}

// RocksDB does not count a family that it cannot drop as a failure: it would end the process when
// it resumes, and delete the MANIFEST that CURRENT names.
TEST_F(FullDiskTest, TopicsThatAreDeletedOnAFullDiskAreGoneWhenThereIsRoom) {
  Append({"a"});
  for (const bool kill : {false, true}) {
    SCOPED_TRACE(kill);
    const Uuid topic_id = Uuid::Random();
    const std::vector<TopicPartition> others = MakeOthers();
    for (const TopicPartition& tp : others) {
      const auto log = *engine_->OpenPartition(tp, topic_id, config_);
      ASSERT_TRUE(testing::AppendAndWait(*log, BatchOf({"x"})).has_value());
    }
    disk().FailWrites(On::kManifest, NoSpace());
    for (const TopicPartition& tp : others) engine_->DropPartition(tp, topic_id);
    ASSERT_TRUE(ComesTrue([&] { return AnyStoreRefuses(); }));
    for (const auto& store : engine_->stores()) {
      EXPECT_FALSE(store->db().Flush(rocksdb::FlushOptions(), store->state().handle()).ok());
    }
    if (kill) Abandon();
    EndFaults();
    if (kill) {
      Open();
      engine_->DropRemoved([&](const Uuid& id) { return id == topic_id; });
    }
    ExpectAppendsGoOn("b");
    ASSERT_TRUE(ComesTrue([&] { return !AnyStoreRefuses(); }));
    EXPECT_TRUE(ComesTrue([&] { return FilesAreDeletedAgain(); })) << "the disk fills up";
    Close();
    EXPECT_EQ(FamiliesOnDisk(), std::set<std::string>{"orders-0"});
    Open();
  }
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "b"}));
}

// Deleting a partition leaves a range tombstone. RocksDB has no background error here, so Resume
// flushes nothing; it aborts if it then fails to switch that memtable.
TEST_F(FullDiskTest, AStoreRecoversWithARangeTombstoneInItsStateMemtable) {
  Append({"a"});
  ASSERT_TRUE(
      store().db().DeleteRange(rocksdb::WriteOptions(), store().state().handle(), "y", "z").ok());
  store().committer().ReportFailure(NoSpace());
  ExpectAppendsGoOn("b");
  Reopen();
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

TEST_F(FullDiskTest, NoFlushIsQueuedAfterABackgroundError) {
  Append({"a"});
  disk().FailWrites(On::kManifest, NoSpace());
  EXPECT_FALSE(FlushFamily(store().state()).ok());
  EXPECT_FALSE(FlushFamily(*store().PartitionFamilies().at(0)).ok());
  std::uint64_t queued = 1;
  store().db().GetIntProperty(family(), rocksdb::DB::Properties::kNumImmutableMemTable, &queued);
  EXPECT_EQ(queued, 0U);
  EndFaults();
  ExpectAppendsGoOn("b");
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

TEST_F(FullDiskTest, PartitionsWhoseFirstRecordsFindTheDiskFullGetThemLater) {
  const Uuid topic_id = Uuid::Random();
  disk().FailWrites(On::kManifest, NoSpace());
  std::vector<std::shared_ptr<PartitionLog>> logs;
  for (const TopicPartition& tp : MakeOthers()) {
    logs.push_back(*engine_->OpenPartition(tp, topic_id, config_));
  }
  for (int i = 0; i < 2; ++i) {
    std::vector<std::future<Result<AppendResult>>> answers;
    for (const auto& log : logs) answers.push_back(testing::StartAppend(*log, BatchOf({"x"})));
    for (auto& answer : answers) EXPECT_EQ(answer.get().error().code, Errc::kDiskFull);
  }
  EndFaults();
  for (const auto& log : logs) {
    const auto result = AppendWhenThereIsRoom(*log, {"y"});
    ASSERT_TRUE(result.has_value()) << result.error().detail;
    EXPECT_EQ(result->base_offset, Offset(0));
  }
  EXPECT_TRUE(ComesTrue([&] { return FilesAreDeletedAgain(); })) << "the disk fills up";
  logs.clear();
  Abandon();
  Open();
  for (const TopicPartition& tp : MakeOthers()) {
    EXPECT_EQ((*engine_->OpenPartition(tp, topic_id, config_))->offsets().log_end, Offset(1));
  }
}

// A store that resumes deletes its old logs. The MANIFEST that names the files which have their
// records now would not be on the disk before the burst ends.
TEST_F(FullDiskTest, RoomThatComesWhileFamiliesAreMadeAndAPowerCutLoseNothing) {
  config_.flush_messages = 1;
  Reopen();
  Append({"a"});
  {
    RocksFileSystem& files = store().state().file_system();
    const MutexLock turn(files.faults().manifest_turn());  // as for a burst of new partitions
    ASSERT_TRUE(store().db().DisableFileDeletions().ok());
    files.DeferManifestSyncs();
    disk().FailWalWrites(NoSpace());
    EXPECT_EQ(TryAppend(BatchOf({"refused"})).error().code, Errc::kDiskFull);
    EndFaults();
    // A store tries once a second.
    EXPECT_FALSE(ComesTrue([&] { return !AnyStoreRefuses(); }, std::chrono::seconds(2)));
    disk().CutPower();
  }
  Abandon();
  disk().DropUnsynced();
  Open();
  EXPECT_EQ(ReadAll(), Values{"a"});
}

TEST_F(FullDiskTest, APartitionThatDamageHasPartedFromItsFamilyKeepsItOnAFullDisk) {
  Append({"a"});
  ASSERT_NO_FATAL_FAILURE(AbandonAndLoseBinding());
  OpenEngine();
  disk().FailWalWrites(NoSpace());
  log_ = engine_->OpenPartition(tp_, topic_id_, config_).value_or(nullptr);
  ASSERT_NE(log_, nullptr);
  engine_->DropRemoved([](const Uuid&) { return false; });
  EndFaults();
  ExpectAppendsGoOn("b");
  Reopen();
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

TEST_F(FullDiskTest, ANewTopicOfItsNameDoesNotGetThatFamily) {
  Append({"of the deleted topic"});
  ASSERT_NO_FATAL_FAILURE(AbandonAndLoseBinding());
  topic_id_ = Uuid::Random();
  Open();
  EXPECT_EQ(ReadAll(), Values{});
  Append({"new"});
  Reopen();
  EXPECT_EQ(ReadAll(), Values{"new"});
}

// "Until there is room" must not be said of a store that only a restart helps.
TEST_F(FullDiskTest, AStoreThatMeetsABadSectorWhileItRecoversSaysSo) {
  Append({"a"});
  disk().FailWalWrites(NoSpace());
  EXPECT_EQ(TryAppend(BatchOf({"refused"})).error().code, Errc::kDiskFull);
  disk().FailWrites(On::kOthers, BadSector());
  disk().FailWalWrites(rocksdb::IOStatus::OK());
  EXPECT_TRUE(ComesTrue([&] {
    const auto result = TryAppend(BatchOf({"refused"}));
    return !result && result.error().code == Errc::kStorage;
  }));
  Abandon();
  EndFaults();
  Open();
  EXPECT_EQ(ReadAll(), Values{"a"});
  Append({"b"});
}

TEST_F(FullDiskTest, AQuotaThatIsUsedUpIsOverWhenThereIsRoom) {
  Append({"a"});
  for (const On files : {On::kWal, On::kOthers, On::kManifest}) {
    SCOPED_TRACE(static_cast<int>(files));
    disk().FailWrites(files, NoQuota());
    // Only a flush writes more than the log.
    if (files != On::kWal) {
      EXPECT_FALSE(store().db().Flush(rocksdb::FlushOptions(), family()).ok());
    }
    EXPECT_EQ(TryAppend(BatchOf({"refused"})).error().code, Errc::kDiskFull);
    EndFaults();
    ExpectAppendsGoOn("b");
  }
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "b", "b"}));
}

// Existing files can still grow then. A log that cannot be made is fatal to RocksDB.
TEST_F(FullDiskTest, InodesThatAreUsedUpAreNoReasonToRestart) {
  Append({"makes the family"});
  const auto small =
      store().db().SetOptions(family(), {{"write_buffer_size", std::to_string(1 << 16)}});
  ASSERT_TRUE(small.ok()) << small.ToString();
  disk().FailWrites(On::kOthers, NoSpace());  // nor can any file be made
  const Values large{std::string(100'000, 'x')};
  Values written{"makes the family"};
  Errc code = Errc::kInternal;
  EXPECT_TRUE(ComesTrue([&] {
    const auto result = TryAppend(BatchOf(large));
    if (result) written.insert(written.end(), large.begin(), large.end());
    if (!result) code = result.error().code;
    return !result;
  }));
  EXPECT_EQ(code, Errc::kDiskFull);
  EndFaults();
  ExpectAppendsGoOn("b");
  written.emplace_back("b");
  EXPECT_EQ(ReadAll(), written);
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), written);
}

// A full XFS refuses new files too. Truncations and deletions leave range tombstones.
TEST_F(FullDiskTest, AMemtableWithARangeTombstoneSurvivesAWalThatCannotBeCreated) {
  Append({"a"});
  rocksdb::DB& db = store().db();
  rocksdb::ColumnFamilyHandle* const state = store().state().handle();
  ASSERT_TRUE(db.Put(rocksdb::WriteOptions(), state, "y", "deleted").ok());
  ASSERT_TRUE(db.DeleteRange(rocksdb::WriteOptions(), state, "y", "z").ok());
  disk().FailWrites(On::kOthers, NoSpace());
  EXPECT_FALSE(FlushFamily(store().state()).ok());
  EXPECT_EQ(ReadAll(), Values{"a"});
  EndFaults();
  ExpectAppendsGoOn("b");
  std::string value;
  EXPECT_TRUE(db.Get(rocksdb::ReadOptions(), state, "y", &value).IsNotFound());
  EXPECT_EQ(ReadAll(), (Values{"a", "b"}));
}

TEST_F(FullDiskTest, UsedUpInodesDoNotKeepTheEngineFromClosing) {
  Append({"a"});
  disk().FailWrites(On::kOthers, NoSpace());
  EXPECT_FALSE(store().db().Flush(rocksdb::FlushOptions(), family()).ok());
  EXPECT_EQ(TryAppend(BatchOf({"refused"})).error().code, Errc::kDiskFull);
  EXPECT_FALSE(engine_->Close().has_value());
  Abandon();
  EndFaults();
  Open();
  EXPECT_EQ(ReadAll(), Values{"a"});
}

// After a power cut a batch without records stands for what was lost. What is written behind a gap
// without one is taken for lost, too, when a start finds it in segments.
TEST_F(FullDiskTest, TheGapOfALossIsFilledWhenTheDiskWasFullAtTheStart) {
  engine_options_.segments.busy_bytes = 1;
  Reopen();
  Append({"a"});
  config_.flush_messages = 1;
  log_->SetConfig(config_);
  Append({"b"});
  config_.flush_messages = 1'000'000;
  log_->SetConfig(config_);
  Append({"c", "d"});
  ASSERT_TRUE(engine_->log_ends().RecordNow().has_value());
  disk().CutPower();
  Abandon();
  disk().DropUnsynced();

  EngineOptions options = engine_options_;
  options.data_dirs = {dir_.path()};
  options.metadata_dir = dir_.path();
  engine_ = *RocksEngine::Open(std::move(options), file_system_);
  disk().FailWalWrites(NoSpace());
  disk().FailWrites(On::kSegments, NoSpace());
  log_ = *engine_->OpenPartition(tp_, topic_id_, config_);
  ASSERT_TRUE(ComesTrue([&] { return AnyStoreRefuses(); }));
  EndFaults();
  EXPECT_EQ(log_->offsets().log_end, Offset(4));
  ExpectAppendsGoOn("e");
  EXPECT_EQ(ReadFrom(Offset(2)), Values{"e"}) << "no way over the gap";
  Abandon();
  Open();
  EXPECT_EQ(log_->offsets().log_end, Offset(5));
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "e"}));
}

}  // namespace
}  // namespace gneiss::engine
