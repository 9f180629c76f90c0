// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/share/lag/share_lag.h"

namespace gneiss::server {

struct BrokerConfig;

// A ResolveShareStarts for share.auto.offset.reset=latest. It takes the end of each partition when
// the group subscribes, because the first fetch may come after many more records. Caches, mirrors
// and partitions whose leader does not respond are left to that fetch.
void ResolveLatestStarts(const ShareLagSources& sources, const BrokerConfig& config,
                         std::vector<ShareStateRequest> requests, ShareStartsResolved done);

}  // namespace gneiss::server
