// SPDX-License-Identifier: Apache-2.0
#include "engine/store/memtable_memory.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <vector>

#include "engine/api/engine.h"
#include "engine/testing/batches.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kMegabyte = std::size_t{1} << 20;

TEST(MemtableMemoryTest, ScalesDownBeyondTheBudget) {
  MemtableMemory memory(1000);
  const auto use = [&](std::size_t bytes) { memory.counter()->ReserveMem(bytes); };
  use(1000);
  EXPECT_EQ(memory.Scale(64), 64u);
  EXPECT_FALSE(memory.over_budget());
  use(250);
  EXPECT_EQ(memory.Scale(64), 32u);
  EXPECT_TRUE(memory.over_budget());
  use(250);
  EXPECT_EQ(memory.Scale(64), 0u);
  EXPECT_FALSE(memory.exhausted());
  use(500);
  EXPECT_TRUE(memory.exhausted());
  memory.counter()->FreeMem(2000);
  EXPECT_EQ(memory.used(), 0u);
}

TEST(MemtableMemoryTest, WritersWaitWhenTheProcessHasNoHeadroom) {
  ProcessMemory full({.limit = 100 * kMegabyte, .measure = [] { return 80 * kMegabyte; }});
  MemtableMemory memory(50 * kMegabyte, full);
  memory.counter()->ReserveMem(10 * kMegabyte);
  EXPECT_TRUE(memory.exhausted());
  memory.counter()->FreeMem(10 * kMegabyte);
  EXPECT_FALSE(memory.over_budget());
}

// Many partitions, each of which writes too little to be busy, in a budget that holds a tenth of
// it.
class ManyQuietPartitionsTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  static constexpr int kPartitions = 100, kRounds = 20;
  static constexpr std::size_t kBudget = kMegabyte;

  void Open() {
    EngineOptions options;
    options.data_dirs = {dir_ / "data"};
    options.metadata_dir = dir_ / "data";
    options.memtable_bytes_total = options.wal_bytes_total = kBudget;
    options.segments.busy_bytes = GetParam();
    auto engine = Engine::Open(std::move(options));
    ASSERT_TRUE(engine.has_value()) << engine.error().detail;
    engine_ = std::move(*engine);
    logs_.clear();
    for (int p = 0; p < kPartitions; ++p) {
      const auto log =
          engine_->OpenPartition({"many", PartitionId(p)}, topic_id_, {.retention_ms = -1});
      ASSERT_TRUE(log.has_value()) << log.error().detail;
      logs_.push_back(*log);
    }
  }
  std::uint64_t MemtableBytes() const {
    std::uint64_t bytes = 0;
    for (const StoreStats& store : engine_->Stats(0).stores) bytes += store.memtable_bytes;
    return bytes;
  }

  testing::TempDir dir_;
  const Uuid topic_id_ = Uuid::Random();
  std::unique_ptr<Engine> engine_;
  std::vector<std::shared_ptr<PartitionLog>> logs_;
};

TEST_P(ManyQuietPartitionsTest, TakeNoMoreMemoryThanTheyMay) {
  Open();
  const std::string value(5000, 'x');
  std::uint64_t most = 0;
  for (int round = 0; round < kRounds; ++round) {
    for (const auto& log : logs_) {
      ASSERT_TRUE(testing::AppendAndWait(*log, testing::BatchOf({value})).has_value());
    }
    most = std::max(most, MemtableBytes());
  }
  EXPECT_LT(most, 3 * kBudget);
  ASSERT_TRUE(engine_->Close());
  engine_.reset();
  Open();
  for (const auto& log : logs_) {
    EXPECT_EQ(log->offsets().log_end, Offset(kRounds));
    const auto view = log->Read(Offset(0), {.bytes_max = std::numeric_limits<std::size_t>::max(),
                                            .upper_bound = Offset(kRounds)});
    ASSERT_TRUE(view.has_value()) << view.error().detail;
    EXPECT_EQ(testing::ValuesOf(*view), testing::Values(kRounds, value));
  }
  ASSERT_TRUE(engine_->Close());
}

// They get segments, or, where there are none, writers wait for the flushes.
INSTANTIATE_TEST_SUITE_P(WithSegmentsAndWithout, ManyQuietPartitionsTest,
                         ::testing::Values(std::size_t{64} << 10, std::size_t{0}));

}  // namespace
}  // namespace gneiss::engine
