// SPDX-License-Identifier: Apache-2.0
#include "server/tools/cluster_calls.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gneiss::tools {
namespace {

Cluster ActiveController(const std::string& controllers, const Settings& settings) {
  Cluster any(controllers, settings);
  any.SetControllers({});  // so that a retry asks the next one: this one may be cut off
  return any.Retry([&] {
    const auto response = DescribeCluster(any, Endpoints::kControllers, false);
    std::vector<Node> nodes;
    std::string active;
    for (const auto& node : response.brokers) {
      nodes.push_back({node.broker_id, node.host, node.port, node.rack});
      if (node.broker_id != response.controller_id) continue;
      active = node.host + ":" + std::to_string(node.port);
    }
    if (active.empty()) throw Failure::Of(ToWire(protocol::ErrorCode::kNotController));
    Cluster cluster(active + "," + controllers, settings);  // its name may no longer resolve
    cluster.SetControllers(std::move(nodes));
    return cluster;
  });
}

}  // namespace

Endpoints EndpointsOf(const Options& options) {
  return options.Has("bootstrap-controller") ? Endpoints::kControllers : Endpoints::kBrokers;
}

Cluster ClusterOf(const Options& options, const std::string& config) {
  const Settings settings = ReadSettings(config.empty() ? std::nullopt : std::optional(config));
  if (EndpointsOf(options) == Endpoints::kControllers) {
    return ActiveController(options.Get("bootstrap-controller"), settings);
  }
  return {options.Get("bootstrap-server"), settings};
}

protocol::DescribeClusterResponse DescribeCluster(Cluster& cluster, Endpoints endpoints,
                                                  bool fenced) {
  protocol::DescribeClusterRequest request;
  request.endpoint_type = static_cast<std::int8_t>(endpoints);
  request.include_fenced_brokers = fenced;
  auto response = cluster.Call<protocol::DescribeClusterResponse>(request);
  Check(response.error_code, response.error_message);
  return response;
}

protocol::DescribeQuorumResponse DescribeQuorum(Cluster& cluster) {
  protocol::DescribeQuorumRequest request;
  request.topics.push_back({"__cluster_metadata", {{0}}});
  return cluster.Retry([&] {
    auto response = cluster.Call<protocol::DescribeQuorumResponse>(request);
    Check(response.error_code, response.error_message);
    if (response.topics.size() != 1 || response.topics.front().partitions.size() != 1) {
      throw KafkaError("UnknownServerException", "The response has no quorum information.");
    }
    const auto& quorum = response.topics.front().partitions.front();
    Check(quorum.error_code, quorum.error_message);
    return response;
  });
}

}  // namespace gneiss::tools
