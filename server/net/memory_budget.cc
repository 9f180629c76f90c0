// SPDX-License-Identifier: Apache-2.0
#include "server/net/memory_budget.h"

#include <algorithm>

namespace gneiss::server {
namespace {

// So much is given however short the process is: it has to go on serving.
constexpr std::size_t kBytesLeast = std::size_t{2} << 20;
// A request with a few bytes for each of thousands of partitions takes so many times its frame.
constexpr std::size_t kHeadroomPerByte = 8;

}  // namespace

bool MemoryBudget::TryReserve(std::size_t bytes) {
  const std::size_t limit =
      std::min(limit_, std::max(kBytesLeast, process_.Headroom() / kHeadroomPerByte));
  std::size_t used = used_.load(std::memory_order_relaxed);
  do {
    if (bytes > limit || used > limit - bytes) return false;
  } while (!used_.compare_exchange_weak(used, used + bytes, std::memory_order_relaxed));
  return true;
}

void MemoryBudget::Release(std::size_t bytes) {
  used_.fetch_sub(bytes, std::memory_order_relaxed);
  if (is_short()) last_release_ = Clock::System().Now();
}

void MemoryBudget::BeginWait(std::size_t held) {
  ++waiting_;
  held_by_waiting_ += held;
}

void MemoryBudget::EndWait(std::size_t held) {
  --waiting_;
  held_by_waiting_ -= held;
}

bool MemoryBudget::TryBeginOverdraft(std::size_t bytes) {
  if (2 * held_by_waiting_ <= used()) return false;
  return (bytes <= kBytesLeast || process_.CanSpare(bytes)) && !overdrawn_.exchange(true);
}

bool Reservation::TryGrowTo(std::size_t bytes) {
  if (bytes <= bytes_) return true;
  const std::size_t more = bytes - bytes_;
  if (overdraws_) {
    budget_->used_ += more;
  } else if (!budget_->TryReserve(more)) {
    return false;
  }
  bytes_ = bytes;
  return true;
}

void Reservation::AskForOverdraft(std::size_t whole) {
  overdraws_ = overdraws_ || budget_->TryBeginOverdraft(whole - bytes_);
}

}  // namespace gneiss::server
