// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/topic_link.h"

#include <cstddef>
#include <utility>

#include "server/base/text.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kLinkAliasPrefix = "gneiss.topic.";

constexpr std::pair<UpstreamMode, std::string_view> kUpstreamModeNames[] = {
    {UpstreamMode::kCache, "cache"},     {UpstreamMode::kMirror, "mirror"},
    {UpstreamMode::kPromote, "promote"}, {UpstreamMode::kForward, "forward"},
    {UpstreamMode::kNone, "none"},
};

// A damaged value still marks the topic as a copy, of a cluster that no upstream matches.
UpstreamSource ParseUpstreamSource(const std::string& text) {
  if (const std::size_t colon = text.rfind(':'); colon != std::string::npos) {
    if (const Result<Uuid> id = Uuid::Parse(text.substr(colon + 1))) {
      return {.cluster_id = text.substr(0, colon), .topic_id = *id};
    }
  }
  return {.cluster_id = text, .topic_id = {}};
}

}  // namespace

std::string_view UpstreamModeName(UpstreamMode mode) {
  for (const auto& [known, name] : kUpstreamModeNames) {
    if (known == mode) return name;
  }
  return {};
}

std::optional<UpstreamMode> ParseUpstreamMode(std::string_view name) {
  for (const auto& [mode, known] : kUpstreamModeNames) {
    if (known == Trim(name)) return mode;
  }
  return std::nullopt;
}

std::string FormatUpstreamSource(const UpstreamSource& source) {
  return source.cluster_id + ":" + source.topic_id.ToString();
}

bool CanChangeUpstreamMode(UpstreamMode from, UpstreamMode to) {
  using enum UpstreamMode;
  return to == from || to == kNone || (from == kLocal && to == kForward) ||
         (from == kMirror && to == kPromote);
}

std::string LinkAlias(std::string_view topic, std::string_view config) {
  return std::string(kLinkAliasPrefix).append(topic).append(".").append(config);
}

std::optional<AliasedConfig> ParseLinkAlias(std::string_view name) {
  if (!name.starts_with(kLinkAliasPrefix)) return std::nullopt;
  name.remove_prefix(kLinkAliasPrefix.size());
  for (const char* const config : kTopicLinkConfigs) {
    const std::string suffix = std::string(".") + config;
    if (!name.ends_with(suffix)) continue;
    name.remove_suffix(suffix.size());
    return AliasedConfig{.topic = std::string(name), .config = config};
  }
  return std::nullopt;
}

TopicLink ReadTopicLink(const ConfigMap& topic_configs) {
  TopicLink link;
  if (const auto mode = topic_configs.find(kUpstreamModeConfig); mode != topic_configs.end()) {
    link.mode = ParseUpstreamMode(mode->second).value_or(UpstreamMode::kLocal);
  }
  if (const auto ids = topic_configs.find(kUpstreamSourceConfig); ids != topic_configs.end()) {
    link.source = ParseUpstreamSource(ids->second);
  } else if (link.IsCopy()) {
    link.source.emplace();
  }
  return link;
}

TopicLink ReadTopicLink(const MetadataImage& image, const std::string& topic) {
  return ReadTopicLink(image.Configs(ConfigResourceType::kTopic, topic));
}

}  // namespace gneiss::server
