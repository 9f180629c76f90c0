// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gneiss::server {

// ON DISK: never renumber. kAcquired is not stored.
enum class DeliveryState : std::int8_t {
  kAvailable = 0,
  kAcquired = 1,
  kAcknowledged = 2,
  kArchiving = 3,
  kArchived = 4,
};

struct InFlightState {
  // Acquired or tentative: the lock's owner. One object per acquisition.
  std::shared_ptr<const std::string> member = nullptr;
  // Acquired or tentative: when the lock expires. Available and delayed: when the back-off ends.
  std::chrono::steady_clock::time_point deadline = {};
  std::int64_t acquired_together = 0;  // the size of the range of the last delivery
  std::int16_t delivery_count = 0;
  DeliveryState state = DeliveryState::kAvailable;
  bool delayed = false;
  bool tentative = false;      // set by an acknowledgement that a failed write would roll back
  bool dirty = false;          // belongs in the next state write
  bool writing = false;        // is part of the state write in progress
  bool rejected = false;       // Archiving: by a member, not by the delivery limit
  bool dead_lettered = false;  // Archiving: TakeDeadLetters has returned it

  bool operator==(const InFlightState&) const = default;

  bool IsTerminal() const {
    return state == DeliveryState::kAcknowledged || state == DeliveryState::kArchived;
  }
  bool IsFinished() const { return IsTerminal() && !tentative; }
  bool IsAvailable() const { return state == DeliveryState::kAvailable && !tentative; }
  bool IsAcquirable() const { return IsAvailable() && !delayed; }
  bool HasDeadline() const { return state == DeliveryState::kAcquired || delayed; }
  bool IsOwnedBy(std::string_view id) const { return member != nullptr && *member == id; }
};

// Consecutive offsets, both ends included, in the same state.
struct InFlightRange : InFlightState {
  std::int64_t first = 0;
  std::int64_t last = 0;

  std::int64_t size() const { return last - first + 1; }
};

// InFlightRecords holds the state of each offset in [start, end) as ranges without holes. Its cost
// follows the number of ranges, about two per member, and not the number of records.
// Spans are valid until the next call of ExtendTo, Isolate or Compact. Threads: its owner's.
class InFlightRecords {
 public:
  explicit InFlightRecords(std::int64_t start) : start_(start) {}

  std::int64_t start_offset() const { return start_; }
  std::int64_t end_offset() const { return ranges_.empty() ? start_ : ranges_.back().last + 1; }
  std::span<InFlightRange> ranges() { return ranges_; }
  std::span<const InFlightRange> ranges() const { return ranges_; }

  // Adds the missing offsets up to `last` as Available and never delivered.
  void ExtendTo(std::int64_t last);
  // The ranges that intersect [first, last].
  std::span<const InFlightRange> Overlapping(std::int64_t first, std::int64_t last) const;
  // The same, after splitting those that reach beyond it.
  std::span<InFlightRange> Isolate(std::int64_t first, std::int64_t last);
  // Moves the start offset past finished records and merges equal neighbours. Finished records are
  // all equal once they are stored.
  void Compact();

 private:
  std::size_t SplitAt(std::int64_t offset);

  std::int64_t start_;
  std::vector<InFlightRange> ranges_;
};

}  // namespace gneiss::server
