// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/api/disk_health.h"
#include "engine/api/producer_list.h"
#include "engine/api/replica_health.h"
#include "engine/files/manifest_scan.h"
#include "engine/repair/repair.h"
#include "engine/testing/cleaner_fixture.h"
#include "engine/testing/damage.h"
#include "engine/testing/segmented_fixture.h"
#include "engine/testing/set_aside.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;
using records::ControlType;
using ::testing::AllOf;
using ::testing::HasSubstr;
using testing::Values;

class LogRecoveryTest : public testing::FaultyDiskFixture {
 protected:
  LogRecoveryTest() {
    engine_options_.cleaner.enabled = false;
    engine_options_.segments.busy_bytes = std::size_t{1} << 40;
    Reopen();
  }

  fs::path StorePath() const { return dir_ / "store-00"; }
  fs::path Wal() const { return testing::FilesWith(StorePath(), ".log").back(); }
  testing::From Transactional() {
    return {.producer_id = 9, .sequence = sequence_++, .transactional = true};
  }
  void End(ControlType type) { Append(testing::MarkerOf(type, {.producer_id = 9})); }
  void Transact(const std::string& value, ControlType type) {
    Append({value}, Transactional());
    End(type);
  }

  Values Committed() const {
    const LogOffsets offsets = log_->offsets();
    const ReadView all =
        Read(offsets.log_start, {.bytes_max = 1 << 20, .upper_bound = offsets.last_stable}).value();
    ReadView committed;
    for (const SharedBytes& batch : all.batches) {
      const auto header = records::BatchHeader::Parse(batch.view()).value();
      if (!header.is_control() && !IsAbortedBatch(*log_, all, header))
        committed.batches.push_back(batch);
    }
    return testing::ValuesOf(committed);
  }

  // Also from the WAL.
  void LoseState() {
    Flush();
    Close();
    const ManifestScan manifest = ScanManifests(StorePath()).value();
    for (const auto& [name, table] : manifest.tables) {
      if (table.family == format::kStateFamily) fs::remove(StorePath() / name);
    }
  }

  std::string WhyOffline() {
    OpenEngine();
    const auto opened = engine_->OpenPartition(tp_, topic_id_, config_);
    engine_->DropRemoved([](const Uuid&) { return false; });
    EXPECT_EQ(DescribeOfflineLogs(*engine_).size(), opened ? 0U : 1U);
    const std::string why = opened ? "" : opened.error().detail;
    Close();
    return why;
  }

  std::shared_ptr<PartitionLog> OpenReplica() {
    OpenEngine();
    const Engine::PartitionToOpen partition{tp_, topic_id_, config_, Replication::kReplicated};
    return log_ = engine_->OpenPartitions({&partition, 1}).front().value();
  }

  std::int32_t sequence_ = 0;
};

TEST_F(LogRecoveryTest, LostStateIsRebuiltFromTheLog) {
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(1)));
  Append({"deleted"});
  ASSERT_TRUE(AdvanceLogStart(Offset(1)));
  Transact("aborted", ControlType::kAbort);
  ASSERT_TRUE(log_->BecomeLeader(LeaderEpoch(5)));
  Transact("paid", ControlType::kCommit);
  const Offset retried = Append({"once"}, {.producer_id = 7});
  const Offset open = Append({"open"}, Transactional());
  LoseState();

  Open();
  EXPECT_EQ(Committed(), (Values{"paid", "once"}));
  EXPECT_EQ(log_->offsets().last_stable, open);
  EXPECT_EQ(log_->EndOffsetForEpoch(LeaderEpoch(4)).end_offset, Offset(3));
  EXPECT_EQ(Append({"once"}, {.producer_id = 7}), retried);
}

TEST_F(LogRecoveryTest, ARebuildKeepsMoreProducersThanItsCacheDoes) {
  constexpr int kProducers = 2500;
  for (int sequence = 0; sequence < 2; ++sequence) {
    for (int id = 0; id < kProducers; ++id)
      Append({"x"}, {.producer_id = id, .sequence = sequence});
  }
  LoseState();
  Open();
  for (int id = 0; id < kProducers; ++id) ASSERT_EQ(Append({"x"}, {.producer_id = id}), Offset(id));
}

TEST_F(LogRecoveryTest, AProducerWhoseBatchesHaveExpiredSurvivesARebuild) {
  Append({"once"}, {.producer_id = 7});
  ASSERT_TRUE(AdvanceLogStart(Offset(1)));
  Close();
  fs::remove(ManifestsOf(StorePath()).value().back());
  Open();
  EXPECT_EQ(Append({"once"}, {.producer_id = 7}), Offset(0));
}

TEST_F(LogRecoveryTest, TheOnlyCopyStaysOfflineUntilItsLossIsAccepted) {
  for (const char* value : {"first", "second", "third"}) Append({value});
  const std::string wal = Wal();
  Abandon();
  ASSERT_EQ(testing::FlipText(StorePath(), ".log", "second"), 1);
  for (int start = 0; start < 2; ++start)
    EXPECT_THAT(WhyOffline(),
                AllOf(HasSubstr("offsets 1 to 1"), HasSubstr(wal), HasSubstr("gneiss repair")));
  ASSERT_EQ(RepairStore({.store = StorePath(), .dry_run = true}).value().lost.size(), 1U);
  EXPECT_NE(WhyOffline(), "");

  ASSERT_EQ(RepairStore({.store = StorePath()}).value().lost.size(), 1U);
  Open();
  EXPECT_EQ(ReadAll(), (Values{"first", "third"}));
  Close();
  EXPECT_FALSE(RepairStore({.store = StorePath()}).value().damaged);
}

TEST_F(LogRecoveryTest, ALostAbortMarkerDoesNotLetTheNextCommitExposeItsRecords) {
  Append({"aborted"}, Transactional());
  const fs::path wal = Wal();
  const auto marker_at = fs::file_size(wal);
  End(ControlType::kAbort);
  Transact("paid", ControlType::kCommit);
  Abandon();
  testing::FlipByteAt(wal, marker_at + 30);
  engine_options_.skips_lost_records = true;
  Open();
  EXPECT_EQ(Committed(), Values{"paid"});
  EXPECT_THAT(testing::SetAsideValues(dir_.path()), ::testing::Contains("aborted"));
}

TEST_F(LogRecoveryTest, NorDoesOneAtTheEndOfItsLog) {
  Append({"aborted"}, Transactional());
  const fs::path wal = Wal();
  const auto marker_at = fs::file_size(wal);
  End(ControlType::kAbort);
  ASSERT_TRUE(store().db().Put({}, store().db().DefaultColumnFamily(), "later", "").ok());
  Abandon();
  testing::FlipByteAt(wal, marker_at + 30);
  EXPECT_THAT(WhyOffline(), HasSubstr(wal.string()));
  engine_options_.skips_lost_records = true;
  Open();
  Transact("paid", ControlType::kCommit);
  EXPECT_EQ(Committed(), Values{"paid"});
}

TEST_F(LogRecoveryTest, AnUnfinishedSstBesideALostManifestIsNoLoss) {
  Append({"first"});
  Close();
  fs::remove(ManifestsOf(StorePath()).value().back());
  std::ofstream(StorePath() / "000099.sst") << std::string(5000, 'x');
  const RepairReport report = RepairStore({.store = StorePath(), .dry_run = true}).value();
  EXPECT_EQ(std::ranges::count(report.files, "000099.sst", &DamagedFile::name), 0);
}

TEST_F(LogRecoveryTest, AMissingSstBesideTheOutputOfAnInterruptedCompactionIsSalvaged) {
  Append({"first"});
  Flush();
  Close();
  const ManifestScan manifest = ScanManifests(StorePath()).value();
  for (const auto& [name, table] : manifest.tables) {
    if (table.family != "orders-0") continue;
    fs::rename(StorePath() / name, StorePath() / "000099.sst");
  }
  OpenEngine();
  const auto is_ours = [this](const auto& store) { return store->path() == StorePath(); };
  EXPECT_TRUE(std::ranges::any_of(engine_->stores(), is_ours));
}

TEST_F(LogRecoveryTest, AWalThatEndsBeforeItsFsyncedSizeIsDamaged) {
  Append({"first"});
  const fs::path wal = Wal();
  const auto size = fs::file_size(wal);
  Append({"second"});
  Close();
  fs::resize_file(wal, size);
  EXPECT_THAT(WhyOffline(), HasSubstr(wal.string()));
}

// RocksDB would abort.
TEST_F(LogRecoveryTest, AWalWithTheRecordsOfAnotherIsDamaged) {
  Append({std::string(1000, 'x')});
  const fs::path older = Wal();
  Reopen();
  Append({"second"});
  const fs::path newer = Wal();
  Close();
  fs::copy_file(older, newer, fs::copy_options::overwrite_existing);
  EXPECT_THAT(WhyOffline(), HasSubstr(newer.string()));
}

// RocksDB would delete the SST that it does not name.
TEST_F(LogRecoveryTest, AnEarlierAndLongerManifestLosesNothing) {
  Append({"first"});
  for (int i = 0; i < 30; ++i) {
    rocksdb::ColumnFamilyHandle* passing = nullptr;
    ASSERT_TRUE(store().db().CreateColumnFamily({}, "passing", &passing).ok());
    ASSERT_TRUE(store().db().DropColumnFamily(passing).ok());
    ASSERT_TRUE(store().db().DestroyColumnFamilyHandle(passing).ok());
  }
  const std::string older = testing::ContentsOfFile(ManifestsOf(StorePath()).value().back());
  Reopen();
  Append({"second"});
  Flush();
  Close();
  ASSERT_GT(older.size(), fs::file_size(ManifestsOf(StorePath()).value().back()));
  std::ofstream(ManifestsOf(StorePath()).value().back()) << older;
  Open();
  EXPECT_EQ(ReadAll(), (Values{"first", "second"}));
}

// Only RocksDB notices that, and its releases tell it in different words.
TEST_F(LogRecoveryTest, ATornWalThatIsOlderThanAnSstIsSalvaged) {
  Append({"first"});
  const fs::path torn = Wal();
  for (const char* value : {"second", "third"}) {
    ASSERT_TRUE(store().db().Flush({}, family()).ok());
    Append({value});
  }
  Abandon();
  fs::remove(StorePath() / kSyncedSizesFile);
  fs::resize_file(torn, fs::file_size(torn) - 20);
  Open();
  EXPECT_EQ(ReadAll(), (Values{"first", "second", "third"}));
}

TEST_F(LogRecoveryTest, APageThatAPowerCutLeftUnwrittenNeedsNoOperator) {
  for (int i = 0; i < 20; ++i) Append({std::string(1000, 'x')});
  const fs::path wal = Wal();
  Abandon();
  std::fstream(wal, std::ios::in | std::ios::out).seekp(8192) << std::string(4096, '\0');
  EXPECT_EQ(WhyOffline(), "");
  EXPECT_EQ(WhyOffline(), "");
}

TEST_F(LogRecoveryTest, NorDoesAPowerCutThatTookAllRecords) {
  Append({"lost"});
  ASSERT_TRUE(engine_->log_ends().RecordNow());
  LosePower();
  Close();
  EXPECT_EQ(WhyOffline(), "");
}

TEST_F(LogRecoveryTest, AShutdownSavesWhatADamagedWalHasLost) {
  for (const char* value : {"first", "second", "third"}) Append({value});
  ASSERT_EQ(testing::FlipText(StorePath(), ".log", "second"), 1);
  Reopen();
  EXPECT_EQ(ReadAll(), (Values{"first", "second", "third"}));
}

TEST_F(LogRecoveryTest, AShutdownDoesNotRelyOnAWalThatItCannotCheck) {
  for (const char* value : {"first", "second", "third"}) Append({value});
  ASSERT_EQ(testing::FlipText(StorePath(), ".log", "second"), 1);
  const fs::path unreadable = StorePath() / "999999.log";
  fs::create_symlink(unreadable, unreadable);
  Close();
  fs::remove(unreadable);
  Open();
  EXPECT_EQ(ReadAll(), (Values{"first", "second", "third"}));
}

TEST_F(LogRecoveryTest, ACompactedReplicaIsOutdatedOnlyIfItHasLostRecords) {
  config_.cleanup_compact = true;
  Append({"first"});
  LoseState();
  EXPECT_FALSE(OpenReplica()->health().was_outdated);
  Reopen();
  for (const char* value : {"second", "third"}) Append({value});
  Abandon();
  ASSERT_EQ(testing::FlipText(StorePath(), ".log", "second"), 1);
  for (int start = 0; start < 2; ++start) {
    EXPECT_TRUE(OpenReplica()->health().was_outdated);
    EXPECT_TRUE(log_->health().has_hole);
    Close();
  }
}

TEST_F(LogRecoveryTest, DamagedStateOfARunningStoreAsksForARestart) {
  Append({"first"});
  Reopen();
  EXPECT_TRUE(FindDamageForRestart(*engine_));
  ASSERT_GT(testing::FlipText(StorePath(), ".sst", "orders-0"), 0);
  EXPECT_FALSE(FindDamageForRestart(*engine_));
  Reopen();
  EXPECT_TRUE(FindDamageForRestart(*engine_));
}

using SalvagedCompactionTest = testing::CleanerFixture;

// The WAL still has all batches, since the state column family is not flushed.
TEST_F(SalvagedCompactionTest, TheWalDoesNotBringBackWhatWasRemoved) {
  Put({{"deleted", "value"}});
  Put({{"deleted", std::nullopt}});
  Put({{"kept", "value"}});
  ASSERT_TRUE(Clean());
  const auto compacted = Contents();
  pool_.reset();
  Abandon();
  testing::FlipByteAt(ManifestsOf(dir_ / "store-00").value().back(), 100);
  Open();
  EXPECT_EQ(Contents(), compacted);
}

// The damage matrix (compat-tests/damage) for files that a broker has only under heavy load.
class SegmentFileMatrixTest
    : public testing::SegmentedFixture,
      public ::testing::WithParamInterface<std::tuple<bool, std::string, Replication>> {
 protected:
  static void Damage(const fs::path& file, const std::string& how, const std::string& older) {
    const auto middle = fs::file_size(file) / 2;
    if (how == "bit") testing::FlipByteAt(file, middle);
    if (how == "sector")
      std::fstream(file, std::ios::in | std::ios::out)
              .seekp(static_cast<std::streamoff>(middle / 512 * 512))
          << std::string(512, '\0');
    if (how == "truncate") fs::resize_file(file, middle);
    if (how == "delete") fs::remove(file);
    if (how == "older") std::ofstream(file) << older;
  }
};

TEST_P(SegmentFileMatrixTest, ALogIsRightOrShorterOrOffline) {
  const auto& [is_index, how, replication] = GetParam();
  engine_options_.segments.close_time_max = std::chrono::milliseconds(0);
  Reopen();
  Values all;
  std::string older;
  const auto segment = [this] { return Partition()->segments().segments()->front(); };
  const auto path = [&] {
    const fs::path own = SegmentsDir() / segment()->file().Name();
    return is_index ? SegmentIndexPath(own) : own;
  };
  for (int i = 0; i < 8; ++i) {
    Next(all.emplace_back(std::to_string(i) + std::string(700, '.')));
    ASSERT_TRUE(!is_index || segment()->WriteIndex());
    if (i == 3) older = testing::ContentsOfFile(path());
  }
  ASSERT_TRUE(is_index || segment()->Seal(Partition()->name()));
  const fs::path file = path();
  Close();
  Damage(file, how, older);

  OpenEngine();
  const Engine::PartitionToOpen partition{tp_, topic_id_, config_, replication};
  const auto opened = engine_->OpenPartitions({&partition, 1}).front();
  ASSERT_EQ(opened.has_value(), is_index || replication == Replication::kReplicated);
  if (!opened) return;
  log_ = *opened;
  EXPECT_EQ(log_->health().has_hole, !is_index);
  if (!is_index) all.resize(static_cast<std::size_t>(log_->offsets().log_end.value()));
  EXPECT_EQ(ReadAll(), all);
  const auto producers = log_->ActiveProducers();
  EXPECT_EQ(producers.empty() ? -1 : producers.front().last_sequence, std::ssize(all) - 1);
}

INSTANTIATE_TEST_SUITE_P(
    All, SegmentFileMatrixTest,
    ::testing::Combine(::testing::Bool(),
                       ::testing::Values("bit", "sector", "truncate", "delete", "older"),
                       ::testing::Values(Replication::kNone, Replication::kReplicated)));

}  // namespace
}  // namespace gneiss::engine
