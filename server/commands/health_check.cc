// SPDX-License-Identifier: Apache-2.0
#include "server/commands/health_check.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "server/base/address_text.h"
#include "server/broker/data_at_start.h"
#include "server/net/client/calls/metadata.h"
#include "server/net/client/peer_connection.h"
#include "server/net/http/control_client.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kHealthCheckPatience{5};

// Where nobody needs to log in.
const ListenerConfig* PlainListener(const BrokerConfig& config) {
  const auto found =
      std::ranges::find(config.listeners, SecurityProtocol::kPlaintext, &ListenerConfig::protocol);
  return found == config.listeners.end() ? nullptr : &*found;
}

// By the socket in its data directory, which only its own user can open.
Status AskAtControlSocket(BrokerConfig config) {
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, FindDataOf(config));
  GNEISS_ASSIGN_OR_RETURN(const HttpResponse answer,
                          AskBroker(found.metadata_dir, "GET", "/readyz"));
  if (answer.status == 200) return {};
  return Fail(Errc::kTimedOut, (config.has_broker_role ? "the broker is not ready: "
                                                       : "the controller is not ready: ") +
                                   answer.body);
}

HostPort TargetOf(const ListenerConfig& listener) {
  const bool any = listener.host.empty() || listener.host == "0.0.0.0" || listener.host == "::";
  return {any ? "127.0.0.1" : listener.host, listener.port};
}

}  // namespace

Status CheckHealth(const BrokerConfig& config, const std::string& address) {
  const ListenerConfig* const listener = PlainListener(config);
  if (address.empty() && listener == nullptr) return AskAtControlSocket(config);
  if (address.empty() && config.controller) {
    // Only /readyz tells whether it votes. Another user cannot open the socket, and asks the
    // broker.
    Status ready = AskAtControlSocket(config);
    if (ready || ready.error().code == Errc::kTimedOut) return ready;
  }
  HostPort target = address.empty() ? TargetOf(*listener) : HostPort();
  if (!address.empty()) {
    const Result<HostPort> parsed = ParseHostAndPort(address);
    if (!parsed || parsed->port == 0) {
      return Fail(Errc::kInvalidArgument, "--address=" + address + ": expected host:port");
    }
    target = *parsed;
  }
  const auto connection = PeerConnection::Open(target, {.timeout = kHealthCheckPatience});
  const auto answer =
      connection ? (*connection)->Call(client::Metadata()) : std::unexpected(connection.error());
  if (answer) return {};
  return Fail(answer.error().code, "no broker responds on " +
                                       HostAndPort(target.host, target.port) + ": " +
                                       answer.error().detail);
}

}  // namespace gneiss::server
