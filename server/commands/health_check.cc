// SPDX-License-Identifier: Apache-2.0
#include "server/commands/health_check.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "server/base/address_text.h"
#include "server/broker/data_at_start.h"
#include "server/config/properties.h"
#include "server/config/proxy_protocol_keys.h"
#include "server/net/client/calls/metadata.h"
#include "server/net/client/peer_connection.h"
#include "server/net/http/control_client.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kHealthCheckPatience{5};

bool IsProxyMode(const BrokerConfig& config) {
  return EqualsIgnoringCase(Properties(config.static_values).Text("upstream.proxy.enable", ""),
                            "true");
}

// Where nobody needs to log in, or to send a PROXY protocol header.
const ListenerConfig* PlainListener(const BrokerConfig& config) {
  const Properties properties(config.static_values);
  const std::string proxied = UpperCase(properties.Text(kProxyProtocolListenersKey, ""));
  const auto found = std::ranges::find_if(config.listeners, [&](const ListenerConfig& one) {
    return one.protocol == SecurityProtocol::kPlaintext &&
           (IsProxyMode(config) || !Contains(SplitList(proxied), one.name));
  });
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

// Whether a proxy leads to one of the brokers. Their configured ports are advertised as one range.
Status CheckNodePorts(const BrokerConfig& config, const ListenerConfig& listener,
                      const protocol::MetadataResponse& metadata) {
  const auto advertised =
      std::ranges::find(config.advertised_listeners, listener.name, &ListenerConfig::name);
  const bool is_shifted =
      advertised != config.advertised_listeners.end() && advertised->port != 0 &&
      !Properties(config.static_values).Text("upstream.proxy.node.ids", "").empty();
  // A quick round first, so that one broker that hangs does not use up the caller's patience.
  for (const auto timeout : {std::chrono::seconds(1), kHealthCheckPatience}) {
    for (const auto& broker : metadata.brokers) {
      const int port = broker.port + (is_shifted ? listener.port - advertised->port : 0);
      const HostPort target{TargetOf(listener).host, static_cast<std::uint16_t>(port)};
      if (broker.port != 0 && PeerConnection::Open(target, {.timeout = timeout})) return {};
    }
  }
  return Fail(Errc::kNotFound, "the proxy reaches none of upstream's brokers; see its log");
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
  const auto has_port = [](const auto& broker) { return broker.port != 0; };
  if (answer && !answer->brokers.empty() && std::ranges::none_of(answer->brokers, has_port))
    return Fail(Errc::kNotFound, "no broker has a port; check upstream.proxy.node.ids");
  if (answer && address.empty() && IsProxyMode(config))
    return CheckNodePorts(config, *listener, *answer);
  if (answer) return {};
  return Fail(answer.error().code, "no broker responds on " +
                                       HostAndPort(target.host, target.port) + ": " +
                                       answer.error().detail);
}

}  // namespace gneiss::server
