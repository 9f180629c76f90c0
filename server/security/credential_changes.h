// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>

#include "protocol/base/clock.h"

namespace gneiss::server {

inline constexpr TimestampMs kNeverExpires = std::numeric_limits<TimestampMs>::max();

// CredentialChanges counts the changes of users, tokens, keys and trust stores in this process, so
// that a connection checks its credentials again only after one. Threads: any.
class CredentialChanges {
 public:
  // REQUIRES: the change is visible to other threads.
  static void Note() { changes.fetch_add(1, std::memory_order_release); }
  static std::uint64_t count() { return changes.load(std::memory_order_acquire); }

 private:
  static inline std::atomic<std::uint64_t> changes = 0;
};

}  // namespace gneiss::server
