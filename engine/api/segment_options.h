// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

namespace gneiss::engine {

// When partitions have segments of their own (engine/segment), and until when.
struct SegmentOptions {
  // A partition that writes so much within a second is busy and gets segments: each byte is then
  // written once. So does one that writes half of it in a window of SteadyRate. 0: none ever does.
  std::size_t busy_bytes = std::size_t{64} << 10;
  // One that writes less than this between two looks and is not steady goes back to memtables.
  std::size_t quiet_bytes = std::size_t{256} << 10;
  std::chrono::milliseconds look_interval{10'000};
  // Full segments are left to the kernel for a while, which writes them to the disk at its leisure:
  // an fsync that comes too soon holds up what is written next. So much of them in a store, and so
  // long.
  std::size_t full_bytes_max = std::size_t{1} << 30;
  std::chrono::milliseconds full_age_max{30'000};
  // An open segment of this age counts as full, so that RocksDB's tools get to see its records.
  std::chrono::milliseconds open_age_max = std::chrono::minutes(30);
  // So do all segments when no store of the process has had a batch for this long.
  std::optional<std::chrono::milliseconds> idle_time{};
  // What a start after a crash may have to read of all segments of the process. From 85 % of it
  // segments are fsynced and indexed, and writers are slowed down.
  std::int64_t unindexed_bytes_max = 1'800'000'000;
  // The size of a journal file for each store of its log directory, up to four.
  std::size_t journal_file_bytes = std::size_t{64} << 20;
  // How long Engine::Close may take. Segments that RocksDB cannot ingest in that time are fsynced
  // and left for the next start. Without a limit all are ingested.
  std::optional<std::chrono::milliseconds> close_time_max{};
};

}  // namespace gneiss::engine
