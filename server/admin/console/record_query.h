// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/admin/console/record_scan.h"

// The parameters of GET /topics/T/records.
namespace gneiss::server::console {

struct StartPosition {
  static constexpr std::int64_t kLatestOffset = INT64_MAX;

  std::int64_t value = 0;
  bool is_timestamp = false;             // otherwise an offset
  std::optional<TimestampMs> reached{};  // as in ScanPartition
};

using RecordCursor = std::map<std::int32_t, StartPosition>;  // by partition

// "0:42@1767225600000,1:t1767225600000", where @ gives `reached`. A start at a timestamp remains
// only while its partition is unavailable.
std::string FormatCursor(const RecordCursor& cursor);
Result<RecordCursor> ParseRecordCursor(std::string_view text);

struct RecordQuery {
  RecordCursor cursor{};  // not empty; its partitions exist
  ScanOptions options{};
  bool uses_key_index = false;  // to skip what follows the last committed record of the key
  // The key's history on a topic with conditions. Writers decide by it, so any failure is an error.
  bool is_history = false;
  std::optional<std::vector<std::int64_t>> offsets{};  // of one partition, ascending: only these
};

// Leaves the key filter to the caller, because that takes schemas.
Result<RecordQuery> ParseRecordQuery(const HttpParameters& query, std::size_t partition_count);

}  // namespace gneiss::server::console
