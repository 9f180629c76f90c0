// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <set>
#include <shared_mutex>
#include <string>

#include "engine/api/key_index.h"
#include "engine/key_index/bulk_load.h"
#include "engine/key_index/key_store.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/state/key_tail.h"
#include "protocol/base/clock.h"

namespace gneiss::engine {

// Lock order: turn_mutex_, write_mutex_, store_mutex_, then mutex_ or that of a log or tail.
class RocksKeyIndex final : public KeyIndex {
 public:
  RocksKeyIndex(std::filesystem::path directory, KeyTailLimits limits)
      : directory_(std::move(directory)), budget_(std::make_shared<TailBudget>(limits)) {}

  Status Retain(std::span<const std::shared_ptr<PartitionLog>> logs) override;
  Result<bool> Update(const PartitionLog& log) override;
  void CancelBulkLoad() override;

  // key_lookups.cc
  Result<std::optional<TimestampOffset>> Find(const PartitionLog& log, std::string_view key,
                                              ScanBudget& budget) override;
  Result<std::vector<Offset>> History(const PartitionLog& log, std::string_view key,
                                      const HistoryRange& range, ScanBudget& budget) override;
  Result<HistoryPage> ReadHistory(const PartitionLog& log, std::string_view key,
                                  const HistoryRange& range, std::size_t bytes_max,
                                  ScanBudget& budget, const KeyedRecordVisitor& visit) override;

  // key_conditions.cc
  bool HasRoom(const PartitionLog& log, ProducerId producer) const override;
  Result<std::unique_ptr<PreparedKeys>> Prepare(const PartitionLog& log,
                                                std::span<const KeyedRecord> batch,
                                                ReadTier tier) override;

  // key_timers.cc
  bool MayHaveDueTimers(const PartitionLog& log, TimestampMs now, bool has_filter) const override;
  Result<DueTimers> ReadDue(const PartitionLog& log, TimestampMs now,
                            const TimerFilter& skips) override;
  std::shared_ptr<const void> MarkDelivering(const PartitionLog& log,
                                             std::span<const std::string_view> keys) override;
  Result<std::vector<TimestampOffset>> ListTimers(const PartitionLog& log,
                                                  std::size_t limit) override;
  Status Postpone(const PartitionLog& log, std::span<const Timer> timers,
                  const std::function<TimestampMs(const Timer&)>& new_time) override;
  Result<TimerCounts> CountTimers(const PartitionLog& log) override;

 private:
  using Checkpoint = format::KeyIndexCheckpoint;
  using StoreReader = std::function<Status(const KeyStore&)>;
  // What the writer remembers of an open log.
  struct Progress {
    std::weak_ptr<const RocksPartitionLog> log{};
    std::shared_ptr<KeyTail> loading{};
    std::uint64_t generation = 0;  // of `loading`
    Offset loaded_to{0};
    TimePoint next_bulk_load{};  // after one has failed
  };

  static const RocksPartitionLog& Rocks(const PartitionLog& log) {
    return dynamic_cast<const RocksPartitionLog&>(log);
  }
  static std::string PartitionOf(const PartitionLog& log) {
    return format::KeyIndexPartition(log.topic_id(), log.topic_partition().partition);
  }
  static std::unexpected<Error> NotCovered() {
    return Fail(Errc::kWouldBlock, "the key index does not cover the log yet");
  }
  static Result<std::shared_ptr<KeyTail>> TailOf(const PartitionLog& log);
  static bool CheckpointMatches(const Checkpoint& checkpoint, const PartitionLog& log,
                                const LogOffsets& offsets);
  static Result<std::optional<TimestampOffset>> ScanForKey(const PartitionLog& log,
                                                           std::string_view key, Offset from,
                                                           Offset to, ScanBudget& budget);

  // Whether the log may have a record of the key from `from` on. Asks the tail, if there is one.
  static bool MayHaveKey(const PartitionLog& log, std::string_view key, Offset from);
  // The key's records from the last stable offset of `offsets` on, as ScanUnstable with `to`.
  static Result<std::vector<Offset>> UnstableHistory(const PartitionLog& log, std::string_view key,
                                                     const LogOffsets& offsets, Offset to,
                                                     ScanBudget& budget);
  // History, for those below the last stable offset.
  Result<std::vector<Offset>> StableHistory(const PartitionLog& log, std::string_view key,
                                            const HistoryRange& range, ScanBudget& budget);

  // True: the log waits for a bulk load, its own or another's.
  bool LoadInBulk(BulkLoad::Source source) REQUIRES(write_mutex_);
  // Ingests its files if it has ended, or does within `wait`.
  Status FinishBulkLoad(std::chrono::milliseconds wait) REQUIRES(write_mutex_);
  // True once for a log that was opened with fewer records than it had.
  bool NoteOpened(const RocksPartitionLog& log) REQUIRES(write_mutex_);
  // Trims the tail, or reads the next part of a new one. True: there is more.
  Result<bool> UpdateTail(const RocksPartitionLog& log, const RocksPartitionLog::KeyView& view,
                          const Checkpoint& checkpoint, bool is_caught_up) REQUIRES(write_mutex_);
  Status VerifyConflicts(const PartitionLog& log, std::span<const KeyedRecord> batch,
                         const TailAppend& append, ReadTier tier);
  // Visits the timers in [from, to) that the tail has not replaced, while `visit` returns true.
  using TimerVisitor = std::function<bool(Timer, bool is_in_transaction)>;
  Status ScanTimers(const PartitionLog& log, const std::shared_ptr<KeyTail>& tail,
                    TimerCursor::Position from, TimerCursor::Position to,
                    const TimerVisitor& visit);

  // kWouldBlock while the store is unusable, which it is after `read` has failed with
  // ReadTier::kAll.
  Status ReadStore(const StoreReader& read, ReadTier tier = ReadTier::kAll) EXCLUDES(mutex_);
  // Likewise, and unless the store has all that the pinned tail lacks.
  Status ReadBelowTail(const PartitionLog& log, const KeyTail::Pin& pin, const StoreReader& read,
                       ReadTier tier = ReadTier::kAll);
  void MarkStale(const PartitionLog& log) EXCLUDES(mutex_);
  bool TakeStale(const std::string& partition) EXCLUDES(mutex_);
  Status NoteFailure(Status status) EXCLUDES(mutex_);
  std::optional<Error> failure() EXCLUDES(mutex_);
  std::shared_ptr<KeyStore> ReplaceStore(std::shared_ptr<KeyStore> store) REQUIRES(write_mutex_);
  Status OpenStore() REQUIRES(write_mutex_);
  Status Destroy() REQUIRES(write_mutex_);

  const std::filesystem::path directory_;
  const std::shared_ptr<TailBudget> budget_;

  // Held while waiting for write_mutex_, which a rebuild would otherwise take again and again.
  Mutex turn_mutex_;
  Mutex write_mutex_;
  std::map<std::string, Progress> progress_ GUARDED_BY(write_mutex_);
  std::unique_ptr<BulkLoad> bulk_load_ GUARDED_BY(write_mutex_);
  std::shared_mutex store_mutex_;
  std::shared_ptr<KeyStore> store_;  // replaced under both of these mutexes, used under either

  Mutex mutex_;
  std::optional<Error> failure_ GUARDED_BY(mutex_);
  std::set<std::string> stale_ GUARDED_BY(mutex_);  // partitions to rebuild
};

}  // namespace gneiss::engine
