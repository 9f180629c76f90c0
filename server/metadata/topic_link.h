// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/uuid.h"

// How a topic is linked to the upstream cluster: two topic configs that the broker writes.
namespace gneiss::server {

inline constexpr char kUpstreamModeConfig[] = "gneiss.upstream";
inline constexpr char kUpstreamSourceConfig[] = "gneiss.upstream.source";
inline constexpr const char* kTopicLinkConfigs[] = {kUpstreamModeConfig, kUpstreamSourceConfig};

enum class UpstreamMode : std::uint8_t {
  kLocal,  // the config is not set
  kCache,
  kMirror,
  kPromote,  // a mirror that becomes kNone once it has caught up
  kForward,
  kNone,  // local for good: no pattern links it
};

// The upstream topic that a cache or mirror copies.
struct UpstreamSource {
  std::string cluster_id;
  Uuid topic_id;  // zero: upstream has no topic ids

  bool operator==(const UpstreamSource&) const = default;
};

struct TopicLink {
  UpstreamMode mode = UpstreamMode::kLocal;
  // Every copy has one from its creation. A promotion keeps it; only a cache can take another.
  std::optional<UpstreamSource> source = std::nullopt;

  bool IsMirror() const { return mode == UpstreamMode::kMirror || mode == UpstreamMode::kPromote; }
  bool IsCopy() const { return mode == UpstreamMode::kCache || IsMirror(); }
  bool IsForward() const { return mode == UpstreamMode::kForward; }
  bool IsLinked() const { return IsCopy() || IsForward(); }
  bool IsOrWasCopy() const { return source.has_value(); }
  bool operator==(const TopicLink&) const = default;
};

inline bool IsTopicLinkConfig(std::string_view name) {
  return name == kUpstreamModeConfig || name == kUpstreamSourceConfig;
}

// The values of the two configs. That of kLocal is empty.
std::string_view UpstreamModeName(UpstreamMode mode);
std::optional<UpstreamMode> ParseUpstreamMode(std::string_view name);
std::string FormatUpstreamSource(const UpstreamSource& source);

// Of an existing topic: it never becomes a copy, and kNone is final.
bool CanChangeUpstreamMode(UpstreamMode from, UpstreamMode to);

// Kafka's controllers reject topic configs that they do not know, but store any cluster-wide broker
// config. With them a link config is stored under this alias, gneiss.topic.<topic>.<config>, and
// MetadataFold shows it as the topic's.
std::string LinkAlias(std::string_view topic, std::string_view config);
struct AliasedConfig {
  std::string topic;
  std::string config;
};
std::optional<AliasedConfig> ParseLinkAlias(std::string_view name);

class MetadataImage;
TopicLink ReadTopicLink(const std::map<std::string, std::string>& topic_configs);
TopicLink ReadTopicLink(const MetadataImage& image, const std::string& topic);

}  // namespace gneiss::server
