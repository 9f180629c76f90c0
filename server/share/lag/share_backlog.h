// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "server/share/lag/share_lag.h"

namespace gneiss::server {

struct BrokerConfig;

// What a consumer that fetched now would find. Unlike ShareLag it is known before the first fetch,
// by share.auto.offset.reset; it excludes deleted records; and it is never negative.
struct ShareBacklog {
  Offset start;
  std::int64_t records = 0;
};

// In the order of `keys`. No value after an error, or if other brokers take longer than `timeout`.
// Blocks.
std::vector<std::optional<ShareBacklog>> ReadShareBacklogs(
    const ShareLagSources& sources, const BrokerConfig& config,
    const std::vector<SharePartitionKey>& keys, std::chrono::milliseconds timeout);

}  // namespace gneiss::server
