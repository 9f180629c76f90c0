// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <vector>

#include "engine/api/quorum_store.h"
#include "protocol/base/result.h"
#include "protocol/messages/gneiss/raft_identity.h"
#include "server/cluster/raft/committed_log.h"
#include "server/cluster/raft/raft_codec.h"

namespace gneiss::server {

using protocol::RaftIdentity;

// The decoded contents of a quorum store.
struct StoredRaftState {
  std::optional<RaftIdentity> identity{};
  RaftHardState hard_state{};
  CommittedLog log{};  // as of the snapshot
  std::vector<RaftEntry> entries{};
};

// Errors: kCorrupt, kUnsupportedVersion.
Result<StoredRaftState> DecodeStoredState(const engine::QuorumState& state);
// Errors: also those of QuorumStore::Load.
Result<StoredRaftState> LoadStoredState(engine::QuorumStore& store);

// The first contents of the store of a voter in a new quorum.
engine::QuorumState InitialQuorumState(const RaftIdentity& identity, const AppliedState& applied,
                                       SharedBytes snapshot_data);

}  // namespace gneiss::server
