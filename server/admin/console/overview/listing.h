// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/admin/console/json_api.h"
#include "server/admin/console/overview/log_bounds.h"
#include "server/admin/console/paging.h"
#include "server/metadata/metadata_image.h"

// What the listings of topics, groups and partitions have in common.
namespace gneiss::server::console {

bool IsOffline(const PartitionImage& partition);
bool IsUnderReplicated(const PartitionImage& partition);

boost::json::array BrokerIdsJson(const std::vector<BrokerId>& brokers);
boost::json::object PartitionJson(const TopicPartition& tp);
void AddReplicas(const PartitionImage& partition, boost::json::object& out);
void AddBounds(const std::optional<LogBounds>& bounds, boost::json::object& out);

}  // namespace gneiss::server::console
