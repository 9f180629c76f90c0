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
// Written by the controller, and not described: the topic inherits no default that removes records.
// Conditional topics of 0.5.0 lack it.
inline constexpr char kOwnRetentionConfig[] = "gneiss.conditional.own.retention";
// Likewise hidden: no CreateTopics request of a client has made the topic. Tools that copy a
// topic's described configs to another cluster would fail on it.
inline constexpr char kAutoCreatedConfig[] = "gneiss.auto.created";
// This one may change. It is on by default for conditional, delay and auto-created topics.
inline constexpr char kStrictHeadersConfig[] = "gneiss.strict.headers";

inline bool IsEventConfig(std::string_view name) {
  return name == kConditionalAppendConfig || name == kDelayTargetConfig ||
         name == kShareKeyOrderConfig || name == kOwnRetentionConfig;
}

// What is in force for a topic with these configs of its own. In a cache or mirror conditions and
// timers rest: upstream checks and delivers them.
EventConfig ReadEventConfig(const ConfigMap& configs);
EventConfig ReadEventConfig(const MetadataImage& image, const std::string& topic);

// The default of the config `name` for a topic with these configs, if that is not the broker's.
std::optional<std::string_view> EventTopicDefault(const ConfigMap& configs, std::string_view name);
// The topic configs to set so that no default of the broker removes events of this topic.
ConfigMap OverridesThatKeepEvents(const ConfigMap& configs, const TopicConfig& effective);
// Adds kOwnRetentionConfig where it belongs.
void CompleteNewEventTopic(ConfigMap& configs);

// `before` is empty for a new topic. REQUIRES: each single value is valid.
ConfigResult<void> CheckEventConfigs(const ConfigMap& before, const ConfigMap& after);

// The target, if `topic` is a delay topic or a copy of one. Whatever copies both has to end the
// delay topic first: a timer's tombstone without its delivered record would lose the timer.
std::optional<std::string> TargetToCopyLater(const MetadataImage& image, const std::string& topic);

std::optional<std::string> FirstEventTopic(const MetadataImage& image);

}  // namespace gneiss::server
