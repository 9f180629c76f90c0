// SPDX-License-Identifier: Apache-2.0
#include "engine/store/memory_wait.h"

#include <chrono>
#include <thread>

namespace gneiss::engine {
namespace {

constexpr std::chrono::milliseconds kMemoryLook{5};
constexpr int kMemoryLooks = 100;

}  // namespace

void MemoryWait::Wait(const std::function<bool()>& is_awaited) {
  if (memory_ == nullptr) return;
  if (!memory_->exhausted()) held_ = 0;
  const std::size_t before = memory_->used();
  // Answers that slow clients read may hold memtables: no flush gives those back.
  if (before < held_ + held_ / 4) return;
  int looks = 0;
  for (; looks < kMemoryLooks && memory_->exhausted() && !is_awaited(); ++looks) {
    // Only if RocksDB has not begun by itself: each flush makes a file for every partition.
    if (looks == kMemoryLooks / 2 && on_exhausted_ && memory_->worth_a_flush()) on_exhausted_();
    std::this_thread::sleep_for(kMemoryLook);
  }
  if (looks == kMemoryLooks && memory_->used() >= before) held_ = before;
}

void MemoryWait::WaitForProcess(const std::function<bool()>& is_awaited) {
  ProcessMemory& process = ProcessMemory::Own();
  const std::size_t margin = process.limit() / 20;
  for (int look = 0; look < kMemoryLooks && !process.CanSpare(margin) && !is_awaited(); ++look) {
    std::this_thread::sleep_for(kMemoryLook);
  }
}

}  // namespace gneiss::engine
