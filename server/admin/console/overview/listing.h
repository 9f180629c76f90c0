// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/admin/console/json_api.h"
#include "server/admin/console/overview/log_bounds.h"
#include "server/admin/console/paging.h"
#include "server/metadata/metadata_image.h"

// What the listings of topics, groups and partitions have in common.
namespace gneiss::server::console {

using OrderedRows = std::map<std::vector<std::string>, boost::json::object>;
// {"total": N, NAME: [the rows of the page]}
boost::json::object PageJson(std::string_view name, const OrderedRows& rows, const Paging& paging);

bool IsOffline(const PartitionImage& partition);
bool IsUnderReplicated(const PartitionImage& partition);

boost::json::array BrokerIdsJson(const std::vector<BrokerId>& brokers);
boost::json::object PartitionJson(const TopicPartition& tp);
void AddReplicas(const PartitionImage& partition, boost::json::object& out);
void AddBounds(const std::optional<LogBounds>& bounds, boost::json::object& out);

}  // namespace gneiss::server::console
