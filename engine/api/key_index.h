// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "engine/api/partition_log.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

inline constexpr std::string_view kKeyIndexDirectory = "key-index";  // beside metadata/

// How many bytes of log, after decompression, may still be read. The last batch may overdraw it.
struct ScanBudget {
  std::int64_t bytes = 0;
};

// KeyIndex maps record keys to the offset of their newest committed record, in a RocksDB of its
// own. It is derived from the logs and lags them: a lookup scans what is not indexed yet. An index
// that is lost, damaged or no longer matches its log is rebuilt.
// Threads: Find any; Retain and Update one at a time. All calls block.
class KeyIndex {
 public:
  virtual ~KeyIndex() = default;

  // Deletes the entries of all other partitions, and the directory if `logs` is empty.
  virtual Status Retain(std::span<const std::shared_ptr<PartitionLog>> logs) = 0;

  // Indexes the next part of `log`. True: call again, there is more.
  virtual Result<bool> Update(const PartitionLog& log) = 0;

  // The last record with `key` that a read_committed consumer would get, tombstones included.
  // Errors: kResourceExhausted when the budget runs out; kOutOfRange when the log changed under the
  // lookup, which can be retried; those of PartitionLog::Read.
  virtual Result<std::optional<TimestampOffset>> Find(const PartitionLog& log, std::string_view key,
                                                      ScanBudget& budget) = 0;
};

// Touches nothing before the first Retain or Update.
std::unique_ptr<KeyIndex> MakeKeyIndex(std::filesystem::path directory);

}  // namespace gneiss::engine
