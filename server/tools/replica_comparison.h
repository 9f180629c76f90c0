// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "protocol/messages/gneiss/check_replica.h"

// Compares the replicas of one partition: docs/decisions/0055-comparing-replicas.md.
namespace gneiss::tools {

struct ReplicaFinding {
  enum class Kind {
    kWrong,        // it contradicts its own log, or a majority
    kDisputed,     // it differs from another, and there is no majority
    kDamaged,      // it cannot read its log
    kUnavailable,  // not verified; a later attempt may succeed
    kRefused,      // not verified, for lack of the API or a permission
  };
  Kind kind;
  std::string detail;
  bool is_by_vote = false;  // the majority may have copied its fault from one leader

  bool differs() const { return kind == Kind::kWrong || kind == Kind::kDisputed; }
  bool is_fault() const { return differs() || kind == Kind::kDamaged; }
  bool operator==(const ReplicaFinding&) const = default;
};
// The first finding of each broker. Those without one are consistent, and equal to each other.
using ReplicaFindings = std::map<std::int32_t, ReplicaFinding>;

// Sends a request, which lacks topic and partition, to a broker. Any error in the response is
// final.
using CheckCall =
    std::function<protocol::CheckReplicaResponse(std::int32_t, protocol::CheckReplicaRequest)>;

// For each `keys_max` keys that only some replicas have compacted, it reads the logs once more.
ReplicaFindings CompareReplicas(const std::vector<std::int32_t>& brokers, const CheckCall& call,
                                std::size_t keys_max = 1'000'000);

}  // namespace gneiss::tools
