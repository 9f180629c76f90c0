// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/messages/fetch.h"
#include "server/base/host_port.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// What one controller reports of its quorum.
struct QuorumView {
  bool is_denied = false;    // for lack of permission; the rest means nothing then
  bool is_foreign = false;   // it belongs to another cluster than the expected one
  std::string cluster_id{};  // empty: not reported
  BrokerId leader{-1};
  std::map<BrokerId, HostPort> addresses{};  // as advertised
};

// These block. `cluster_id` is the expected one; empty: any.

// By DescribeCluster, which names all controllers, but needs ALTER on the cluster.
Result<QuorumView> DescribeControllers(PeerConnection& controller, const std::string& cluster_id);
// By a Fetch of the metadata log, which names only the leader, and needs CLUSTER_ACTION.
Result<QuorumView> FetchQuorumLeader(PeerConnection& controller, const std::string& cluster_id);
// Whether this very controller is the active one.
bool IsQuorumLeader(PeerConnection& controller, const std::string& cluster_id);

// A Fetch with the metadata log as its only partition, from offset 0 in epoch 0.
protocol::FetchRequest MetadataFetch(const std::string& cluster_id);

}  // namespace gneiss::server
