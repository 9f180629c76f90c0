// SPDX-License-Identifier: Apache-2.0
#include "engine/state/producer_cache.h"

#include <glog/logging.h>

#include <algorithm>
#include <atomic>

#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

// An entry takes 150 to 300 bytes.
constexpr std::size_t kCachedProducersMin = 32;
// A cache grows this far just because it is full, and further only when cold producers return.
constexpr std::size_t kFreeLoanMax = 1024, kFreeLoansMax = 65'536;
constexpr std::size_t kMemoryPerLoanedEntry = 4096;

std::atomic<std::size_t> loaned_entries = 0;
std::atomic<std::size_t> fixed_cache_capacity = 0;

std::size_t LoansMax() { return ProcessMemory::Own().limit() / kMemoryPerLoanedEntry; }

}  // namespace

bool ProducerCache::Loan::Grow(std::size_t total_max) {
  if (loaned_entries >= total_max) return false;
  ++loaned_entries;
  ++size_;
  return true;
}

void ProducerCache::Loan::Shrink(std::size_t by) {
  loaned_entries -= by;
  size_ -= by;
}

std::size_t ProducerCache::FixCapacity(std::size_t capacity) noexcept {
  return fixed_cache_capacity.exchange(capacity);
}

std::size_t ProducerCache::Capacity() const {
  const std::size_t fixed = fixed_cache_capacity;
  return fixed != 0 ? fixed : kCachedProducersMin + loan_.size();
}

bool ProducerCache::MakeRoomFor(std::size_t size) {
  while (size > Capacity() + room_for_transactions_) {
    if (loan_.size() >= kFreeLoanMax || !loan_.Grow(std::min(kFreeLoansMax, LoansMax() / 2)))
      return false;
  }
  return true;
}

void ProducerCache::Offer(ProducerId id, Entry entry) {
  if (entry.txn_first_offset != kNoOffset || MakeRoomFor(entries_.size() + 1)) {
    Restore(id, std::move(entry));
  } else {
    NoteCold(id, entry);
  }
}

void ProducerCache::NoteCold(ProducerId id, const Entry& entry) {
  cold_id_max_ = std::max(cold_id_max_, id);
  cold_update_min_ = std::min(cold_update_min_, entry.last_update);
  ++cold_count_;
}

bool ProducerCache::IsBeingErased(ProducerId id) const {
  const auto erased = erased_.find(id);
  return erased != erased_.end() && erased->second > written_;
}

Status ProducerCache::Fetch(ProducerId id, const StoredProducers& stored) {
  if (IsBeingErased(id)) return {};
  GNEISS_ASSIGN_OR_RETURN(auto entry, stored.Find(id));
  if (!entry) return {};
  constexpr std::size_t kLoanMax = 32'768;  // eviction and snapshots pass over all entries
  if (loan_.size() < kLoanMax) loan_.Grow(LoansMax());
  if (cold_count_ > 0) --cold_count_;
  Restore(id, std::move(*entry));
  return {};
}

void ProducerCache::NoteWritten(Offset written, Offset taken) {
  written_ = written;
  if (written < next_eviction_) return;
  next_eviction_ = taken;
  std::erase_if(erased_, [&](const auto& erased) { return erased.second <= written; });
  if (!MakeRoomFor(entries_.size())) Evict();
}

// A quarter at a time, the least recently written first.
void ProducerCache::Evict() {
  std::vector<std::pair<Offset, ProducerId>> evictable;
  std::size_t in_transaction = 0;
  for (const auto& [id, entry] : entries_) {
    if (entry.txn_first_offset != kNoOffset) {
      ++in_transaction;
    } else if (entry.changed_until <= written_) {
      evictable.emplace_back(entry.changed_until, id);
    }
  }
  room_for_transactions_ = in_transaction + in_transaction / 4;
  const std::size_t kept = std::min(evictable.size(), Capacity() * 3 / 4);
  const auto end = evictable.end() - static_cast<std::ptrdiff_t>(kept);
  std::ranges::nth_element(evictable, end);
  for (auto it = evictable.begin(); it != end; ++it)
    NoteCold(it->second, entries_.extract(it->second).mapped());
  if (entries_.bucket_count() > 4 * (entries_.size() + Capacity())) entries_.rehash(0);
}

std::vector<ProducerId> ProducerCache::Expire(TimestampMs deadline, Offset taken) {
  std::vector<ProducerId> expired = ForgetIdleSince(deadline);
  for (const ProducerId id : expired) erased_[id] = taken;
  loan_.Shrink(loan_.size() / 8);  // it grows again if it is needed
  if (!sweep_from_ && cold_update_min_ <= deadline) {
    sweep_from_ = ProducerId(0);
    cold_update_min_ = INT64_MAX;
  }
  return expired;
}

std::vector<ProducerId> ProducerCache::Sweep(TimestampMs deadline, Offset taken,
                                             const StoredProducers& stored) {
  std::vector<ProducerId> expired;
  const auto page = stored.Read(*sweep_from_, kSweptPerBatch);
  if (!page) {
    LOG(WARNING) << "producer expiration postponed error=" << page.error().detail;
    sweep_from_.reset();
    cold_update_min_ = deadline;
    return expired;
  }
  sweep_from_ = page->next;
  for (const auto& [id, entry] : page->producers) {
    if (!MayBeCold(id) || IsBeingErased(id)) continue;
    if (IsIdleSince(entry, deadline)) {
      expired.push_back(id);
      erased_[id] = taken;
    } else {
      cold_update_min_ = std::min(cold_update_min_, entry.last_update);
    }
  }
  cold_count_ -= std::min(cold_count_, expired.size());
  return expired;
}

}  // namespace gneiss::engine
