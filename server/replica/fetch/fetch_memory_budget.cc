// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/fetch_memory_budget.h"

#include <algorithm>

namespace gneiss::server {
namespace {

// Fetches get this part of the limit as long as the process can spare it, so that readers go on.
constexpr std::size_t kLeastShare = 32;

}  // namespace

FetchMemoryBudget::Share::Share(FetchMemoryBudget& room, std::size_t partitions)
    : room_(room), bytes_(partitions <= kFewPartitions ? 0 : partitions * kBytesPerPartition) {
  if (bytes_ > 0) grant_ = room_.Take(*this);
}

FetchMemoryBudget::Share::~Share() {
  if (bytes_ > 0 && grant_ != Grant::kNone) room_.GiveBack(*this);
}

std::uint64_t FetchMemoryBudget::refusals() const {
  const MutexLock lock(mutex_);
  return refusals_;
}

// Beyond their least share, fetches leave as much to others as they have themselves.
FetchMemoryBudget::Grant FetchMemoryBudget::Take(const Share& share) {
  const std::size_t most = process_.CanSpare(share.bytes_)
                               ? std::max(process_.limit() / kLeastShare, process_.Headroom())
                               : 0;
  const TimePoint now = clock_.Now();
  const MutexLock lock(mutex_);
  if (used_ + share.bytes_ > most) {
    crowded_until_ = now + kCrowdedTime;
    if (overdraft_ != nullptr || now < next_overdraft_) {
      ++refusals_;
      return Grant::kNone;
    }
    overdraft_ = &share;
    next_overdraft_ = now + kOverdraftInterval;
  }
  used_ += share.bytes_;
  return now < crowded_until_ ? Grant::kBrief : Grant::kWhole;
}

void FetchMemoryBudget::GiveBack(const Share& share) {
  const MutexLock lock(mutex_);
  used_ -= share.bytes_;
  if (overdraft_ == &share) overdraft_ = nullptr;
}

}  // namespace gneiss::server
