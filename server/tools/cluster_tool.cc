// SPDX-License-Identifier: Apache-2.0
// kafka-cluster

#include <algorithm>
#include <iostream>

#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "server/tools/cluster_calls.h"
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
constexpr OptionSpec kWithId[] = {kBootstrapServer,
                                  kBootstrapController,
                                  kCommandConfig,
                                  kConfig,
                                  {"id", Takes::kValue, "id", "The id to unregister."}};
constexpr OptionSpec kWithFenced[] = {
    kBootstrapServer,
    kBootstrapController,
    kCommandConfig,
    kConfig,
    {"include-fenced-brokers", Takes::kNothing, "", "List them too."}};

constexpr std::string_view kLetters = "b=bootstrap-server C=bootstrap-controller c=command-config";

constexpr Subcommand kClusterSubcommands[] = {
    {"cluster-id", "Print the id of the cluster.", kPlain, kConnection, kLetters},
    {"unregister", "Unregister a decommissioned broker.", kWithId,
     "bootstrap-server|bootstrap-controller id",
     "b=bootstrap-server C=bootstrap-controller c=command-config i=id"},
    {"unregister-controller", "Unregister a removed controller.", kWithId,
     "bootstrap-server|bootstrap-controller id",
     "b=bootstrap-server C=bootstrap-controller c=command-config i=id"},
    {"list-endpoints", "List the endpoints of brokers.", kWithFenced, kConnection, kLetters},
    {"api-versions", "Print the API versions of each broker.", kPlain, kConnection, kLetters},
};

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

int RunCluster(const Arguments& arguments) {
  const SubcommandLine line("kafka-cluster", "The Kafka cluster tool.", kClusterSubcommands,
                            arguments);
  const Options& options = line.options();
  const Endpoints endpoints = EndpointsOf(options);
  Cluster cluster = ClusterOf(options, CommandConfig(options));
  if (line.command() == "cluster-id") {
    std::cout << "Cluster ID: " << DescribeCluster(cluster, endpoints, false).cluster_id << "\n";
  } else if (line.command() == "unregister") {
    UnregisterBroker(cluster, options.FindInt("id").value_or(-1));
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
