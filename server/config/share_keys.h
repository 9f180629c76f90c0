// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string_view>

#include "server/config/config_schema.h"

namespace gneiss::server {

// Gneiss's own settings for share groups. They are broker configs with patterns of group ids,
// because Kafka's controllers reject group configs that they do not know. Threads: any.
inline constexpr std::string_view kShareBackoffKey = "gneiss.share.redelivery.backoff.ms";
inline constexpr std::string_view kShareBackoffMaxKey = "gneiss.share.redelivery.backoff.max.ms";
inline constexpr std::string_view kShareSparseWindowKey = "gneiss.share.sparse.window.groups";
std::span<const ConfigKey> GneissShareKeys();  // sorted by name

// ConfigKey::allowed of a list of GroupDuration.
inline constexpr std::string_view kGroupDurations = "GROUP:0..2147483647";

struct GroupDuration {
  std::string_view pattern;
  std::chrono::milliseconds duration;
};
std::optional<GroupDuration> ParseGroupDuration(std::string_view element);  // borrows `element`

// A pattern is a group id, or a prefix followed by '*'.
bool MatchesGroupPattern(std::string_view pattern, std::string_view group);

// The first match in `list`. Ignores malformed elements, which a Kafka controller does not reject.
std::optional<std::chrono::milliseconds> FindGroupDuration(std::string_view list,
                                                           std::string_view group);

}  // namespace gneiss::server
