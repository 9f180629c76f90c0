// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

// What the metadata hold for tiered storage. DescribeConfigs hides all of it, so that tools which
// manage configs leave it alone. ON DISK: never rename.
namespace gneiss::server {

// Cluster-wide broker configs. The controller creates the owner, "ID:GENERATION".
inline constexpr char kRemoteOwnerConfig[] = "gneiss.remote.owner";
// Present once the bucket has the owner's catalog.
inline constexpr char kRemoteCatalogConfig[] = "gneiss.remote.catalog";
// Present in a copy of the owner's metadata.
inline constexpr char kRemoteDetachedConfig[] = "gneiss.remote.detached";
// With a topic id, from its removal until the catalog has noted that.
inline constexpr std::string_view kRemoteDeletedPrefix = "gneiss.remote.deleted.";

constexpr bool IsRemoteStateConfig(std::string_view name) {
  return name == kRemoteOwnerConfig || name == kRemoteCatalogConfig ||
         name == kRemoteDetachedConfig || name.starts_with(kRemoteDeletedPrefix);
}

// A topic config: LogConfig::tier_epoch.
inline constexpr char kRemoteEpochConfig[] = "gneiss.remote.epoch";
// A topic config while an undo fills the topic. DescribeConfigs shows this one.
inline constexpr char kRemoteSourceConfig[] = "gneiss.remote.source";
// A topic config of both topics while an undo replaces a newer one, whose id it has. Only the undo,
// known by its client id, can write then. That orders the records; Write is needed as always.
inline constexpr char kRemoteReplacingConfig[] = "gneiss.remote.replacing";
inline constexpr char kUndoClientId[] = "gneiss-undo";

}  // namespace gneiss::server
