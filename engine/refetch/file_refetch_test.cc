// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <fstream>
#include "engine/api/device_scan.h"
#include "engine/api/disk_health.h"
#include "engine/api/replica_health.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/damage.h"
#include "engine/testing/faulty_disk_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

class FileRefetchTest : public testing::FaultyDiskFixture {
 protected:
  static constexpr int kRecords = 20;

  FileRefetchTest() {
    engine_options_.segments.busy_bytes = std::size_t{1} << 40;
    engine_options_.segments.look_interval = std::chrono::hours(1);
    engine_options_.cleaner.enabled = false;
    engine_options_.is_in_cluster = true;
    Reopen();
  }

  static std::string Label(int offset) { return "value-" + std::to_string(offset) + "-"; }

  // Each batch is a block of its own.
  void Fill(testing::From from = {}) {
    ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(1)));
    for (; from.sequence < kRecords; ++from.sequence) {
      all_.push_back(Label(from.sequence) + std::string(20'000, '.'));
      Append({all_.back()}, from);
    }
    for (const SharedBytes& batch : testing::Fetch(*log_, Offset(0), Offset(kRecords))) {
      copy_.push_back(SharedBytes::CopyOf(batch.view()));
    }
    if (engine_options_.segments.busy_bytes > 1) Flush();
  }
  void FillSegment() {
    engine_options_.segments.busy_bytes = 1;
    Reopen();
    Fill();
  }

  std::filesystem::path Damage(int offset) const {
    std::vector<std::filesystem::path> files =
        testing::FilesWith(dir_ / "store-00/segments", ".open");
    std::vector<rocksdb::LiveFileMetaData> live;
    store().db().GetLiveFilesMetaData(&live);
    for (const auto& file : live) files.emplace_back(file.db_path + file.name);
    for (const auto& path : files) {
      std::ostringstream text;
      text << std::ifstream(path).rdbuf();
      const std::size_t at = text.view().find(Label(offset));
      if (at == std::string::npos) continue;
      testing::FlipByteAt(path, at);
      return path;
    }
    ADD_FAILURE() << "no file has offset " << offset;
    return {};
  }

  // Another replica that can read [begin, end), and has a gap where `copy_` has no batch.
  ReplicaReader Replica(int begin = 0, int end = kRecords) const {
    return [copy = copy_, aborted = aborted_, begin, end](Offset from,
                                                          bool) -> Result<ReplicaBatches> {
      if (from < Offset(begin) || from >= Offset(end)) return Fail(Errc::kCorrupt, "damaged");
      ReplicaBatches read{{copy.begin() + from.value(), copy.begin() + end}, Offset(end), aborted};
      std::erase_if(read.batches, [](const SharedBytes& batch) { return batch.empty(); });
      return read;
    };
  }

  int CountUnreadable() const {
    int count = 0;
    for (Offset at = log_->offsets().log_start; at < log_->offsets().log_end; at = at + 1) {
      count += Read(at, {.bytes_max = 1, .upper_bound = at + 1}) ? 0 : 1;
    }
    return count;
  }
  // RocksDB's own compactions may have the file for a moment.
  Status Refetch(const std::vector<ReplicaReader>& replicas) {
    CountUnreadable();
    Status repaired;
    EXPECT_TRUE(testing::ComesTrue([&] {
      repaired = RefetchDamaged(log_, replicas);
      return repaired || repaired.error().code != Errc::kWouldBlock;
    }));
    return repaired;
  }
  void ExpectRepairBy(const std::vector<ReplicaReader>& replicas) {
    const Status repaired = Refetch(replicas);
    ASSERT_TRUE(repaired) << repaired.error().detail;
    EXPECT_FALSE(log_->health().is_unreadable);
    EXPECT_TRUE(ReadAll() == all_);
    EXPECT_TRUE(testing::ComesTrue([&] {
      return TableList().Current(store().db(), family()) != nullptr;
    })) << "files overlap";
    Reopen();
    EXPECT_TRUE(ReadAll() == all_);
  }

  void ExpectDeviceCheckFindsDamage() {
    EXPECT_TRUE(VerifyOnDevice(*log_, Offset(0), Offset(kRecords)));
    Damage(10);
    EXPECT_TRUE(VerifyOnDevice(*log_, Offset(0), Offset(10)));
    EXPECT_TRUE(VerifyOnDevice(*log_, Offset(11), Offset(kRecords)));
    const ReadFailures& failures = dynamic_cast<RocksPartitionLog&>(*log_).read_failures();
    EXPECT_TRUE(failures.offsets().empty());
    EXPECT_FALSE(VerifyOnDevice(*log_, Offset(0), Offset(kRecords)));
    EXPECT_EQ(failures.offsets(), std::vector{Offset(10)});
    ExpectRepairBy({Replica()});
    EXPECT_TRUE(VerifyOnDevice(*log_, Offset(0), Offset(kRecords)));
  }

  testing::Values all_;
  std::vector<SharedBytes> copy_;
  std::vector<AbortedTransaction> aborted_;
};

TEST_F(FileRefetchTest, EachBlockComesFromAReplicaThatHasIt) {
  Fill();
  Append({all_.emplace_back("in the memtable")});
  for (const int offset : {0, 10, 19}) Damage(offset);
  EXPECT_FALSE(Refetch({Replica(0, 1)}));
  EXPECT_TRUE(log_->health().is_unreadable);
  EXPECT_EQ(CountUnreadable(), 3);
  ExpectRepairBy({Replica(0, 1), Replica(10, 11), Replica(19, 20)});
}

TEST_F(FileRefetchTest, TheDeviceCheckReportsTheDamagedBlockOfAnSst) {
  Fill();
  ExpectDeviceCheckFindsDamage();
}

TEST_F(FileRefetchTest, TheDeviceCheckReportsTheDamagedBlockOfASegment) {
  FillSegment();
  ExpectDeviceCheckFindsDamage();
}

TEST_F(FileRefetchTest, AMissingFileIsFetched) {
  Fill();
  const auto file = Damage(0);
  Close();
  std::filesystem::remove(file);
  Open();
  ExpectRepairBy({Replica()});
}

TEST_F(FileRefetchTest, BlocksOfAnOpenSegmentAreRestored) {
  FillSegment();
  for (const int offset : {0, 10, 19}) Damage(offset);
  ExpectRepairBy({Replica()});
}

TEST_F(FileRefetchTest, ASegmentBecomesAnSstIfTheOthersAreCompacted) {
  config_.cleanup_compact = true;
  FillSegment();
  Damage(10);
  copy_[9] = copy_[10] = copy_[11] = {};
  all_.erase(all_.begin() + 10);
  ExpectRepairBy({Replica()});
}

TEST_F(FileRefetchTest, AGapDoesNotReplaceRecordsThatAThirdReplicaMayHave) {
  Fill();
  Damage(10);
  const ReplicaReader complete = Replica();
  copy_[10] = {};
  EXPECT_FALSE(Refetch({Replica(), Replica(0, 0)}));
  ExpectRepairBy({Replica(), complete});
}

TEST_F(FileRefetchTest, ABatchOfAnotherEpochIsRefused) {
  Fill();
  Damage(10);
  constexpr std::size_t kEpochEnd = 15;
  std::string diverged(copy_[10].text());
  ++diverged[kEpochEnd];
  copy_[10] = SharedBytes::Own(std::move(diverged));
  EXPECT_FALSE(Refetch({Replica()}));
}

TEST_F(FileRefetchTest, ACompactedLogGetsNoAbortedRecordsAndIsCompactedAgain) {
  Fill({.producer_id = 7, .transactional = true});
  ASSERT_TRUE(dynamic_cast<RocksPartitionLog&>(*log_).RecordClean(Offset(kRecords), {}, 0));
  Damage(10);
  aborted_ = {{ProducerId(7), Offset(10)}};
  all_.erase(all_.begin() + 10);
  ExpectRepairBy({Replica()});
  EXPECT_EQ(log_->offsets().clean_end, Offset(0));
}

TEST_F(FileRefetchTest, ATruncationDuringTheRepairIsNotUndone) {
  Fill();
  Damage(5);
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(2)));
  all_.resize(15);
  ExpectRepairBy({[this](Offset from, bool read_committed) {
    EXPECT_TRUE(testing::TruncateAndWait(*log_, LeaderEpoch(2), Offset(15)));
    return Replica()(from, read_committed);
  }});
}

TEST_F(FileRefetchTest, APowerCutAtAnyStepLosesNoIntactBatch) {
  Fill();
  Reopen();
  for (int operations = 0; !HasFailure(); ++operations) {
    SCOPED_TRACE(operations);
    Damage(10);
    std::ignore = Refetch({[&](Offset from, bool read_committed) {
      disk().CutPowerAfter(operations);
      return Replica()(from, read_committed);
    }});
    if (!disk().power_is_cut()) return disk().CutPowerAfter(-1);
    Abandon();
    disk().DropUnsynced();
    Open();
    ExpectRepairBy({Replica(10, 11)});
  }
}

TEST_F(FileRefetchTest, AnFsyncThatHasNotReturnedIsAStall) {
  std::atomic<bool> is_seen = false;
  disk().BeforeWalSync([&] { is_seen = WriteStalls(*engine_).front().count() > 0; });
  Append({"one"});
  ASSERT_TRUE(store().db().SyncWAL().ok());
  disk().BeforeWalSync(nullptr);
  EXPECT_TRUE(is_seen);
  EXPECT_TRUE(testing::ComesTrue([this] { return WriteStalls(*engine_).front().count() == 0; }));
}

}  // namespace

}  // namespace gneiss::engine
