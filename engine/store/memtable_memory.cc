// SPDX-License-Identifier: Apache-2.0
#include "engine/store/memtable_memory.h"

#include <algorithm>

namespace gneiss::engine {
namespace {

// RocksDB counts only when it has a bound. Nothing comes near to this one.
constexpr std::size_t kNoBound = std::size_t{1} << 50;
constexpr std::size_t kBudgetLeast = std::size_t{4} << 20;

}  // namespace

MemtableMemory::MemtableMemory(std::size_t budget, ProcessMemory& process)
    : process_(process),
      counter_(std::make_shared<rocksdb::WriteBufferManager>(kNoBound)),
      budget_(budget) {}

// Writers wait at twice the budget, which is then just where the headroom ends.
std::size_t MemtableMemory::budget() const {
  return std::min(budget_.load(), std::max(kBudgetLeast, (used() + process_.Headroom()) / 2));
}

std::size_t MemtableMemory::Scale(std::size_t bytes) const {
  const std::size_t budget = this->budget(), used = this->used();
  if (used <= budget) return bytes;
  // Half of the budget beyond it is the end: flushes that are under way need the other half.
  const std::size_t beyond = 2 * (used - budget);
  if (beyond >= budget) return 0;
  return static_cast<std::size_t>(static_cast<double>(bytes) *
                                  (1 - static_cast<double>(beyond) / static_cast<double>(budget)));
}

}  // namespace gneiss::engine
