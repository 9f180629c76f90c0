// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace gneiss::server {

// With a node id appended, a cluster-wide broker config: the highest schema id of each context that
// this broker has seen, as JSON. It sets nothing, so ChangedConfigs() leaves it out.
inline constexpr std::string_view kSchemaIdsConfigPrefix = "gneiss.schema.ids.";

constexpr bool IsSchemaIdsConfig(std::string_view name) {
  return name.starts_with(kSchemaIdsConfigPrefix);
}

}  // namespace gneiss::server
