// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/listing.h"

#include "protocol/base/text.h"

namespace gneiss::server::console {

Result<Paging> Paging::Parse(const HttpParameters& query) {
  constexpr std::int64_t kPageDefault = 50;
  constexpr std::int64_t kPageMax = 500;
  GNEISS_ASSIGN_OR_RETURN(const auto skip, QueryInteger(query, "skip"));
  GNEISS_ASSIGN_OR_RETURN(const auto limit, QueryInteger(query, "limit", {.max = kPageMax}));
  Paging paging;
  paging.filter_ = LowerCase(QueryText(query, "q"));
  paging.skip_ = static_cast<std::size_t>(skip.value_or(0));
  paging.limit_ = static_cast<std::size_t>(limit.value_or(kPageDefault));
  return paging;
}

bool Paging::Matches(std::string_view name) const {
  return filter_.empty() || LowerCase(name).contains(filter_);
}

bool IsOffline(const PartitionImage& partition) { return partition.leader < BrokerId(0); }

// As in Kafka, the replicas that a reassignment adds do not count.
bool IsUnderReplicated(const PartitionImage& partition) {
  return !IsOffline(partition) &&
         partition.isr.size() + partition.adding_replicas.size() < partition.replicas.size();
}

boost::json::array BrokerIdsJson(const std::vector<BrokerId>& brokers) {
  boost::json::array ids;
  for (const BrokerId id : brokers) ids.emplace_back(id.value());
  return ids;
}

boost::json::object PartitionJson(const TopicPartition& tp) {
  return {{"topic", tp.topic}, {"partition", tp.partition.value()}};
}

void AddReplicas(const PartitionImage& partition, boost::json::object& out) {
  out["leader"] = IsOffline(partition) ? boost::json::value() : partition.leader.value();
  out["replicas"] = BrokerIdsJson(partition.replicas);
  out["isr"] = BrokerIdsJson(partition.isr);
}

void AddBounds(const std::optional<LogBounds>& bounds, boost::json::object& out) {
  out["log_start_offset"] = bounds ? bounds->log_start : boost::json::value();
  out["last_stable_offset"] = bounds ? bounds->last_stable : boost::json::value();
  out["high_watermark"] = bounds ? bounds->high_watermark : boost::json::value();
}

}  // namespace gneiss::server::console
