// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/stored_state.h"

#include <utility>

namespace gneiss::server {
namespace {

Result<StoredRaftState> DecodeStoredParts(const engine::QuorumState& state) {
  StoredRaftState stored;
  if (state.identity) {
    GNEISS_ASSIGN_OR_RETURN(stored.identity, DecodeRaftData<RaftIdentity>(*state.identity));
  }
  if (state.hard_state) {
    GNEISS_ASSIGN_OR_RETURN(stored.hard_state, RaftHardState::Decode(*state.hard_state));
  }
  if (const auto& snapshot = state.snapshot) {
    GNEISS_ASSIGN_OR_RETURN(stored.log,
                            CommittedLog::FromSnapshot(snapshot->metadata, snapshot->data));
  }
  for (const engine::QuorumEntry& entry : state.entries) {
    GNEISS_ASSIGN_OR_RETURN(stored.entries.emplace_back(), RaftEntry::Decode(entry));
  }
  const std::uint64_t first = stored.log.applied().index;
  if (stored.hard_state.commit < first || stored.hard_state.commit > first + state.entries.size()) {
    return Fail(Errc::kCorrupt, "the commit index is outside the log");
  }
  return stored;
}

}  // namespace

Result<StoredRaftState> DecodeStoredState(const engine::QuorumState& state) {
  Result<StoredRaftState> stored = DecodeStoredParts(state);
  if (stored) return stored;
  if (stored.error().code == Errc::kUnsupportedVersion) {
    return Fail(Errc::kUnsupportedVersion,
                "quorum/ was written by a newer version of Gneiss: " + stored.error().detail);
  }
  return Fail(Errc::kCorrupt, "quorum/ is damaged: " + stored.error().detail);
}

Result<StoredRaftState> LoadStoredState(engine::QuorumStore& store) {
  GNEISS_ASSIGN_OR_RETURN(const engine::QuorumState state, store.Load());
  return DecodeStoredState(state);
}

engine::QuorumState InitialQuorumState(const RaftIdentity& identity, const AppliedState& applied,
                                       SharedBytes snapshot_data) {
  return {.identity = EncodeRaftData(identity),
          .hard_state = RaftHardState{.term = applied.term, .commit = applied.index}.Encode(),
          .snapshot = applied.ToSnapshot(std::move(snapshot_data))};
}

}  // namespace gneiss::server
