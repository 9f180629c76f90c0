// SPDX-License-Identifier: Apache-2.0
#include "server/config/process_roles.h"

#include <cstddef>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

bool HasProcessRole(const Properties& properties, std::string_view role) {
  return Contains(SplitList(properties.Text("process.roles", "broker,controller")), role);
}

}  // namespace

bool HasBrokerRole(const Properties& properties) { return HasProcessRole(properties, "broker"); }

bool HasControllerRole(const Properties& properties) {
  return HasProcessRole(properties, "controller");
}

bool IsQuorumController(const Properties& properties) {
  if (!HasControllerRole(properties)) return false;
  if (!HasBrokerRole(properties) || ConfigBoolean(properties.Text(kQuorumEnableKey, "false")))
    return true;
  const auto count = [&properties](const char* key) {
    return Distinct(SplitList(properties.Text(key, ""))).size();
  };
  const std::size_t servers = count("controller.quorum.bootstrap.servers");
  if (servers > 1) return true;
  if (const std::size_t voters = count("controller.quorum.voters"); voters > 0) return voters > 1;
  return count(kInitialControllersKey) > 1 ||
         (servers > 0 && properties.Find(kInitialControllersKey) == kNoInitialControllers);
}

bool IsStandaloneVoter(const Properties& properties) {
  const auto has = [&properties](const char* key) { return !properties.Text(key, "").empty(); };
  return HasControllerRole(properties) && !IsQuorumController(properties) &&
         !has(kQuorumEnableKey) && has("controller.listener.names") &&
         (has("controller.quorum.voters") || has("controller.quorum.bootstrap.servers"));
}

}  // namespace gneiss::server
