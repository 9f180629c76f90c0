// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <tuple>
#include <utility>

#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_log_dirs.h"
#include "server/admin/console/overview/listing.h"
#include "server/admin/console/overview/resources.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/upstream.h"

namespace gneiss::server::console {
namespace {

constexpr std::size_t kClusterRowsMax = 100;

// Of the topics that the caller may describe.
struct PartitionCounts {
  std::size_t topics = 0;
  std::size_t partitions = 0;
  std::map<BrokerId, std::size_t> leaders;
  std::map<BrokerId, std::size_t> replicas;
  std::vector<TopicPartition> offline;
  std::vector<TopicPartition> under_replicated;
};

PartitionCounts CountPartitions(const MetadataImage& image, const Access& access) {
  PartitionCounts counts;
  for (const auto& [name, topic] : image.topics()) {
    if (!access.AllowsTopic(AclOperation::kDescribe, name)) continue;
    if (!IsInternalTopic(name)) {
      ++counts.topics;
      counts.partitions += topic->partitions.size();
    }
    std::int32_t index = 0;
    for (const PartitionImage& partition : topic->partitions) {
      const PartitionId id(index++);
      ++counts.leaders[partition.leader];
      for (const BrokerId replica : partition.replicas) ++counts.replicas[replica];
      if (IsOffline(partition)) counts.offline.push_back({name, id});
      if (IsUnderReplicated(partition)) counts.under_replicated.push_back({name, id});
    }
  }
  return counts;
}

boost::json::array UnhealthyJson(const ClusterReader& reader, const PartitionCounts& counts) {
  boost::json::array rows;
  for (const auto* const partitions : {&counts.offline, &counts.under_replicated}) {
    for (const TopicPartition& tp : *partitions) {
      if (rows.size() == kClusterRowsMax) return rows;
      AddReplicas(*reader.FindPartition(tp), rows.emplace_back(PartitionJson(tp)).get_object());
    }
  }
  return rows;
}

// Of the log directory with the least free space; the response does not say which share a volume.
std::optional<DiskSpace> FullestDisk(ClusterReader& reader, BrokerId broker) {
  if (!reader.request().access.AllowsCluster(AclOperation::kDescribe)) return std::nullopt;
  const auto response =
      reader.To(broker).Call<protocol::DescribeLogDirsResponse>(protocol::DescribeLogDirsRequest());
  if (!response) return std::nullopt;
  std::optional<DiskSpace> fullest;
  for (const auto& directory : response->results) {
    if (directory.usable_bytes < 0) continue;
    if (fullest && fullest->free_bytes <= directory.usable_bytes) continue;
    fullest = DiskSpace{directory.total_bytes, directory.usable_bytes};
  }
  return fullest;
}

Result<boost::json::array> BrokersJson(ClusterReader& reader, const PartitionCounts& counts) {
  protocol::DescribeClusterRequest message;
  message.include_fenced_brokers = true;
  GNEISS_ASSIGN_OR_RETURN(
      const auto response,
      reader.request().kafka.ToSelf().Call<protocol::DescribeClusterResponse>(message));
  boost::json::array rows;
  for (const auto& broker : response.brokers) {
    const BrokerId id(broker.broker_id);
    const auto disk = broker.is_fenced ? std::nullopt : FullestDisk(reader, id);
    rows.push_back({{"id", broker.broker_id},
                    {"host", broker.host},
                    {"port", broker.port},
                    {"rack", OrNull(broker.rack)},
                    {"fenced", broker.is_fenced},
                    {"leaders", ValueAt(counts.leaders, id).value_or(0)},
                    {"replicas", ValueAt(counts.replicas, id).value_or(0)},
                    {"disk_total_bytes", disk ? disk->total_bytes : boost::json::value()},
                    {"disk_free_bytes", disk ? disk->free_bytes : boost::json::value()}});
  }
  return rows;
}

boost::json::value UpstreamJson(const ConsoleRequest& request) {
  if (request.broker.upstream() == nullptr) return nullptr;
  UpstreamClient& client = request.broker.upstream()->client();
  const auto topics = client.metrics().Topics(Clock::System().Now());
  std::vector<std::pair<std::string, UpstreamMetrics::Topic>> worst_first(topics.begin(),
                                                                          topics.end());
  std::ranges::sort(worst_first, {}, [](const auto& row) {
    return std::tuple(row.second.stopped_partitions.empty(), -row.second.lag_records,
                      std::string_view(row.first));
  });
  boost::json::array rows;
  for (const auto& [name, topic] : worst_first) {
    if (rows.size() == kClusterRowsMax) break;
    if (!request.access.AllowsTopic(AclOperation::kDescribe, name)) continue;
    boost::json::array stopped;
    for (const auto& [reason, count] : topic.stopped_partitions) stopped.emplace_back(reason);
    rows.push_back({{"name", name},
                    {"lag", topic.is_lag_known ? boost::json::value(topic.lag_records) : nullptr},
                    {"lag_seconds", std::chrono::duration<double>(topic.lag_time).count()},
                    {"dropped_records", topic.dropped_records},
                    {"stopped", std::move(stopped)}});
  }
  return {{"cluster_id", client.cluster_id()},
          {"connected", client.is_connected()},
          {"topics", std::move(rows)}};
}

}  // namespace

JsonResult GetCluster(ClusterReader& reader, QuorumProbe& quorum) {
  const ConsoleRequest& request = reader.request();
  const PartitionCounts counts = CountPartitions(*reader.image(), request.access);
  const bool may_describe = request.access.AllowsCluster(AclOperation::kDescribe);
  GNEISS_ASSIGN_OR_RETURN(auto brokers, BrokersJson(reader, counts));
  return boost::json::object{{"cluster_id", request.broker.cluster_id()},
                             {"broker_id", request.broker.config().node_id.value()},
                             {"topic_count", counts.topics},
                             {"partition_count", counts.partitions},
                             {"under_replicated", counts.under_replicated.size()},
                             {"offline", counts.offline.size()},
                             {"brokers", std::move(brokers)},
                             {"unhealthy_partitions", UnhealthyJson(reader, counts)},
                             {"quorum", may_describe ? quorum.Describe(request.kafka) : nullptr},
                             {"upstream", may_describe ? UpstreamJson(request) : nullptr}};
}

}  // namespace gneiss::server::console
