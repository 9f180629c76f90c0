// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_scan.h"

#include <algorithm>
#include <random>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "engine/testing/manual_clock.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::server::console {
namespace {

using ScannedOffsets = std::vector<std::int64_t>;

// Every partition has the same log.
class RecordScanTest : public ::testing::Test {
 protected:
  void Append(const ScannedOffsets& offsets, const std::string& value,
              records::Codec codec = records::Codec::kNone) {
    records::BatchBuilder builder({.base_offset = Offset(offsets.front()), .codec = codec});
    for (const std::int64_t offset : offsets) {
      builder.AddAt(Offset(offset), {.timestamp = offset % 7, .value = value});
      all_.push_back(offset);
    }
    by_last_offset_[offsets.back()] = builder.Build().value();
  }

  void Start(std::int32_t count) {
    const std::int64_t end = all_.back() + 1;
    partitions_.clear();
    for (std::int32_t i = 0; i < count; ++i) {
      partitions_.push_back({i, 0, end, end, options_.is_backward ? end : 0});
    }
  }

  ScanResult Scan() {
    const auto fetch = [&](std::int32_t, std::int64_t offset, Isolation) {
      clock_.Advance(fetch_ms_);
      std::string bytes;
      for (auto at = by_last_offset_.lower_bound(offset); at != by_last_offset_.end(); ++at) {
        if (!bytes.empty() && bytes.size() + at->second.size() > kScanFetchBytes) break;
        bytes += at->second;
      }
      return FetchedBatches{.bytes = SharedBytes::Own(std::move(bytes))};
    };
    return ScanRecords(partitions_, options_, fetch, clock_);
  }

  void ExpectEveryRecordOnce() {
    Start(2);
    std::map<std::int64_t, ScannedOffsets> seen;
    for (int step = 0; step < 1000; ++step) {
      const ScanResult result = Scan();
      ASSERT_LE(result.records.size(), options_.limit);
      for (const auto& record : result.records) {
        seen[record.at("partition").as_int64()].push_back(record.at("offset").as_int64());
      }
    }
    for (const ScanPartition& partition : partitions_) {
      if (options_.is_backward) std::ranges::reverse(seen[partition.index]);
      EXPECT_EQ(seen[partition.index], all_);
      EXPECT_EQ(partition.Remaining(options_), 0);
    }
  }

  std::map<std::int64_t, std::string> by_last_offset_;
  ScannedOffsets all_;
  std::vector<ScanPartition> partitions_;
  ScanOptions options_;
  engine::testing::ManualClock clock_;
  std::int64_t fetch_ms_ = 0;
};

TEST_F(RecordScanTest, PagesCoverGapsAndUnevenBatchesInBothDirections) {
  Append({3, 4, 9}, "a", records::Codec::kLz4);
  for (std::int64_t offset = 10; offset < 16; ++offset) Append({offset}, std::string(100'000, 'b'));
  Append({100, 101, 102, 103, 150}, "c");
  Append({5'000'000'000}, std::string(300'000, 'd'));
  Append({5'000'000'001, 5'000'000'002}, "e");
  options_.render.field_bytes_max = 8;
  for (const bool is_backward : {false, true}) {
    for (const std::size_t limit : {1U, 2U, 7U, 500U}) {
      options_.is_backward = is_backward;
      options_.limit = limit;
      ExpectEveryRecordOnce();
    }
  }
}

TEST_F(RecordScanTest, SlowFetchesEndAScanButNotItsProgress) {
  for (std::int64_t offset = 0; offset < 6; ++offset) Append({offset}, std::string(100'000, 'a'));
  fetch_ms_ = 1000;
  for (const bool is_backward : {false, true}) {
    options_.is_backward = is_backward;
    Start(2);
    EXPECT_EQ(Scan().scanned, 1);
    ExpectEveryRecordOnce();
  }
}

TEST_F(RecordScanTest, ASlowFieldFilterFailsWithinItsBatch) {
  Append({0, 1, 2, 3}, "{}");
  options_.filter.where = FieldFilter::Parse("a=1").value();
  options_.decoder = [&](const records::RecordView&) {
    clock_.Advance(3000);
    return DecodedRecord();
  };
  Start(1);
  EXPECT_EQ(Scan().scanned, 2);
  EXPECT_TRUE(partitions_[0].error);
}

TEST_F(RecordScanTest, ResponsesAndSearchesAreBoundedInDecompressedBytes) {
  for (std::int64_t offset = 0; offset < 40; ++offset) {
    Append({offset}, std::string(1 << 20, 'a'), records::Codec::kZstd);
  }
  options_.render.field_bytes_max = 1 << 20;
  Start(1);
  EXPECT_EQ(Scan().records.size(), 4U);
  EXPECT_EQ(partitions_[0].position, 4);

  options_.filter.key = KeyForms{.stored = {"absent"}};
  Start(2);
  EXPECT_EQ(Scan().scanned, 32);
  EXPECT_EQ(partitions_[0].position + partitions_[1].position, 32);
}

TEST_F(RecordScanTest, AnOversizedBatchIsReportedAfterTheRecordsBeforeIt) {
  Append({0}, "a");
  Append({1}, std::string(64 << 20, 'a'), records::Codec::kZstd);
  Start(1);
  EXPECT_EQ(Scan().records.size(), 1U);
  EXPECT_TRUE(partitions_[0].error.value_or("").contains("offsets 1 to 1"));
  EXPECT_EQ(partitions_[0].position, 1);
}

TEST_F(RecordScanTest, AnEmptyFetchSkipsNothing) {
  Append({0, 1}, "a");
  by_last_offset_.clear();
  for (const bool is_backward : {false, true}) {
    options_.is_backward = is_backward;
    Start(1);
    EXPECT_TRUE(Scan().records.empty());
    EXPECT_EQ(partitions_[0].Remaining(options_), 2);
  }
}

// Few partitions have most records, few records match, and requests end early.
TEST(RecordSearchTest, PagesAreInTheOrderOfAPlainScan) {
  using Match = std::tuple<std::int64_t, std::int64_t, std::int64_t>;  // time, partition, offset
  for (unsigned seed = 0; seed < 40; ++seed) {
    std::mt19937 random(seed);
    ScanOptions options{.is_backward = seed % 2 == 1, .limit = 1 + (random() % 20)};
    options.filter.contains = SearchFor("match");
    std::vector<std::vector<std::string>> logs(1 + (random() % 150));
    std::vector<Match> expected, found;
    for (std::int64_t time = 0; time < 600; ++time) {
      const std::size_t partition = random() % (1 + (random() % logs.size()));
      const bool matches = random() % 10 == 0;
      const std::int64_t offset = std::ssize(logs[partition]);
      records::BatchBuilder builder({.base_offset = Offset(offset)});
      builder.AddAt(Offset(offset), {.timestamp = time, .value = matches ? "match" : "other"});
      logs[partition].push_back(builder.Build().value());
      if (matches) expected.emplace_back(time, partition, offset);
    }
    if (options.is_backward) std::ranges::reverse(expected);
    std::vector<ScanPartition> partitions;
    for (const auto& log : logs) {
      const std::int64_t end = std::ssize(log);
      partitions.push_back({static_cast<std::int32_t>(partitions.size()), 0, end, end,
                            options.is_backward ? end : 0});
    }
    engine::testing::ManualClock clock;
    const auto fetch = [&](std::int32_t partition, std::int64_t offset, Isolation) {
      clock.Advance(static_cast<std::int64_t>(random() % 100));
      const auto& log = logs[static_cast<std::size_t>(partition)];
      return FetchedBatches{
          .bytes = SharedBytes::Own(std::string(log[static_cast<std::size_t>(offset)]))};
    };
    const auto is_done = [&](const ScanPartition& one) { return one.Remaining(options) == 0; };
    for (int page = 0; page < 5000 && !std::ranges::all_of(partitions, is_done); ++page) {
      const ScanResult result = ScanRecords(partitions, options, fetch, clock);
      for (const auto& record : result.records) {
        found.emplace_back(record.at("timestamp").as_int64(), record.at("partition").as_int64(),
                           record.at("offset").as_int64());
      }
    }
    ASSERT_EQ(found, expected) << "seed " << seed;
  }
}

}  // namespace
}  // namespace gneiss::server::console
