// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

inline bool HasFinalizedFeature(const RequestContext& ctx, std::string_view feature) {
  const MetadataImagePtr image = ctx.broker().metadata().image();
  const auto level = image->features().find(std::string(feature));
  return level != image->features().end() && level->second > 0;
}

// Whether this broker's settings leave a group protocol on, and the cluster has finalized its
// feature.
inline bool HasGroupProtocol(const RequestContext& ctx, std::string_view name,
                             std::string_view feature) {
  const ConfigMap& settings = ctx.broker().config().static_values;
  const auto protocols = settings.find("group.coordinator.rebalance.protocols");
  if (protocols != settings.end() && !Contains(SplitList(protocols->second), name)) return false;
  return HasFinalizedFeature(ctx, feature);
}

// KIP-848.
inline bool HasConsumerProtocol(const RequestContext& ctx) {
  return HasGroupProtocol(ctx, "consumer", kGroupVersionFeature);
}

// KIP-1071.
inline bool HasStreamsProtocol(const RequestContext& ctx) {
  return HasGroupProtocol(ctx, "streams", kStreamsVersionFeature);
}

// KIP-932.
inline bool HasShareGroups(const RequestContext& ctx) {
  return HasFinalizedFeature(ctx, kShareVersionFeature);
}

}  // namespace gneiss::server
