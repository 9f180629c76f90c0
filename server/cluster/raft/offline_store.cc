// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/offline_store.h"

#include <algorithm>
#include <utility>

#include "server/cluster/raft/stored_state.h"

namespace gneiss::server {
namespace {

engine::QuorumState SeededState(const QuorumSeed& seed) {
  const RaftIdentity identity{.node_id = seed.node_id.value(),
                              .directory_id = Uuid::Random(),
                              .cluster_id = seed.cluster_id,
                              .quorum_id = Uuid::Random(),
                              .is_attached = true,
                              .initial_membership = {}};
  const RaftMember self{identity.node_id, identity.directory_id, seed.address.host,
                        seed.address.port, true};
  const RaftSnapshot& snapshot = seed.snapshot;
  const LeaderEpoch epoch = std::max({seed.epoch, snapshot.epoch, LeaderEpoch(1)});
  AppliedState applied{.index = 1,
                       .term = static_cast<std::uint64_t>(epoch.value()),
                       .membership = WithMember({}, self),
                       .epoch_ends = seed.epoch_ends};
  for (const BrokerId id : seed.former_voters) applied.membership.voter_nodes.push_back(id.value());
  std::erase_if(applied.epoch_ends, [&](const auto& end) { return end.epoch >= snapshot.epoch; });
  applied.epoch_ends.push_back({snapshot.epoch, snapshot.end_offset});
  return InitialQuorumState(identity, applied, snapshot.data);
}

}  // namespace

Status SeedQuorumStore(engine::QuorumStore& store, const QuorumSeed& seed) {
  const engine::QuorumState state = SeededState(seed);
  if (!DecodeStoredState(state)) {
    return Fail(Errc::kInvalidArgument, "the metadata log's epochs and offsets are out of order");
  }
  if (const auto loaded = store.Load(); !loaded) {
    if (loaded.error().code != Errc::kCorrupt) return std::unexpected(loaded.error());
    GNEISS_RETURN_IF_ERROR(store.SetAside());
    GNEISS_RETURN_IF_ERROR(store.Load());
  }
  return store.Write(state, {.discard_log = true});
}

Result<std::optional<StoredQuorum>> ReadQuorumStore(engine::QuorumStore& store) {
  GNEISS_ASSIGN_OR_RETURN(StoredRaftState stored, LoadStoredState(store));
  CommittedLog& log = stored.log;
  if (!stored.identity || log.applied().index == 0) return std::nullopt;
  StoredQuorum quorum{.node_id = BrokerId(stored.identity->node_id),
                      .cluster_id = stored.identity->cluster_id,
                      .epoch = LeaderEpoch(static_cast<std::int32_t>(stored.hard_state.term)),
                      .snapshot = log.snapshot()};
  for (const RaftMember& member : log.applied().membership.members) {
    if (member.is_voter) quorum.voters.emplace_back(member.node_id);
  }
  for (const RaftEntry& entry : stored.entries) {
    if (auto batch = log.Apply(entry).batch) quorum.batches.push_back(std::move(*batch));
  }
  quorum.high_watermark = log.EndOffsetAt(stored.hard_state.commit);
  quorum.epoch_ends = log.applied().epoch_ends;
  return quorum;
}

}  // namespace gneiss::server
