// SPDX-License-Identifier: Apache-2.0
#include "server/tools/reassignment_actions.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <random>

#include "server/metadata/striped_placement.h"
#include "server/tools/files.h"
#include "server/tools/lists.h"
#include "server/tools/reassignment_file.h"
#include "server/tools/reassignment_throttles.h"

namespace gneiss::tools {
namespace {

constexpr std::int64_t kLogDirMoveTimeoutMs = 10'000;
constexpr std::chrono::milliseconds kLogDirMoveBackoff{100};

// Kafka's tool prints its errors to stdout.
[[noreturn]] void FailAction(const std::string& message) {
  std::cout << message << "\n";
  throw Exit{1};
}

std::string RefusedPartitionsText(const std::map<TopicPartition, Failure>& refused) {
  return Join(refused, "\n", [](const auto& entry) {
    return entry.first.ToString() + ": " + entry.second.message();
  });
}

ReassignmentFile ReassignmentFileOf(const Options& options) {
  return ReadReassignmentFile(ReadFile(options.Get("reassignment-json-file")));
}

std::chrono::milliseconds LogDirMoveTimeout(const Options& options) {
  const std::int64_t ms = options.FindLong("timeout").value_or(kLogDirMoveTimeoutMs);
  return std::chrono::milliseconds(std::clamp<std::int64_t>(ms, 0, INT32_MAX));  // no overflow
}

Failure UnknownPartition(const std::string& message) {
  return Failure::Of(ToWire(protocol::ErrorCode::kUnknownTopicOrPartition), message);
}

ReplicaAssignment AssignmentOfTopics(Cluster& cluster, const std::vector<std::string>& topics) {
  ReplicaAssignment current = CurrentAssignment(cluster, topics);
  for (const std::string& topic : topics) {
    if (!current.contains({topic, 0})) throw UnknownPartition("Topic " + topic + " not found.");
  }
  return current;
}

ReplicaAssignment AssignmentOfPartitions(Cluster& cluster, const ReassignmentFile& file) {
  ReplicaAssignment current = AssignmentOfTopics(cluster, file.Topics());
  std::erase_if(current, [&](const auto& entry) { return !file.replicas.contains(entry.first); });
  std::vector<TopicPartition> missing = file.partitions;
  std::erase_if(missing, [&](const TopicPartition& one) { return current.contains(one); });
  if (missing.empty()) return current;
  throw UnknownPartition("Unable to find partition: " + JoinNames(missing, ", "));
}

// The file that restores `current`, with the log directories of the live brokers.
std::string RollbackFile(Cluster& cluster, const ReplicaAssignment& current) {
  const std::set<std::int32_t> live = cluster.NodeIds();
  std::vector<ReplicaOnBroker> replicas;
  for (const auto& [partition, brokers] : current) {
    for (const std::int32_t broker : brokers) {
      if (live.contains(broker)) replicas.push_back({broker, partition});
    }
  }
  LogDirAssignment log_dirs;
  for (const auto& [replica, dirs] : DescribeReplicaLogDirs(cluster, replicas)) {
    if (dirs.current) log_dirs[replica] = *dirs.current;
  }
  return FormatReassignmentFile(current, log_dirs);
}

std::set<std::int32_t> ParseBrokerList(std::string_view list) {
  std::vector<std::int32_t> ids;
  for (const std::string_view id : JavaSplit(list, ',')) ids.push_back(ParseIntOrThrow(id));
  if (const auto twice = Duplicates(ids); !twice.empty()) {
    throw CommandFailed("Broker list contains duplicate entries: [" + Join(twice, ", ") + "]");
  }
  return {ids.begin(), ids.end()};
}

std::vector<server::UsableBroker> PlacementBrokers(Cluster& cluster,
                                                   const std::set<std::int32_t>& ids,
                                                   const Options& options) {
  std::vector<server::UsableBroker> brokers;
  std::size_t with_rack = 0;
  const std::set<std::int32_t> live = cluster.NodeIds();
  for (const std::int32_t id : ids) {
    if (!live.contains(id)) throw CommandFailed("Unknown broker id " + std::to_string(id));
  }
  for (const Node& node : cluster.Nodes()) {
    if (!ids.contains(node.id)) continue;
    brokers.push_back({node.id, options.Has("disable-rack-aware") ? std::nullopt : node.rack});
    if (brokers.back().rack) ++with_rack;
  }
  if (with_rack == 0 || with_rack == brokers.size()) return brokers;
  throw OperationFailed(
      "Not all brokers have rack information. Add --disable-rack-aware in command line to make "
      "replica assignment without rack information.");
}

ReplicaAssignment ProposeAssignment(const ReplicaAssignment& current,
                                    const std::vector<server::UsableBroker>& brokers) {
  std::random_device seeds;
  ReplicaAssignment proposed;
  for (const auto& [topic, indexes] : GroupByTopic(KeysIn(current))) {
    const std::size_t factor = current.at({topic, indexes.front()}).size();
    if (factor == 0 || factor > brokers.size()) {
      throw KafkaError("InvalidReplicationFactorException",
                       "The target replication factor of " + std::to_string(factor) +
                           " cannot be reached because only " + std::to_string(brokers.size()) +
                           " broker(s) are registered.");
    }
    const auto placed = server::PlaceStriped(brokers, indexes.size(), factor, seeds());
    for (std::size_t i = 0; i < indexes.size(); ++i) proposed[{topic, indexes[i]}] = placed[i];
  }
  return proposed;
}

void CheckBrokersAreLive(Cluster& cluster, const ReplicaAssignment& targets) {
  const std::set<std::int32_t> live = cluster.NodeIds();
  for (const auto& [partition, brokers] : targets) {
    for (const std::int32_t id : brokers) {
      if (!live.contains(id)) throw CommandFailed("Unknown broker id " + std::to_string(id));
    }
  }
}

// A broker accepts a move only after it has learned that it has the replica.
void StartLogDirMoves(Cluster& cluster, LogDirAssignment pending,
                      std::chrono::milliseconds timeout) {
  const Backoff backoff(kLogDirMoveBackoff, kLogDirMoveBackoff);
  const Status started = client::Retry({timeout, backoff}, [&]() -> Status {
    for (const ReplicaOnBroker& replica : AlterReplicaLogDirs(cluster, pending)) {
      std::cout << "Successfully started moving log directory to " << pending.at(replica)
                << " for replica " << replica.partition.ToString() << " with broker "
                << replica.broker << " \n";
      pending.erase(replica);
    }
    if (pending.empty()) return {};
    return Fail(Errc::kTimedOut, "Timed out before log directory move" + PluralSuffix(pending) +
                                     " could be started for: " + JoinNames(KeysIn(pending), ","));
  });
  if (!started) FailAction(started.error().detail);
}

struct MoveStatus {
  bool is_unfinished = false;
  bool has_failed = false;  // something is not at its target, and not on its way there
};

// A reassignment that is not in the file counts as unfinished too.
MoveStatus PrintPartitionStatus(Cluster& cluster, const ReassignmentFile& file) {
  const Reassignments in_progress = ListReassignments(cluster, std::nullopt);
  ReplicaAssignment current = CurrentAssignment(cluster, file.Topics());
  MoveStatus status{.is_unfinished = !in_progress.empty()};
  std::cout << "Status of partition reassignment:\n";
  for (const auto& [partition, target] : file.replicas) {
    const std::string name = partition.ToString();
    if (in_progress.contains(partition)) {
      std::cout << "Reassignment of partition " << name << " is still in progress.\n";
    } else if (current[partition] == target) {
      std::cout << "Reassignment of partition " << name << " is completed.\n";
    } else {
      status.has_failed = true;
      std::cout << "There is no active reassignment of partition " << name
                << ", but replica set is " << Join(current[partition], ",") << " rather than "
                << Join(target, ",") << ".\n";
    }
  }
  return status;
}

std::string LogDirMoveStatus(const ReplicaOnBroker& replica, const ReplicaLogDirs& dirs,
                             const std::string& target) {
  const std::string partition = "Partition " + replica.partition.ToString();
  const std::string on_broker = " on broker " + std::to_string(replica.broker);
  if (!dirs.current) {
    return partition + " is not found in any live log dir" + on_broker +
           ". There is likely an offline log directory on the broker.";
  }
  if (dirs.future.value_or(*dirs.current) == target) {
    return "Reassignment of replica " + replica.ToString() +
           (dirs.future ? " is still in progress." : " completed successfully.");
  }
  if (dirs.future) {
    return partition + on_broker + " is being moved to log dir " + *dirs.future + " instead of " +
           target + ".";
  }
  return partition + on_broker + " is not being moved from log dir " + *dirs.current + " to " +
         target + ".";
}

MoveStatus PrintLogDirStatus(Cluster& cluster, const LogDirAssignment& targets) {
  std::vector<std::string> lines;
  MoveStatus status;
  for (const auto& [replica, dirs] : DescribeReplicaLogDirs(cluster, KeysIn(targets))) {
    lines.push_back(LogDirMoveStatus(replica, dirs, targets.at(replica)));
    if (!dirs.current || dirs.future) status.is_unfinished = true;
    if (dirs.current && dirs.future.value_or(*dirs.current) != targets.at(replica))
      status.has_failed = true;
  }
  std::cout << Join(lines, "\n") << "\n";
  return status;
}

void CancelPartitionMoves(Cluster& cluster, const ReassignmentFile& file) {
  ReplicaAssignment active;
  for (const auto& entry : ListReassignments(cluster, KeysIn(file.replicas))) {
    active.try_emplace(entry.first);
  }
  if (active.empty()) {
    std::cout << "None of the specified partition reassignments are active.\n";
    return;
  }
  const auto refused = AlterReassignments(cluster, active, ReplicationFactorChange::kAllow);
  if (!refused.empty()) {
    FailAction("Error cancelling partition reassignment" + PluralSuffix(refused) + " for:\n" +
               RefusedPartitionsText(refused));
  }
  std::cout << "Successfully cancelled partition reassignment" << PluralSuffix(active)
            << " for: " << JoinNames(KeysIn(active), ",") << "\n";
}

}  // namespace

void GenerateReassignment(Cluster& cluster, const Options& options) {
  const std::string text = ReadFile(options.Get("topics-to-move-json-file"));
  const std::set<std::int32_t> ids = ParseBrokerList(options.Get("broker-list"));
  const ReplicaAssignment current = AssignmentOfTopics(cluster, ReadTopicsToMove(text));
  const std::string rollback = RollbackFile(cluster, current);
  const ReplicaAssignment proposed =
      ProposeAssignment(current, PlacementBrokers(cluster, ids, options));
  std::cout << "Current partition replica assignment\n"
            << rollback << "\n\nProposed partition reassignment configuration\n"
            << FormatReassignmentFile(proposed, {}) << "\n";
}

void ExecuteReassignment(Cluster& cluster, const Options& options) {
  const std::int64_t throttle = options.FindLong("throttle").value_or(-1);
  const std::int64_t log_dir_throttle =
      options.FindLong("replica-alter-log-dirs-throttle").value_or(-1);
  const std::chrono::milliseconds timeout = LogDirMoveTimeout(options);
  const ReassignmentFile file = ReassignmentFileOf(options);
  CheckExecutable(file);
  const Reassignments in_progress = ListReassignments(cluster, std::nullopt);
  if (!in_progress.empty() && !options.Has("additional")) {
    FailAction(
        "Cannot execute because there is an existing partition assignment.  Use --additional to "
        "override this and create a new partition assignment in addition to the existing one. The "
        "--additional flag can also be used to change the throttle by resubmitting the current "
        "reassignment.");
  }
  CheckBrokersAreLive(cluster, file.replicas);
  const ReplicaAssignment current = AssignmentOfPartitions(cluster, file);
  const std::string rollback = RollbackFile(cluster, current);
  std::cout << "Current partition replica assignment\n\n"
            << rollback
            << "\n\nSave this to use as the --reassignment-json-file option during rollback"
            << std::endl;  // before anything changes, in case the tool is interrupted
  if (throttle >= 0 || log_dir_throttle >= 0) {
    std::cout << "Warning: You must run --verify periodically, until the reassignment completes, "
                 "to ensure the throttle is removed.\n";
  }
  if (throttle >= 0) {
    SetInterBrokerThrottle(cluster, FindThrottledReplicas(in_progress, current, file.replicas),
                           throttle);
  }
  if (log_dir_throttle >= 0) SetLogDirThrottle(cluster, file.log_dirs, log_dir_throttle);
  const auto refused = AlterReassignments(cluster, file.replicas,
                                          options.Has("disallow-replication-factor-change")
                                              ? ReplicationFactorChange::kDisallow
                                              : ReplicationFactorChange::kAllow);
  if (!refused.empty()) {
    FailAction("Error reassigning partition(s):\n" + RefusedPartitionsText(refused));
  }
  std::cout << "Successfully started partition reassignment" << PluralSuffix(file.replicas)
            << " for " << JoinNames(KeysIn(file.replicas), ",") << "\n";
  StartLogDirMoves(cluster, file.log_dirs, timeout);
}

void VerifyReassignment(Cluster& cluster, const Options& options) {
  const ReassignmentFile file = ReassignmentFileOf(options);
  const MoveStatus partitions = PrintPartitionStatus(cluster, file);
  const MoveStatus logs = PrintLogDirStatus(cluster, file.log_dirs);
  if (!partitions.is_unfinished && !logs.is_unfinished && !options.Has("preserve-throttles"))
    ClearThrottles(cluster, file);
  if (partitions.has_failed || logs.has_failed) throw Exit{1};
}

void CancelReassignment(Cluster& cluster, const Options& options) {
  const std::chrono::milliseconds timeout = LogDirMoveTimeout(options);
  const ReassignmentFile file = ReassignmentFileOf(options);
  CancelPartitionMoves(cluster, file);
  LogDirAssignment back;  // a move to the current directory cancels the one in progress
  for (const auto& [replica, dirs] : DescribeReplicaLogDirs(cluster, KeysIn(file.log_dirs))) {
    if (dirs.current && dirs.future) back[replica] = *dirs.current;
  }
  // Without a line end, as in Kafka.
  if (back.empty()) std::cout << "None of the specified partition moves are active.";
  StartLogDirMoves(cluster, back, timeout);
  if (!options.Has("preserve-throttles")) ClearThrottles(cluster, file);
}

void PrintReassignments(Cluster& cluster, const Options& /*options*/) {
  const Reassignments in_progress = ListReassignments(cluster, std::nullopt);
  std::cout << (in_progress.empty() ? "No partition reassignments found.\n"
                                    : "Current partition reassignments:\n");
  const auto part = [](const std::string& label, const std::vector<std::int32_t>& brokers) {
    return brokers.empty() ? "" : " " + label + ": " + Join(brokers, ",") + ".";
  };
  for (const auto& [partition, one] : in_progress) {
    std::cout << partition.ToString() << ":" << part("replicas", one.replicas)
              << part("adding", one.adding_replicas) << part("removing", one.removing_replicas)
              << "\n";
  }
}

}  // namespace gneiss::tools
