// SPDX-License-Identifier: Apache-2.0
#include "server/net/dispatch/api_table.h"

#include <algorithm>

#include "server/base/software_name.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

const ServedApi* FindApi(std::span<const ServedApi> apis, std::int16_t key) {
  const auto key_of = [](const ServedApi& api) { return static_cast<std::int16_t>(api.key); };
  const auto found = std::ranges::lower_bound(apis, key, {}, key_of);
  return found != apis.end() && key_of(*found) == key ? &*found : nullptr;
}

bool IsPeer(const ConnectionInfo& client, const BrokerConfig& config) {
  return config.quorum && client.listener == config.inter_broker_listener &&
         client.client_software_name == kSoftwareName;
}

bool IsOffered(const ServedApi& api, const ConnectionInfo& client, ApiServer& server) {
  if (!api.for_peers) return true;
  const bool is_for_tools = api.key == ApiKey::kListDamagedReplicas ||
                            api.key == ApiKey::kCheckReplica || api.key == ApiKey::kBackup;
  return server.AsBroker() != nullptr && !is_for_tools
             ? IsPeer(client, server.config())
             : client.client_software_name == kSoftwareName;
}

}  // namespace gneiss::server
