// SPDX-License-Identifier: Apache-2.0
// Several stores of a log directory, with one journal.
#include <gtest/gtest.h>

#include <future>
#include <random>

#include "engine/segment/segment_journal.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/disk_scheduler.h"
#include "engine/testing/journal_fixture.h"
#include "protocol/base/testing/environment.h"

namespace gneiss::engine {
namespace {

class SharedJournalTest : public testing::JournalFixture {
 protected:
  static constexpr std::size_t kPartitions = 6;

  SharedJournalTest() {
    engine_options_.stores_min = 3;
    Close();
    OpenAll();
  }
  ~SharedJournalTest() override { logs_.clear(); }

  // A partition that is offline is null.
  void OpenAll() {
    OpenEngine();
    for (std::int32_t i = 0; i < std::int32_t{kPartitions}; ++i) {
      logs_.push_back(
          engine_->OpenPartition({"wide", PartitionId(i)}, wide_id_, config_).value_or(nullptr));
    }
  }
  // One more store. From then on each write closes the journal's file.
  std::unique_ptr<SegmentJournal> OpenWithTinyFiles() {
    return SegmentJournal::Open({.store = dir_ / "store-09", .file_system = file_system_}).value();
  }
  void Crash() {
    disk().CutPower();
    logs_.clear();
    CutPower();
  }
  std::future<Result<AppendResult>> Start(std::size_t partition, std::size_t bytes = 700) {
    testing::Values& values = sent_[partition];
    values.push_back(std::to_string(++count_) + std::string(bytes, 'x'));
    return testing::StartAppend(*logs_[partition], testing::BatchOf({values.back()}));
  }
  void WriteToAll(int rounds) {
    for (std::size_t i = 0; i < kPartitions * static_cast<std::size_t>(rounds); ++i)
      ASSERT_TRUE(Start(i % kPartitions).get());
  }
  testing::Values Stored(std::size_t partition) const {
    const PartitionLog& log = *logs_[partition];
    return testing::ValuesOf(
        log.Read(Offset(0), {.bytes_max = SIZE_MAX, .upper_bound = log.offsets().log_end}).value());
  }
  void ExpectAllStored() const {
    for (std::size_t i = 0; i < kPartitions; ++i) EXPECT_TRUE(Stored(i) == sent_[i]) << i;
  }

  const Uuid wide_id_ = Uuid::Random();
  std::vector<std::shared_ptr<PartitionLog>> logs_;
  std::array<testing::Values, kPartitions> sent_;
  int count_ = 0;
};

TEST_F(SharedJournalTest, OneFileRestoresAllStores) {
  WriteToAll(5);
  ASSERT_EQ(engine_->stores().size(), 3U);
  EXPECT_EQ(Journals().size(), 1U);
  Crash();
  OpenAll();
  ExpectAllStored();
}

TEST_F(SharedJournalTest, AStoreThatIsMissingAtAStartGetsItsRecordsWhenItIsBack) {
  WriteToAll(5);
  Crash();
  std::filesystem::rename(dir_ / "store-01", dir_ / "away");
  OpenAll();
  EXPECT_EQ(std::ranges::count(logs_, nullptr), 2);
  for (std::size_t i = 0; i < kPartitions; ++i) {
    if (logs_[i] != nullptr) ASSERT_TRUE(Start(i).get() && Start(i).get());
  }
  Crash();
  std::filesystem::rename(dir_ / "away", dir_ / "store-01");
  OpenAll();
  ExpectAllStored();
  EXPECT_TRUE(ListStoreJournals(dir_ / "store-01").value().empty());
}

TEST_F(SharedJournalTest, ANewStoreMayHaveTheNumberOfALostOne) {
  WriteToAll(2);
  Crash();
  std::filesystem::remove_all(dir_ / "store-01");
  ASSERT_TRUE(SegmentJournal::Replay(dir_ / "store-00"));
  ASSERT_FALSE(ListStoreJournals(dir_ / "store-01").value().empty());
  EXPECT_TRUE(SegmentJournal::Open({.store = dir_ / "store-01", .file_system = file_system_}));
  EXPECT_TRUE(ListStoreJournals(dir_ / "store-01").value().empty());
}

TEST_F(SharedJournalTest, AStoreThatIsClosedBesideOpenOnesGetsItsRecords) {
  WriteToAll(5);
  const auto other =
      SegmentJournal::Open({.store = dir_ / "store-09", .file_system = file_system_});
  logs_.clear();
  Abandon();
  ASSERT_EQ(Journals().size(), 1U);
  OpenAll();
  ExpectAllStored();
}

TEST_F(SharedJournalTest, ACheckpointIsSpreadOverTheTimeInWhichItsFileWasWritten) {
  constexpr std::chrono::milliseconds kOpenTime{200};
  WriteToAll(2);
  const std::filesystem::path first = Journals().at(0);
  for (const TimePoint end = Clock::System().Now() + kOpenTime; Clock::System().Now() < end;)
    WriteToAll(1);
  const auto other = OpenWithTinyFiles();
  const TimePoint closed = Clock::System().Now();
  EXPECT_TRUE(Start(0).get());
  EXPECT_TRUE(testing::ComesTrue([&] { return !std::filesystem::exists(first); }));
  EXPECT_GT(Clock::System().Now() - closed, kOpenTime / 2);
}

TEST_F(SharedJournalTest, ACheckpointHurriesOnceSomebodyWaitsForIt) {
  WriteToAll(2);
  const auto held = std::make_shared<testing::DiskScheduler>();
  const auto begun = std::make_shared<std::atomic<int>>(0);
  held->Hold();
  disk().BeforeSync(On::kSegments, [held, begun] {
    ++*begun;
    held->Await("a segment");
  });
  const auto other = OpenWithTinyFiles();
  EXPECT_TRUE(Start(0).get());
  EXPECT_TRUE(testing::ComesTrue([&] { return *begun == 1; }));
  auto awaited = std::async(std::launch::async, [&] { return other->Checkpoint(); });
  EXPECT_TRUE(testing::DiskScheduler::AwaitQuiet());
  EXPECT_TRUE(held->EndOne(0));
  EXPECT_TRUE(testing::ComesTrue([&] { return *begun > 2; }));
  held->Release();
  EXPECT_TRUE(awaited.get());
}

// Appends are in flight, the journal wraps all the time, and its last write is torn.
TEST_F(SharedJournalTest, PowerCutsLoseNothingThatWasAcknowledgedAndAddNothing) {
  const unsigned seed = TestSeed("GNEISS_POWER_SEED");
  SCOPED_TRACE("GNEISS_POWER_SEED=" + std::to_string(seed));
  std::mt19937 random(seed);
  for (int cut = FromEnvironment("GNEISS_POWER_CUTS", 4); cut > 0; --cut) {
    std::array<std::size_t, kPartitions> acknowledged{};
    for (std::size_t i = 0; i < kPartitions; ++i) acknowledged[i] = sent_[i].size();
    disk().CutPowerAfter(static_cast<int>(random() % 400));
    while (!disk().power_is_cut()) {
      std::vector<std::pair<std::size_t, std::future<Result<AppendResult>>>> answers;
      for (auto left = random() % 12; left > 0; --left) {
        const std::size_t partition = random() % kPartitions;
        const std::size_t bytes = random() % 50 == 0 ? 140'000 : random() % 3000;
        answers.emplace_back(partition, Start(partition, bytes));
      }
      for (auto& [partition, answer] : answers) {
        if (answer.get()) ++acknowledged[partition];
      }
    }
    Crash();
    engine_options_.segments.journal_file_bytes = random() % 20'000;
    OpenAll();
    for (std::size_t i = 0; i < kPartitions; ++i) {
      ASSERT_NE(logs_[i], nullptr);
      const testing::Values stored = Stored(i);
      ASSERT_GE(stored.size(), acknowledged[i]);
      ASSERT_LE(stored.size(), sent_[i].size());
      sent_[i].resize(stored.size());
      ASSERT_TRUE(stored == sent_[i]);
    }
  }
}

}  // namespace
}  // namespace gneiss::engine
