// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/runtime/state_memory.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <optional>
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

// A few partitions say little about the others: one large group would stop all growth.
constexpr double kFailoverFactorMax = 10;

std::atomic<std::size_t> configured_state_bytes_max = 0;

struct PartitionCounts {
  std::atomic<std::size_t> led = 0;
  std::atomic<std::size_t> replicated = 0;
};

PartitionCounts& PartitionsOfKind(StateKind kind) {
  static std::array<PartitionCounts, kStateKindNames.size()> counts{};
  return counts.at(static_cast<std::size_t>(kind));
}

// Of the partitions of its internal topic that this broker has a replica of; none: it has none.
std::optional<double> LedShare(StateKind kind) {
  const PartitionCounts& counts =
      PartitionsOfKind(kind == StateKind::kMembers ? StateKind::kGroups : kind);
  const std::size_t replicated = counts.replicated;
  if (replicated == 0) return std::nullopt;
  return static_cast<double>(counts.led) / static_cast<double>(replicated);
}

// A broker sees nothing of a topic that it does not lead. The mean leaves room for that topic,
// since the brokers' means add up to one.
std::size_t FailoverBytesOfKind(StateKind kind) {
  const double own = LedShare(kind).value_or(0);
  if (own <= 0) return BytesOfKind(kind);
  double topics = 0, sum = 0;
  for (const StateKind topic :
       {StateKind::kGroups, StateKind::kTransactions, StateKind::kSharePartitions}) {
    const std::optional<double> share = LedShare(topic);
    topics += share ? 1 : 0;
    sum += share.value_or(0);
  }
  const double share = std::min(own, sum / std::max(topics, 1.0));
  const double factor = share * kFailoverFactorMax > 1 ? 1 / share : kFailoverFactorMax;
  return static_cast<std::size_t>(static_cast<double>(BytesOfKind(kind)) * factor);
}

std::size_t StateReserveBytes() { return StateBytesMax() / 20; }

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

std::size_t ShareOfMemory(std::size_t percent, std::size_t percent_of_data_limit) {
  static const std::size_t data_limit = DataLimitWithoutStacks();
  return std::min(ProcessMemory::Own().limit() / 100 * percent,
                  data_limit / 100 * percent_of_data_limit);
}

}  // namespace

std::size_t StateBytes() {
  return BytesOfKind(StateKind::kGroups) + BytesOfKind(StateKind::kMembers) +
         BytesOfKind(StateKind::kTransactions) + BytesOfKind(StateKind::kSharePartitions);
}

std::size_t FailoverStateBytes() {
  return FailoverBytesOfKind(StateKind::kGroups) + FailoverBytesOfKind(StateKind::kMembers) +
         FailoverBytesOfKind(StateKind::kTransactions) +
         FailoverBytesOfKind(StateKind::kSharePartitions);
}

std::size_t StateBytesMax() {
  const std::size_t configured = configured_state_bytes_max;
  return configured != 0 ? configured : ShareOfMemory(40, 50);
}

void SetStateBytesMax(std::size_t bytes) { configured_state_bytes_max = bytes; }

// A lower setting does not keep existing state from loading.
std::size_t LoadedStateBytesMax() {
  return std::max(ShareOfMemory(60, 75), configured_state_bytes_max / 2 * 3);
}

bool IsWithinStateReserve(StateKind kind, std::size_t more_bytes) {
  return BytesOfKind(kind) + more_bytes < StateReserveBytes();
}

void CoordinatorPartitions::Set(std::size_t led, std::size_t replicated) {
  PartitionsOfKind(kind_).led += led - std::exchange(led_, led);
  PartitionsOfKind(kind_).replicated += replicated - std::exchange(replicated_, replicated);
}

void AddStateBytes(StateKind kind, std::ptrdiff_t bytes) {
  BytesOfKind(kind).fetch_add(static_cast<std::size_t>(bytes), std::memory_order_relaxed);
}

bool AdmitState(StateKind kind, StateGrowth growth, std::string_view name) {
  std::size_t limit = StateBytesMax();
  if (growth == StateGrowth::kExistingGroup) limit += limit / 10;
  if (growth >= StateGrowth::kReplacedOffset) limit += limit / 4;
  // A restarted consumer adds nothing to what a failover would bring.
  const std::size_t used =
      growth == StateGrowth::kReplacedMember ? StateBytes() : FailoverStateBytes();
  if (used < limit || FailoverBytesOfKind(kind) < StateReserveBytes()) return true;
  LOG_EVERY_T(WARNING, 60) << "coordinator memory limit reached, refusing new "
                           << kStateKindNames.at(static_cast<std::size_t>(kind))
                           << "; delete unused groups or give the broker more memory name="
                           << Quotable(name) << " limit_bytes=" << limit
                           << " failover_bytes=" << FailoverStateBytes()
                           << " group_bytes=" << BytesOfKind(StateKind::kGroups)
                           << " member_bytes=" << BytesOfKind(StateKind::kMembers)
                           << " transaction_bytes=" << BytesOfKind(StateKind::kTransactions)
                           << " share_bytes=" << BytesOfKind(StateKind::kSharePartitions);
  return false;
}

}  // namespace gneiss::server
