// SPDX-License-Identifier: Apache-2.0
// gneiss cluster drain, uncordon, balance and set-replication

#include <functional>
#include <iostream>

#include "server/metadata/default_replication.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/cluster_commands.h"
#include "server/tools/config_calls.h"
#include "server/tools/cordon.h"
#include "server/tools/interruption.h"
#include "server/tools/lists.h"
#include "server/tools/move_guard.h"
#include "server/tools/replica_mover.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr std::int64_t kDefaultBatchSize = 100;
constexpr std::int64_t kBatchSizeMax = 500;  // keeps a topic's throttled replicas below 32 KB
constexpr int kRoundsMax = 20;
constexpr std::chrono::seconds kRepairWaitMax{5};

struct MoveCommand {
  std::function<ReplicaPlan(const ClusterState&)> plan;
  std::string success;
  NodeSet to_cordon{};
  // For a goal that shifts as partitions grow. Others are planned until nothing is left.
  bool ends_with_first_plan = false;
};

MoveLimits LimitsOf(const Options& options) {
  return {ThrottleOf(options),
          static_cast<std::size_t>(
              FindPositive(options, "batch-size", kBatchSizeMax).value_or(kDefaultBatchSize)),
          DeadlineOf(options)};
}

ReplicaPlan PlanOrThrow(const MoveCommand& command, const ClusterState& state) {
  ReplicaPlan plan = command.plan(state);
  if (plan.refusals.empty()) return plan;
  throw CommandFailed(std::string(Trim(FindingsText(plan.refusals))));
}

void PrintPlanSummary(const ReplicaPlan& plan) {
  std::cout << FindingsText(plan.warnings);
  if (plan.moves.empty()) return;
  std::int64_t copies = 0;
  std::int64_t bytes = 0;
  for (const auto& [name, move] : plan.moves) {
    copies += move.copies();
    bytes += move.copies() * move.bytes;
  }
  std::cout << "Partitions to change: " << plan.moves.size() << ", replicas to copy: " << copies
            << " (" << SizeText(bytes) << ").\n";
}

int DryRun(Cluster& cluster, const MoveCommand& command) {
  const ClusterState state = ReadClusterState(cluster);
  if (state.reassignments > 0) {
    std::cout << "Reassignments are in progress. A run would wait for them before it plans.\n";
    return kExitNotOk;
  }
  const ReplicaPlan plan = PlanOrThrow(command, state);
  for (const auto& [name, move] : plan.moves) {
    std::cout << name.ToString() + ": " + Join(move.from, ",") + " -> " + Join(move.to, ",") +
                     (move.copies() > 0 ? " (" + SizeText(move.copies() * move.bytes) + ")\n"
                                        : "\n");
  }
  PrintPlanSummary(plan);
  std::cout << FindingsText(plan.skipped)
            << (plan.moves.empty() ? "Nothing to move.\n" : "Dry run: nothing was changed.\n");
  return plan.skipped.empty() ? 0 : kExitNotOk;
}

// Gives brokers the time to repair damaged replicas from others, which usually takes a second.
ClusterState ReadAfterRepairs(Cluster& cluster) {
  const auto is_repairable = [](const auto& one) {
    return !one.second.damaged.empty() && one.second.replicas.size() > 1;
  };
  const TimePoint deadline = Clock::System().Now() + kRepairWaitMax;
  Backoff backoff(std::chrono::milliseconds(200), std::chrono::seconds(1));
  while (true) {
    ClusterState state = ReadClusterState(cluster);
    if (std::ranges::none_of(state.partitions, is_repairable) || !backoff.Sleep(deadline))
      return state;
  }
}

// Plans and executes once. Returns what was skipped, or nothing if another round is needed.
std::optional<Findings> MoveRound(Cluster& cluster, ReplicaMover& mover,
                                  std::optional<MoveGuard>& guard, MoveCommand& command) {
  mover.Resume();
  ClusterState state = ReadAfterRepairs(cluster);
  if (guard) guard->AddFindingsTo(state);
  if (state.reassignments > 0) return std::nullopt;
  for (const auto& [id, broker] : state.brokers) {
    if (broker.liveness == Liveness::kUnreachable)  // if it is down, it will soon be fenced
      throw Failure::NoResponse("Broker " + std::to_string(id) + " does not respond.");
  }
  const ReplicaPlan plan = PlanOrThrow(command, state);
  bool has_cordoned = false;
  for (const auto& [id, broker] : state.brokers) {
    if (!broker.is_up() || !command.to_cordon.contains(id)) continue;
    CordonBroker(cluster, id);
    command.to_cordon.erase(id);
    has_cordoned = true;
  }
  if (has_cordoned) return std::nullopt;  // topics may have been created meanwhile
  PrintPlanSummary(plan);
  const auto filter = [&guard](ReplicaMoves& batch) {
    if (guard) guard->Filter(batch);
  };
  if (plan.moves.empty() || (mover.Execute(plan.moves, filter) && command.ends_with_first_plan))
    return plan.skipped;
  return std::nullopt;
}

Findings MoveUntilDone(Cluster& cluster, ReplicaMover& mover, std::optional<MoveGuard>& guard,
                       MoveCommand command) {
  Backoff backoff(std::chrono::milliseconds(200), std::chrono::seconds(2));
  for (int round = 1; round <= kRoundsMax; ++round) {
    try {
      if (auto skipped = MoveRound(cluster, mover, guard, command)) return std::move(*skipped);
    } catch (const Failure& failure) {
      if (!IsTransient(failure) || round == kRoundsMax) throw;
      std::cout << "Retrying. " << failure.message() << "\n";
      backoff.Sleep();
    }
  }
  throw CommandFailed("The cluster keeps changing. Is another tool reassigning partitions?");
}

void TryCleanUp(ReplicaMover& mover) {
  try {
    mover.CleanUp();
  } catch (const Failure& failure) {
    std::cerr << "Moves and their throttle may remain until the next run. " << failure.message()
              << "\n";
  }
}

int RunMoves(Cluster& cluster, const Options& options, const MoveCommand& command) {
  const MoveLimits limits = LimitsOf(options);
  ReplicaMover mover(cluster, limits);
  std::optional<MoveGuard> guard;
  // A low throttle protects the network, which a comparison hardly uses.
  if (!options.Has("skip-verify"))
    guard.emplace(cluster, std::max(limits.bytes_per_second, kDefaultThrottle), limits.deadline);
  if (options.Has("dry-run")) return DryRun(cluster, command);
  cluster.Nodes();  // a wrong address fails here, without further rounds
  std::cout << std::unitbuf;
  CatchStopSignals();
  try {
    const Findings skipped = MoveUntilDone(cluster, mover, guard, command);
    mover.CleanUp();
    std::cout << FindingsText(skipped) << (skipped.empty() ? command.success : "Not finished.")
              << "\n";
    return skipped.empty() ? 0 : kExitNotOk;
  } catch (const Interrupted&) {
    TryCleanUp(mover);
    std::cout << "Not finished. Run the command again to continue.\n";
    return StopSignalReceived() != 0 ? 128 + StopSignalReceived() : kExitNotOk;
  } catch (const Failure&) {
    TryCleanUp(mover);
    throw;
  }
}

}  // namespace

int RunDrain(Cluster& cluster, const Options& options) {
  const NodeSet brokers = ChosenNodes(options);
  const ClusterState before = ReadClusterState(cluster);
  for (const std::int32_t id : brokers) {
    if (!before.brokers.contains(id))
      throw CommandFailed("There is no broker " + std::to_string(id) + ".");
  }
  return RunMoves(cluster, options,
                  {.plan = [&](const ClusterState& state) { return PlanDrain(state, brokers); },
                   .success = "No replica is left on broker" + PluralSuffix(brokers) + " " +
                              Join(brokers, ", ") + ".",
                   .to_cordon = brokers});
}

int RunUncordon(Cluster& cluster, const Options& options) {
  for (const std::int32_t id : ChosenNodes(options)) UncordonBroker(cluster, id);
  return 0;
}

int RunBalance(Cluster& cluster, const Options& options) {
  return RunMoves(
      cluster, options,
      {.plan = PlanBalance, .success = "The cluster is balanced.", .ends_with_first_plan = true});
}

// No `topics`: all. The controller has already done so for those whose factor has changed.
static void ConfirmReplication(Cluster& cluster, const std::vector<std::string>& topics) {
  std::map<std::string, std::vector<ConfigChange>> changes;
  const ClusterState state = ReadClusterState(cluster, topics);
  for (const auto& [name, partition] : state.partitions) {
    if (!partition.replication.empty() && partition.replication != server::kFixedReplication)
      changes[name.topic] = {ConfigToSet(server::kReplicationConfig, server::kFixedReplication)};
  }
  if (!changes.empty()) AlterTopicConfigs(cluster, changes);
}

int RunSetReplication(Cluster& cluster, const Options& options) {
  if (options.All("replication-factor").size() > 1)
    throw CommandFailed("Give one replication factor, and each topic with --topic.");
  const auto factor =
      static_cast<std::size_t>(FindPositive(options, "replication-factor").value_or(0));
  const std::vector<std::string> topics = options.All("topic");
  if (factor == 1 && !options.Has("dry-run"))
    std::cerr
        << "Gneiss brokers keep the files of the removed replicas until gneiss set-aside purge.\n";
  const auto plan = [&](const ClusterState& state) {
    return PlanReplicationFactor(state, {topics.begin(), topics.end()}, factor);
  };
  const int code = RunMoves(cluster, options,
                            {plan, "The replication factor is " + std::to_string(factor) + "."});
  if (code == 0 && !options.Has("dry-run") &&
      factor < std::size_t{server::kDefaultReplicationFactor})
    ConfirmReplication(cluster, topics);
  return code;
}

}  // namespace gneiss::tools
