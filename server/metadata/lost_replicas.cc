// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/lost_replicas.h"

#include <algorithm>

namespace gneiss::server {

Uuid DirectoryOf(const PartitionImage& partition, BrokerId replica) {
  const auto found = std::ranges::find(partition.replicas, replica);
  const auto index = static_cast<std::size_t>(found - partition.replicas.begin());
  return index < partition.directories.size() ? partition.directories[index] : Uuid();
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
