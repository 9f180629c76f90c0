// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// A broker as a client is told of it.
struct KnownBroker {
  BrokerId id{-1};
  Endpoint endpoint;
  std::optional<std::string> rack;
  bool fenced = false;  // the controller has not heard from it
};

// KnownBrokers has all brokers that a client can reach: those that are found by the listener which
// it came by itself. A broker that runs alone is found where the client has found it.
// Threads: one at a time.
class KnownBrokers {
 public:
  KnownBrokers(const RequestContext& ctx, const MetadataImage& image);
  KnownBrokers(const BrokerConfig& config, const ConnectionInfo& connection,
               const MetadataImage& image);

  const std::vector<KnownBroker>& all() const { return brokers_; }  // by id
  const KnownBroker* Find(BrokerId id) const {
    const auto found = std::ranges::lower_bound(brokers_, id, {}, &KnownBroker::id);
    return found != brokers_.end() && found->id == id ? &*found : nullptr;
  }
  bool IsLive(BrokerId id) const {
    const KnownBroker* const broker = Find(id);
    return broker != nullptr && !broker->fenced;
  }

  // Whether clients are told of it in Metadata. This one always is: after a failure of all brokers
  // the first to come back knows nobody else, is itself fenced for a moment, and clients forget
  // brokers that are not named; some never find one again.
  bool IsNamed(const KnownBroker& broker) const { return !broker.fenced || broker.id == self_; }

  // Who takes requests for the controller. Any broker does, and of this one the client knows that
  // it answers; another may have died without being fenced yet, and clients don't ask again for
  // minutes. One that is fenced itself names any that lives, -1 when there is none.
  BrokerId ForController() const;

 private:
  BrokerId self_;
  std::vector<KnownBroker> brokers_;
};

// Notes where a leader is that an answer names, unless that is known or stands there already
// (KIP-951).
template <class NodeEndpoint>
void AddNodeEndpoint(const KnownBrokers& brokers, std::int32_t leader,
                     std::vector<NodeEndpoint>& nodes) {
  const KnownBroker* const broker = brokers.Find(BrokerId(leader));
  if (broker == nullptr || broker->fenced) return;
  if (std::ranges::find(nodes, leader, &NodeEndpoint::node_id) != nodes.end()) return;
  nodes.push_back({leader, broker->endpoint.host, broker->endpoint.port, broker->rack});
}

}  // namespace gneiss::server
