// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "gneiss/status.h"

namespace gneiss::embed {

struct Header {
  std::string key{};
  std::optional<std::string> value{};
};

struct Record {
  std::optional<std::string> key{};
  std::optional<std::string> value{};  // none: a tombstone
  std::vector<Header> headers{};
  std::int64_t timestamp_ms = -1;  // -1: Append uses the current time
  std::int64_t offset = -1;        // set by Read
};

struct ReadResult {
  std::vector<Record> records{};
  std::int64_t next_offset = 0;  // where to continue; it may advance without records
};

struct OffsetRange {
  std::int64_t start = 0;  // the log start offset
  std::int64_t end = 0;    // the last stable offset (exclusive)
};

// Log is one partition of a topic. It may outlive its Database, and then returns kClosed.
// Threads: any.
class Log {
 public:
  virtual ~Log() = default;

  // Appends all records, as one batch of at most max.message.bytes, or none. When it returns they
  // are fsynced, unless flush.messages or flush.ms is set.
  virtual Status Append(const std::vector<Record>& records,
                        std::int64_t* first_offset = nullptr) = 0;

  // The records from `offset` on, of as many stored batches as fit into `max_bytes`, and of at
  // least one. It sees what a read_committed consumer sees, and does not wait for new records.
  virtual Status Read(std::int64_t offset, std::size_t max_bytes, ReadResult* result) const = 0;

  virtual Status GetOffsets(OffsetRange* offsets) const = 0;
};

}  // namespace gneiss::embed
