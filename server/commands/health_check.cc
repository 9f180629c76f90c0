// SPDX-License-Identifier: Apache-2.0
#include "server/commands/health_check.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "protocol/messages/metadata.h"
#include "server/base/address_text.h"
#include "server/broker/data_at_start.h"
#include "server/net/client/blocking_client.h"
#include "server/net/http/control_client.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kHealthCheckPatience{5};
constexpr std::int16_t kMetadataRequestVersion = 12;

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
  protocol::MetadataRequest request;
  request.topics.emplace();  // none, as opposed to all
  request.allow_auto_topic_creation = false;
  auto client = BlockingClient::Connect(target.host, target.port, kHealthCheckPatience);
  Result<protocol::MetadataResponse> answer =
      client ? client->Call<protocol::MetadataRequest, protocol::MetadataResponse>(
                   request, kMetadataRequestVersion)
             : std::unexpected(client.error());
  if (answer) return {};
  return Fail(answer.error().code, "no broker responds on " +
                                       HostAndPort(target.host, target.port) + ": " +
                                       answer.error().detail);
}

}  // namespace gneiss::server
