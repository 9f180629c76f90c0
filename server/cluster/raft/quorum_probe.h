// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// The metadata checkpoint of a broker, as the record batches of a snapshot.
struct EncodedCheckpoint {
  Offset offset{-1};  // of the last record that it covers; -1: there is none
  SharedBytes data{};
};

struct QuorumProbe {
  BrokerId node_id{-1};
  bool has_quorum = false;  // it has bootstrapped or joined one
  std::string cluster_id{};
  BrokerId leader{-1};
  EncodedCheckpoint checkpoint{};  // of a combined node without a metadata log
};

// Asks one controller, without any effect on it. Blocks.
// Errors: those of PeerConnection; kUnsupportedVersion from one of Kafka's controllers.
Result<QuorumProbe> ProbeQuorum(const HostPort& address, const PeerOptions& options);

}  // namespace gneiss::server
