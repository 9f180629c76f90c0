// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_mover.h"

#include <iostream>

#include "protocol/messages/elect_leaders.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/interruption.h"
#include "server/tools/lists.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr Backoff kMovePoll(std::chrono::milliseconds(20), std::chrono::milliseconds(500));
constexpr std::chrono::seconds kProgressInterval{5};
constexpr std::chrono::seconds kMetadataLagMax{5};

template <class ByPartition>
std::vector<std::string> TopicsIn(const ByPartition& partitions) {
  return KeysIn(GroupByTopic(KeysIn(partitions)));
}

Replicas Without(Replicas replicas, const Replicas& others) {
  std::erase_if(replicas, [&](std::int32_t id) { return HasReplica(others, id); });
  return replicas;
}

Replicas TargetOf(const Reassignment& one) { return Without(one.replicas, one.removing_replicas); }

// Whether the brokers are up that have to be in the ISR for it to complete.
bool CanComplete(const Reassignment& one, const NodeSet& live) {
  const bool shrinks = one.adding_replicas.size() < one.removing_replicas.size();
  return std::ranges::all_of(shrinks ? TargetOf(one) : one.adding_replicas,
                             [&](std::int32_t id) { return live.contains(id); });
}

// A broker's metadata lag behind the controller's. False if they never show `expected`.
bool AwaitAssignment(Cluster& cluster, const ReplicaAssignment& expected) {
  const TimePoint deadline = Clock::System().Now() + kMetadataLagMax;
  const auto is_expected = [&](const auto& one) {
    return !expected.contains(one.first) || expected.at(one.first) == one.second;
  };
  Backoff poll = kMovePoll;
  while (!std::ranges::all_of(CurrentAssignment(cluster, TopicsIn(expected)), is_expected)) {
    if (!poll.Sleep(deadline)) return false;
  }
  return true;
}

void ElectPreferredLeaders(Cluster& cluster, const std::vector<TopicPartition>& partitions) {
  using enum protocol::ErrorCode;
  if (partitions.empty()) return;
  protocol::ElectLeadersRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.topic_partitions.emplace();
  for (const auto& [topic, indexes] : GroupByTopic(partitions))
    request.topic_partitions->push_back({topic, indexes});
  const auto response = cluster.Call<protocol::ElectLeadersResponse>(request);
  Check(response.error_code);
  Findings failed;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& result : topic.partition_result) {
      if (!client::IsOneOf(client::FirstError(result),
                           {kNone, kElectionNotNeeded, kUnknownTopicOrPartition})) {
        failed["The preferred leader could not be elected"].push_back(
            TopicPartition{topic.topic, result.partition_id}.ToString());
      }
    }
  }
  std::cout << FindingsText(failed);
}

// "3.0 MiB copied so far"
std::string CopiedText(Cluster& cluster, const Reassignments& moving) {
  std::vector<ReplicaOnBroker> adding;
  for (const auto& [name, one] : moving) {
    for (const std::int32_t id : one.adding_replicas) adding.push_back({id, name});
  }
  try {
    std::int64_t bytes = 0;
    const auto describe = [&] { return DescribeReplicaLogDirs(cluster, adding); };
    for (const auto& [replica, log] : cluster.Retry({std::chrono::seconds(0)}, describe))
      bytes += log.bytes;
    return SizeText(bytes) + " copied so far";
  } catch (const Failure&) {
    return "a target broker does not respond";
  }
}

// With the damage that those in-sync replicas report that respond.
std::map<TopicPartition, PartitionState> ReadMoving(Cluster& cluster, const Reassignments& moving) {
  auto partitions = ReadPartitions(cluster, TopicsIn(moving));
  std::erase_if(partitions, [&](const auto& one) { return !moving.contains(one.first); });
  NodeSet sources;
  for (const auto& [name, partition] : partitions)
    sources.insert(partition.isr.begin(), partition.isr.end());
  for (const std::int32_t id : sources) {
    try {
      ReadDamage(cluster, id, partitions);
    } catch (const Failure& failure) {
      if (!IsTransient(failure)) throw;
    }
  }
  return partitions;
}

}  // namespace

void ReplicaMover::Resume() {
  ThrowIfInterrupted(limits_.deadline);
  const std::set<TopicPartition> throttled = throttle_.Adopt();
  const Reassignments moving = ListReassignments(cluster_, std::nullopt);
  std::erase_if(own_, [&](const auto& one) { return !moving.contains(one.first); });
  for (const auto& [name, one] : moving) {
    if (throttled.contains(name)) own_.try_emplace(name, TargetOf(one));
  }
  if (moving.empty()) return;
  if (!own_.empty()) throttle_.SetRates();
  PrintProgress(moving);
  AwaitReassignments();
}

bool ReplicaMover::Execute(const ReplicaMoves& moves,
                           const std::function<void(ReplicaMoves&)>& filter) {
  std::size_t done = 0;
  std::int64_t bytes = 0;
  for (ReplicaMoves& batch : SplitIntoBatches(moves, limits_.partitions_max)) {
    if (filter) filter(batch);
    ThrowIfInterrupted(limits_.deadline);
    if (batch.empty()) continue;
    if (!Start(batch) || !AwaitReassignments()) return false;
    for (const auto& [name, move] : batch) bytes += move.bytes * move.copies();
    done += batch.size();
    std::cout << "Completed " << done << " of " << moves.size() << " partitions, "
              << SizeText(bytes) << ".\n";
  }
  return done == moves.size();
}

bool ReplicaMover::Start(const ReplicaMoves& batch) {
  if (!ListReassignments(cluster_, std::nullopt).empty()) return false;
  const auto partitions = ReadPartitions(cluster_, TopicsIn(batch));
  ReplicaAssignment current;
  ReplicaAssignment targets;
  ReplicaAssignment copying;
  auto change = ReplicationFactorChange::kDisallow;
  for (const auto& [name, move] : batch) {
    const auto found = partitions.find(name);
    if (found == partitions.end()) continue;  // deleted
    if (found->second.replicas != move.from || found->second.leader < 0) return false;
    current[name] = move.from;
    targets[name] = move.to;
    if (move.copies() > 0) copying[name] = move.to;
    if (move.to.size() != move.from.size()) change = ReplicationFactorChange::kAllow;
  }
  if (!copying.empty()) throttle_.SetRates();
  throttle_.SetReplicas(FindThrottledReplicas({}, current, copying));
  own_ = std::move(targets);
  for (const auto& [name, failure] : AlterReassignments(cluster_, own_, change)) {
    if (failure.code() != protocol::ErrorCode::kUnknownTopicOrPartition) throw failure;
  }
  return true;
}

// False unless all of the batch have reached their targets.
bool ReplicaMover::AwaitReassignments() {
  ReplicaAssignment expected = own_;
  TimePoint next_report = Clock::System().Now() + kProgressInterval;
  for (Backoff poll = kMovePoll;; poll.Sleep()) {
    const Reassignments moving = ListReassignments(cluster_, std::nullopt);
    if (moving.empty()) break;
    ThrowIfInterrupted(limits_.deadline);
    for (const auto& [name, one] : moving) expected[name] = TargetOf(one);
    cluster_.ForgetLeaders();
    const NodeSet live = cluster_.NodeIds();
    Reassignments stuck = OwnAmong(moving);
    std::erase_if(stuck, [&](const auto& one) { return CanComplete(one.second, live); });
    Findings cancelled;
    for (const auto& [name, replicas] : Cancel(stuck)) {
      expected[name] = replicas;
      cancelled["Cancelled, because a target broker is down"].push_back(name.ToString());
    }
    std::cout << FindingsText(cancelled);
    if (Clock::System().Now() < next_report) continue;
    PrintProgress(moving);
    for (const auto& [name, replicas] : CancelDamaged(moving)) expected[name] = replicas;
    next_report = Clock::System().Now() + kProgressInterval;
  }
  const bool is_complete = AwaitAssignment(cluster_, expected) && expected == own_;
  ElectPreferredLeaders(cluster_, KeysIn(own_));
  own_.clear();
  return is_complete;
}

Reassignments ReplicaMover::OwnAmong(Reassignments moving) const {
  std::erase_if(moving, [&](const auto& one) {
    return !own_.contains(one.first) || own_.at(one.first) != TargetOf(one.second);
  });
  return moving;
}

// Returns the replicas of those that are no longer being reassigned.
ReplicaAssignment ReplicaMover::Cancel(const Reassignments& moving) {
  ReplicaAssignment cancelled;
  if (moving.empty()) return cancelled;
  for (auto& [name, partition] : ReadPartitions(cluster_, TopicsIn(moving))) {
    if (!moving.contains(name)) continue;
    partition.adding = moving.at(name).adding_replicas;
    if (IsSafeToCancel(partition)) cancelled.try_emplace(name);
  }
  const auto refused = AlterReassignments(cluster_, cancelled, ReplicationFactorChange::kAllow);
  std::erase_if(cancelled, [&](const auto& one) { return refused.contains(one.first); });
  for (auto& [name, replicas] : cancelled)
    replicas = Without(moving.at(name).replicas, moving.at(name).adding_replicas);
  return cancelled;
}

// A copy never gets past damage that no other replica can repair. The next plan skips these.
ReplicaAssignment ReplicaMover::CancelDamaged(const Reassignments& moving) {
  Reassignments stuck;
  for (const auto& [name, partition] : ReadMoving(cluster_, moving)) {
    if (partition.leader >= 0 && !partition.has_intact_source()) stuck[name] = moving.at(name);
  }
  return Cancel(OwnAmong(stuck));
}

void ReplicaMover::CleanUp() {
  const auto unfinished = [&] {
    return own_.empty() ? Reassignments() : OwnAmong(ListReassignments(cluster_, std::nullopt));
  };
  Findings report;
  for (const auto& [name, replicas] : Cancel(unfinished()))
    report["Cancelled"].push_back(name.ToString());
  const Reassignments left = unfinished();
  for (const auto& [name, one] : left)
    report["Cannot be cancelled safely, and stay throttled"].push_back(name.ToString());
  std::cout << FindingsText(report);
  if (left.empty()) throttle_.Remove();
}

void ReplicaMover::PrintProgress(const Reassignments& moving) {
  const Reassignments own = OwnAmong(moving);
  const std::string copying = "Moving (" + CopiedText(cluster_, own) + ")";
  Findings lines;
  for (const auto& [name, partition] : ReadMoving(cluster_, moving)) {
    if (partition.IsFaulty(partition.leader)) {
      lines["Waiting for the damaged replica on broker " + std::to_string(partition.leader) +
            " (see gneiss repair)"]
          .push_back(name.ToString());
    } else if (own.contains(name)) {
      lines[partition.leader < 0 ? "Waiting for a leader" : copying].push_back(name.ToString());
    } else {
      lines["Waiting for other reassignments (see kafka-reassign-partitions --list)"].push_back(
          name.ToString());
    }
  }
  std::cout << FindingsText(lines);
}

}  // namespace gneiss::tools
