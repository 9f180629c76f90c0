// SPDX-License-Identifier: Apache-2.0
#include "server/config/standalone_warning.h"

#include <string_view>

#include "server/base/host_port.h"
#include "server/base/text.h"
#include "server/config/listener_config.h"

namespace gneiss::server {
namespace {

// By the settings only: names are not resolved.
bool IsOwnListenerAddress(std::string_view address, const Properties& properties) {
  constexpr std::string_view kLocalHosts[] = {"localhost", "127.0.0.1", "::1", "0.0.0.0"};
  const Result<HostPort> server = ParseHostAndPort(std::string(address));
  if (!server) return false;
  bool has_host = IsAmong(kLocalHosts, server->host) || server->host == AdvertisedHost("");
  bool has_port = false;
  for (const char* const key : {"listeners", "advertised.listeners"}) {
    const auto listeners = ParseListeners(key, properties.Text(key, ""), {});
    if (!listeners) continue;
    for (const ListenerConfig& listener : *listeners) {
      has_host = has_host || EqualsIgnoringCase(listener.host, server->host);
      // On one machine, nodes may differ in their loopback address only.
      const bool is_elsewhere = listener.host.starts_with("127.") &&
                                server->host.starts_with("127.") && listener.host != server->host;
      has_port = has_port || (listener.port == server->port && !is_elsewhere);
    }
  }
  return has_host && has_port;
}

}  // namespace

std::optional<std::string> StandaloneWarning(const Properties& properties) {
  if (const auto zookeeper = properties.Text("zookeeper.connect", ""); !zookeeper.empty()) {
    return "this broker runs alone: zookeeper.connect=" + Quotable(zookeeper) +
           " is not used, so it shares no topics, records or groups with other brokers of that "
           "ZooKeeper. For a cluster, give each broker a controller listener and the same "
           "controller.quorum.voters";
  }
  const auto servers = SplitList(properties.Text("controller.quorum.bootstrap.servers", ""));
  if (servers.empty() || IsOwnListenerAddress(servers.front(), properties)) return std::nullopt;
  return "this broker runs alone: controller.quorum.bootstrap.servers=" +
         Quotable(servers.front()) +
         " is not among its listeners, but a combined node with one bootstrap server is standalone "
         "and shares no topics, records or groups with that node. For a cluster, list all "
         "controllers on every node";
}

Status CheckAloneByIntent(const Properties& properties) {
  const std::optional<std::string> why = StandaloneWarning(properties);
  if (!why) return {};
  for (const char* const key :
       {"default.replication.factor", "offsets.topic.replication.factor",
        "transaction.state.log.replication.factor",
        "share.coordinator.state.topic.replication.factor", "min.insync.replicas",
        "transaction.state.log.min.isr", "share.coordinator.state.topic.min.isr"}) {
    const std::string_view count = properties.Text(key, "1");
    if (ConfigInteger(count) > 1)
      return WrongSetting(key, count, *why + ". For a single broker, set it to 1");
  }
  return {};
}

}  // namespace gneiss::server
