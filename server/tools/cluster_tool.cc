// SPDX-License-Identifier: Apache-2.0
// kafka-cluster

#include <algorithm>
#include <iostream>

#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/cluster_commands.h"
#include "server/tools/cluster_health.h"
#include "server/tools/kafka_apis.h"
#include "server/tools/subcommands.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

using protocol::DescribeClusterResponse;
using protocol::UnregisterBrokerRequest;
using protocol::UnregisterBrokerResponse;
using protocol::UnregisterControllerRequest;
using protocol::UnregisterControllerResponse;

constexpr OptionSpec kConfig = {"config", Takes::kValue, "file", "Old name of --command-config."};

constexpr OptionSpec kPlain[] = {kBootstrapServer, kBootstrapController, kCommandConfig, kConfig};
constexpr OptionSpec kId = {"id", Takes::kValue, "id", "The id to unregister."};
constexpr OptionSpec kForce = {"force", Takes::kNothing, "",
                               "Even if it may have the only replica of a partition."};
constexpr OptionSpec kWithId[] = {kBootstrapServer, kBootstrapController, kCommandConfig, kConfig,
                                  kId};
constexpr OptionSpec kWithForce[] = {
    kBootstrapServer, kBootstrapController, kCommandConfig, kConfig, kId, kForce};
constexpr OptionSpec kWithFenced[] = {
    kBootstrapServer,
    kBootstrapController,
    kCommandConfig,
    kConfig,
    {"include-fenced-brokers", Takes::kNothing, "", "List them too."}};

constexpr OptionSpec kIds = {"id", Takes::kValue, "id,...", "The nodes. --id may be left out."};
constexpr OptionSpec kWait = {"wait", Takes::kValue, "seconds",
                              "Wait this long for a good result."};
constexpr OptionSpec kDryRun = {"dry-run", Takes::kNothing, "",
                                "Print the plan, and change nothing."};
constexpr OptionSpec kThrottle = {"throttle", Takes::kValue, "bytes/s",
                                  "The replication throttle of each broker. Default: 100000000."};
constexpr OptionSpec kBatchSize = {"batch-size", Takes::kValue, "number",
                                   "The partitions that move at a time. Default: 100."};
constexpr OptionSpec kTimeout = {"timeout", Takes::kValue, "seconds",
                                 "Cancel the unfinished moves after this time."};
constexpr OptionSpec kSkipVerify = {"skip-verify", Takes::kNothing, "",
                                    "Do not compare the replicas of a partition before it moves."};

constexpr OptionSpec kStatusOptions[] = {kBootstrapServer, kCommandConfig, kWait};
constexpr OptionSpec kOkToStopOptions[] = {
    kBootstrapServer,
    kCommandConfig,
    kIds,
    kWait,
    {"ignore-unreplicated", Takes::kNothing, "",
     "Ignore partitions with no more replicas than min.insync.replicas."}};
constexpr OptionSpec kDrainOptions[] = {kBootstrapServer, kCommandConfig, kIds,     kDryRun,
                                        kThrottle,        kBatchSize,     kTimeout, kSkipVerify};
constexpr OptionSpec kUncordonOptions[] = {kBootstrapServer, kCommandConfig, kIds};
constexpr OptionSpec kBalanceOptions[] = {kBootstrapServer, kCommandConfig, kDryRun,    kThrottle,
                                          kBatchSize,       kTimeout,       kSkipVerify};
constexpr OptionSpec kSetReplicationOptions[] = {
    kBootstrapServer,
    kCommandConfig,
    kDryRun,
    kThrottle,
    kBatchSize,
    kTimeout,
    kSkipVerify,
    {"replication-factor", Takes::kValue, "number",
     "The new factor. --replication-factor may be left out."},
    {"topic", Takes::kValue, "name", "A topic to change. May be repeated."},
    {"all-topics", Takes::kNothing, "", "Change all topics, including the internal ones."}};
constexpr OptionSpec kVerifyOptions[] = {
    kBootstrapServer,
    kCommandConfig,
    {"throttle", Takes::kValue, "bytes/s", "What each broker reads. Default: 100000000."},
    {"timeout", Takes::kValue, "seconds", "Stop after this time."},
    {"topic", Takes::kValue, "name",
     "May be repeated. Default: all, including the internal ones."}};
constexpr OptionSpec kCheckMigrationOptions[] = {kBootstrapServer, kCommandConfig};
constexpr OptionSpec kRefetchOptions[] = {
    kBootstrapServer,
    kCommandConfig,
    kThrottle,
    kTimeout,
    {"id", Takes::kValue, "id", "The broker of the replica. --id may be left out."},
    {"topic", Takes::kValue, "name", "Its topic."},
    {"partition", Takes::kValue, "number", "Its partition."}};

constexpr std::string_view kServerLetters = "b=bootstrap-server c=command-config i=id";
constexpr std::string_view kLetters = "b=bootstrap-server C=bootstrap-controller c=command-config";

constexpr Subcommand kClusterSubcommands[] = {
    {"cluster-id", "Print the id of the cluster.", kPlain, kConnection, kLetters},
    {"unregister", "Unregister a decommissioned broker.", kWithForce,
     "bootstrap-server|bootstrap-controller id",
     "b=bootstrap-server C=bootstrap-controller c=command-config i=id"},
    {"unregister-controller", "Unregister a removed controller.", kWithId,
     "bootstrap-server|bootstrap-controller id",
     "b=bootstrap-server C=bootstrap-controller c=command-config i=id"},
    {"list-endpoints", "List the endpoints of brokers.", kWithFenced, kConnection, kLetters},
    {"api-versions", "Print the API versions of each broker.", kPlain, kConnection, kLetters},
    {"status", "Show nodes and problems. Exit code 0: healthy.", kStatusOptions, "bootstrap-server",
     kServerLetters},
    {"ok-to-stop", "Check that nodes ID... can be stopped. Exit code 0: safe.", kOkToStopOptions,
     "bootstrap-server id", kServerLetters, "id"},
    {"drain", "Cordon brokers ID... and move all replicas off them.", kDrainOptions,
     "bootstrap-server id", kServerLetters, "id"},
    {"uncordon", "Let brokers ID... take new replicas again.", kUncordonOptions,
     "bootstrap-server id", kServerLetters, "id"},
    {"balance", "Spread replicas and leaders evenly over the brokers.", kBalanceOptions,
     "bootstrap-server", kServerLetters},
    {"set-replication", "Change the replication factor of topics to N.", kSetReplicationOptions,
     "bootstrap-server replication-factor topic|all-topics", kServerLetters, "replication-factor"},
    {"verify", "Compare the replicas of each partition. Exit code 0: consistent.", kVerifyOptions,
     "bootstrap-server", kServerLetters},
    {"refetch", "Replace a replica on broker ID with a new copy.", kRefetchOptions,
     "bootstrap-server id topic partition", kServerLetters, "id"},
    {"check-migration", "Check how a Kafka cluster can migrate. Exit code 0: nothing blocks it.",
     kCheckMigrationOptions, "bootstrap-server", "b=bootstrap-server c=command-config"},
};

constexpr std::pair<std::string_view, int (*)(Cluster&, const Options&)> kOwnCommands[] = {
    {"status", RunClusterStatus},
    {"ok-to-stop", RunOkToStop},
    {"drain", RunDrain},
    {"uncordon", RunUncordon},
    {"balance", RunBalance},
    {"set-replication", RunSetReplication},
    {"verify", RunVerify},
    {"refetch", RunRefetch},
    {"check-migration", RunCheckMigration}};

void RequireOtherReplicas(Cluster& cluster, std::int32_t id) {
  cluster.UseGneissApis();
  const std::string broker = "Broker " + std::to_string(id);
  try {
    const Findings sole = FindSoleReplicas(
        cluster.Retry({cluster.call_time()}, [&] { return ReadReplicasOn(cluster, id); }), id);
    if (sole.empty()) return;
    GiveUp(FindingsText(sole) + broker +
           " may have the only copy of these partitions. Drain it first, or use --force.");
  } catch (const Failure&) {
    std::cerr << broker
              << " stays registered, because its replicas cannot be checked. Use --force to skip "
                 "the check.\n";
    throw;
  }
}

// `what` is a broker or a controller, which `request` names.
template <class Response, class Request>
void Unregister(Cluster& cluster, const Request& request, const std::string& what,
                std::int32_t id) {
  try {
    const auto response = cluster.Call<Response>(request);
    Check(response.error_code, response.error_message);
    std::cout << UpperCase(what.substr(0, 1)) << what.substr(1) << " " << id
              << " is no longer registered.\n";
  } catch (const Failure& failure) {
    if (failure.ShortClass() != "UnsupportedVersionException") throw;
    std::cout << "The target cluster does not support the " << what << " unregistration API.\n";
  }
}

void UnregisterBroker(Cluster& cluster, std::int32_t id) {
  UnregisterBrokerRequest request;
  request.broker_id = id;
  Unregister<UnregisterBrokerResponse>(cluster, request, "broker", id);
}

void UnregisterController(Cluster& cluster, std::int32_t id) {
  UnregisterControllerRequest request;
  request.controller_id = id;
  Unregister<UnregisterControllerResponse>(cluster, request, "controller", id);
}

void ListEndpoints(Cluster& cluster, Endpoints endpoints, bool fenced) {
  const DescribeClusterResponse response = DescribeCluster(cluster, endpoints, fenced);
  std::size_t host_width = 0;
  std::size_t rack_width = 0;
  for (const auto& node : response.brokers) {
    host_width = std::max(host_width, node.host.size());
    if (node.rack) rack_width = std::max(rack_width, node.rack->size());
  }
  if (response.brokers.empty()) host_width = 100;
  if (rack_width == 0) rack_width = 10;
  const auto print = [&](std::string_view id, std::string_view host, std::string_view port,
                         std::string_view rack, std::string_view state, std::string_view type) {
    std::cout << Padded(id, 10) << " " << Padded(host, host_width) << " " << Padded(port, 10) << " "
              << Padded(rack, rack_width) << " "
              << (endpoints == Endpoints::kBrokers ? Padded(state, 10) + " " : "")
              << Padded(type, 15) << "\n";
  };
  print("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
  for (const auto& node : response.brokers) {
    print(std::to_string(node.broker_id), node.host, std::to_string(node.port),
          node.rack.value_or("null"), node.is_fenced ? "fenced" : "unfenced",
          endpoints == Endpoints::kBrokers ? "broker" : "controller");
  }
}

void PrintVersions(Cluster& cluster) {
  std::vector<Node> nodes = cluster.Nodes();
  std::ranges::sort(nodes, {}, &Node::id);
  for (const Node& node : nodes) {
    std::cout << node.ToString() << " -> " << ApiVersionsText(cluster.VersionsOf(node.id)) << "\n";
  }
}

std::string CommandConfig(const Options& options) {
  if (!options.Has("config")) return options.Get("command-config");
  if (options.Has("command-config")) {
    throw IllegalArgument("--config and --command-config cannot be specified together.");
  }
  std::cout << "Option --config has been deprecated and will be removed in a future version. Use "
               "--command-config instead.\n";
  return options.Get("config");
}

}  // namespace

std::string PlainText(const Failure& failure) {
  if (failure.code() == protocol::ErrorCode::kNone) return failure.message();
  return failure.message() + " (" + std::string(ToString(failure.code())) + ")";
}

NodeSet ChosenNodes(const Options& options) {
  NodeSet nodes;
  for (const std::string& list : options.All("id")) {
    for (const std::string_view text : Split(list, ',')) {
      const std::optional<std::int32_t> id = ParseInt(text);
      if (!id || *id < 0) throw CommandFailed("'" + std::string(text) + "' is not a node id.");
      nodes.insert(*id);
    }
  }
  return nodes;
}

std::optional<std::int64_t> FindPositive(const Options& options, std::string_view name,
                                         std::int64_t max) {
  const std::optional<std::int64_t> value = options.FindLong(name);
  if (!value || (*value >= 1 && *value <= max)) return value;
  throw CommandFailed("--" + std::string(name) + " must be from 1 to " + std::to_string(max) + ".");
}

std::int64_t ThrottleOf(const Options& options) {
  return FindPositive(options, "throttle", INT64_MAX - 1).value_or(kDefaultThrottle);
}

TimePoint DeadlineOf(const Options& options) {
  const auto timeout = FindPositive(options, "timeout");
  return timeout ? Clock::System().Now() + std::chrono::seconds(*timeout) : TimePoint::max();
}

int RunCluster(const Arguments& arguments) {
  const SubcommandLine line("kafka-cluster", "The Kafka cluster tool.", kClusterSubcommands,
                            arguments);
  const Options& options = line.options();
  const Endpoints endpoints = EndpointsOf(options);
  Cluster cluster = ClusterOf(options, CommandConfig(options));
  for (const auto& [name, run] : kOwnCommands) {
    if (line.command() != name) continue;
    cluster.UseGneissApis();
    try {
      return run(cluster, options);
    } catch (const Failure& failure) {
      GiveUp("Error: " + PlainText(failure));
    }
  }
  if (line.command() == "cluster-id") {
    std::cout << "Cluster ID: " << DescribeCluster(cluster, endpoints, false).cluster_id << "\n";
  } else if (line.command() == "unregister") {
    const std::int32_t id = options.FindInt("id").value_or(-1);
    if (!options.Has("force")) RequireOtherReplicas(cluster, id);
    UnregisterBroker(cluster, id);
  } else if (line.command() == "unregister-controller") {
    UnregisterController(cluster, options.FindInt("id").value_or(-1));
  } else if (line.command() == "api-versions") {
    PrintVersions(cluster);
  } else {
    const bool fenced = options.Has("include-fenced-brokers");
    if (fenced && endpoints == Endpoints::kControllers) {
      throw IllegalArgument(
          "The option --include-fenced-brokers is only supported with --bootstrap-server option");
    }
    ListEndpoints(cluster, endpoints, fenced);
  }
  return 0;
}

}  // namespace gneiss::tools
