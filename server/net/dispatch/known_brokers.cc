// SPDX-License-Identifier: Apache-2.0
#include "server/net/dispatch/known_brokers.h"

#include "server/net/dispatch/broker.h"

namespace gneiss::server {

KnownBrokers::KnownBrokers(const RequestContext& ctx, const MetadataImage& image)
    : KnownBrokers(ctx.broker().config(), ctx.connection(), image) {}

KnownBrokers::KnownBrokers(const BrokerConfig& config, const ConnectionInfo& connection,
                           const MetadataImage& image)
    : self_(config.node_id) {
  if (!config.quorum) {
    brokers_.push_back(
        {.id = config.node_id, .endpoint = connection.advertised, .rack = config.rack});
    return;
  }
  brokers_.reserve(image.brokers().size());
  for (const auto& [id, broker] : image.brokers()) {
    const auto* const end_point = FindEndPoint(broker, connection.listener);
    if (end_point == nullptr) continue;
    brokers_.push_back({.id = id,
                        .endpoint = {end_point->host, end_point->port},
                        .rack = broker.rack,
                        .fenced = broker.fenced});
  }
}

BrokerId KnownBrokers::ForController() const {
  if (IsLive(self_)) return self_;
  const auto live = std::ranges::find(brokers_, false, &KnownBroker::fenced);
  return live == brokers_.end() ? BrokerId(-1) : live->id;
}

}  // namespace gneiss::server
