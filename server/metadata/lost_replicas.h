// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The log directory in which the controllers have a replica whose own one is of no use. They never
// let such a replica lead (KIP-858).
inline constexpr Uuid kLostDirectory{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2}};

// Whether this id stands for a state (migrating, unassigned, lost), and not for a directory.
inline bool IsReservedDirectory(const Uuid& directory) { return directory <= kLostDirectory; }

// Where the controllers have a replica; zero: they were not told, or there is none.
Uuid DirectoryOf(const PartitionImage& partition, BrokerId replica);
inline bool IsLost(const PartitionImage& partition, BrokerId replica) {
  return DirectoryOf(partition, replica) == kLostDirectory;
}
// Whether a replica in this directory may lead.
bool HasOnlineDirectory(const BrokerImage& broker, const Uuid& directory);
// Where a new replica is recorded: in the broker's only directory, otherwise as unassigned.
Uuid DefaultDirectory(const MetadataImage& image, BrokerId broker);
// How many replicas of a broker are lost.
std::size_t CountLost(const MetadataImage& image, BrokerId broker);

// In the ISR or the ELR, so the partition may depend on this replica.
inline bool IsInIsrOrElr(const PartitionImage& partition, BrokerId replica) {
  return partition.IsInSync(replica) ||
         std::ranges::count(partition.eligible_leader_replicas, replica) > 0;
}

}  // namespace gneiss::server
