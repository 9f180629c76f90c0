// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "engine/state/producer_state.h"
#include "engine/state/stored_producers.h"

namespace gneiss::engine {

// ProducerCache is a ProducerState of bounded size (docs/decisions/0047). Producers that it has
// evicted are cold: Fetch has to precede any use of one. A producer with an open transaction or an
// unwritten batch is never cold. Threads: one at a time.
class ProducerCache : public ProducerState {
 public:
  // For tests: the capacity of all caches; 0 for the usual one. Returns the previous value.
  static std::size_t FixCapacity(std::size_t capacity) noexcept;

  // Like Restore, but leaves the producer cold if there is no room.
  void Offer(ProducerId id, Entry entry);

  bool MayBeCold(ProducerId id) const { return id <= cold_id_max_ && !entries_.contains(id); }
  // REQUIRES: MayBeCold(id).
  Status Fetch(ProducerId id, const StoredProducers& stored);

  // The batches below `written` are in the store, and those up to `taken` are on their way. Evicts.
  void NoteWritten(Offset written, Offset taken);

  // These return the expired producers, to be erased with the batch that ends at `taken`. Expire
  // covers those in memory and starts a sweep of the cold ones; Sweep does a small part of that.
  std::vector<ProducerId> Expire(TimestampMs deadline, Offset taken);
  std::vector<ProducerId> Sweep(TimestampMs deadline, Offset taken, const StoredProducers& stored);
  bool is_sweeping() const { return sweep_from_.has_value(); }
  std::optional<ProducerId> sweep_from() const { return sweep_from_; }
  static constexpr std::size_t kSweptPerBatch = 64;

  bool has_cold() const { return cold_id_max_ >= ProducerId(0); }
  ProducerId cold_id_max() const { return cold_id_max_; }
  std::size_t count() const { return entries_.size() + cold_count_; }

 private:
  // Capacity that is borrowed from the budget of the process.
  class Loan {
   public:
    Loan() = default;
    Loan(Loan&& other) noexcept : size_(std::exchange(other.size_, 0)) {}
    Loan& operator=(Loan&& other) noexcept {
      std::swap(size_, other.size_);
      return *this;
    }
    ~Loan() { Shrink(size_); }
    bool Grow(std::size_t total_max);
    void Shrink(std::size_t by);
    std::size_t size() const { return size_; }

   private:
    std::size_t size_ = 0;
  };

  std::size_t Capacity() const;
  bool MakeRoomFor(std::size_t size);
  void Evict();
  void NoteCold(ProducerId id, const Entry& entry);
  bool IsBeingErased(ProducerId id) const;

  Loan loan_;
  Offset written_{0};
  Offset next_eviction_{0};  // when all is written that the previous one had to leave
  std::size_t room_for_transactions_ = 0;
  std::map<ProducerId, Offset> erased_;  // the store has an outdated state until that is written
  ProducerId cold_id_max_{-1};
  std::size_t cold_count_ = 0;
  TimestampMs cold_update_min_ = INT64_MAX;
  std::optional<ProducerId> sweep_from_;
};

}  // namespace gneiss::engine
