// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>

#include "protocol/base/ids.h"
#include "server/metadata/metadata_image.h"

// The decisions of unclean recovery, for brokers and controllers. Pure.

namespace gneiss::server {

// Whether the metadata have this replica in a log directory that its broker no longer registers.
// The controllers elect no such replica (KIP-858).
bool HasReplacedDirectory(const MetadataImage& image, const PartitionImage& partition,
                          BrokerId replica);
bool IsUnfenced(const MetadataImage& image, BrokerId broker);

// If the partition is offline, and the controllers would elect only replicas whose directories were
// replaced, or none at all: the first replaced one.
std::optional<BrokerId> AwaitedInVain(const MetadataImage& image, const PartitionImage& partition);

// Whether an unclean election could choose this replica. It chooses the first such.
bool IsElectable(const MetadataImage& image, const PartitionImage& partition, BrokerId replica);

// The last known ELR of metadata that an operator has recovered with --found. Neither the ISR nor
// the directories are known then, so any replica that is not blank may be elected.
inline constexpr BrokerId kUnknownIsr{-2};  // ON DISK
bool HasUnknownIsr(const PartitionImage& partition);

struct ReplicaLogEnd {
  BrokerId replica;
  Offset end;
  std::optional<LeaderEpoch> last_epoch;  // none: the broker does not report it
};

// The replica with the highest last epoch, and then the highest log end offset. An epoch that is
// not known counts as the highest known one. Of equal logs, one that can be elected as it is.
// REQUIRES: `logs` is not empty, and in the order of the replicas.
BrokerId LongestLog(const MetadataImage& image, const PartitionImage& partition,
                    std::span<const ReplicaLogEnd> logs);

}  // namespace gneiss::server
