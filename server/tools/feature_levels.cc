// SPDX-License-Identifier: Apache-2.0
#include "server/tools/feature_levels.h"

#include <algorithm>
#include <cstddef>

#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr std::int16_t kFirstMetadataLevel = 7;
constexpr std::int16_t kLatestProduction = 33;

// From kFirstMetadataLevel on.
constexpr std::string_view kMetadataLevels[] = {
    "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1",
    "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0",
    "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1",
    "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2", "4.5-IV0"};

constexpr std::int16_t kKraft[] = {21};
constexpr std::int16_t kTransaction[] = {24, 24};
constexpr std::int16_t kConsumerGroup[] = {22};
constexpr std::int16_t kEligibleLeaders[] = {26};
constexpr std::int16_t kShare[] = {28, 31};
constexpr std::int16_t kStreams[] = {29};

constexpr KnownFeature kKnownFeatures[] = {
    {"kraft.version", kKraft},         {"transaction.version", kTransaction},
    {"group.version", kConsumerGroup}, {"eligible.leader.replicas.version", kEligibleLeaders},
    {"share.version", kShare},         {"streams.version", kStreams},
};

}  // namespace

std::optional<std::int16_t> MetadataLevel(std::string_view name) {
  // "4.0.1" is of release 4.0.
  const std::size_t minor = name.find('.');
  const std::size_t patch = minor == std::string_view::npos ? minor : name.find('.', minor + 1);
  const std::string release = std::string(name.substr(0, patch)) + "-";
  std::optional<std::int16_t> of_release;
  std::int16_t level = kFirstMetadataLevel;
  for (const std::string_view known : kMetadataLevels) {
    if (known == name) return level;
    if (known.starts_with(release) && level <= kLatestProduction) of_release = level;
    ++level;
  }
  return of_release;
}

std::optional<std::string_view> MetadataLevelName(std::int16_t level) {
  const int at = level - kFirstMetadataLevel;
  if (at < 0 || at >= std::ssize(kMetadataLevels)) return std::nullopt;
  return kMetadataLevels[at];
}

std::string MetadataLevelNames() { return Join(kMetadataLevels, ", "); }

std::int16_t LatestMetadataLevel() { return kLatestProduction; }

std::int16_t KnownFeature::LevelWith(std::int16_t metadata_level) const {
  return static_cast<std::int16_t>(
      std::ranges::count_if(since, [=](std::int16_t first) { return first <= metadata_level; }));
}

std::span<const KnownFeature> KnownFeatures() { return kKnownFeatures; }

}  // namespace gneiss::tools
