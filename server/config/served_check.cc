// SPDX-License-Identifier: Apache-2.0
#include "server/config/served_check.h"

#include <string>
#include <string_view>
#include <vector>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/process_roles.h"

namespace gneiss::server {
namespace {

bool IsNumber(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

bool IsHostAndPort(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return false;
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return IsHost(host) && IsNumber(text.substr(colon + 1));
}

// A node that is its own quorum may name itself as the only voter, as Kafka demands it.
Status CheckVoters(const Properties& properties, BrokerId self) {
  constexpr const char* kVotersKey = "controller.quorum.voters";
  const std::string_view text = properties.Text(kVotersKey, "");
  const std::vector<std::string_view> voters = Distinct(SplitList(text));
  for (const std::string_view voter : voters) {
    const std::size_t at = voter.find('@');
    if (at != std::string_view::npos && IsNumber(voter.substr(0, at)) &&
        IsHostAndPort(voter.substr(at + 1))) {
      continue;
    }
    return WrongSetting(kVotersKey, text, "a voter is ID@HOST:PORT, e.g. 1@localhost:9093");
  }
  if (!voters.empty() && ConfigInteger(voters[0].substr(0, voters[0].find('@'))) != self.value()) {
    return WrongSetting(kVotersKey, text,
                        "the only voter must be this node, whose node.id is " +
                            std::to_string(self.value()) +
                            "; with process.roles=broker it joins the cluster of another");
  }
  return {};
}

Status CheckQuorum(const Properties& properties, BrokerId self) {
  const auto servers = properties.Find("controller.quorum.bootstrap.servers");
  for (const std::string_view server : SplitList(servers.value_or(""))) {
    if (IsHostAndPort(server)) continue;
    return WrongSetting("controller.quorum.bootstrap.servers", *servers, "a server is HOST:PORT");
  }
  if (const auto roles = properties.Find("process.roles")) {
    if (!HasBrokerRole(properties) && !HasControllerRole(properties)) {
      return WrongSetting("process.roles", *roles, "it must name broker, controller or both");
    }
  } else if (servers && !servers->empty()) {
    return WrongSetting("controller.quorum.bootstrap.servers", *servers,
                        "set process.roles=broker, too, to join the cluster of these controllers");
  }
  // ReadQuorum checks the nodes of a cluster.
  if (!HasControllerRole(properties) || IsQuorumController(properties)) return {};
  return CheckVoters(properties, self);
}

}  // namespace

Status CheckServed(const Properties& properties, BrokerId self) {
  GNEISS_RETURN_IF_ERROR(CheckQuorum(properties, self));
  const bool is_in_cluster = IsQuorumController(properties) ||
                             (properties.Find("process.roles") && !HasControllerRole(properties));
  const bool is_broker =
      !properties.Find("process.roles") || properties.Find("process.roles")->contains("broker");
  if (is_in_cluster && is_broker && !properties.Find("gneiss.remote.url") &&
      ConfigBoolean(properties.Text("remote.log.storage.system.enable", "false"))) {
    return WrongSetting("remote.log.storage.system.enable", "true",
                        "a cluster also needs gneiss.remote.url, the same on all brokers");
  }
  return {};
}

}  // namespace gneiss::server
