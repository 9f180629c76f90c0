// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "server/admin/console/json_api.h"
#include "server/admin/console/overview/log_bounds.h"
#include "server/metadata/metadata_image.h"

// What the listings of topics, groups and partitions have in common.
namespace gneiss::server::console {

// The query parameters q, skip and limit.
class Paging {
 public:
  static Result<Paging> Parse(const HttpParameters& query);

  bool Matches(std::string_view name) const;
  template <class T>
  std::span<T> PageOf(std::vector<T>& all) const {
    const std::span<T> rest = std::span(all).subspan(std::min(skip_, all.size()));
    return rest.first(std::min(limit_, rest.size()));
  }

 private:
  std::string filter_;
  std::size_t skip_ = 0;
  std::size_t limit_ = 0;
};

bool IsOffline(const PartitionImage& partition);
bool IsUnderReplicated(const PartitionImage& partition);

boost::json::array BrokerIdsJson(const std::vector<BrokerId>& brokers);
boost::json::object PartitionJson(const TopicPartition& tp);
void AddReplicas(const PartitionImage& partition, boost::json::object& out);
void AddBounds(const std::optional<LogBounds>& bounds, boost::json::object& out);

}  // namespace gneiss::server::console
