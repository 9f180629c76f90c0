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
// What replaces a member or an offset has a higher one still, for the time after a failover.
enum class StateGrowth { kNewEntry, kExistingGroup, kReplacement };

inline constexpr char kStateLimitMessage[] =
    "The broker has reached its memory limit for groups, offsets and transactional ids.";

std::size_t StateBytes();
std::size_t StateBytesMax();
void AddStateBytes(StateKind kind, std::ptrdiff_t bytes);

// Whether a request may add state to the group or transactional id `name`. Logs a refusal. Stored
// state is loaded without asking.
bool AdmitState(StateKind kind, StateGrowth growth, std::string_view name);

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
