// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/api_versions.h"

#include <algorithm>

namespace gneiss::server {

const SupportedApi* FindSupportedApi(std::span<const SupportedApi> supported,
                                     std::int16_t api_key) {
  const auto api = std::ranges::find(supported, api_key, &SupportedApi::api_key);
  return api == supported.end() ? nullptr : &*api;
}

std::optional<std::int16_t> LatestUsableVersion(std::span<const SupportedApi> supported,
                                                std::int16_t api_key, std::int16_t min,
                                                std::int16_t max) {
  const SupportedApi* const api = FindSupportedApi(supported, api_key);
  if (api == nullptr) return std::nullopt;
  const std::int16_t version = std::min(api->max_version, max);
  if (version < std::max(api->min_version, min)) return std::nullopt;
  return version;
}

}  // namespace gneiss::server
