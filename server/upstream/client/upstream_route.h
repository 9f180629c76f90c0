// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/messages/metadata.h"
#include "server/config/properties.h"
#include "server/net/client/route.h"
#include "server/upstream/client/upstream_config.h"

namespace gneiss::server {

inline constexpr char kRouteAdvice[] =
    "upstream advertises this address: check its advertised.listeners and the network, or set "
    "upstream.address.map or upstream.tunnel.url";

// Of upstream.address.map and upstream.tunnel.*. An error names the setting.
Result<Route> ReadUpstreamRoute(const Properties& properties);

// Without TLS, nothing tells an address that several brokers are mapped to which one is meant.
void WarnOfSharedTargets(const UpstreamConfig& config, const protocol::MetadataResponse& metadata);

}  // namespace gneiss::server
