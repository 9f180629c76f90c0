// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <boost/json/array.hpp>

#include "protocol/base/clock.h"
#include "protocol/base/shared_bytes.h"
#include "server/admin/console/record_filter.h"
#include "server/net/client/calls/fetch.h"

// One bounded step of reading or searching partitions, in either direction.
namespace gneiss::server::console {

enum class Isolation : std::int8_t { kUncommitted = 0, kCommitted = 1 };  // as on the wire

struct ScanOptions {
  bool is_backward = false;
  Isolation isolation = Isolation::kUncommitted;
  std::size_t limit = 50;
  RecordFilter filter{};
  RenderOptions render{};
  RecordDecoder decoder{};  // may be empty
};

struct ScanPartition {
  std::int32_t index = 0;
  std::int64_t log_start_offset = -1;
  std::int64_t last_stable_offset = -1;
  std::int64_t high_watermark = -1;
  std::int64_t position = -1;  // the next offset to read; going backward, one above it
  std::optional<std::string> error{};
  // If set, only these offsets are read. They lie ahead of the position, in the scan's direction.
  std::optional<std::vector<std::int64_t>> listed{};
  bool has_unlisted = false;  // more may follow the last of them
  // How far in time the partition was scanned: the timestamp of the next match, if that was found.
  std::optional<TimestampMs> reached{};

  std::int64_t EndFor(Isolation isolation) const {
    return isolation == Isolation::kCommitted ? last_stable_offset : high_watermark;
  }
  // Offsets left to read; 0 with an error.
  std::int64_t Remaining(const ScanOptions& options) const;
};

using client::FetchedBatches;  // without bytes: nothing for now, as when the caller is throttled
inline constexpr std::int32_t kScanFetchBytes = 256 << 10;
using FetchBatches =
    std::function<Result<FetchedBatches>(std::int32_t partition, std::int64_t offset, Isolation)>;

// After this time a scan returns a partial page.
inline constexpr std::chrono::milliseconds kScanTimeMax{500};

struct ScanResult {
  boost::json::array records{};
  std::int64_t scanned = 0;
};

// Merges the partitions by timestamp: a match is returned only when all others were scanned that
// far. Advances their positions, so that the next scan neither repeats nor skips a match.
ScanResult ScanRecords(std::span<ScanPartition> partitions, const ScanOptions& options,
                       const FetchBatches& fetch, const Clock& clock);

}  // namespace gneiss::server::console
