// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "engine/api/key_index.h"
#include "engine/base/key_hash.h"
#include "engine/state/timer_cursor.h"
#include "protocol/base/mutex.h"
#include "protocol/records/control_record.h"

namespace gneiss::engine {

// The newest record of a key that some part of the log has.
struct KeyVersion {
  Offset offset = kNoOffset;
  bool is_tombstone = false;

  Offset actual() const { return is_tombstone ? kNoOffset : offset; }
  bool Matches(Offset expected) const { return expected == actual() || expected == offset; }
};

struct TailRecord {
  KeyHash hash;
  std::int32_t offset_delta = 0;
  bool is_tombstone = false;
  std::optional<Offset> expected{};
  KeyVersion indexed{};  // with `expected`: from the index, or from the tail before the append
};

// What the tails of one broker share.
struct TailBudget {
  KeyTailLimits limits;
  std::atomic<std::int64_t> keys = 0;
};

// KeyTail holds the keys of a leader's records from where the key index ends, including those that
// are not written yet. Threads: any. Its mutex is taken after that of the log.
class KeyTail {
 public:
  // Keeps all that an index which is read from now on may lack.
  class Pin {
   public:
    explicit Pin(std::shared_ptr<KeyTail> tail);
    ~Pin();
    Pin(const Pin&) = delete;
    Pin& operator=(const Pin&) = delete;

    KeyTail& tail() const { return *tail_; }

   private:
    const std::shared_ptr<KeyTail> tail_;
    Offset from_;
  };

  struct Key {
    KeyVersion committed{};  // or outside of a transaction
    std::int32_t open_transactions = 0;
    bool is_being_delivered = false;  // set only by Find
  };

  KeyTail(std::shared_ptr<TailBudget> budget, std::uint64_t build_id)
      : budget_(std::move(budget)), build_id_(build_id) {}
  ~KeyTail() { budget_->keys -= size_; }
  KeyTail(const KeyTail&) = delete;
  KeyTail& operator=(const KeyTail&) = delete;

  KeyHash Hash(std::string_view key) const { return hasher_(key); }
  std::uint64_t build_id() const { return build_id_; }  // of the index that it continues
  std::int64_t size() const { return size_; }
  TimerCursor& timer_cursor() { return timer_cursor_; }

  bool HasRoom(ProducerId producer, Offset last_stable) const EXCLUDES(mutex_);
  Key Find(const KeyHash& hash) const EXCLUDES(mutex_);
  // False if the log has no record of the key from `from` on, other than aborted ones.
  bool MayHave(const KeyHash& hash, Offset from) const EXCLUDES(mutex_);
  // As KeyIndex::MarkDelivering. Replaces the earlier mark.
  std::shared_ptr<const void> MarkDelivering(std::span<const std::string_view> keys)
      EXCLUDES(mutex_);
  // `header` has the base offset that the batch would get.
  std::vector<KeyConflict> Check(const records::BatchHeader& header,
                                 std::span<const TailRecord> batch, Offset log_start) const
      EXCLUDES(mutex_);

  // These two follow the order of the log.
  void Add(const records::BatchHeader& header, std::span<const TailRecord> batch) EXCLUDES(mutex_);
  void EndTransaction(ProducerId producer, records::ControlType outcome) EXCLUDES(mutex_);
  void Trim(Offset indexed_end) EXCLUDES(mutex_);

 private:
  struct FirstWord {
    std::size_t operator()(const KeyHash& hash) const { return hash.first; }
  };
  template <class Value>
  using ByKey = boost::unordered_flat_map<KeyHash, Value, FirstWord>;
  using KeySet = boost::unordered_flat_set<KeyHash, FirstWord>;

  // The offset of the key's record in another open transaction than the batch's, or kNoOffset.
  Offset FindInOtherTransaction(const KeyHash& hash, const records::BatchHeader& header) const
      REQUIRES(mutex_);
  void Recount() REQUIRES(mutex_);

  const std::shared_ptr<TailBudget> budget_;
  const std::uint64_t build_id_;
  const KeyHasher hasher_;
  TimerCursor timer_cursor_;
  std::atomic<std::int64_t> size_ = 0;  // set under mutex_

  mutable Mutex mutex_;
  ByKey<Key> keys_ GUARDED_BY(mutex_);
  std::map<ProducerId, ByKey<KeyVersion>> transactions_ GUARDED_BY(mutex_);  // open ones
  std::weak_ptr<const KeySet> delivering_ GUARDED_BY(mutex_);
  std::multiset<Offset> pins_ GUARDED_BY(mutex_);
  Offset indexed_end_ GUARDED_BY(mutex_){0};
  Offset trimmed_to_ GUARDED_BY(mutex_){0};
};

// What every PreparedKeys is.
struct TailAppend final : PreparedKeys {
  explicit TailAppend(std::shared_ptr<KeyTail> tail) : pin(std::move(tail)) {}

  KeyTail::Pin pin;
  std::vector<TailRecord> records;
};

}  // namespace gneiss::engine
