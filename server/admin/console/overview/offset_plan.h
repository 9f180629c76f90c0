// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include <boost/json/object.hpp>

#include "server/admin/console/overview/cluster_reader.h"

namespace gneiss::server::console {

// Where a reset of offsets, or a deletion of records, moves to in each partition.
struct OffsetTarget {
  std::int64_t offset = INT64_MAX;  // clamped to the log
  std::optional<TimestampMs> timestamp{};
};

// From the fields `to`, `offset` and `timestamp`.
Result<OffsetTarget> ParseOffsetTarget(boost::json::object& body);
// All partitions for null.
Result<PartitionSet> ParsePartitionList(const TopicImage& topic, const boost::json::value& indexes);
// `rows` as a dry run returns them, so that a change does what its preview showed. Without
// `only_topic`, each row names its topic.
Result<PartitionNumbers> ParsePlannedOffsets(const ClusterReader& reader, boost::json::value rows,
                                             const TopicImage* only_topic);
// Fails for all partitions if it fails for one, so that a change is not applied in part.
Result<PartitionNumbers> PlanOffsets(ClusterReader& reader, const PartitionSet& partitions,
                                     const OffsetTarget& target);

}  // namespace gneiss::server::console
