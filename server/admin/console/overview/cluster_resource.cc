// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>
#include <span>
#include <tuple>
#include <utility>

#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/gneiss/list_damaged_replicas.h"
#include "protocol/messages/list_offsets.h"
#include "server/admin/console/overview/listing.h"
#include "server/admin/console/overview/resources.h"
#include "server/config/effective_config.h"
#include "server/metadata/cluster_state.h"
#include "server/metadata/default_replication.h"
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
  for (auto partitions : {counts.offline, counts.under_replicated}) {
    std::ranges::stable_partition(partitions,
                                  [](const auto& tp) { return !IsInternalTopic(tp.topic); });
    for (const TopicPartition& tp : partitions) {
      if (rows.size() == kClusterRowsMax) return rows;
      AddReplicas(*reader.FindPartition(tp), rows.emplace_back(PartitionJson(tp)).get_object());
    }
  }
  return rows;
}

// Of the log directory with the least free space; the response does not say which share a volume.
std::optional<DiskSpace> FullestDisk(ClusterReader& reader, BrokerId broker,
                                     health::BrokerState& state) {
  if (!reader.request().access.AllowsCluster(AclOperation::kDescribe)) return std::nullopt;
  const auto response =
      reader.To(broker).Call<protocol::DescribeLogDirsResponse>(protocol::DescribeLogDirsRequest());
  if (!response) {
    state.liveness = health::Liveness::kUnreachable;
    return std::nullopt;
  }
  std::optional<DiskSpace> fullest;
  for (const auto& directory : response->results) {
    if (directory.error_code != 0) state.offline_dirs.push_back(directory.log_dir);
    if (directory.usable_bytes < 0) continue;
    state.excess_bytes += health::ExcessBytes(directory.total_bytes, directory.usable_bytes);
    if (fullest && fullest->free_bytes <= directory.usable_bytes) continue;
    fullest = DiskSpace{directory.total_bytes, directory.usable_bytes};
  }
  return fullest;
}

// The metadata of a broker that has lost the controllers shows dead brokers as active.
health::Liveness ProbeBroker(ClusterReader& reader, BrokerId id, bool is_fenced) {
  if (is_fenced) return health::Liveness::kFenced;
  protocol::ListOffsetsRequest of_nothing;  // which needs no permission
  of_nothing.replica_id = -1;
  const auto response = reader.To(id).Call<protocol::ListOffsetsResponse>(of_nothing);
  return response ? health::Liveness::kUp : health::Liveness::kUnreachable;
}

void AddVisiblePartitions(const ClusterReader& reader, health::ClusterState& state) {
  const auto numbers = [](const std::vector<BrokerId>& ids) {
    return ids | std::views::transform(&BrokerId::value) | std::ranges::to<health::Replicas>();
  };
  const MetadataImage& image = *reader.image();
  for (const auto& [name, topic] : image.topics()) {
    if (!reader.request().access.AllowsTopic(AclOperation::kDescribe, name)) continue;
    std::int32_t index = -1;
    std::optional<TopicConfig> config;
    for (const PartitionImage& one : topic->partitions) {
      ++index;
      if (!config && IsUnderReplicated(one)) {  // only then does it matter, and it is slow
        config = ResolveTopicConfig(reader.request().broker.config(), image,
                                    image.Configs(ConfigResourceType::kTopic, name));
      }
      state.partitions[{name, index}] = {
          one.leader.value(), numbers(one.replicas), numbers(one.isr), numbers(one.adding_replicas),
          static_cast<std::size_t>(config ? MinIsrOf(*config, one) : 1)};
    }
  }
}

// False if a broker that is up does not tell.
bool AddDamage(ClusterReader& reader, health::ClusterState& state) {
  bool is_complete = true;
  for (const auto& [id, broker] : state.brokers) {
    if (!broker.is_up()) continue;
    const auto response =
        reader.To(BrokerId(id))
            .Call<protocol::ListDamagedReplicasResponse>(protocol::ListDamagedReplicasRequest());
    is_complete = is_complete && response && response->error_code == 0;
    if (response) health::NoteDamage(id, response->replicas, state.partitions);
  }
  return is_complete;
}

boost::json::array ClusterProblemsJson(const health::Findings& findings) {
  constexpr std::size_t kNamesMax = 8;
  boost::json::array rows;
  for (const auto& [phrase, names] : findings) {
    const auto shown = std::span(names).first(std::min(names.size(), kNamesMax));
    rows.push_back({{"message", phrase},
                    {"count", names.size()},
                    {"names", boost::json::array(shown.begin(), shown.end())}});
  }
  return rows;
}

health::ControllerQuorum QuorumOf(const boost::json::value& described) {
  health::ControllerQuorum quorum;
  if (described.is_null()) return quorum;
  for (const boost::json::value& replica : described.at("replicas").get_array()) {
    if (replica.at("role") == "observer") continue;
    const auto id = replica.at("id").to_number<std::int32_t>();
    quorum.voters.insert(id);
    if (replica.at("responds").get_bool()) quorum.caught_up.insert(id);
  }
  return quorum;
}

Result<boost::json::array> BrokersJson(ClusterReader& reader, const PartitionCounts& counts,
                                       health::ClusterState& state) {
  protocol::DescribeClusterRequest message;
  message.include_fenced_brokers = true;
  GNEISS_ASSIGN_OR_RETURN(
      const auto response,
      reader.request().kafka.ToSelf().Call<protocol::DescribeClusterResponse>(message));
  boost::json::array rows;
  for (const auto& broker : response.brokers) {
    const BrokerId id(broker.broker_id);
    health::BrokerState& known = state.brokers[broker.broker_id];
    known.liveness = ProbeBroker(reader, id, broker.is_fenced);
    const auto disk = known.is_up() ? FullestDisk(reader, id, known) : std::nullopt;
    rows.push_back({{"id", broker.broker_id},
                    {"host", broker.host},
                    {"port", broker.port},
                    {"rack", OrNull(broker.rack)},
                    {"fenced", broker.is_fenced},
                    {"status", health::LivenessText(known.liveness)},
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
  health::ClusterState state;
  GNEISS_ASSIGN_OR_RETURN(auto brokers, BrokersJson(reader, counts, state));
  AddVisiblePartitions(reader, state);
  const bool knows_all = may_describe && AddDamage(reader, state);
  const boost::json::value described = may_describe ? quorum.Describe(request.kafka) : nullptr;
  health::Findings findings = health::FindProblems(state, QuorumOf(described));
  const bool is_stale = may_describe && described.is_null();
  if (is_stale) findings["No controller responds, so this broker's metadata may be out of date"];
  const bool hides_topics = reader.HidesTopics();
  const char* const if_none_found = knows_all && !hides_topics ? "healthy" : "unknown";
  return boost::json::object{{"health", findings.empty() ? if_none_found : "unhealthy"},
                             {"problems", ClusterProblemsJson(findings)},
                             {"stale", may_describe ? is_stale : boost::json::value()},
                             {"hides_topics", hides_topics},
                             {"cluster_id", request.broker.cluster_id()},
                             {"broker_id", request.broker.config().node_id.value()},
                             {"topic_count", counts.topics},
                             {"partition_count", counts.partitions},
                             {"under_replicated", counts.under_replicated.size()},
                             {"offline", counts.offline.size()},
                             {"brokers", std::move(brokers)},
                             {"unhealthy_partitions", UnhealthyJson(reader, counts)},
                             {"quorum", described},
                             {"upstream", may_describe ? UpstreamJson(request) : nullptr}};
}

}  // namespace gneiss::server::console
