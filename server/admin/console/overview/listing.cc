// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/listing.h"

namespace gneiss::server::console {

boost::json::object PageJson(std::string_view name, const OrderedRows& rows, const Paging& paging) {
  std::vector<const boost::json::object*> all;
  for (const auto& [order, row] : rows) all.push_back(&row);
  boost::json::array page;
  for (const boost::json::object* const row : paging.PageOf(all)) page.emplace_back(*row);
  return {{"total", rows.size()}, {name, std::move(page)}};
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
