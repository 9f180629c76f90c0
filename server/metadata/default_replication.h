// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "server/metadata/metadata_image.h"

// What the metadata hold about replication that nobody has stated. ON DISK: never rename.
namespace gneiss::server {

inline constexpr std::int16_t kDefaultReplicationFactor = 3;
inline constexpr std::int32_t kDefaultMinIsr = 2;  // from kDefaultReplicationFactor replicas on

// A topic config that says why a topic has fewer replicas than the default. DescribeConfigs shows
// it only to a request that names it.
inline constexpr char kReplicationConfig[] = "gneiss.replication";
inline constexpr char kAutoReplication[] = "auto";    // it gains replicas as brokers join
inline constexpr char kFixedReplication[] = "fixed";  // somebody has chosen that
inline constexpr char kUnconfirmedReplication[] = "unconfirmed";  // unknown; never stored

inline constexpr char kMinIsrConfig[] = "min.insync.replicas";
// A hidden cluster-wide config: where the cluster-wide min.insync.replicas comes from.
inline constexpr char kMinIsrSourceConfig[] = "gneiss.min.insync.replicas.source";
inline constexpr char kMinIsrOfDefault[] = "default";
inline constexpr char kMinIsrOfFiles[] = "file";
inline constexpr char kMinIsrOfOperator[] = "operator";
// Another one, present once the internal topics no longer have the 1 of a standalone broker.
inline constexpr char kInternalMinIsrConfig[] = "gneiss.internal.min.isr.checked";

// Others, followed by the name of a setting (server/cluster/controller/retention_plan.h).
inline constexpr std::string_view kKeptPrefix = "gneiss.kept.";

// Only the controller writes these.
constexpr bool IsControllerStateConfig(std::string_view name) {
  return name == kMinIsrSourceConfig || name == kInternalMinIsrConfig ||
         name.starts_with(kKeptPrefix);
}

// Features that are never finalized. A node that registers the first one knows all of the above.
// Its level is one more than the min.insync.replicas in the node's file, or 1 if that has none.
inline constexpr std::string_view kDefaultReplicationFeature = "gneiss.default.replication";
// Of a controller whose process is a broker too.
inline constexpr std::string_view kBrokerRoleFeature = "gneiss.broker.role";

// Whether the controllers take kReplicationConfig. Kafka's do not.
bool HasDefaultReplication(const MetadataImage& image);
std::optional<std::string_view> KeptSetting(const MetadataImage& image, std::string_view name);
// Empty if the cluster-wide value has no source.
std::string_view MinIsrSource(const MetadataImage& image);

// Without those that a reassignment is adding.
inline std::size_t SettledReplicas(const PartitionImage& partition) {
  return partition.replicas.size() - partition.adding_replicas.size();
}

// With two replicas the default is 1, or each restart would stop writes. A leader and the
// controller must agree on this, since the ELR depends on it.
inline std::int32_t MinIsrOf(std::int32_t configured, bool is_default,
                             const PartitionImage& partition) {
  return is_default && SettledReplicas(partition) < std::size_t{kDefaultReplicationFactor}
             ? 1
             : configured;
}
inline std::int32_t MinIsrOf(const TopicConfig& config, const PartitionImage& partition) {
  return MinIsrOf(config.min_insync_replicas, config.has_default_min_isr, partition);
}

}  // namespace gneiss::server
