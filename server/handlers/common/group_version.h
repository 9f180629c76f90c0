// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// Whether consumers may speak the consumer protocol (KIP-848): this broker's settings leave
// it on, and the cluster has agreed on it. One that was made before it was served has not, until an
// operator raises group.version.
inline bool HasConsumerProtocol(const RequestContext& ctx) {
  const ConfigMap& settings = ctx.broker().config().static_values;
  const auto protocols = settings.find("group.coordinator.rebalance.protocols");
  if (protocols != settings.end() && !Contains(SplitList(protocols->second), "consumer")) {
    return false;
  }
  const MetadataImagePtr image = ctx.broker().metadata().image();
  const auto level = image->features().find(std::string(kGroupVersionFeature));
  return level != image->features().end() && level->second > 0;
}

}  // namespace gneiss::server
