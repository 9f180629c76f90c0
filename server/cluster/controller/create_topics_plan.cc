// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/create_topics_plan.h"

#include <algorithm>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/replica_placement.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/controller/topic_name.h"
#include "server/config/config_change.h"
#include "server/config/effective_config.h"
#include "server/config/event_topics.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/remote_configs.h"

namespace gneiss::server {
namespace {

using Creatable = protocol::CreateTopicsRequest::CreatableTopic;
using CreatedTopic = protocol::CreateTopicsResponse::CreatableTopicResult;
using CreatedConfig = protocol::CreateTopicsResponse::CreatableTopicConfigs;

constexpr std::int32_t kUseDefault = -1;  // partitions and replication factor

// What a topic will be.
struct TopicDraft {
  std::vector<ReplicaList> replicas;  // index = partition
  ConfigMap configs;
  std::optional<TopicClone> clone;
};

// What the topic is to be a clone of, if of anything.
Checked<std::optional<TopicClone>> TakeClone(const MetadataImage& image, const ConfigMap& configs) {
  const auto source = configs.find(kCloneSourceConfig);
  if (source == configs.end()) {
    if (!configs.contains(kCloneAtConfig)) return std::nullopt;
    return Reject(ErrorCode::kInvalidConfig,
                  std::string(kCloneAtConfig) + " needs " + kCloneSourceConfig + ".");
  }
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(source->second);
  if (topic == nullptr || IsInternalTopic(source->second)) {
    return Reject(ErrorCode::kInvalidConfig,
                  "There is no topic " + source->second + " that could be cloned.");
  }
  Result<engine::ClonePoint> at = ParseClonePoint(configs);
  if (!at) return Reject(ErrorCode::kInvalidConfig, std::move(at.error().detail));
  return TopicClone{.source = topic->name,
                    .source_id = topic->id,
                    .target = {},
                    .target_id = {},
                    .partitions = static_cast<std::int32_t>(topic->partitions.size()),
                    .at = *at};
}

// The clone of a copy has the state of upstream's producers, like a promoted mirror.
void InheritUpstreamSource(const TopicLink& cloned, ConfigMap& configs) {
  if (!cloned.source) return;
  configs[kUpstreamModeConfig] = UpstreamModeName(UpstreamMode::kNone);
  configs[kUpstreamSourceConfig] = FormatUpstreamSource(*cloned.source);
}

// A clone has as many partitions as its source; who leaves that open gets them.
Checked<Creatable> WithPartitionsOf(const TopicClone& clone, Creatable topic) {
  const std::int32_t asked = topic.assignments.empty()
                                 ? topic.num_partitions
                                 : static_cast<std::int32_t>(topic.assignments.size());
  if (asked != kUseDefault && asked != clone.partitions) {
    return Reject(ErrorCode::kInvalidPartitions,
                  "A clone of " + clone.source + " has " + std::to_string(clone.partitions) +
                      " partitions as well, not " + std::to_string(asked) + ".");
  }
  if (topic.assignments.empty()) topic.num_partitions = clone.partitions;
  return topic;
}

// Which present topics the names of a request collide with, found in one walk over them: both may
// be many.
class Collisions {
 public:
  Collisions(const MetadataImage& image, const std::vector<Creatable>& wanted) {
    for (const Creatable& topic : wanted) {
      if (HasCollisionChar(topic.name)) present_.emplace(topic.name, nullptr);
    }
    if (present_.empty()) return;
    for (const auto& [name, topic] : image.topics()) {
      if (const auto found = present_.find(name); found != present_.end()) found->second = &name;
    }
  }

  // Null: with none.
  const std::string* Of(const std::string& name) const {
    const auto found = present_.find(name);
    return found == present_.end() ? nullptr : found->second;
  }

 private:
  std::unordered_map<std::string_view, const std::string*, CollidingNameHash, CollidingNameEqual>
      present_;
};

std::optional<Refusal> CheckName(const MetadataImage& image, const Collisions& collisions,
                                 const std::string& name) {
  if (name == kMetadataTopic) {
    return Refusal{ErrorCode::kInvalidRequest,
                   "Creation of internal topic " + name + " is prohibited."};
  }
  if (const Status legal = CheckTopicName(name); !legal) {
    return Refusal{ErrorCode::kInvalidTopicException, legal.error().detail};
  }
  if (image.FindTopic(name) != nullptr) {
    return Refusal{ErrorCode::kTopicAlreadyExists, "Topic '" + name + "' already exists."};
  }
  if (const std::string* other = collisions.Of(name)) {
    return Refusal{ErrorCode::kInvalidTopicException,
                   "Topic '" + name + "' collides with existing topic: " + *other};
  }
  return std::nullopt;
}

// Replicas by partition, as the client gave them.
Checked<std::vector<ReplicaList>> TakeAssignments(const MetadataImage& image,
                                                  const PlanContext& context,
                                                  const Creatable& topic) {
  if (topic.replication_factor != kUseDefault) {
    return Reject(ErrorCode::kInvalidRequest,
                  "A manual partition assignment was specified, but replication factor was not "
                  "set to -1.");
  }
  if (topic.num_partitions != kUseDefault) {
    return Reject(ErrorCode::kInvalidRequest,
                  "A manual partition assignment was specified, but numPartitions was not set to "
                  "-1.");
  }
  std::map<std::int32_t, const ReplicaList*> by_partition;
  std::optional<std::size_t> replication_factor;
  for (const auto& assignment : topic.assignments) {
    if (!by_partition.emplace(assignment.partition_index, &assignment.broker_ids).second) {
      return Reject(ErrorCode::kInvalidReplicaAssignment,
                    "Found multiple manual partition assignments for partition " +
                        std::to_string(assignment.partition_index));
    }
    if (std::optional<Refusal> refusal =
            CheckNewAssignment(image, context, assignment.broker_ids, replication_factor)) {
      return std::unexpected(std::move(*refusal));
    }
    replication_factor = assignment.broker_ids.size();
  }
  std::vector<ReplicaList> replicas;
  for (const auto& [partition, brokers] : by_partition) {
    if (partition != static_cast<std::int32_t>(replicas.size())) {
      return Reject(ErrorCode::kInvalidReplicaAssignment,
                    "partitions should be a consecutive 0-based integer sequence");
    }
    replicas.push_back(*brokers);
  }
  return replicas;
}

std::int32_t PartitionCount(const Creatable& topic, const BrokerConfig& config) {
  if (!topic.assignments.empty()) return static_cast<std::int32_t>(topic.assignments.size());
  return topic.num_partitions == kUseDefault ? config.num_partitions : topic.num_partitions;
}

// The broker asks for it in spite of default.replication.factor, for its own topics.
bool WantsDefaultReplication(const BrokerConfig& config, const Creatable& topic,
                             const ConfigMap& configs) {
  if (!topic.assignments.empty() || topic.replication_factor != kUseDefault) return false;
  const auto mode = configs.find(kReplicationConfig);
  return (mode != configs.end() && mode->second == kAutoReplication) ||
         !config.static_values.contains("default.replication.factor");
}

// With one broker, one replica is no choice.
void NoteReplicationMode(const MetadataImage& image, bool is_default, TopicDraft& draft) {
  ConfigMap& configs = draft.configs;
  if (is_default || image.brokers().size() > 1)
    configs.try_emplace(kReplicationConfig, is_default ? kAutoReplication : kFixedReplication);
  const auto mode = configs.find(kReplicationConfig);
  if (mode != configs.end() && (mode->second == kUnconfirmedReplication ||
                                std::ssize(draft.replicas.front()) >= kDefaultReplicationFactor))
    configs.erase(mode);
}

Checked<std::vector<ReplicaList>> ChooseReplicas(const MetadataImage& image,
                                                 const PlanContext& context, const Creatable& topic,
                                                 bool is_default) {
  if (!topic.assignments.empty()) return TakeAssignments(image, context, topic);
  const BrokerConfig& config = context.config;
  const std::int16_t replication_factor = topic.replication_factor == kUseDefault
                                              ? config.default_replication_factor
                                              : topic.replication_factor;
  if (replication_factor <= 0) {
    return Reject(ErrorCode::kInvalidReplicationFactor,
                  "Replication factor must be larger than 0, or -1 to use the default value.");
  }
  const std::int32_t count = PartitionCount(topic, config);
  if (count <= 0) {
    return Reject(ErrorCode::kInvalidPartitions,
                  "Number of partitions was set to an invalid non-positive value.");
  }
  return PlaceReplicas(image, context, topic.name, count,
                       is_default ? std::nullopt : std::optional(replication_factor));
}

Checked<void> CheckNewEventTopic(const MetadataImage& image, const PlanContext& context,
                                 const std::string& name, const ConfigMap& configs) {
  if (!ReadEventConfig(configs).is_any_set) return {};
  if (configs.contains(kCloneSourceConfig) || IsInternalTopic(name)) {
    return Reject(ErrorCode::kInvalidConfig,
                  "A clone or an internal topic cannot have conditional append, delayed delivery "
                  "or order by key: its records are not checked.");
  }
  if (const auto found = configs.find(kDelayTargetConfig); found != configs.end()) {
    const std::string& target = found->second;
    if (!CheckTopicName(target) || IsInternalTopic(target) || target == "__cluster_metadata") {
      return Reject(ErrorCode::kInvalidConfig,
                    found->first + "=" + Quotable(target) +
                        " must be the name of a topic that is not internal.");
    }
    // A copy or an undo returns the topic as it is.
    const bool is_new =
        ReadEventConfig(configs).delay_target && !configs.contains(kRemoteSourceConfig);
    if (is_new && (target == name || ReadEventConfig(image, target).delay_target)) {
      return Reject(ErrorCode::kInvalidConfig,
                    found->first + "=" + Quotable(target) +
                        " must not be a delay topic, which would refuse every timer.");
    }
  }
  if (!context.IsQuorum()) return {};
  // Any broker may be assigned a replica later, and any controller may become the active one.
  const auto check = [](const auto& nodes, const std::string& role) -> Checked<void> {
    for (const auto& [id, node] : nodes) {
      if (SupportedRange(node, kEventsFeature).max > 0) continue;
      return Reject(ErrorCode::kInvalidConfig,
                    "Conditional append, delayed delivery and order by key need Gneiss 0.5.0 or "
                    "later on all nodes: upgrade or unregister " +
                        role + " " + std::to_string(id.value()) + ".");
    }
    return {};
  };
  if (Checked<void> brokers = check(image.brokers(), "broker"); !brokers) return brokers;
  return check(image.controllers(), "controller");
}

Checked<TopicDraft> DraftTopic(const MetadataImage& image, const PlanContext& context,
                               const Collisions& collisions, const Creatable& topic) {
  if (std::optional<Refusal> refusal = CheckName(image, collisions, topic.name)) {
    return std::unexpected(std::move(*refusal));
  }
  std::vector<NamedConfig> named;
  named.reserve(topic.configs.size());
  for (const auto& given : topic.configs) named.push_back({given.name, given.value});
  ConfigResult<ConfigMap> configs = ConfigsOfNewTopic(named, context.config);
  if (!configs) return Reject(configs.error().code, std::move(configs.error().message));
  Checked<void> tiering =
      PlanRemoteConfigs(image, context, {ConfigResourceType::kTopic, topic.name}, *configs);
  if (!tiering) return std::unexpected(std::move(tiering.error()));
  Checked<void> events = CheckNewEventTopic(image, context, topic.name, *configs);
  if (!events) return std::unexpected(std::move(events.error()));
  CompleteNewEventTopic(*configs);

  if (context.IsQuorum() && configs->contains(kCloneSourceConfig)) {
    return Reject(ErrorCode::kInvalidConfig,
                  std::string(kCloneSourceConfig) + " needs a standalone broker.");
  }
  Checked<std::optional<TopicClone>> clone = TakeClone(image, *configs);
  if (!clone) return std::unexpected(std::move(clone.error()));
  if (*clone) InheritUpstreamSource(ReadTopicLink(image, (*clone)->source), *configs);
  Checked<Creatable> counted =
      *clone ? WithPartitionsOf(**clone, topic) : Checked<Creatable>(topic);
  if (!counted) return std::unexpected(std::move(counted.error()));

  const bool is_default = WantsDefaultReplication(context.config, *counted, *configs);
  Checked<std::vector<ReplicaList>> replicas = ChooseReplicas(image, context, *counted, is_default);
  if (!replicas) return std::unexpected(std::move(replicas.error()));
  TopicDraft draft{std::move(*replicas), std::move(*configs), std::move(*clone)};
  NoteReplicationMode(image, is_default, draft);
  return draft;
}

void AppendRecords(const MetadataImage& image, const std::string& name, const Uuid& id,
                   const TopicDraft& draft, const PlanContext& context,
                   std::vector<MetadataRecord>& records) {
  // Kafka's order: the topic, its configs, its partitions.
  protocol::TopicRecord topic;
  topic.name = name;
  topic.topic_id = id;
  records.emplace_back(std::move(topic));
  for (const auto& [key, value] : draft.configs)
    records.push_back(ConfigChangeRecord({ConfigResourceType::kTopic, name}, key, value));
  for (std::size_t p = 0; p < draft.replicas.size(); ++p) {
    records.emplace_back(
        NewPartition(image, context, id, static_cast<std::int32_t>(p), draft.replicas[p]));
  }
}

// The fields that v5 (configs, counts) and v7 (id) added.
void DescribeCreated(const MetadataImage& image, const PlanContext& context, const Uuid& id,
                     const TopicDraft& draft, CreatedTopic& created) {
  created.error_message = std::nullopt;
  created.topic_id = id;
  created.num_partitions = static_cast<std::int32_t>(draft.replicas.size());
  created.replication_factor = static_cast<std::int16_t>(draft.replicas.front().size());
  std::vector<CreatedConfig> configs;
  for (ConfigEntry& entry :
       DescribeNewTopic(context.config, image, draft.configs, draft.replicas.front().size())) {
    CreatedConfig& config = configs.emplace_back();
    config.name = std::move(entry.name);
    config.value = std::move(entry.value);
    config.read_only = entry.read_only;
    config.config_source = static_cast<std::int8_t>(entry.source);
    config.is_sensitive = entry.sensitive;
  }
  created.configs = std::move(configs);
}

// Names in the order of the request, with the number of times each occurs.
std::vector<std::pair<const Creatable*, int>> DistinctTopics(const std::vector<Creatable>& topics) {
  std::map<std::string_view, std::size_t> index;
  std::vector<std::pair<const Creatable*, int>> distinct;
  for (const Creatable& topic : topics) {
    const auto [at, is_new] = index.emplace(topic.name, distinct.size());
    if (is_new) distinct.emplace_back(&topic, 0);
    ++distinct[at->second].second;
  }
  return distinct;
}

bool AsksForTooMany(const protocol::CreateTopicsRequest& request, const BrokerConfig& config) {
  std::size_t partitions = 0;
  for (const Creatable& topic : request.topics) {
    partitions += static_cast<std::size_t>(std::max(0, PartitionCount(topic, config)));
  }
  return partitions > kRecordsPerRequestMax;
}

void RefuseAll(Plan<protocol::CreateTopicsResponse>& plan) {
  plan.records.clear();
  for (CreatedTopic& topic : plan.response.topics) {
    const std::string name = std::move(topic.name);
    topic = CreatedTopic();
    topic.name = name;
    Refuse(topic, AboveRecordsMax("creates more partitions and configs"));
  }
}

}  // namespace

Plan<protocol::CreateTopicsResponse> PlanCreateTopics(
    const MetadataImage& image, const PlanContext& context,
    const protocol::CreateTopicsRequest& request) {
  Plan<protocol::CreateTopicsResponse> plan;
  bool too_many = AsksForTooMany(request, context.config);
  const Collisions collisions(image, request.topics);
  for (const auto& [topic, occurrences] : DistinctTopics(request.topics)) {
    CreatedTopic& created = plan.response.topics.emplace_back();
    created.name = topic->name;
    if (occurrences > 1) {
      Refuse(created, {ErrorCode::kInvalidRequest, "Duplicate topic name."});
    } else if (request.timeout_ms <= 0) {
      // As Kafka does: nothing is tried.
      created.error_code = ToWire(ErrorCode::kRequestTimedOut);
      created.error_message = std::nullopt;
    } else if (!too_many) {
      Checked<TopicDraft> draft = DraftTopic(image, context, collisions, *topic);
      if (!draft) {
        Refuse(created, std::move(draft.error()));
        continue;
      }
      if (auto refusal = context.CheckQuota(draft->replicas.size())) {
        Refuse(created, std::move(*refusal));
        continue;
      }
      const Uuid id = Uuid::Random();
      DescribeCreated(image, context, id, *draft, created);
      const std::size_t first_record = plan.records.size();
      AppendRecords(image, topic->name, id, *draft, context, plan.records);
      if (draft->clone) {
        draft->clone->target = topic->name;
        draft->clone->target_id = id;
        plan.clones.push_back({.clone = std::move(*draft->clone),
                               .answer = plan.response.topics.size() - 1,
                               .first_record = first_record,
                               .record_count = plan.records.size() - first_record});
      }
      too_many = plan.records.size() > kRecordsPerRequestMax;
    }
  }
  if (too_many) RefuseAll(plan);
  if (too_many || request.validate_only) plan.clones.clear();
  if (request.validate_only) plan.records.clear();
  return plan;
}

bool KnowsAutoCreatedConfig(const MetadataImage& cluster) {
  const auto all_have = [](const auto& nodes, std::int16_t level) {
    return std::ranges::all_of(nodes, [level](const auto& entry) {
      return SupportedRange(entry.second, kEventsFeature).max >= level;
    });
  };
  return !cluster.controllers().empty() && all_have(cluster.controllers(), kAutoCreatedLevel) &&
         all_have(cluster.brokers(), 1);
}

}  // namespace gneiss::server
