// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/api/quorum_store.h"
#include "protocol/base/result.h"
#include "server/cluster/raft/raft_types.h"

namespace gneiss::server {

// Access to the store of a voter that is not running. It needs no Raft library.

struct QuorumSeed {
  BrokerId node_id{-1};
  HostPort address{};
  std::string cluster_id{};
  RaftSnapshot snapshot{};  // from SnapshotBuilder; the log continues at its end offset
  // The first leader's epoch is above this one. At least the snapshot's.
  LeaderEpoch epoch{0};
  // Ascending, as far as known; the snapshot's own epoch and end offset are implied. A broker that
  // has read beyond the end of an epoch is told that it diverges.
  std::vector<RaftEpochEnd> epoch_ends{};
  std::vector<BrokerId> former_voters{};  // other nodes, which vote again once they have caught up
};

// Replaces the contents of `store`, in one atomic write, with a new quorum whose only voter is this
// node under a new directory id. The other configured voters join when they start with empty
// stores. A corrupt store is set aside first.
Status SeedQuorumStore(engine::QuorumStore& store, const QuorumSeed& seed);

struct StoredQuorum {
  BrokerId node_id{-1};
  std::string cluster_id{};
  LeaderEpoch epoch{0};  // the highest that this voter has seen
  RaftSnapshot snapshot{};
  std::vector<RaftBatch> batches{};  // all after the snapshot, committed or not
  // A lower bound: later batches may have been committed and acknowledged too.
  Offset high_watermark{0};
  std::vector<RaftEpochEnd> epoch_ends{};  // including `batches`
  std::vector<BrokerId> voters{};          // as of the snapshot, which follows each change
};

// Nothing if the store has no log yet.
Result<std::optional<StoredQuorum>> ReadQuorumStore(engine::QuorumStore& store);

}  // namespace gneiss::server
