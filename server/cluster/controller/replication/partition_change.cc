// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/partition_change.h"

#include <utility>

#include "server/cluster/controller/replication/leader_election.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/metadata_version.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

bool HasAllBrokers(const std::vector<BrokerId>& brokers, const std::vector<BrokerId>& wanted) {
  return std::ranges::all_of(wanted, [&](BrokerId id) { return HasBroker(brokers, id); });
}

void CompleteReassignment(PartitionImage& target) {
  if (target.adding_replicas.empty() && target.removing_replicas.empty()) return;
  std::vector<BrokerId> isr = BrokersExcept(target.isr, target.removing_replicas);
  std::vector<BrokerId> replicas = BrokersExcept(target.replicas, target.removing_replicas);
  if (isr.empty() || replicas.empty() || !HasAllBrokers(isr, target.adding_replicas)) return;
  const bool shrinks = target.adding_replicas.size() < target.removing_replicas.size();
  if (shrinks && !HasAllBrokers(isr, replicas)) return;
  target.isr = std::move(isr);
  target.replicas = std::move(replicas);
  target.adding_replicas.clear();
  target.removing_replicas.clear();
}

// Below min.insync.replicas the high watermark stands still, so a replica that leaves the ISR then
// keeps all committed records.
void DeriveElr(PartitionChange& change) {
  std::vector<BrokerId>& elr = change.target.eligible_leader_replicas;
  if (change.target.isr.size() >= change.min_isr) {
    elr.clear();
    return;
  }
  for (const BrokerId id : change.current.isr) {
    if (!HasBroker(elr, id)) elr.push_back(id);
  }
  std::erase_if(elr, [&](BrokerId id) {
    return change.target.IsInSync(id) || id == change.unclean_shutdown;
  });
  if (elr != change.current.eligible_leader_replicas) std::ranges::sort(elr);
}

// Before the election. A replica that restarts uncleanly while the high watermark stands still had
// all committed records, and still has them unless its disk has lost some.
void ExtendLastKnownElr(PartitionChange& change) {
  const BrokerId id = change.unclean_shutdown;
  const bool was_complete =
      change.current.IsInSync(id) || HasBroker(change.current.eligible_leader_replicas, id);
  std::vector<BrokerId>& last = change.target.last_known_elr;
  if (was_complete && !HasBroker(last, id)) last.push_back(id);
}

// After the election. An unclean one decides anew which records count as committed.
void TrimLastKnownElr(PartitionChange& change) {
  PartitionImage& target = change.target;
  if (target.leader == kNoBrokerId && HasUnknownIsr(target)) return;
  const bool is_unclean = change.election == ElectionKind::kUnclean && target.is_recovering &&
                          target.leader != kNoBrokerId;
  std::erase_if(target.last_known_elr, [&](BrokerId id) {
    return is_unclean || target.isr.size() >= change.min_isr || target.IsInSync(id) ||
           !target.HasReplica(id);
  });
}

void ApplyElection(PartitionChange& change) {
  const auto [leader, is_unclean] = ElectLeader(change);
  PartitionImage& target = change.target;
  if (leader == change.current.leader) return;
  target.leader = leader;
  if (std::erase(target.eligible_leader_replicas, leader) > 0 || is_unclean) target.isr = {leader};
  if (!is_unclean) return;
  target.eligible_leader_replicas.clear();
  target.is_recovering = true;
  // The longest log may be in a directory that has replaced the recorded one.
  if (!HasOnlineDirectory(change.image.brokers().at(leader), DirectoryOf(change.current, leader))) {
    change.assigned = {.replica = leader, .directory = DefaultDirectory(change.image, leader)};
  }
}

bool BumpsLeaderEpoch(const PartitionChange& change) {
  const PartitionImage& current = change.current;
  const PartitionImage& target = change.target;
  if (target.leader != current.leader) return true;
  if (!HasAllBrokers(target.replicas, current.replicas)) return true;
  return change.image.metadata_version() < kIsrShrinkKeepsEpochSince &&
         !HasAllBrokers(target.isr, current.isr);
}

// A Gneiss broker may replace a lost replica by an empty one, and keeps its broker epoch. Without a
// new leader epoch, a delayed fetch of the old replica would add the empty one to the ISR.
bool RestoresLostReplica(const PartitionChange& change) {
  return change.assigned && change.assigned->directory != kLostDirectory &&
         IsLost(change.current, change.assigned->replica) && change.target.leader != kNoBrokerId &&
         !change.target.IsInSync(change.assigned->replica);
}

void UpdateLastKnownLeader(PartitionChange& change) {
  if (change.target.leader != kNoBrokerId) {
    change.target.last_known_elr.clear();
  } else if (change.current.last_known_elr.empty()) {
    change.target.last_known_elr = {change.current.leader};
  }
}

std::optional<std::vector<Uuid>> ChangedDirectories(const PartitionChange& change) {
  const PartitionImage& current = change.current;
  if (!change.assigned && change.target.replicas == current.replicas) return std::nullopt;
  if (change.image.metadata_version() < kDirectoryAssignmentSince) return std::nullopt;
  std::vector<Uuid> directories;
  for (const BrokerId id : change.target.replicas) {
    if (change.assigned && change.assigned->replica == id) {
      directories.push_back(change.assigned->directory);
    } else {
      directories.push_back(current.HasReplica(id) ? DirectoryOf(current, id)
                                                   : DefaultDirectory(change.image, id));
    }
  }
  std::vector<Uuid> before = current.directories;
  before.resize(current.replicas.size());  // records of version 0 have none
  return directories == before ? std::nullopt : std::optional(std::move(directories));
}

protocol::PartitionChangeRecord ChangedFields(const PartitionChange& change) {
  const auto changed = [&change](std::vector<BrokerId> PartitionImage::* field) {
    const std::vector<BrokerId>& target = change.target.*field;
    return target == change.current.*field ? std::nullopt : std::optional(ToWireIds(target));
  };
  protocol::PartitionChangeRecord record;
  record.isr = changed(&PartitionImage::isr);
  record.replicas = changed(&PartitionImage::replicas);
  record.adding_replicas = changed(&PartitionImage::adding_replicas);
  record.removing_replicas = changed(&PartitionImage::removing_replicas);
  record.eligible_leader_replicas = changed(&PartitionImage::eligible_leader_replicas);
  record.last_known_elr = changed(&PartitionImage::last_known_elr);
  record.directories = ChangedDirectories(change);
  if (change.target.is_recovering != change.current.is_recovering) {
    record.leader_recovery_state = change.target.is_recovering ? 1 : 0;
  }
  return record;
}

}  // namespace

std::vector<BrokerId> BrokersExcept(std::vector<BrokerId> brokers,
                                    const std::vector<BrokerId>& others) {
  std::erase_if(brokers, [&](BrokerId id) { return HasBroker(others, id); });
  return brokers;
}

std::optional<protocol::PartitionChangeRecord> BuildPartitionChange(PartitionChange change) {
  CompleteReassignment(change.target);
  if (change.elr_enabled) DeriveElr(change);
  const bool uses_recovery = UsesUncleanRecovery(change.image, change.target);
  if (uses_recovery && change.elr_enabled) ExtendLastKnownElr(change);
  ApplyElection(change);
  if (!change.elr_enabled) {
    change.target.eligible_leader_replicas.clear();
    // Without an ELR, only the ISR remembers who may lead again.
    if (change.target.isr.empty()) change.target.isr = change.current.isr;
  }
  const bool bumps_epoch =
      BumpsLeaderEpoch(change) || (uses_recovery && RestoresLostReplica(change));
  if (uses_recovery) {
    TrimLastKnownElr(change);
  } else if (change.elr_enabled && (bumps_epoch || change.target.leader != kNoBrokerId)) {
    UpdateLastKnownLeader(change);
  }

  protocol::PartitionChangeRecord record = ChangedFields(change);
  if (bumps_epoch) record.leader = change.target.leader.value();
  if (change.bumps_partition_epoch) record.isr = ToWireIds(change.target.isr);
  if (record == protocol::PartitionChangeRecord()) return std::nullopt;
  record.topic_id = change.topic_id;
  record.partition_id = change.id.value();
  return record;
}

}  // namespace gneiss::server
