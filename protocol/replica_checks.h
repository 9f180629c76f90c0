// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace gneiss::protocol {

// What a CheckReplica request asks for. ON THE WIRE: never renumber.
enum class ReplicaCheck : std::int8_t {
  kOffsets = 0,
  kBatches = 1,    // their digest, and whether the transaction and producer state agree with them
  kRecords = 2,    // the hashes of each record
  kProducers = 3,  // whether the log has the last batch of each stored producer
  // The result, for ListDamagedReplicas. These need Alter on the cluster.
  kMarkWrong = 4,
  kMarkRight = 5,
  // After kMarkWrong: it was not just outvoted, and another replica is intact. Since 0.6.0.
  kMarkProvenWrong = 6,
};

}  // namespace gneiss::protocol
