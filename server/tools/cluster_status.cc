// SPDX-License-Identifier: Apache-2.0
// gneiss cluster status and ok-to-stop

#include <functional>
#include <iostream>

#include "server/tools/cluster_calls.h"
#include "server/tools/cluster_commands.h"
#include "server/tools/cluster_health.h"
#include "server/tools/lists.h"
#include "server/tools/table.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

struct Verdict {
  ControllerQuorum quorum;
  ClusterState state;
  Findings findings{};
};

// A broker that hangs holds up the first reading for a request timeout, in which others may fail.
// By the second it is fenced, and no longer asked.
Verdict ReadFreshState(Cluster& cluster) {
  Verdict first{ReadControllerQuorum(cluster), ReadClusterState(cluster)};
  const auto hangs = [](const auto& one) { return one.second.liveness == Liveness::kUnreachable; };
  if (std::ranges::none_of(first.state.brokers, hangs)) return first;
  return {ReadControllerQuorum(cluster), ReadClusterState(cluster)};
}

// Repeats the check until it finds nothing, for as long as --wait allows.
Verdict AwaitVerdict(
    Cluster& cluster, const Options& options,
    const std::function<Findings(const ClusterState&, const ControllerQuorum&)>& check) {
  const TimePoint deadline =
      Clock::System().Now() + std::chrono::seconds(FindPositive(options, "wait").value_or(0));
  Backoff backoff(std::chrono::milliseconds(100), std::chrono::seconds(2));
  std::string shown;
  while (true) {
    std::string reason;
    try {
      Verdict verdict = ReadFreshState(cluster);
      verdict.findings = check(verdict.state, verdict.quorum);
      if (verdict.findings.empty() || !backoff.Sleep(deadline)) return verdict;
      reason = FindingsText(verdict.findings);
    } catch (const Failure& failure) {
      if (!IsTransient(failure) || !backoff.Sleep(deadline)) throw;
      reason = failure.message() + "\n";
    }
    if (reason != std::exchange(shown, reason)) std::cerr << "Waiting. " << reason;
  }
}

std::string VoterText(const ControllerQuorum& quorum, std::int32_t id) {
  if (id == quorum.leader) return "leader";
  if (!quorum.voters.contains(id)) return "-";
  return quorum.caught_up.contains(id) ? "follower" : "lagging";
}

void PrintNodes(const ClusterState& state, const ControllerQuorum& quorum) {
  std::map<std::int32_t, std::size_t> replicas;
  std::map<std::int32_t, std::size_t> leaders;
  for (const auto& [name, partition] : state.partitions) {
    ++leaders[partition.leader];
    for (const std::int32_t id : partition.replicas) ++replicas[id];
  }
  std::vector<Row> rows;
  for (const auto& [id, broker] : state.brokers) {
    rows.push_back({std::to_string(id),
                    broker.is_cordoned ? "cordoned" : LivenessText(broker.liveness),
                    VoterText(quorum, id), broker.rack.empty() ? "-" : broker.rack,
                    std::to_string(replicas[id]), std::to_string(leaders[id]),
                    broker.is_up() ? SizeText(broker.bytes) : "?",
                    broker.is_cordoned  ? "-"
                    : broker.free_bytes ? SizeText(*broker.free_bytes)
                                        : "?"});
  }
  for (const std::int32_t id : quorum.voters) {
    if (!state.brokers.contains(id))
      rows.push_back({std::to_string(id), "-", VoterText(quorum, id), "-", "-", "-", "-", "-"});
  }
  PrintTable({"NODE", "BROKER", "VOTER", "RACK", "REPLICAS", "LEADERS", "SIZE", "FREE"}, rows);
}

}  // namespace

int RunClusterStatus(Cluster& cluster, const Options& options) {
  const auto [quorum, state, problems] = AwaitVerdict(cluster, options, FindProblems);
  PrintNodes(state, quorum);
  std::cout << "\nPartitions: " << state.partitions.size()
            << ", being reassigned: " << state.reassignments << "\n"
            << FindingsText(problems) << "The cluster is " << (problems.empty() ? "" : "not ")
            << "healthy.\n";
  return problems.empty() ? 0 : kExitNotOk;
}

int RunOkToStop(Cluster& cluster, const Options& options) {
  const NodeSet nodes = ChosenNodes(options);
  const auto check = [&](const ClusterState& state, const ControllerQuorum& quorum) {
    for (const std::int32_t id : nodes) {
      if (state.brokers.count(id) + quorum.voters.count(id) + quorum.observers.count(id) == 0)
        throw CommandFailed("There is no node " + std::to_string(id) + ".");
    }
    return FindStopObstacles(
        state, quorum, nodes,
        options.Has("ignore-unreplicated") ? Unreplicated::kIgnore : Unreplicated::kProtect);
  };
  const Findings obstacles = AwaitVerdict(cluster, options, check).findings;
  std::cout << FindingsText(obstacles) << "It is " << (obstacles.empty() ? "" : "not ")
            << "safe to stop node" << PluralSuffix(nodes) << " " << Join(nodes, ", ") << ".\n";
  return obstacles.empty() ? 0 : kExitNotOk;
}

}  // namespace gneiss::tools
