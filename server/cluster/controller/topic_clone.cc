// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/topic_clone.h"

#include <string_view>
#include <utility>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr std::pair<std::string_view, engine::ClonePoint::Kind> kPointKinds[] = {
    {"offset:", engine::ClonePoint::Kind::kOffset},
    {"timestamp:", engine::ClonePoint::Kind::kTimestamp},
};

}  // namespace

Result<engine::ClonePoint> ParseClonePoint(const ConfigMap& configs) {
  const auto given = configs.find(kCloneAtConfig);
  if (given == configs.end() || given->second == "latest") return engine::ClonePoint{};
  const std::string_view text = given->second;
  for (const auto& [word, kind] : kPointKinds) {
    if (!text.starts_with(word)) continue;
    const auto value = ParseNumber<std::int64_t>(text.substr(word.size()));
    if (value && *value >= 0) return engine::ClonePoint{.kind = kind, .value = *value};
  }
  return Fail(Errc::kInvalidArgument, std::string(kCloneAtConfig) + "=" + given->second +
                                          ": it must be latest, offset:N or timestamp:MS.");
}

}  // namespace gneiss::server
