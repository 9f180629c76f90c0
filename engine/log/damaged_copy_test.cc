// SPDX-License-Identifier: Apache-2.0
// One of several copies loses records in the middle of its log. It must not pass for whole.

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "engine/files/failed_sync.h"
#include "engine/format/lost_records.h"
#include "engine/repair/repair.h"
#include "engine/testing/damage.h"
#include "engine/testing/faulty_disk_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

class DamagedCopyTest : public testing::FaultyDiskFixture {
 protected:
  static constexpr int kRecords = 200;
  static constexpr LeaderEpoch kEpoch{1};

  DamagedCopyTest() {
    EngineOptions options;
    options.data_dirs = {leaders_dir_.path()};
    options.metadata_dir = leaders_dir_.path();
    leaders_engine_ = Engine::Open(std::move(options)).value();
    leader_ = leaders_engine_->OpenPartition(tp_, topic_id_, config_).value();
    EXPECT_TRUE(leader_->BecomeLeader(kEpoch));
    for (int i = 0; i < kRecords; ++i) {
      all_.push_back(std::to_string(i) + std::string(1000, '.'));
      const testing::From producer{.producer_id = 7, .sequence = i};
      EXPECT_TRUE(testing::AppendAndWait(*leader_, testing::BatchOf({all_.back()}, producer)));
    }
    engine_options_.segments.busy_bytes = std::size_t{1} << 40;
    Close();
  }

  Engine::OpenedPartition OpenCopy() {
    const Engine::PartitionToOpen partition{.tp = tp_,
                                            .topic_id = topic_id_,
                                            .config = config_,
                                            .replication = Replication::kReplicated};
    Engine::OpenedPartition opened = std::move(engine_->OpenPartitions({&partition, 1}).front());
    engine_->DropUnclaimed(
        [](const Engine::StoredPartition&) { return false; });  // the start is over
    return opened;
  }
  void StartAsFollower() {
    OpenEngine();
    log_ = OpenCopy().value();
    ASSERT_TRUE(log_->BecomeFollower(kEpoch));
  }
  // Batch by batch, so that each is a block or a record of its own.
  void FollowTo(int end) {
    while (End() < Offset(end)) ASSERT_TRUE(testing::CatchUp(*log_, *leader_, kEpoch, End() + 1));
  }
  // Has all, in segments, and is killed. Returns them.
  std::vector<std::filesystem::path> DieWithSegments() {
    engine_options_.segments.busy_bytes = 1;
    engine_options_.segments.look_interval = std::chrono::hours(1);
    config_.segment_bytes = 60'000;
    StartAsFollower();
    FollowTo(kRecords);
    Abandon();
    return testing::FilesWith(dir_ / "store-00" / "segments", ".open");
  }
  void DieWithADamagedLog() {
    StartAsFollower();
    FollowTo(kRecords);
    Abandon();
    const std::filesystem::path wal = testing::FilesWith(dir_ / "store-00", ".log").back();
    testing::FlipByteAt(wal, std::filesystem::file_size(wal) / 3);
  }

  void ExpectToGetAllBack() {
    StartAsFollower();
    EXPECT_LT(End(), Offset(kRecords));
    FollowTo(kRecords);
    EXPECT_EQ(ReadAll(), all_);
    Close();
    StartAsFollower();
    EXPECT_EQ(End(), Offset(kRecords));
    EXPECT_EQ(ReadAll(), all_);
  }
  Offset End() const { return log_->offsets().log_end; }

  testing::TempDir leaders_dir_;
  std::unique_ptr<Engine> leaders_engine_;
  std::shared_ptr<PartitionLog> leader_;
  testing::Values all_;
};

TEST_F(DamagedCopyTest, APowerCutTakesTheEndOfASegmentThatIsNotTheLast) {
  const auto segments = DieWithSegments();
  ASSERT_GE(segments.size(), 3U);
  std::filesystem::resize_file(segments[1], 10'000);
  ExpectToGetAllBack();
}

TEST_F(DamagedCopyTest, ABlockOfASegmentIsDamaged) {
  const auto segments = DieWithSegments();
  testing::FlipByteAt(segments.at(1), 20'000);
  ExpectToGetAllBack();
  EXPECT_EQ(testing::FilesWith(dir_ / "store-00" / "damaged", ".open").size(), segments.size() - 1);
}

TEST_F(DamagedCopyTest, TheSameAfterAFailedFsync) {
  testing::FlipByteAt(DieWithSegments().at(1), 20'000);
  NoteFailedSync(dir_ / "store-00");
  ExpectToGetAllBack();
}

TEST_F(DamagedCopyTest, TheWriteAheadLogIsDamagedAndTheNextStartStillKnows) {
  DieWithADamagedLog();
  StartAsFollower();
  Close();
  ExpectToGetAllBack();
}

TEST_F(DamagedCopyTest, TheSameIfTheFirstHadNoRoomToNoteIt) {
  DieWithADamagedLog();
  OpenEngine();
  disk().FailWalWrites(rocksdb::IOStatus::NoSpace("full"));
  EXPECT_FALSE(OpenCopy().has_value());
  Abandon();
  disk().FailWalWrites(rocksdb::IOStatus::OK());
  ExpectToGetAllBack();
}

TEST_F(DamagedCopyTest, ARepairHasFoundTheOldestFileMissing) {
  StartAsFollower();
  for (const int end : {kRecords / 2, kRecords}) {
    FollowTo(end);
    Flush();
  }
  ASSERT_TRUE(store().db().Flush(rocksdb::FlushOptions(), store().state().handle()).ok());
  Close();
  std::filesystem::remove(testing::FilesWith(dir_ / "store-00", ".sst").front());
  ASSERT_TRUE(RepairStore({.store = dir_ / "store-00"}));
  ExpectToGetAllBack();
}

TEST_F(DamagedCopyTest, IfItComesToLeadItKeepsAllThatItHas) {
  DieWithADamagedLog();
  StartAsFollower();
  ASSERT_TRUE(log_->BecomeLeader(kEpoch + 1, Replication::kReplicated));
  EXPECT_EQ(ReadAll().size(), all_.size() - 1);
  ASSERT_TRUE(log_->BecomeFollower(kEpoch + 2));
  EXPECT_EQ(End(), Offset(kRecords));
  Close();
  StartAsFollower();
  EXPECT_EQ(End(), Offset(kRecords));
}

// As log compaction has left it in the log that this one was copied from.
TEST_F(DamagedCopyTest, WhoEndsWithinAGapOfItsLeaderGetsTheRestOfIt) {
  StartAsFollower();
  ASSERT_TRUE(testing::WaitFor([this](PartitionLog::FetchedDone done) {
    log_->AppendFetched(kEpoch, testing::Fetch(*leader_, Offset(100), Offset(101)),
                        std::move(done));
  }));
  const auto batches = testing::Fetch(*log_, Offset(50), Offset(101));
  ASSERT_EQ(batches.size(), 2U);
  EXPECT_EQ(batches.front().text(), AsText(BatchOfLost(Offset(50), Offset(100), kEpoch).bytes()));
}

}  // namespace
}  // namespace gneiss::engine
