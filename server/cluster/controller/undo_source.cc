// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/undo_source.h"

#include <algorithm>
#include <utility>

#include "protocol/base/text.h"
#include "server/base/text.h"
#include "server/cluster/controller/topic_name.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kUndoKindNames[] = {"deleted", "expired", "replaced"};

}  // namespace

std::string RemoteTopicIdText(const engine::RemoteTopicId& id) {
  return id.id.ToString() + "." + std::to_string(id.epoch);
}

std::string UndoSourceText(const engine::UndoSource& source) {
  return source.name + ":" + RemoteTopicIdText(source.topic) + ":" +
         std::string(kUndoKindNames[std::to_underlying(source.kind)]) + ":" +
         Join(source.ends, ",", [](Offset end) { return std::to_string(end.value()); });
}

std::optional<engine::UndoSource> ParseUndoSource(std::string_view text) {
  const std::vector<std::string_view> parts = Split(text, ':');
  if (parts.size() != 4 || !CheckTopicName(std::string(parts[0]))) return std::nullopt;
  const std::size_t dot = parts[1].find('.');
  const Result<Uuid> id = Uuid::Parse(parts[1].substr(0, dot));
  const auto epoch = ParseNumber<std::int32_t>(parts[1].substr(dot + 1));
  const auto kind = std::ranges::find(kUndoKindNames, parts[2]) - kUndoKindNames;
  if (!id || !epoch || kind == std::ssize(kUndoKindNames)) return std::nullopt;
  engine::UndoSource source{
      std::string(parts[0]), {*id, *epoch}, static_cast<engine::UndoSource::Kind>(kind)};
  for (const std::string_view end : SplitList(parts[3])) {
    if (source.ends.emplace_back(ParseNumber<std::int64_t>(end).value_or(-1)) < Offset(0))
      return std::nullopt;
  }
  return source;
}

}  // namespace gneiss::server
