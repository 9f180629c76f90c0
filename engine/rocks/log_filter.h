// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/compaction_filter.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// BatchCleaner decides over single batches while log compaction rewrites files.
// Threads: any, several at a time.
class BatchCleaner {
 public:
  enum class Verdict { kKeep, kRemove, kRewrite };

  virtual ~BatchCleaner() = default;

  // With kRewrite, `rewritten` is the batch in its new form, with the same last offset: the key
  // stays. What cannot be judged is kept.
  virtual Verdict Judge(std::span<const std::byte> batch, std::string* rewritten) const = 0;
};

// FilterRules is what compactions of one partition's family go by. Until somebody says otherwise
// they keep everything. Threads: any.
class FilterRules {
 public:
  // Batches that lie wholly below `log_start` may go from now on. Falls by BeginAnew alone.
  // REQUIRES: the WAL that holds this log start is fsynced, or a power cut would bring back an
  // older log start and leave a hole behind it.
  void DropBelow(Offset log_start);
  // The log begins anew, and may do so further down. REQUIRES: no flush or compaction of before is
  // under way when batches come.
  void BeginAnew(Offset log_start) { drop_below_ = log_start; }
  Offset drop_below() const { return drop_below_.load(std::memory_order_relaxed); }

  // Compactions that begin from now on ask `cleaner`; null ends that.
  void SetCleaner(std::shared_ptr<const BatchCleaner> cleaner) EXCLUDES(mutex_);
  std::shared_ptr<const BatchCleaner> cleaner() const EXCLUDES(mutex_);

  // While log compaction is paused nobody sets a cleaner: the family is being copied, and what is
  // in the copy has to go with what is known about it. Looked at by whoever holds the FamilyClaim.
  void PauseCleaning(bool paused) { cleaning_paused_ = paused; }
  bool cleaning_paused() const { return cleaning_paused_ || is_cleaning_held(); }
  // The same for a backup, which may overlap a move.
  class CleaningHold {
   public:
    explicit CleaningHold(FilterRules& rules) : rules_(rules) { ++rules_.cleaning_holds_; }
    ~CleaningHold() { --rules_.cleaning_holds_; }
    CleaningHold(const CleaningHold&) = delete;
    CleaningHold& operator=(const CleaningHold&) = delete;

   private:
    FilterRules& rules_;
  };
  bool is_cleaning_held() const { return cleaning_holds_ > 0; }

 private:
  std::atomic<Offset> drop_below_{Offset(0)};
  std::atomic<bool> cleaning_paused_ = false;
  std::atomic<int> cleaning_holds_ = 0;
  mutable Mutex mutex_;
  std::shared_ptr<const BatchCleaner> cleaner_ GUARDED_BY(mutex_);
};

// LogFilterFactory makes the compaction filters of all partition families of one store. A family
// without rules, as in RocksDB's own tools, loses nothing. Threads: any.
class LogFilterFactory final : public rocksdb::CompactionFilterFactory {
 public:
  // ON DISK, in OPTIONS files: never rename.
  static constexpr char kName[] = "gneiss.LogFilter";

  const char* Name() const override { return kName; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override EXCLUDES(mutex_);
  // Flushes as well: what is below the log start by then need not become a file first. Cleaners
  // are not asked there.
  bool ShouldFilterTableFileCreation(rocksdb::TableFileCreationReason reason) const override {
    return reason == rocksdb::TableFileCreationReason::kCompaction ||
           reason == rocksdb::TableFileCreationReason::kFlush;
  }

  // Takes effect for compactions that begin afterwards. Null: no rules any more.
  void SetRules(std::uint32_t family_id, std::shared_ptr<const FilterRules> rules) EXCLUDES(mutex_);

 private:
  Mutex mutex_;
  std::map<std::uint32_t, std::shared_ptr<const FilterRules>> rules_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::engine
