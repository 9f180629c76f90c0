// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>
#include <utility>

// The memory that the coordinators of this process hold for clients, and its limit (decision 48).
// Threads: any.
namespace gneiss::server {

enum class StateKind { kGroups, kMembers, kTransactions, kSharePartitions };

// What extends an existing group has a higher limit, so that the group outlasts a flood of others.
// What replaces an offset or a member has a higher one still.
enum class StateGrowth { kNewEntry, kExistingGroup, kReplacedOffset, kReplacedMember };

inline constexpr char kStateLimitMessage[] =
    "The broker has reached its memory limit for groups, offsets and transactional ids.";

std::size_t StateBytes();
// An estimate of StateBytes() if this broker led every partition that it has a replica of.
std::size_t FailoverStateBytes();
std::size_t StateBytesMax();
// 0: the default, a share of the process's memory limit.
void SetStateBytesMax(std::size_t bytes);
void AddStateBytes(StateKind kind, std::ptrdiff_t bytes);

// Whether a request may add state to the group or transactional id `name`. Logs a refusal.
bool AdmitState(StateKind kind, StateGrowth growth, std::string_view name);

// The limit for stored state. It is above all that AdmitState allows.
std::size_t LoadedStateBytesMax();
// Whether so little of this kind would be in memory that no limit applies.
bool IsWithinStateReserve(StateKind kind, std::size_t more_bytes);

// Counts, while it lives, the partitions of an internal topic for FailoverStateBytes.
// Threads: one at a time.
class CoordinatorPartitions {
 public:
  explicit CoordinatorPartitions(StateKind kind) : kind_(kind) {}
  CoordinatorPartitions(const CoordinatorPartitions&) = delete;
  CoordinatorPartitions& operator=(const CoordinatorPartitions&) = delete;
  ~CoordinatorPartitions() { Set(0, 0); }

  void Set(std::size_t led, std::size_t replicated);

 private:
  const StateKind kind_;
  std::size_t led_ = 0;
  std::size_t replicated_ = 0;
};

// Counts its owner's estimated size while it lives. Threads: its owner's.
template <StateKind kKind>
class StateCharge {
 public:
  StateCharge() = default;
  StateCharge(StateCharge&& other) noexcept : bytes_(std::exchange(other.bytes_, 0)) {}
  StateCharge& operator=(StateCharge&& other) noexcept {
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~StateCharge() { Set(0); }

  std::size_t bytes() const { return bytes_; }
  void Set(std::size_t bytes) {
    if (bytes != bytes_) AddStateBytes(kKind, static_cast<std::ptrdiff_t>(bytes - bytes_));
    bytes_ = bytes;
  }

 private:
  std::size_t bytes_ = 0;
};

}  // namespace gneiss::server
