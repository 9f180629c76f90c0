// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/runtime/state_memory.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include <glog/logging.h>
#include <sys/resource.h>

#include "protocol/base/process_memory.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr std::array kStateKindNames{"groups and offsets", "group members", "transactional ids",
                                     "share partitions"};

std::atomic<std::size_t>& BytesOfKind(StateKind kind) {
  static std::array<std::atomic<std::size_t>, kStateKindNames.size()> bytes{};
  return bytes.at(static_cast<std::size_t>(kind));
}

// `ulimit -d` counts the whole stack of each thread, used or not.
std::size_t DataLimitWithoutStacks() {
  rlimit data{}, stack{};
  std::error_code error;
  const std::uintmax_t links = std::filesystem::hard_link_count("/proc/self/task", error);
  if (error || links <= 2 || ::getrlimit(RLIMIT_DATA, &data) != 0 ||
      ::getrlimit(RLIMIT_STACK, &stack) != 0 || stack.rlim_cur == RLIM_INFINITY) {
    return SIZE_MAX;
  }
  const std::size_t threads = links - 3;  // without ".", ".." and the main thread
  return data.rlim_cur - std::min<std::size_t>(data.rlim_cur / 10 * 9, threads * stack.rlim_cur);
}

}  // namespace

std::size_t StateBytes() {
  return BytesOfKind(StateKind::kGroups) + BytesOfKind(StateKind::kMembers) +
         BytesOfKind(StateKind::kTransactions) + BytesOfKind(StateKind::kSharePartitions);
}

std::size_t StateBytesMax() {
  static const std::size_t bytes =
      std::min(ProcessMemory::Own().limit() / 5 * 2, DataLimitWithoutStacks() / 5 * 3);
  return bytes;
}

void AddStateBytes(StateKind kind, std::ptrdiff_t bytes) {
  BytesOfKind(kind).fetch_add(static_cast<std::size_t>(bytes), std::memory_order_relaxed);
}

bool AdmitState(StateKind kind, StateGrowth growth, std::string_view name) {
  const std::size_t reserve = StateBytesMax() / 20;
  std::size_t limit = StateBytesMax();
  if (growth == StateGrowth::kExistingGroup) limit += limit / 10;
  if (growth == StateGrowth::kReplacement) limit += limit / 2;
  if (StateBytes() < limit || BytesOfKind(kind) < reserve) return true;
  LOG_EVERY_T(WARNING, 60) << "coordinator memory limit reached, refusing new "
                           << kStateKindNames.at(static_cast<std::size_t>(kind))
                           << "; delete unused groups or give the broker more memory name="
                           << Quotable(name) << " limit_bytes=" << limit
                           << " group_bytes=" << BytesOfKind(StateKind::kGroups)
                           << " member_bytes=" << BytesOfKind(StateKind::kMembers)
                           << " transaction_bytes=" << BytesOfKind(StateKind::kTransactions)
                           << " share_bytes=" << BytesOfKind(StateKind::kSharePartitions);
  return false;
}

}  // namespace gneiss::server
