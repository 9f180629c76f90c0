// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/page_tables.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <string>

#include "protocol/base/lost_pages.h"
#include "protocol/base/worker.h"

namespace gneiss {
namespace {

constexpr std::size_t kMappedBytesPerCheck = std::size_t{512} << 20;
constexpr std::size_t kPageTablesKept = std::size_t{14} << 20;
constexpr std::size_t kPageTableGrowthMin = std::size_t{6} << 20;
constexpr std::size_t kBytesPerPageTable = std::size_t{2} << 20;

// Puts a second mapping of the same file in its place. MADV_DONTNEED frees the tables only in some
// kernels from 6.14 on. Sanitizers would take the wrappers' calls for writes.
void MapAgain(std::uintptr_t begin, std::size_t bytes) {
  if (bytes < kBytesPerPageTable) return;
  const auto copy = ::syscall(SYS_mremap, begin, 0UL, bytes, MREMAP_MAYMOVE);
  if (copy == -1) return;
  if (::syscall(SYS_mremap, copy, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, begin) == -1)
    ::syscall(SYS_munmap, copy, bytes);
}

void FreePageTablesIfLarge() {
  static std::size_t limit = kPageTablesKept;
  if (PageTableBytes() <= limit) return;
  FreePageTables();
  limit = std::max(kPageTablesKept, PageTableBytes() + kPageTableGrowthMin);
}

}  // namespace

std::size_t PageTableBytes() {
  std::ifstream status("/proc/self/status");
  std::size_t kilobytes = 0;
  for (std::string word; status >> word && word != "VmPTE:";) {
  }
  status >> kilobytes;
  return kilobytes << 10U;
}

void FreePageTables() { LostPages::ForEachIntact(MapAgain); }

void NoteMappedRead(std::size_t bytes) {
  static std::atomic<std::size_t> total = 0;
  const std::size_t before = total.fetch_add(bytes, std::memory_order_relaxed);
  if (before / kMappedBytesPerCheck == (before + bytes) / kMappedBytesPerCheck) return;
  static auto& worker = *new Worker("page-tables", {.queued_max = 1});  // it may outlive main
  std::ignore = worker.Post(FreePageTablesIfLarge);
}

}  // namespace gneiss
