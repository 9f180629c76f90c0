// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "protocol/base/clock.h"

namespace gneiss::server {

// A token by which others log in as its owner (KIP-48). What is secret of it follows from its id
// and delegation.token.secret.key, and is not kept. Principals are texts, "User:alice".
struct DelegationToken {
  std::string id;
  std::string owner;
  std::string requester;              // who had it made: the owner, or somebody for him
  std::vector<std::string> renewers;  // who may prolong it besides
  TimestampMs issued = 0;
  TimestampMs expires = 0;
  TimestampMs expires_at_last = 0;  // however often it is prolonged

  bool HasExpired(TimestampMs now) const { return expires < now || expires_at_last < now; }
  // Whether it expired so long ago that Kafka, which looks for such ones so often, has removed it.
  bool IsForgotten(TimestampMs now, std::chrono::milliseconds interval) const {
    return HasExpired(now - interval.count());
  }
  bool MayBeChangedBy(const std::string& principal) const {
    return principal == owner || std::ranges::find(renewers, principal) != renewers.end();
  }
  // Whether he may see it without any further right.
  bool IsOf(const std::string& principal) const {
    return principal == requester || MayBeChangedBy(principal);
  }
  bool operator==(const DelegationToken&) const = default;
};

}  // namespace gneiss::server
