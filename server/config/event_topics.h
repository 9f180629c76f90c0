// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/config/config_change.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The topic configs of docs/events.md. They are set at creation and never change.
inline constexpr char kConditionalAppendConfig[] = "gneiss.conditional.append";
inline constexpr char kDelayTargetConfig[] = "gneiss.delay.target";
inline constexpr char kShareKeyOrderConfig[] = "gneiss.share.key.order";

inline bool IsEventConfig(std::string_view name) {
  return name == kConditionalAppendConfig || name == kDelayTargetConfig ||
         name == kShareKeyOrderConfig;
}

// What is in force for a topic with these configs of its own. In a cache or mirror conditions and
// timers rest: upstream checks and delivers them.
EventConfig ReadEventConfig(const ConfigMap& configs);
EventConfig ReadEventConfig(const MetadataImage& image, const std::string& topic);

// `before` is empty for a new topic. REQUIRES: each single value is valid.
ConfigResult<void> CheckEventConfigs(const ConfigMap& before, const ConfigMap& after);

// The target, if `topic` is a delay topic or a copy of one. Whatever copies both has to end the
// delay topic first: a timer's tombstone without its delivered record would lose the timer.
std::optional<std::string> TargetToCopyLater(const MetadataImage& image, const std::string& topic);

std::optional<std::string> FirstEventTopic(const MetadataImage& image);

}  // namespace gneiss::server
