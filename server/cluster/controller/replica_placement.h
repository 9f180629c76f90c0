// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/cluster/controller/plan.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

using ReplicaList = std::vector<std::int32_t>;  // broker ids, the preferred leader first

// Places `count` new partitions of `topic` on the brokers that are not in controlled shutdown and
// have a log directory that is not cordoned. Refused when there are fewer such brokers than
// replicas, or all of them are fenced. Without a `replication_factor` it is the default, as far as
// there are brokers; those that are starting or restarting count too.
Checked<std::vector<ReplicaList>> PlaceReplicas(const MetadataImage& image,
                                                const PlanContext& context,
                                                const std::string& topic, std::int32_t count,
                                                std::optional<std::int16_t> replication_factor);

bool IsFullyCordoned(const MetadataImage& image, const PlanContext& context,
                     const BrokerImage& broker);

// Checks a partition's replicas as a client named them: some, no broker twice, all registered and
// with a log directory that is not cordoned.
std::optional<Refusal> CheckAssignment(const MetadataImage& image, const PlanContext& context,
                                       const ReplicaList& replicas);

// The same for a new partition. It also needs a replica that can lead, and as many replicas as
// `replication_factor` says, if it says so.
std::optional<Refusal> CheckNewAssignment(const MetadataImage& image, const PlanContext& context,
                                          const ReplicaList& replicas,
                                          std::optional<std::size_t> replication_factor);

// The record of a new partition. Its active replicas are in sync, and the first of them leads.
// REQUIRES: `replicas` come from PlaceReplicas or have passed CheckNewAssignment.
protocol::PartitionRecord NewPartition(const MetadataImage& image, const PlanContext& context,
                                       const Uuid& topic_id, std::int32_t partition,
                                       const ReplicaList& replicas);

}  // namespace gneiss::server
