// SPDX-License-Identifier: Apache-2.0
// gneiss cluster refetch

#include <iostream>

#include "server/tools/cluster_commands.h"
#include "server/tools/interruption.h"
#include "server/tools/replica_mover.h"
#include "server/tools/replica_verifier.h"

namespace gneiss::tools {
namespace {

// Removes a replica from its partition and adds it again.
class ReplicaRefetch {
 public:
  ReplicaRefetch(Cluster& cluster, const MoveLimits& limits, ReplicaOnBroker replica)
      : cluster_(cluster),
        deadline_(limits.deadline),
        mover_(cluster, limits),
        verifier_(cluster, limits.bytes_per_second, limits.deadline),
        broker_(replica.broker),
        name_(std::move(replica.partition)) {}

  bool Run() {
    mover_.Resume();
    const ClusterState state = Read();
    const PartitionState& partition = state.partitions.at(name_);
    verifier_.Expect(2);
    const ReplicaMove removal =
        PlanRefetch(state, name_, broker_, verifier_.Verify(name_, partition));
    if (removal.to.size() < partition.min_isr)
      std::cout << "Under min.insync.replicas while it is copied, so writes with acks=all fail.\n";
    factor_to_restore_ = removal.from.size();
    if (!mover_.Execute({{name_, removal}})) return false;
    AwaitRemoval(removal.to.front());
    Replicas restored = removal.to;
    restored.insert(
        restored.begin() + (std::ranges::find(removal.from, broker_) - removal.from.begin()),
        broker_);
    if (!mover_.Execute({{name_, {removal.to, restored, removal.bytes}}})) return false;
    factor_to_restore_ = 0;
    const ReplicaFindings findings = verifier_.Verify(name_, AwaitIsr());
    Findings unverified;
    AddUnverified(name_, findings, unverified);
    std::cout << FaultsText(name_, findings) << FindingsText(unverified);
    return !findings.contains(broker_);
  }

  void CleanUp() {
    if (factor_to_restore_ > 0) {
      std::cout << name_.ToString()
                << " may lack a replica. To add one: gneiss cluster set-replication "
                << factor_to_restore_ << " --topic " << name_.topic << "\n";
    }
    mover_.CleanUp();
  }

 private:
  ClusterState Read() {
    ThrowIfInterrupted(deadline_);
    ClusterState state = ReadClusterState(cluster_, {name_.topic});
    if (!state.partitions.contains(name_))
      throw CommandFailed("Unknown partition: " + name_.ToString());
    return state;
  }

  // A broker that learned of both reassignments at once would keep its log.
  void AwaitRemoval(std::int32_t source) {
    const ReplicaOnBroker replica{broker_, name_};
    cluster_.Retry([&] {
      if (Read().partitions.at(name_).leader != source)
        throw Failure::NoResponse("Broker " + std::to_string(source) + " does not take the lead.");
      if (DescribeReplicaLogDirs(cluster_, {replica}).at(replica).current)
        throw Failure::NoResponse("The broker does not remove its replica.");
    });
  }

  PartitionState AwaitIsr() {
    return cluster_.Retry([&] {
      PartitionState partition = Read().partitions.at(name_);
      if (HasReplica(partition.isr, broker_)) return partition;
      throw Failure::NoResponse("The new replica is not in sync.");
    });
  }

  Cluster& cluster_;
  const TimePoint deadline_;
  ReplicaMover mover_;
  ReplicaVerifier verifier_;
  const std::int32_t broker_;
  const TopicPartition name_;
  std::size_t factor_to_restore_ = 0;
};

}  // namespace

int RunRefetch(Cluster& cluster, const Options& options) {
  const NodeSet brokers = ChosenNodes(options);
  if (brokers.size() != 1) throw CommandFailed("Give one broker.");
  ReplicaRefetch refetch(
      cluster, {ThrottleOf(options), 1, DeadlineOf(options)},
      {*brokers.begin(), {options.Get("topic"), options.FindInt("partition").value_or(-1)}});
  cluster.Nodes();  // a wrong address fails here, before there is anything to clean up
  std::cout << std::unitbuf;
  CatchStopSignals();
  bool is_done = false;
  try {
    is_done = refetch.Run();
  } catch (const Interrupted&) {  // reported below
  } catch (const Failure&) {
    refetch.CleanUp();
    throw;
  }
  refetch.CleanUp();
  std::cout << (is_done ? "The replica was fetched again.\n" : "Not finished.\n");
  if (is_done) return 0;
  return StopSignalReceived() != 0 ? 128 + StopSignalReceived() : kExitNotOk;
}

}  // namespace gneiss::tools
