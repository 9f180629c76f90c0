// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/lost_replicas.h"

#include <algorithm>

namespace gneiss::server {

Uuid DirectoryOf(const PartitionImage& partition, BrokerId replica) {
  const auto found = std::ranges::find(partition.replicas, replica);
  const auto index = static_cast<std::size_t>(found - partition.replicas.begin());
  return index < partition.directories.size() ? partition.directories[index] : Uuid();
}

bool HasOnlineDirectory(const BrokerImage& broker, const Uuid& directory) {
  if (IsReservedDirectory(directory)) return directory != kLostDirectory;
  // A registration from before metadata.version 3.7-IV2 has no directories.
  return broker.log_dirs.empty() ||
         std::ranges::find(broker.log_dirs, directory) != broker.log_dirs.end();
}

Uuid DefaultDirectory(const MetadataImage& image, BrokerId broker) {
  constexpr Uuid kMigrating{};
  constexpr Uuid kUnassigned{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
  const BrokerImage* const registered = image.FindBroker(broker);
  if (registered == nullptr || registered->log_dirs.size() > 1) return kUnassigned;
  return registered->log_dirs.empty() ? kMigrating : registered->log_dirs.front();
}

std::size_t CountLost(const MetadataImage& image, BrokerId broker) {
  std::size_t count = 0;
  for (const auto& [name, topic] : image.topics()) {
    for (const PartitionImage& partition : topic->partitions) {
      if (IsLost(partition, broker)) ++count;
    }
  }
  return count;
}

}  // namespace gneiss::server
