// SPDX-License-Identifier: Apache-2.0
#include "server/tools/move_guard.h"

#include <iostream>

#include "server/tools/lists.h"

namespace gneiss::tools {
namespace {

constexpr int kGuardAttemptsMax = 3;

}  // namespace

void MoveGuard::Filter(ReplicaMoves& batch) {
  // Copying an only replica reads all of it, and there is nothing to compare.
  std::vector<TopicPartition> names;
  for (const auto& [name, move] : batch) {
    if (move.from.size() > 1 && (move.copies() > 0 || move.drops())) names.push_back(name);
  }
  if (names.empty()) return;
  const auto partitions = ReadPartitions(cluster_, KeysIn(GroupByTopic(names)));
  verifier_.Expect(names.size());
  Findings unverified;
  for (const TopicPartition& name : names) {
    if (partitions.contains(name) && !Admits(name, partitions.at(name), batch.at(name), unverified))
      batch.erase(name);
  }
  std::cerr << FindingsText(unverified);
}

bool MoveGuard::Admits(const TopicPartition& name, const PartitionState& partition,
                       const ReplicaMove& move, Findings& unverified) {
  ReplicaFindings findings = verifier_.Verify(name, partition);
  std::erase_if(findings, [&](const auto& one) {
    const auto& [id, finding] = one;
    if (finding.differs()) return HasReplica(differing_[name], id);  // the plan has allowed for it
    if (finding.is_fault()) return false;
    return !HasReplica(move.to, id) || !HasReplica(partition.isr, id);
  });
  std::cout << FaultsText(name, findings);
  AddUnverified(name, findings, unverified);
  bool admits = true;
  for (const auto& [id, finding] : findings) {
    if (finding.differs()) differing_[name].push_back(id);
    if (finding.is_by_vote) attempts_[name] = kGuardAttemptsMax;  // the operator decides
    const bool is_relied_on = move.drops() && HasReplica(move.to, id);
    if (finding.differs() || (is_relied_on && finding.kind != ReplicaFinding::Kind::kRefused))
      admits = false;
  }
  if (!admits) ++attempts_[name];
  return admits;
}

void MoveGuard::AddFindingsTo(ClusterState& state) const {
  for (auto& [name, partition] : state.partitions) {
    if (differing_.contains(name)) partition.differing = differing_.at(name);
    partition.is_unverifiable = attempts_.contains(name) && attempts_.at(name) >= kGuardAttemptsMax;
  }
}

}  // namespace gneiss::tools
