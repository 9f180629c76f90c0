// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/net/client/api_versions.h"
#include "server/net/client/peer_connection.h"
#include "server/tools/client_config.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

// A connection of the tools throws a Failure when authentication fails. Its other errors are
// retriable on a new connection, unless this throws.
void ThrowIfUnsupported(const Error& error);

bool IsAuthenticationFailure(const Failure& failure);

// "Failed to construct kafka producer" or the like.
Failure ClientConstructionFailure(ClientKind kind, const Failure& cause);

using ConnectionPtr = std::unique_ptr<server::PeerConnection>;
using ServerAddress = std::pair<std::string, std::int32_t>;  // host and port

// Connector opens the connections of one client. It can be copied. Threads: any.
class Connector {
 public:
  // Parses bootstrap.servers, and reads the stores and credentials that security.protocol needs.
  // Throws ClientConstructionFailure.
  explicit Connector(const ClientConfig& config);

  const std::vector<ServerAddress>& bootstrap_servers() const { return bootstrap_servers_; }

  // Gneiss brokers offer their own APIs only to a client that names its software (KIP-511).
  void SendSoftwareName() { handshake_version_ = 3; }

  // One attempt. Waits socket.connection.setup.timeout.ms for TCP, and request.timeout.ms for each
  // step of the handshake; `wait_max` bounds both. The connection's timeout is request.timeout.ms.
  Result<ConnectionPtr> Connect(
      const std::string& host, std::int32_t port,
      std::chrono::milliseconds wait_max = std::chrono::milliseconds::max()) const;

 private:
  std::vector<ServerAddress> bootstrap_servers_;
  server::SecureConnection secure_;
  std::string client_id_;
  std::chrono::milliseconds setup_timeout_;
  std::chrono::milliseconds request_timeout_;
  std::int16_t handshake_version_ = 0;
};

// "host:port,host:port". Throws as Java's clients do.
std::vector<ServerAddress> ParseServers(std::string_view text);

}  // namespace gneiss::tools
