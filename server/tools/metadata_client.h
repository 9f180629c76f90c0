// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/net/client/calls/metadata.h"
#include "server/tools/connector.h"

namespace gneiss::tools {

// MetadataClient keeps a connection to any one broker. After an error it turns to the next of the
// bootstrap servers and the brokers that it has learned of. It also does so every few fetches,
// since a broker that is cut off from the controller keeps naming stale leaders. Each call makes
// one attempt: the caller retries. Errors: as in connector.h. Threads: one at a time.
class MetadataClient {
 public:
  explicit MetadataClient(Connector connector)
      : connector_(std::move(connector)), addresses_(connector_.bootstrap_servers()) {}

  // `wait_max` bounds each wait.
  Result<protocol::MetadataResponse> Fetch(const client::Metadata& call,
                                           std::chrono::milliseconds wait_max);

  // For other requests that any broker serves. Call Disconnect if one fails.
  Result<server::PeerConnection*> AnyBroker(std::chrono::milliseconds wait_max);
  void Disconnect();

 private:
  Connector connector_;
  std::vector<ServerAddress> addresses_;
  std::size_t attempt_ = 0;
  int fetches_ = 0;  // on this connection
  ConnectionPtr connection_;
};

}  // namespace gneiss::tools
