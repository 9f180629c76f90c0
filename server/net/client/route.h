// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "server/base/host_port.h"

namespace gneiss::server {

class BlockingClient;

struct Tunnel {
  enum class Kind : std::uint8_t { kSocks5, kHttpConnect };

  Kind kind = Kind::kSocks5;
  HostPort address{};
  std::string username{};  // empty: no authentication. Both have at most 255 bytes
  std::string password{};
};

// Route is how the brokers of another cluster are reached. TLS and Kerberos keep the names that the
// brokers advertise. Threads: any.
struct Route {
  std::map<std::string, HostPort> address_map{};  // by lower-case host:port, or "*"
  std::optional<Tunnel> tunnel{};

  HostPort TargetOf(const HostPort& advertised) const;
};

// Has the tunnel that `client` is connected to resolve `target` and connect to it, within the
// client's timeout. Reads nothing beyond the tunnel's reply.
Status OpenTunnel(BlockingClient& client, const Tunnel& tunnel, const HostPort& target);

}  // namespace gneiss::server
