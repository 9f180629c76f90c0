// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

// What the metadata log knows of its node besides records: Kafka's meta.properties.
// ON DISK: never rename.

inline constexpr const char* kClusterIdProperty = "cluster.id";
// Members of a cluster alone have one: the log of a node that runs alone says so in its records.
inline constexpr const char* kNodeIdProperty = "node.id";
// Of members alone, too: the ids of the log directories in the order of log.dirs, with commas.
inline constexpr const char* kDirectoryIdsProperty = "directory.ids";
// Set once the log directories carry their ids themselves; 0.2.0 went by the order above.
inline constexpr const char* kDirectoryIdsStoredProperty = "directory.ids.stored";
// "true" from a start without the metadata store until RestorePlacements is done.
inline constexpr const char* kPlacementsLostProperty = "placements.lost";
// Likewise: what is on the disks and not this node's by the cluster's metadata
// (server/cluster/member/stray_partitions.h).
inline constexpr const char* kStrayTopicsProperty = "stray.topics";
// Likewise: the replicas that were created blank (server/cluster/member/replica_catch_up.h).
inline constexpr const char* kBlankReplicasProperty = "blank.replicas";
// Likewise: where the last registered incarnation ran (server/cluster/member/last_run.h).
inline constexpr const char* kLastRunProperty = "last.run";
// Likewise: the last offset of the cluster's metadata log that the checkpoint covers.
inline constexpr const char* kCheckpointOffsetProperty = "checkpoint.offset";
// Likewise: the log directories of other brokers (server/cluster/member/peer_directories.h).
inline constexpr const char* kPeerDirectoriesProperty = "peer.directories";
// Likewise: what it has learned of Kafka's brokers (server/cluster/member/peer_settings.h).
inline constexpr const char* kPeerSettingsProperty = "peer.settings";

// The flags of a restore that is under way; empty when it is complete.
inline constexpr const char* kRestoringProperty = "remote.restoring";

}  // namespace gneiss::server
