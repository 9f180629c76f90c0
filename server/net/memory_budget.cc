// SPDX-License-Identifier: Apache-2.0
#include "server/net/memory_budget.h"

#include <algorithm>
#include <chrono>

namespace gneiss::server {
namespace {

// So much is given however short the process is: it has to go on serving.
constexpr std::size_t kBytesLeast = std::size_t{2} << 20;
// A request with a few bytes for each of thousands of partitions takes so many times its frame.
constexpr std::size_t kHeadroomPerByte = 8;
// When nothing has come back for so long, those who hold it may wait for the one who asks: produces
// for a replica's fetch. It is longer than the engine holds writers back.
constexpr std::chrono::seconds kStandstill{1};

}  // namespace

std::size_t MemoryBudget::limit() const {
  return std::min(most_, std::max(kBytesLeast, process_.Headroom() / kHeadroomPerByte));
}

bool MemoryBudget::TryReserve(std::size_t bytes, std::size_t limit) {
  std::size_t used = used_.load(std::memory_order_relaxed);
  do {
    if (bytes > limit || used > limit - bytes) return false;
  } while (!used_.compare_exchange_weak(used, used + bytes, std::memory_order_relaxed));
  return true;
}

void MemoryBudget::Release(std::size_t bytes) {
  used_.fetch_sub(bytes, std::memory_order_relaxed);
  if (is_short()) last_progress_ = Clock::System().Now();
}

void MemoryBudget::BeginWait(std::size_t held) {
  ++waiting_;
  held_by_waiting_ += held;
}

void MemoryBudget::EndWait(std::size_t held) {
  --waiting_;
  held_by_waiting_ -= held;
}

bool MemoryBudget::Fits(std::size_t bytes) const {
  return bytes <= kBytesLeast || process_.CanLend(bytes);
}

bool MemoryBudget::IsHopeless(std::size_t bytes, TimePoint since,
                              TimePoint::duration patience) const {
  if (Fits(bytes)) since = std::max(since, last_progress_.load());
  return Clock::System().Now() > since + patience;
}

bool MemoryBudget::TryOverdraw(std::size_t bytes, TimePoint since) {
  if (!Fits(bytes)) return false;
  // Half-read frames wait for each other when whole ones, which give it back, hold little.
  const std::size_t half_read = held_by_waiting_;
  const std::size_t whole_max = std::min(half_read, limit()) / 2;
  if (half_read > 0 && TryReserve(bytes, half_read + whole_max + bytes)) return true;
  const TimePoint now = Clock::System().Now();
  if (now < std::max(since, last_progress_.load()) + kStandstill) return false;
  if (!process_.CanSpare(bytes * kHeadroomPerByte) || !TryReserve(bytes, most_)) return false;
  last_progress_ = now;
  return true;
}

bool Reservation::TryGrowTo(std::size_t bytes, int log_dir) {
  if (bytes <= bytes_) return true;
  const bool is_small = bytes <= MemoryBudget::kSmallBytes;
  const std::size_t limit = is_small ? budget_->most_ : budget_->limit();
  if (!budget_->TryReserve(bytes - bytes_, limit) &&
      !budget_->TryReserve(bytes - bytes_, limit + budget_->backlogs_.StalledBytes(log_dir))) {
    return false;
  }
  bytes_ = bytes;
  return true;
}

bool Reservation::TryOverdrawTo(std::size_t bytes, TimePoint since) {
  if (!budget_->TryOverdraw(bytes - bytes_, since)) return false;
  bytes_ = bytes;
  return true;
}

}  // namespace gneiss::server
