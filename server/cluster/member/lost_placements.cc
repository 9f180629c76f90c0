// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/lost_placements.h"

#include <algorithm>
#include <string>
#include <vector>

#include "server/cluster/controller/node_properties.h"
#include "server/metadata/lost_replicas.h"

namespace gneiss::server {

Status RestorePlacements(engine::Engine& engine, const MetadataImage& image, BrokerId self,
                         std::span<const Uuid> directories) {
  const Result<std::string> is_lost = engine.metadata_log().GetProperty(kPlacementsLostProperty);
  if (!is_lost && is_lost.error().code != Errc::kNotFound) return std::unexpected(is_lost.error());
  if (!is_lost || *is_lost != "true") return {};
  // Nobody knows which replicas a store has that is offline.
  if (std::ranges::count(engine.StoreHealths(), engine::StoreHealth::kOffline) > 0)
    directories = {};
  // The only directory has kept its id and nothing else.
  if (directories.size() == 1 && engine.Unclaimed().empty()) directories = {};
  std::vector<engine::PartitionPlaces::Partition> lost;
  for (const auto& [name, topic] : image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionId id(static_cast<std::int32_t>(i));
      const Uuid directory = DirectoryOf(topic->partitions[i], self);
      if (directory.IsZero() || std::ranges::count(directories, directory) > 0) continue;
      if (!engine.StoreOf(topic->id, id)) lost.emplace_back(topic->id, id);
    }
  }
  GNEISS_RETURN_IF_ERROR(engine.places().PlaceInLostDirectory(lost));
  return engine.metadata_log().SetProperty(kPlacementsLostProperty, "false");
}

}  // namespace gneiss::server
