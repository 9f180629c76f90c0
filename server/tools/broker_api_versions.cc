// SPDX-License-Identifier: Apache-2.0
// kafka-broker-api-versions, which many use as a health check: it does not wait for a broker that
// is not there.

#include <iostream>

#include "server/tools/cluster.h"
#include "server/tools/kafka_apis.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutBrokerApiVersions =
    "This tool helps to retrieve broker version information.";

constexpr OptionSpec kBrokerApiVersionsOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
};

std::vector<Node> FindBrokers(Cluster& cluster, const std::string& servers) {
  try {
    return cluster.Nodes();
  } catch (const Failure&) {
    std::vector<std::string> nodes;
    for (const auto& [host, port] : ParseServers(servers)) {
      const auto id = -1 - static_cast<std::int32_t>(nodes.size());
      nodes.push_back(Node{id, host, port, {}}.ToString());
    }
    throw Failure("java.lang.RuntimeException",
                  "Request METADATA failed on brokers [" + Join(nodes, ", ") + "]");
  }
}

}  // namespace

int RunBrokerApiVersions(const Arguments& arguments) {
  const Options options(kBrokerApiVersionsOptions, arguments, Options::OnMistake::kThrow);
  options.AnswerHelpAndVersion(kAboutBrokerApiVersions);
  options.Require({"bootstrap-server"});
  const std::string servers = options.Get("bootstrap-server");
  Cluster cluster(servers, ReadSettings(options.Find("command-config")));
  cluster.set_impatient();
  for (const Node& broker : FindBrokers(cluster, servers)) {
    std::cout << broker.ToString() << " -> ";
    try {
      std::cout << ApiVersionsText(cluster.VersionsOf(broker.id)) << "\n";
    } catch (const Failure& failure) {
      std::cout << "ERROR: " << failure.ToString() << "\n";
    }
  }
  return 0;
}

}  // namespace gneiss::tools
