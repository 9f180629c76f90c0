// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/state/share_state.h"

#include "server/base/text.h"

namespace gneiss::server {

std::string SharePartitionKey::ToString() const {
  return group_id + ':' + topic_id.ToString() + ':' + std::to_string(partition.value());
}

// From the right, since a group id may contain colons.
std::optional<SharePartitionKey> SharePartitionKey::Parse(std::string_view text) {
  const std::size_t second = text.rfind(':');
  const std::size_t first = text.substr(0, second).rfind(':');
  if (first == std::string_view::npos || first == 0) return std::nullopt;
  const Result<Uuid> id = Uuid::Parse(text.substr(first + 1, second - first - 1));
  const auto index = ParseNumber<std::int32_t>(text.substr(second + 1));
  if (!id || !index) return std::nullopt;
  return SharePartitionKey{std::string(text.substr(0, first)), *id, PartitionId(*index)};
}

}  // namespace gneiss::server
