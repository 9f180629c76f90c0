// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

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

  // A newer response could have addresses where we do not look for them. SASL is read too.
  std::int16_t version_max() const {
    const bool is_sasl = key == ApiKey::kSaslHandshake || key == ApiKey::kSaslAuthenticate;
    return rewrite == Rewrite::kNothing && !is_sasl ? std::int16_t{INT16_MAX} : plans.max_version;
  }
};

// What is known of a request before it is relayed.
struct RequestHead {
  const RelayedApi& api;
  std::int16_t version = 0;
  std::size_t bytes = 0;
  // None for a version that is newer than the schema, since its header may be newer too.
  std::optional<std::string_view> client_id{};
  bool has_response = true;
};

// Null for an API that is unknown, or that only controllers and our own nodes use.
const RelayedApi* FindRelayedApi(std::int16_t key);

// The relayed APIs, for LoopMetrics.
std::span<const ServedApi> CountedApis();

}  // namespace gneiss::server::proxy
