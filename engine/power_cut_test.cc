// SPDX-License-Identifier: Apache-2.0
//
// The power goes: whatever was not fsynced is gone, in the metadata store as well.
// GNEISS_POWER_CUTS: how many times (10); GNEISS_POWER_SEED: the choices of an earlier run.
#include <gtest/gtest.h>

#include <limits>
#include <memory>
#include <random>
#include <string>

#include "engine/testing/faulty_disk_fixture.h"
#include "protocol/base/testing/environment.h"

namespace gneiss::engine {
namespace {

using testing::BatchOf;
using testing::From;
using testing::Values;

class PowerCutTest : public testing::FaultyDiskFixture {
 protected:
  // Has all of it in files that are safe. False when the power is gone.
  bool MakeFiles(const std::shared_ptr<Family>& family) {
    if (!store().TakeSegmentsOver(family)) return false;
    return family->db().Flush(rocksdb::FlushOptions(), family->handle()).ok();
  }

  static LogConfig ConfigOf(std::size_t partition, std::mt19937& random) {
    LogConfig config{.retention_ms = -1};  // the records are of 1970
    if (partition == 0 || (partition == 3 && random() % 2 == 0)) config.flush_messages = 1;
    if (partition == 1) config.flush_messages = 7;
    if (partition == 2) config.segment_bytes = 500;
    return config;
  }

  // Partitions have segments, never, always, or from the second batch on; until somebody asks for
  // files, or all the time in turn.
  void ChooseSegments(std::mt19937& random) {
    constexpr std::size_t kBusyBytes[] = {0, 1, 15, 100};
    SegmentOptions& segments = engine_options_.segments;
    segments.busy_bytes = kBusyBytes[random() % 4];
    segments.look_interval = std::chrono::milliseconds(random() % 2 == 0 ? 1 : 1'000'000);
    segments.full_bytes_max = random() % 2 == 0 ? 0 : std::size_t{1} << 30;
    segments.journal_file_bytes = random() % 4000;
  }
};

// Four partitions that fsync each batch, some, none, and each batch at times; take-overs, flushes
// and topics in between. What each holds afterwards is a beginning of what was written, with all
// that was promised in it.
TEST_F(PowerCutTest, WhatIsLostIsASuffixAndNothingThatWasPromised) {
  const unsigned seed = TestSeed("GNEISS_POWER_SEED");
  const int cuts = FromEnvironment("GNEISS_POWER_CUTS", 10);
  std::printf("GNEISS_POWER_SEED=%u GNEISS_POWER_CUTS=%d\n", seed, cuts);
  std::mt19937 random(seed);
  constexpr std::size_t kPartitions = 4;
  const Uuid topic_id = Uuid::Random();
  std::vector<Offset> promised(kPartitions), written(kPartitions);
  Offset metadata{0}, metadata_written{0};
  for (int cut = 0; cut < cuts; ++cut) {
    SCOPED_TRACE(cut);
    std::vector<std::shared_ptr<PartitionLog>> logs;
    std::vector<LogConfig> configs;
    for (std::size_t i = 0; i < kPartitions; ++i) {
      configs.push_back(ConfigOf(i, random));
      logs.push_back(*engine_->OpenPartition({"cut", PartitionId(static_cast<std::int32_t>(i))},
                                             topic_id, configs[i]));
      const Offset end = logs[i]->offsets().log_end;
      EXPECT_EQ(logs[i]->offsets().high_watermark, end);
      ASSERT_GE(end, promised[i]) << "a promise is broken in partition " << i;
      ASSERT_LE(end, written[i]);
      const auto view = logs[i]->Read(
          Offset(0), {.bytes_max = std::numeric_limits<std::size_t>::max(), .upper_bound = end});
      ASSERT_TRUE(view.has_value()) << view.error().detail;
      const Values values = testing::ValuesOf(*view);
      ASSERT_EQ(std::ssize(values), end.value());
      for (std::size_t k = 0; k < values.size(); ++k) ASSERT_EQ(values[k], std::to_string(k));
      const auto producers = logs[i]->ActiveProducers();
      ASSERT_EQ(producers.empty() ? -1 : producers[0].last_sequence, end.value() - 1);
      written[i] = end;
    }
    ASSERT_GE(engine_->metadata_log().log_end(), metadata);
    ASSERT_LE(engine_->metadata_log().log_end(), metadata_written);
    metadata = metadata_written = engine_->metadata_log().log_end();
    if (random() % 2 == 0) disk().CutPowerAfter(static_cast<int>(random() % 200));
    bool power = true;
    for (int step = 0, steps = static_cast<int>(random() % 60); power && step < steps; ++step) {
      const std::size_t i = random() % kPartitions;
      if (random() % 10 == 0) configs[i] = ConfigOf(i, random);
      logs[i]->SetConfig(configs[i]);
      const auto sequence = static_cast<std::int32_t>(written[i].value());
      ++written[i];
      power = testing::AppendAndWait(*logs[i], BatchOf({std::to_string(sequence)},
                                                       {.producer_id = 7, .sequence = sequence}))
                  .has_value();
      if (power && configs[i].flush_messages == 1) promised[i] = written[i];
      if (power && random() % 20 == 0) {
        const std::vector<std::string> records{"a topic"};
        ++metadata_written;
        power = engine_->metadata_log().Append(records).has_value();
        if (power) metadata = metadata_written;
      }
      if (power && random() % 20 == 0) {
        power = MakeFiles(store().FindFamily({topic_id, PartitionId(static_cast<int>(i))}));
        if (power) promised[i] = written[i];
      }
    }
    EXPECT_TRUE(power || disk().power_is_cut()) << "refused without need";
    logs.clear();
    ChooseSegments(random);
    LosePower();
  }
}

// The store itself cannot know what it has lost. Those who have seen the lost offsets must not be
// given other records under the same numbers, and those who read to the end must get there.
TEST_F(PowerCutTest, ALossIsKnownByWhatWasWrittenDownApartAndItsOffsetsAreNotGivenAgain) {
  SetFlushMessages(1);
  Append({"a"}, {.producer_id = 7, .sequence = 0});
  SetFlushMessages(1'000'000);
  Append({"b", "c"}, {.producer_id = 7, .sequence = 1});
  ASSERT_TRUE(engine_->log_ends().RecordNow());
  Append({"d"}, {.producer_id = 7, .sequence = 3});  // nobody has written down that it was there
  LosePower();
  EXPECT_EQ(log_->offsets().log_end, Offset(3));
  EXPECT_EQ(ReadAll(), Values{"a"});
  const auto retry = TryAppend(BatchOf({"b", "c"}, {.producer_id = 7, .sequence = 1}));
  EXPECT_FALSE(retry->duplicate);
  EXPECT_EQ(retry->base_offset, Offset(3));
  {
    const auto view = Read(Offset(1), {.bytes_max = 1, .upper_bound = Offset(5)});
    ASSERT_TRUE(view.has_value());
    EXPECT_EQ(testing::BaseOffsetsOf(*view), std::vector<Offset>{Offset(1)}) << "no way over it";
  }
  EXPECT_EQ(ReadFrom(Offset(1)), (Values{"b", "c"}));
  Reopen();  // it is reported once
  EXPECT_EQ(log_->offsets().log_end, Offset(5));
  EXPECT_EQ(ReadAll(), (Values{"a", "b", "c"}));
}

TEST_F(PowerCutTest, ADeletedPartitionLeavesNothingWrittenDown) {
  Append({"a"});
  ASSERT_TRUE(engine_->log_ends().RecordNow());
  const format::PartitionRef ref{topic_id_, tp_.partition};
  EXPECT_EQ(engine_->log_ends().EndOf(ref).log_end, Offset(1));
  engine_->DropPartition(tp_, topic_id_);
  Reopen();
  EXPECT_EQ(engine_->log_ends().EndOf(ref).log_end, Offset(0));
  EXPECT_EQ(log_->offsets().log_end, Offset(0));
}

}  // namespace
}  // namespace gneiss::engine
