// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/api/partition_log.h"
#include "protocol/base/result.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::engine {

inline constexpr std::string_view kKeyIndexDirectory = "key-index";  // beside metadata/

// How many bytes of log, after decompression, may still be read. The last batch may overdraw it.
struct ScanBudget {
  std::int64_t bytes = 0;
};

struct KeyedRecord {
  std::string_view key;
  bool is_tombstone = false;
  std::optional<Offset> expected{};  // of the key's newest record; kNoOffset: none, or a tombstone
};

struct KeyConflict {
  std::int32_t index = 0;  // in the batch
  Offset expected;
  Offset actual;
};

// The keys of one batch with what the index knows of them, for one PartitionLog::Append. If that
// refuses the batch for them, it says why here before it returns. Destroy it soon: it pins memory.
struct PreparedKeys {
  virtual ~PreparedKeys() = default;

  std::vector<KeyConflict> conflicts;  // with kInvalidRecord
  bool is_outdated = false;            // with kWouldBlock: prepare them again
};

struct HistoryRange {
  Offset from;
  Offset to;  // exclusive
  std::size_t limit = 0;
  bool is_backward = false;
};

struct HistoryPage {
  std::optional<Offset> next{};  // where the next page begins; nothing: this is the last one
  Offset newest = kNoOffset;     // of the last page: the key's newest record, on whichever page
};
using KeyedRecordVisitor = std::function<void(const records::RecordView&)>;

// A pending record of a delay topic.
struct Timer {
  TimestampMs time = 0;  // later than its header says if it was postponed
  Offset offset{};
  std::string key{};
  std::string value{};
  std::string header_bytes{};
  std::int32_t header_count = 0;
  bool was_compressed = false;  // by its producer
  std::uint8_t refusals = 0;    // how often it was postponed; saturates

  records::HeaderRange headers() const { return {AsBytes(header_bytes), header_count}; }
};

struct DueTimers {
  std::vector<Timer> timers{};          // by time, then offset
  std::optional<TimestampMs> oldest{};  // also of those that wait for a transaction
};

using TimerFilter = std::function<bool(const Timer&)>;

struct TimerCounts {
  std::int64_t pending = 0;
  std::int64_t postponed = 0;  // of those
};

// KeyIndex maps record keys to the offset of their newest committed record, in a RocksDB of its
// own. It is derived from the logs and lags them: a lookup scans what is not indexed yet. An index
// that is lost, damaged or no longer matches its log is rebuilt.
// For conditions and timers the leader also keeps the keys beyond the index in memory, as its tail.
// Threads: any. All calls block, unless they say otherwise.
class KeyIndex {
 public:
  virtual ~KeyIndex() = default;

  // Deletes the entries of all other partitions, and the directory if `logs` is empty.
  virtual Status Retain(std::span<const std::shared_ptr<PartitionLog>> logs) = 0;

  // Indexes the next part of `log`. True: call again, there is more.
  virtual Result<bool> Update(const PartitionLog& log) = 0;
  // Ends what Update has left running in the background. Call it before the logs close.
  virtual void CancelBulkLoad() = 0;

  // The last record with `key` that a read_committed consumer would get, tombstones included.
  // Errors: kResourceExhausted when the budget runs out; kOutOfRange when the log changed under the
  // lookup, which can be retried; those of PartitionLog::Read.
  virtual Result<std::optional<TimestampOffset>> Find(const PartitionLog& log, std::string_view key,
                                                      ScanBudget& budget) = 0;
  // The offsets of such records in `range`, in its direction. Without KeyUse::kHistory only the
  // newest record counts. Errors as for Find, and kWouldBlock while the range has a record of the
  // key between the last stable offset and the high watermark.
  virtual Result<std::vector<Offset>> History(const PartitionLog& log, std::string_view key,
                                              const HistoryRange& range, ScanBudget& budget) = 0;
  // Visits the key's committed records from `range.from` on, oldest first, until about `bytes_max`.
  // After an error the visits must be discarded. Errors as for Find, and kWouldBlock while an open
  // transaction has a record of the key below `range.to`. Records beyond that are visited too, so
  // that no transaction is seen in part. REQUIRES: the range is forward.
  virtual Result<HistoryPage> ReadHistory(const PartitionLog& log, std::string_view key,
                                          const HistoryRange& range, std::size_t bytes_max,
                                          ScanBudget& budget, const KeyedRecordVisitor& visit) = 0;

  // ---- For a leader. These fail with kWouldBlock while index and tail do not cover its log. ----

  // Whether they do, and the tail has room for a batch of this producer. Does not block.
  virtual bool HasRoom(const PartitionLog& log, ProducerId producer) const = 0;
  // `batch` has one element for each record. Also fails with kWouldBlock if one expects the absence
  // of a timer that is being delivered. With ReadTier::kMemory it fails in place of blocking.
  virtual Result<std::unique_ptr<PreparedKeys>> Prepare(const PartitionLog& log,
                                                        std::span<const KeyedRecord> batch,
                                                        ReadTier tier = ReadTier::kAll) = 0;

  // False if ReadDue would find nothing, or fail for lack of a tail. Does not block.
  virtual bool MayHaveDueTimers(const PartitionLog& log, TimestampMs now,
                                bool has_filter = false) const = 0;
  // Up to 1000 timers or 1 MiB, without those whose key has a newer record or one of an open
  // transaction. Those that `skips` selects are left out too, and are not read again until a call
  // without a filter. One call at a time for each log.
  virtual Result<DueTimers> ReadDue(const PartitionLog& log, TimestampMs now,
                                    const TimerFilter& skips = nullptr) = 0;
  // While the result lives, these timers count as being delivered: on their way to the target, or
  // without their tombstone. It may be destroyed under any mutex. Does not block.
  virtual std::shared_ptr<const void> MarkDelivering(const PartitionLog& log,
                                                     std::span<const std::string_view> keys) = 0;
  // The times and offsets of the next timers, due or not, as far as the log is indexed.
  virtual Result<std::vector<TimestampOffset>> ListTimers(const PartitionLog& log,
                                                          std::size_t limit) = 0;
  // Moves timers in this replica's index, unless they were replaced or cancelled.
  virtual Status Postpone(const PartitionLog& log, std::span<const Timer> timers,
                          const std::function<TimestampMs(const Timer&)>& new_time) = 0;
  // As far as the log is indexed.
  virtual Result<TimerCounts> CountTimers(const PartitionLog& log) = 0;
};

// In distinct keys, of 50 to 150 bytes each. The last batch may exceed them.
struct KeyTailLimits {
  std::int64_t partition = 131'072;
  std::int64_t shared = 4 * partition;
  // So many may be in any tail, up to twice the shared limit. Long transactions thus stall only
  // their own partitions.
  std::int64_t reserved = 1024;
  std::int64_t unindexed_offsets = 32'768;  // below the last stable offset
  std::int64_t bulk_offsets = 131'072;      // an index that lacks more is loaded in bulk
};

// How far the key index is known to cover the log. Nothing for a log without conditions. Does not
// block.
std::optional<Offset> IndexedEndOf(const PartitionLog& log);
// Whether writers would have to wait for the index if this replica became the leader.
bool IsKeyIndexBehind(const PartitionLog& log);

// Touches nothing before the first Retain or Update.
std::unique_ptr<KeyIndex> MakeKeyIndex(std::filesystem::path directory, KeyTailLimits limits = {});

}  // namespace gneiss::engine
