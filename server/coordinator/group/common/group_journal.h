// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/coordinator/group/protocol/group_api.h"
#include "server/coordinator/group/records/group_records.h"
#include "server/coordinator/runtime/alarm.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {

// A record's length, attributes, deltas and count of headers, and the lengths of key and value.
inline constexpr std::size_t kRecordFrameBytesMax = 24;

struct JournalOptions {
  std::optional<CommitTransaction> transaction = std::nullopt;
  bool sync = false;  // waits for an fsync
};

// GroupJournal appends the records of one shard to its partition of __consumer_offsets: in the
// order in which they were queued, each entry as one batch, so whole or not at all.
//
// Queueing and appending are two steps so that a shard can queue under its mutex, which fixes the
// order, and append without it: an append may answer before it returns.
// Threads: any.
class GroupJournal {
 public:
  // Runs once, when the entry is durable or refused, on the committer's thread or within Drain or
  // GiveUpLate. Gets the offset of its first record.
  using Done = std::move_only_function<void(Result<Offset>)>;
  using FindPartition = std::function<PartitionPtr()>;  // null: this broker does not lead it

  // `timeout`: how long an entry waits for other replicas.
  GroupJournal(FindPartition find_partition, Clock& clock, std::chrono::milliseconds timeout)
      : find_partition_(std::move(find_partition)), clock_(clock), timeout_(timeout) {}

  // `alarm` has GiveUpLate() called. Before everything else.
  void set_alarm(std::unique_ptr<Alarm> alarm) { alarm_ = std::move(alarm); }

  // Without records `done` runs when what was queued before has been handed on. `transaction`: the
  // records are part of it.
  void Enqueue(std::vector<CoordinatorRecord> records, Done done,
               const JournalOptions& options = {});

  // What the records of one entry may measure together, each with its frame: the topic's
  // max.message.bytes without a batch's header.
  std::size_t batch_bytes_max() const;
  // What one record may measure, by its own size().
  std::size_t record_bytes_max() const { return batch_bytes_max() - kRecordFrameBytesMax; }

  // Appends what is queued. If another thread is at it already, that one takes ours along.
  void Drain() EXCLUDES(mutex_);

  // Refuses what has waited for other replicas for too long. It may be in the log all the same.
  void GiveUpLate() EXCLUDES(mutex_);

 private:
  struct Entry {
    std::vector<CoordinatorRecord> records;
    Done done;
    JournalOptions options;
  };

  // An entry that is written here, and perhaps not on the other replicas.
  class Wait;

  void Append(Entry entry) EXCLUDES(mutex_);
  Done MayBeGivenUp(Done done) EXCLUDES(mutex_);

  const FindPartition find_partition_;
  Clock& clock_;
  const std::chrono::milliseconds timeout_;
  std::unique_ptr<Alarm> alarm_;
  Mutex mutex_;
  std::deque<Entry> queue_ GUARDED_BY(mutex_);
  std::deque<std::shared_ptr<Wait>> waits_ GUARDED_BY(mutex_);  // the earliest first
  bool alarm_is_set_ GUARDED_BY(mutex_) = false;
  bool draining_ GUARDED_BY(mutex_) = false;
};

// The records in order, as few entries as may hold them; one without records if there are none.
std::deque<std::vector<CoordinatorRecord>> CutIntoBatches(std::vector<CoordinatorRecord> records,
                                                          std::size_t batch_bytes_max);

bool FitsOneBatch(const std::vector<CoordinatorRecord>& records, std::size_t batch_bytes_max);

// What a client is told when its offsets could not be written.
ErrorCode OffsetWriteError(Errc code);

}  // namespace gneiss::server
