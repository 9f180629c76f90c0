// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "protocol/messages/api_versions.h"

namespace gneiss::server {

// Version negotiation: `supported` is the list in a node's ApiVersions response.

using SupportedApi = protocol::ApiVersionsResponse::ApiVersion;

// Null if the node does not support the API.
const SupportedApi* FindSupportedApi(std::span<const SupportedApi> supported, std::int16_t api_key);

// The highest version from `min` to `max` that the node supports, if any.
std::optional<std::int16_t> LatestUsableVersion(std::span<const SupportedApi> supported,
                                                std::int16_t api_key, std::int16_t min,
                                                std::int16_t max);

}  // namespace gneiss::server
