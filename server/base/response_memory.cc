// SPDX-License-Identifier: Apache-2.0
#include "server/base/response_memory.h"

#include <algorithm>
#include <cstdint>

namespace gneiss::server {
namespace {

std::size_t Minus(std::size_t from, std::size_t bytes) { return from - std::min(from, bytes); }
std::size_t BeyondOwn(std::size_t held) { return Minus(held, ResponseMemory::kOwnBytes); }

}  // namespace

std::size_t ResponseMemory::limit() const {
  constexpr std::size_t kLeast = std::size_t{4} << 20;  // consumers have to go on
  return std::min(most_, std::max(kLeast, (process_.Headroom() + used()) / 4));
}

void ResponseMemory::Release(std::size_t bytes) {
  if (bytes == 0) return;
  used_ -= bytes;
  if (!has_waiters()) return;
  const MutexLock lock(mutex_);
  Grant();
}

// One batch may pass the limit, or a larger one could never be read.
void ResponseMemory::Grant() {
  while (!turns_.empty() && used() < limit()) {
    const auto [since, turn] = *turns_.begin();
    turns_.erase(turns_.begin());
    --waiting_;
    turn->place_.reset();
    const std::size_t bytes = turn->account_.needed_;
    used_ += bytes;
    turn->account_.granted_ += bytes;
    turn->account_.had_turn_ = true;
    turn->account_.needed_ = 0;
    ++stats_.started;
    stats_.wait_ns += static_cast<std::uint64_t>((Clock::System().Now() - since).count());
    turn->wake_();
  }
}

QueueStats ResponseMemory::Stats() const {
  const MutexLock lock(mutex_);
  QueueStats stats = stats_;
  stats.waiting = turns_.size();
  if (!turns_.empty())
    stats.oldest_wait_ns =
        static_cast<std::uint64_t>((Clock::System().Now() - turns_.begin()->first).count());
  return stats;
}

ResponseMemory::Turn::Turn(ResponseAccount& account, std::function<void()> wake)
    : account_(account), wake_(std::move(wake)) {
  ResponseMemory& memory = *account.memory_;
  const MutexLock lock(memory.mutex_);
  if (!account.must_wait()) {
    wake_();
    return;
  }
  place_ = memory.turns_.emplace(account.waits_since_.load(), this);
  ++memory.waiting_;
  memory.Grant();
}

ResponseMemory::Turn::~Turn() {
  ResponseMemory& memory = *account_.memory_;
  if (const MutexLock lock(memory.mutex_); place_) {
    memory.turns_.erase(*place_);
    --memory.waiting_;
  }
  memory.Release(account_.granted_.exchange(0));
}

// The account's mutex keeps a release from reaching the budget before the charge that it follows.
class ResponseAccount::Hold {
 public:
  Hold(std::shared_ptr<ResponseAccount> account, std::size_t bytes)
      : account_(std::move(account)), bytes_(bytes) {
    const MutexLock lock(account_->mutex_);
    const std::size_t before = account_->held_.fetch_add(bytes);
    if (const std::size_t added = BeyondOwn(before + bytes) - BeyondOwn(before))
      account_->memory_->used_ += added;
  }
  ~Hold() {
    const MutexLock lock(account_->mutex_);
    const std::size_t before = account_->held_.fetch_sub(bytes_);
    account_->memory_->Release(BeyondOwn(before) - BeyondOwn(before - bytes_));
  }
  Hold(const Hold&) = delete;
  Hold& operator=(const Hold&) = delete;

 private:
  const std::shared_ptr<ResponseAccount> account_;
  const std::size_t bytes_;
};

std::shared_ptr<const void> ResponseAccount::Charge(std::size_t bytes) {
  if (!must_wait()) waits_since_ = TimePoint();
  return std::make_shared<Hold>(shared_from_this(), bytes);
}

std::size_t ResponseAccount::Allowance() const {
  const std::size_t held = held_;
  const std::size_t shared =
      Minus(memory_->limit() / 2, Minus(memory_->used(), BeyondOwn(held))) / 2;
  const bool is_short = shared < ResponseMemory::kOwnBytes && memory_->process_.IsShort();
  return Minus(ResponseMemory::kOwnBytes / (is_short ? 4 : 1) + shared, held);
}

std::shared_ptr<const void> ResponseAccount::TryChargeBatch(std::size_t bytes) {
  // A read may end after the request that had the turn. Its result is not thrown away for that.
  const std::size_t limit = memory_->limit();
  const bool fits = had_turn_.exchange(false) ? memory_->used() < limit + (limit / 2)
                                              : memory_->used() < limit && !memory_->has_waiters();
  if (granted_ == 0 && !fits) {
    if (waits_since_.load() == TimePoint()) waits_since_ = Clock::System().Now();
    needed_ = bytes;
    return nullptr;
  }
  std::shared_ptr<const void> charge = Charge(bytes);
  memory_->Release(granted_.exchange(0));
  return charge;
}

}  // namespace gneiss::server
