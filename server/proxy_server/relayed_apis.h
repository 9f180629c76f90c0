// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>

#include "protocol/api_keys.h"
#include "protocol/wire/scanner.h"
#include "server/net/dispatch/api_table.h"

namespace gneiss::server::proxy {

// What the proxy changes in a response.
enum class Rewrite : std::uint8_t {
  kNothing,
  kVersions,
  kAddresses,  // Host and Port
  kEndpoints,  // NodeEndpoints, at its end
  kConfigs,    // a broker's settings that have addresses
};

struct RelayedApi {
  ApiKey key;
  const wire::ApiPlans& plans;
  const ServedApi& counted;  // its entry in CountedApis()
  Rewrite rewrite;
  bool is_read;  // allowed by upstream.read.only

  // A newer response could have addresses where we do not look for them.
  std::int16_t version_max() const {
    return rewrite == Rewrite::kNothing ? std::int16_t{INT16_MAX} : plans.max_version;
  }
};

// Null for an API that is unknown, or that only controllers and our own nodes use.
const RelayedApi* FindRelayedApi(std::int16_t key);

// The relayed APIs, for LoopMetrics.
std::span<const ServedApi> CountedApis();

}  // namespace gneiss::server::proxy
