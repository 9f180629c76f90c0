// SPDX-License-Identifier: Apache-2.0
#include "server/broker/memory_plan.h"

#include <algorithm>

#include "protocol/base/process_memory.h"
#include "server/base/limits.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kMegabyte = std::size_t{1} << 20;
constexpr std::size_t kDefaultMax = 1024 * kMegabyte;
constexpr std::size_t kMemtablesMin = 8 * kMegabyte;
// Larger ones write no faster, and under full load nearly as much again waits for its flush.
constexpr std::size_t kMemtablesMax = 40 * kMegabyte;

}  // namespace

MemoryPlan PlanMemory(std::size_t bytes) {
  return {.requests = std::min(limits::kRequestMemoryBytes, bytes / 2),
          .answers = std::min(limits::kResponseCopyBytes, bytes / 4),
          .memtables = std::clamp(bytes / 8, kMemtablesMin, kMemtablesMax),
          .memtables_max = std::clamp(bytes / 5, kMemtablesMin, 200 * kMegabyte),
          .key_map = std::min(bytes / 8, 128 * kMegabyte),
          .downloads = std::max(bytes / 8, 16 * kMegabyte)};
}

std::size_t DefaultMemory() { return std::min(ProcessMemory::Own().limit() / 2, kDefaultMax); }

}  // namespace gneiss::server
