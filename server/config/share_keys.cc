// SPDX-License-Identifier: Apache-2.0
#include "server/config/share_keys.h"

#include <cstddef>
#include <cstdint>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr ConfigKey kGneissShareKeys[] = {
    {kShareBackoffMaxKey, ConfigType::kList, "", kGroupDurations, kDynamic, "",
     "Where the redelivery back-off stops doubling; 60000 for share groups not listed"},
    {kShareBackoffKey, ConfigType::kList, "", kGroupDurations, kDynamic, "",
     "Delay before a share group's first redelivery of a record; doubles with each further one"},
    {kShareSparseWindowKey, ConfigType::kList, "", "", kDynamic, "",
     "Share groups whose limit of record locks counts unfinished records, not their offset span"},
};

}  // namespace

std::span<const ConfigKey> GneissShareKeys() { return kGneissShareKeys; }

std::optional<GroupDuration> ParseGroupDuration(std::string_view element) {
  const std::size_t colon = element.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return std::nullopt;
  const auto ms = ParseNumber<std::int32_t>(Trim(element.substr(colon + 1)));
  if (!ms || *ms < 0) return std::nullopt;
  return GroupDuration{Trim(element.substr(0, colon)), std::chrono::milliseconds(*ms)};
}

bool MatchesGroupPattern(std::string_view pattern, std::string_view group) {
  if (!pattern.ends_with('*')) return pattern == group;
  return group.starts_with(pattern.substr(0, pattern.size() - 1));
}

std::optional<std::chrono::milliseconds> FindGroupDuration(std::string_view list,
                                                           std::string_view group) {
  for (const std::string_view element : SplitList(list)) {
    const std::optional<GroupDuration> entry = ParseGroupDuration(element);
    if (entry && MatchesGroupPattern(entry->pattern, group)) return entry->duration;
  }
  return std::nullopt;
}

}  // namespace gneiss::server
