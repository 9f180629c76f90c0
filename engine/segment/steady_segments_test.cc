// SPDX-License-Identifier: Apache-2.0
// Partitions that get a little all the time.
#include <gtest/gtest.h>

#include <sys/stat.h>

#include "engine/api/await_log.h"
#include "engine/api/device_scan.h"
#include "engine/store/segment_indexer.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/manual_clock.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

using std::chrono::milliseconds;

class SteadySegmentsTest : public testing::SegmentedFixture {
 protected:
  SteadySegmentsTest() {
    engine_options_.clock = &clock_;
    engine_options_.segments.busy_bytes = SegmentOptions().busy_bytes;
    Reopen();
  }
  ~SteadySegmentsTest() override { Close(); }

  // One batch in each tick of SteadyRate, and far from busy.
  void Trickle(int batches) {
    for (int i = 0; i < batches; ++i) {
      clock_.Advance(engine_options_.segments.look_interval.count() / 10);
      written_.push_back(std::string(5000, 'x') + std::to_string(sequence_));
      Next(written_.back());
    }
  }
  std::shared_ptr<Segment> Newest() const { return Partition()->segments().segments()->back(); }

  testing::ManualClock clock_;
  testing::Values written_;
};

TEST_F(SteadySegmentsTest, ASteadyPartitionGetsASegmentThatSurvivesACrash) {
  Trickle(7);
  EXPECT_EQ(Segments(), 0U);
  Trickle(3);
  ASSERT_EQ(Segments(), 1U);
  EXPECT_EQ(Newest()->batches(), 3U);
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), written_);
  ExpectSequenceGoesOn(written_.back());
}

TEST_F(SteadySegmentsTest, AlsoIfAllOfItsWritesAreSynced) {
  SetFlushMessages(1);
  Trickle(20);
  EXPECT_EQ(Segments(), 1U);
  LosePower();
  EXPECT_EQ(ReadAll(), written_);
}

TEST_F(SteadySegmentsTest, NotIfOnlySomeOfThemAre) {
  SetFlushMessages(5);
  Trickle(20);
  EXPECT_EQ(Segments(), 0U);
}

TEST_F(SteadySegmentsTest, OneFsyncForAnUploadDoesNotCountButTwoDo) {
  Trickle(10);
  for (const bool stays_steady : {true, false}) {
    ASSERT_TRUE(AwaitLog([&](auto done) { log_->Sync(std::move(done)); }));
    EXPECT_EQ(Partition()->segments().rate().is_steady(), stays_steady);
  }
}

TEST_F(SteadySegmentsTest, NotIfItHasTransactions) {
  Append({"a"}, {.producer_id = 8, .sequence = 0, .transactional = true});
  Trickle(20);
  EXPECT_EQ(Segments(), 0U);
}

TEST_F(SteadySegmentsTest, NotWithoutMemoryOrASeat) {
  Trickle(1);
  StoreBudget no_memory, no_seats;
  no_memory.steady_memory = 0;
  no_seats.segmented_max = 1;
  for (const StoreBudget& budget : {no_memory, no_seats}) {
    store().SetBudget(budget);
    Trickle(20);
    EXPECT_EQ(Segments(), 0U);
  }
  StoreBudget one_seat;
  one_seat.segmented_max = 2;
  store().SetBudget(one_seat);
  for (int round = 0; round < 2; ++round) {
    Trickle(20);
    EXPECT_EQ(Segments(), 1U);
    TakeOver();
  }
}

TEST_F(SteadySegmentsTest, WithLittleMemoryItsSegmentsAreShort) {
  Trickle(1);
  StoreBudget little;
  little.steady_memory = std::size_t{600} * 40;
  store().SetBudget(little);
  Trickle(620);
  ASSERT_EQ(Segments(), 2U);
  EXPECT_EQ(Partition()->segments().segments()->front()->batches(), 600U);
}

TEST_F(SteadySegmentsTest, NotWhileRocksDbHasToHaveAllOfIt) {
  Trickle(1);
  const auto ingested = store().TakeSegmentsOver(Partition());
  Trickle(20);
  EXPECT_EQ(Segments(), 0U);
}

TEST_F(SteadySegmentsTest, ABurstGivesUpTheSteadySeatAtOnce) {
  Trickle(10);
  ASSERT_TRUE(Partition()->segments().has_steady_seat());
  Next(std::string(engine_options_.segments.busy_bytes, 'x'));
  EXPECT_FALSE(Partition()->segments().has_steady_seat());
  Trickle(9);
  EXPECT_FALSE(Partition()->segments().has_steady_seat());
  Trickle(10);
  EXPECT_TRUE(Partition()->segments().has_steady_seat());
}

TEST_F(SteadySegmentsTest, ItsSegmentsHoldAQuarterOfRetentionBytes) {
  config_.retention_bytes = 5'000'000;
  log_->SetConfig(config_);
  Trickle(300);
  ASSERT_EQ(Segments(), 2U);
  EXPECT_EQ(Partition()->segments().segments()->front()->file_bytes() / 10'000, 125U);
}

TEST_F(SteadySegmentsTest, ItReservesLittleDiskSpace) {
  Trickle(120);
  struct stat file{};
  ASSERT_EQ(::stat((SegmentsDir() / Newest()->file().Name()).c_str(), &file), 0);
  EXPECT_LT(file.st_blocks * 512, file.st_size * 4 / 3);
}

TEST_F(SteadySegmentsTest, ItIsIndexedOnceThatIsWorthIt) {
  Trickle(10);
  ASSERT_TRUE(IndexSteady({Partition()}));
  EXPECT_GT(Newest()->unindexed_bytes(), 0U);
  Trickle(60);
  ASSERT_TRUE(IndexSteady({Partition()}));
  EXPECT_EQ(Newest()->unindexed_bytes(), 0U);
}

TEST_F(SteadySegmentsTest, TheScanSkipsASegmentOnlyWhileItGetsAppends) {
  Trickle(10);
  const auto bytes_read = [&](milliseconds idle_min) {
    std::size_t read = 0;
    const auto count = [&](std::size_t bytes) -> Status {
      read += bytes;
      return {};
    };
    EXPECT_TRUE(VerifyOnDevice(*log_, Newest()->begin(), Newest()->end(), count, idle_min));
    return read;
  };
  EXPECT_GT(bytes_read({}), 15'000U);
  EXPECT_EQ(bytes_read(std::chrono::minutes(10)), 0U);
  EXPECT_TRUE(testing::ComesTrue([&] { return bytes_read(milliseconds(1)) > 15'000U; }));
  Newest()->Close();
  EXPECT_GT(bytes_read(std::chrono::minutes(10)), 15'000U);
}

TEST_F(SteadySegmentsTest, AnOldSegmentIsIngestedAlthoughItIsNotFull) {
  engine_options_.segments = {.busy_bytes = 1,
                              .quiet_bytes = 0,
                              .look_interval = milliseconds(10),
                              .full_age_max = {},
                              .open_age_max = milliseconds(1)};
  Reopen();
  for (int round = 0; round < 3; ++round) {
    Trickle(2);
    ASSERT_TRUE(testing::ComesTrue([&] { return Segments() == 0; }));
    EXPECT_TRUE(Partition()->segments().segmented());
  }
  EXPECT_EQ(ReadAll(), written_);
}

TEST(PartitionRotationTest, VisitsAreSpreadOverThePeriod) {
  const PartitionRotation::Families all(300);
  TimePoint now;
  PartitionRotation rotation(std::chrono::seconds(60), now);
  now += milliseconds(1);
  for (int second = 0; second < 60; ++second)
    ASSERT_EQ(rotation.TakeDue(all, now += std::chrono::seconds(1)).size(), 5U);
  EXPECT_EQ(rotation.TakeDue(all, now + std::chrono::hours(1)).size(), 32U);
}

}  // namespace
}  // namespace gneiss::engine
