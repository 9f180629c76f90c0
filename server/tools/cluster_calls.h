// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_quorum.h"
#include "server/tools/cluster.h"
#include "server/tools/options.h"

namespace gneiss::tools {

// Where the tools that ask brokers or controllers connect to, and what they ask of all of them.

inline constexpr OptionSpec kBootstrapServer = {"bootstrap-server", Takes::kValue, "host:port,...",
                                                "The bootstrap brokers."};
inline constexpr OptionSpec kBootstrapController = {"bootstrap-controller", Takes::kValue,
                                                    "host:port,...", "Or the controllers."};
inline constexpr OptionSpec kCommandConfig = {"command-config", Takes::kValue, "file",
                                              "A properties file with settings of the client."};
inline constexpr std::string_view kConnection = "bootstrap-server|bootstrap-controller";

enum class Endpoints : std::int8_t { kBrokers = 1, kControllers = 2 };
Endpoints EndpointsOf(const Options& options);

// The one that those options name, with the settings of a file; none: "". Of controllers the active
// one is asked, which alone does what it is asked for.
Cluster ClusterOf(const Options& options, const std::string& config);

protocol::DescribeClusterResponse DescribeCluster(Cluster& cluster, Endpoints endpoints,
                                                  bool fenced);

// The response has exactly one topic and partition.
protocol::DescribeQuorumResponse DescribeQuorum(Cluster& cluster);

// Whether it may pass by itself, as after a failover.
inline bool IsTransient(const Failure& failure) {
  return failure.is_no_response() || IsRetriable(failure.code());
}

}  // namespace gneiss::tools
