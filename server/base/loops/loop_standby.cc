// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/loop_standby.h"

#include <chrono>

#include "protocol/base/unmap.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kStandbyCheckInterval{10}, kHandBackInterval{2};
// After this many checks without a write, the thread sleeps until the next one.
constexpr int kIdleChecksMax = 2;

}  // namespace

void LoopStandby::AllowWrite(const std::function<void()>& work) {
  if (phase_ != Phase::kOutside) return work();  // on the second thread
  const DiskWait::Observation observation(*this);
  phase_ = Phase::kAllowed;
  work();
  phase_ = Phase::kOutside;
}

bool LoopStandby::AdmitWrite() {
  if (phase_ != Phase::kAllowed) return false;
  has_thread_ = has_thread_ || worker_.Post([this] { Watch(); });
  if (has_thread_) phase_ = Phase::kAdmitted;
  return has_thread_;
}

void LoopStandby::OnBegin() {
  if (phase_ != Phase::kAdmitted) return;
  state_ = ++steps_;
  if (is_asleep_) worker_.Wake();
}

void LoopStandby::OnEnd() {
  if (phase_ != Phase::kAdmitted) return;
  if (state_.exchange(++steps_) == kTakenOver) {
    const MutexLock handed_back(serving_);
  }
  phase_ = Phase::kSpent;
}

void LoopStandby::Watch() {
  UnmapInBackgroundForThisThread();
  DiskWait::Observer never_writes;
  const DiskWait::Observation observation(never_writes);
  int idle_checks = 0;
  for (std::uint64_t seen = state_; worker_.Sleep(kStandbyCheckInterval); seen = state_) {
    if (state_ != seen) {
      idle_checks = 0;
    } else if (seen % 2 == 1) {
      TakeOver(seen);
    } else if (++idle_checks >= kIdleChecksMax) {
      idle_checks = 0;
      is_asleep_ = true;
      if (state_ == seen) worker_.Wait();
      is_asleep_ = false;
    }
  }
}

void LoopStandby::TakeOver(std::uint64_t write) {
  const MutexLock lock(serving_);
  if (loop_.stopped() || !state_.compare_exchange_strong(write, kTakenOver)) return;
  on_takeover_();
  while (state_ == kTakenOver && !loop_.stopped()) loop_.run_one_for(kHandBackInterval);
}

}  // namespace gneiss::server
