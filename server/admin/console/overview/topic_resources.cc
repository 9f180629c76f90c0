// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include "protocol/messages/describe_configs.h"
#include "server/admin/console/overview/listing.h"
#include "server/admin/console/overview/resources.h"
#include "server/config/tiering_rules.h"
#include "server/net/client/calls/create_topics.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server::console {
namespace {

using DescribedConfigs =
    std::vector<protocol::DescribeConfigsResponse::DescribeConfigsResourceResult>;
using ConfigNames = std::optional<std::vector<std::string>>;  // none: all

constexpr char kCleanupPolicyName[] = "cleanup.policy";

struct TopicFigures {
  std::map<TopicPartition, LogBounds> bounds{};
  PartitionNumbers sizes{};
  std::map<std::string, DescribedConfigs> configs{};
};

TopicFigures ReadTopicFigures(ClusterReader& reader, std::span<const TopicImage* const> topics,
                              const ConfigNames& names) {
  PartitionSet partitions;
  protocol::DescribeConfigsRequest message;
  for (const TopicImage* const topic : topics) {
    partitions.merge(PartitionsOf(*topic));
    if (!reader.request().access.AllowsTopic(AclOperation::kDescribeConfigs, topic->name)) continue;
    message.resources.push_back(
        {std::to_underlying(ConfigResourceType::kTopic), topic->name, names});
  }
  TopicFigures figures{.bounds = reader.Bounds(partitions), .sizes = reader.Sizes(partitions)};
  auto response = reader.request().kafka.ToSelf().Call<protocol::DescribeConfigsResponse>(message);
  if (!response) return figures;
  for (auto& result : response->results) {
    if (result.error_code == 0) figures.configs[result.resource_name] = std::move(result.configs);
  }
  return figures;
}

// A sum is null unless all partitions are known.
void AddTopicSums(const TopicImage& topic, const TopicFigures& figures, boost::json::object& out) {
  std::optional<std::int64_t> count = 0;
  std::optional<std::int64_t> bytes = 0;
  for (const TopicPartition& tp : PartitionsOf(topic)) {
    const auto log = ValueAt(figures.bounds, tp);
    const auto size = ValueAt(figures.sizes, tp);
    if (!log) count.reset();
    if (!size) bytes.reset();
    if (count) *count += log->high_watermark - log->log_start;
    if (bytes) *bytes += *size;
  }
  out["records"] = OrNull(count);
  out["size_bytes"] = OrNull(bytes);
}

// No Kafka API has these, so they are known only for this broker's replicas, and to who gets the
// local size.
std::optional<std::int64_t> ReplicaSize(ClusterReader& reader, const TopicFigures& figures,
                                        const PartitionSet& partitions,
                                        decltype(&engine::PartitionLog::DiskBytes) size) {
  std::int64_t sum = 0;
  for (const TopicPartition& tp : partitions) {
    const PartitionPtr replica =
        reader.request().broker.partitions().FindReplica(tp.topic, tp.partition);
    const auto bytes = replica != nullptr ? (*replica->log.*size)() : std::nullopt;
    if (!bytes || !figures.sizes.contains(tp)) return std::nullopt;
    sum += static_cast<std::int64_t>(*bytes);
  }
  return sum;
}

boost::json::object TopicSummary(const TopicImage& topic, const TopicFigures& figures,
                                 const Access& access, const History& history) {
  const auto& partitions = topic.partitions;
  boost::json::object out{
      {"name", topic.name},
      {"internal", IsInternalTopic(topic.name)},
      {"partition_count", partitions.size()},
      {"replication_factor", partitions.empty() ? 0 : partitions.front().replicas.size()},
      {"under_replicated", std::ranges::count_if(partitions, IsUnderReplicated)},
      {"offline", std::ranges::count_if(partitions, IsOffline)},
      {"cleanup_policy", nullptr}};
  for (const auto& config : ValueAt(figures.configs, topic.name).value_or(DescribedConfigs())) {
    if (config.name == kCleanupPolicyName) out["cleanup_policy"] = OrNull(config.value);
  }
  AddTopicSums(topic, figures, out);
  const bool sees_rates = access.AllowsCluster(AclOperation::kDescribe);
  AddRates(sees_rates ? std::optional(history.RatesOf(topic.name)) : std::nullopt, out);
  return out;
}

std::vector<const TopicImage*> SortTopics(ClusterReader& reader,
                                          const std::vector<const TopicImage*>& topics,
                                          const Sorting& sorting) {
  std::vector<std::optional<std::int64_t>> values(topics.size());
  if (!sorting.figure.empty()) {
    PartitionSet partitions;
    for (const TopicImage* const topic : topics) partitions.merge(PartitionsOf(*topic));
    TopicFigures figures;
    if (sorting.figure == "size") figures.sizes = reader.Sizes(partitions);
    if (sorting.figure == "records") figures.bounds = reader.Bounds(partitions);
    for (std::size_t i = 0; i < topics.size(); ++i) {
      boost::json::object sums{{"partitions", std::ssize(topics[i]->partitions)}};
      AddTopicSums(*topics[i], figures, sums);
      const boost::json::value& sum =
          sums[sorting.figure == "size" ? "size_bytes" : sorting.figure];
      if (sum.is_int64()) values[i] = sum.get_int64();
    }
  }
  std::vector<const TopicImage*> sorted;
  for (const std::size_t i : sorting.Order(values)) sorted.push_back(topics[i]);
  return sorted;
}

const char* ConfigSourceText(std::int8_t source) {
  constexpr std::int8_t kDynamicTopicSource = 1;
  constexpr std::int8_t kDefaultSource = 5;
  if (source == kDynamicTopicSource) return "topic";
  return source == kDefaultSource ? "default" : "broker";
}

boost::json::value ConfigsJson(std::optional<DescribedConfigs> configs) {
  if (!configs) return nullptr;
  std::ranges::sort(*configs, {}, &DescribedConfigs::value_type::name);
  boost::json::array out;
  for (const auto& config : *configs) {
    out.push_back({{"name", config.name},
                   {"value", OrNull(config.value)},
                   {"source", ConfigSourceText(config.config_source)}});
  }
  return out;
}

Result<client::CreateTopics::Topic> ParseNewTopic(std::string_view text) {
  GNEISS_ASSIGN_OR_RETURN(auto body,
                          ParseBody(text, {"name", "partitions", "replication_factor", "configs"}));
  GNEISS_ASSIGN_OR_RETURN(const auto name, JsonString(body["name"], "name"));
  GNEISS_ASSIGN_OR_RETURN(const auto partitions,
                          JsonInteger(body["partitions"], "partitions", {1, INT32_MAX}));
  GNEISS_ASSIGN_OR_RETURN(const auto replicas, JsonInteger(body["replication_factor"],
                                                           "replication_factor", {1, INT16_MAX}));
  if (!name) return Fail(Errc::kInvalidArgument, "name is required");
  client::CreateTopics::Topic topic;
  topic.name = *name;
  topic.num_partitions = static_cast<std::int32_t>(partitions.value_or(-1));
  topic.replication_factor = static_cast<std::int16_t>(replicas.value_or(-1));
  const boost::json::value& configs = body["configs"];
  if (configs.is_null()) return topic;
  if (!configs.is_object()) return Fail(Errc::kInvalidArgument, "configs must be an object");
  for (const auto& field : configs.get_object()) {
    auto& config = topic.configs.emplace_back();
    config.name = field.key();
    GNEISS_ASSIGN_OR_RETURN(config.value, JsonConfigValue(field.value(), config.name));
  }
  return topic;
}

}  // namespace

JsonResult GetTopics(ClusterReader& reader, const History& history) {
  const ConsoleRequest& request = reader.request();
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(request.http.target.query));
  const bool with_internal = QueryText(request.http.target.query, "internal") == "true";
  std::vector<const TopicImage*> matches;
  for (const auto& [name, topic] : reader.image()->topics()) {
    if ((IsInternalTopic(name) && !with_internal) || !paging.Matches(name)) continue;
    if (request.access.AllowsTopic(AclOperation::kDescribe, name)) matches.push_back(topic.get());
  }
  GNEISS_ASSIGN_OR_RETURN(const Sorting sorting, Sorting::Parse(request.http.target.query,
                                                                {"size", "records", "partitions"}));
  matches = SortTopics(reader, matches, sorting);
  const auto page = paging.PageOf(matches);
  const TopicFigures figures =
      ReadTopicFigures(reader, page, std::vector<std::string>{kCleanupPolicyName});
  boost::json::array topics;
  for (const TopicImage* const topic : page) {
    topics.emplace_back(TopicSummary(*topic, figures, request.access, history));
  }
  return boost::json::object{{"total", matches.size()}, {"topics", std::move(topics)}};
}

JsonResult GetTopic(ClusterReader& reader, const History& history) {
  const ConsoleRequest& request = reader.request();
  GNEISS_ASSIGN_OR_RETURN(const Paging paging, Paging::Parse(request.http.target.query));
  GNEISS_ASSIGN_OR_RETURN(const auto topic,
                          reader.FindTopic(request.http.path_parameters.at("topic")));
  const TopicFigures figures = ReadTopicFigures(reader, std::array{topic.get()}, std::nullopt);
  const PartitionSet all = PartitionsOf(*topic);
  const bool is_tiered =
      WantsTiering(reader.image()->Configs(ConfigResourceType::kTopic, topic->name));
  const bool is_compressed = std::ranges::any_of(all, [&](const TopicPartition& tp) {
    const PartitionPtr replica = request.broker.partitions().FindReplica(tp.topic, tp.partition);
    return replica != nullptr && replica->config->storage_compression_lag_ms;
  });
  const auto add_sizes = [&](const PartitionSet& of, boost::json::object& to) {
    using engine::PartitionLog;
    if (is_tiered)
      to["remote_size_bytes"] =
          OrNull(ReplicaSize(reader, figures, of, &PartitionLog::RemoteBytes));
    if (is_compressed)
      to["disk_size_bytes"] = OrNull(ReplicaSize(reader, figures, of, &PartitionLog::DiskBytes));
  };
  std::vector<TopicPartition> ordered(all.begin(), all.end());
  boost::json::array partitions;
  for (const TopicPartition& tp : paging.PageOf(ordered)) {
    boost::json::object row{{"partition", tp.partition.value()},
                            {"size_bytes", OrNull(ValueAt(figures.sizes, tp))}};
    add_sizes({tp}, row);
    AddReplicas(*reader.FindPartition(tp), row);
    AddBounds(ValueAt(figures.bounds, tp), row);
    partitions.emplace_back(std::move(row));
  }
  boost::json::object out = TopicSummary(*topic, figures, request.access, history);
  add_sizes(all, out);
  out["protected"] = reader.IsProtected(topic->name);
  out["id"] = topic->id.ToString();
  out["partitions"] = std::move(partitions);
  out["configs"] = ConfigsJson(ValueAt(figures.configs, topic->name));
  return out;
}

JsonResult PostTopic(ClusterReader& reader) {
  client::CreateTopics call{.timeout_ms = 10'000};
  GNEISS_ASSIGN_OR_RETURN(call.topics.emplace_back(), ParseNewTopic(reader.request().http.body));
  if (const std::string& name = call.topics[0].name; reader.IsProtected(name))
    return Fail(Errc::kInvalidArgument, "the brokers create " + name + " themselves");
  GNEISS_ASSIGN_OR_RETURN(const auto results, reader.request().kafka.ToSelf().Call(call));
  const auto& created = results[0];
  GNEISS_RETURN_IF_ERROR(
      CheckErrorCode(created.error_code, created.error_message.value_or(created.name)));
  // Both are -1 without DescribeConfigs on the topic.
  const auto known = [](int count) { return count < 0 ? boost::json::value() : count; };
  return boost::json::object{{"name", created.name},
                             {"partition_count", known(created.num_partitions)},
                             {"replication_factor", known(created.replication_factor)}};
}

}  // namespace gneiss::server::console
