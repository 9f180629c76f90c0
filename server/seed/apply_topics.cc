// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <span>

#include <glog/logging.h>

#include "protocol/base/clock.h"
#include "protocol/error_codes.h"
#include "server/base/internal_topic_names.h"
#include "server/base/text.h"
#include "server/config/effective_config.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/calls/create_topics.h"
#include "server/seed/apply.h"

namespace gneiss::seed {
namespace {

// Each request costs an fsync, and the controller limits its size.
constexpr std::int64_t kMetadataRecordsPerRequest = 2000;

Result<std::vector<Topic>> TopicsToCreate(const Seed& seed, const server::MetadataImage& image) {
  std::vector<Topic> topics;
  std::map<std::string_view, const Source*> seen;
  for (const Topic& topic : seed.topics) {
    if (const auto [first, is_new] = seen.emplace(topic.name, &topic.source); !is_new) {
      return topic.source.Refuse(topic.name_field, topic.name + " is already defined at " +
                                                       *first->second->file + ":" +
                                                       std::to_string(first->second->line));
    }
    const bool is_only_named = !topic.partitions && topic.configs.empty();
    if (!is_only_named || image.FindTopic(topic.name) == nullptr) topics.push_back(topic);
  }
  for (const Record& record : seed.records) {
    if (seen.try_emplace(record.topic, &record.source).second &&
        image.FindTopic(record.topic) == nullptr) {
      topics.push_back({.source = record.source, .name = record.topic});
    }
  }
  constexpr std::string_view kInternal[] = {server::kOffsetsTopic, server::kTransactionTopic,
                                            server::kShareStateTopic};
  for (const std::string_view name : kInternal) {
    if (seen.contains(name)) return seen[name]->Refuse(name, "an internal topic cannot be seeded");
  }
  return topics;
}

// Timestamps in a file grow old, and retention would then delete their records.
void KeepExpiredRecords(const Seed& seed, const server::Broker& broker,
                        std::vector<Topic>& topics) {
  const std::int64_t now = broker.clock().WallMs();
  std::map<std::string_view, std::int64_t> ages;
  for (const Record& record : seed.records) {
    if (record.timestamp >= 0)
      ages[record.topic] = std::max(ages[record.topic], now - *record.timestamp);
  }
  const server::TopicConfig defaults =
      server::ResolveTopicConfig(broker.config(), *broker.metadata().image(), {});
  for (Topic& topic : topics) {
    server::ConfigMap configs(topic.configs.begin(), topic.configs.end());
    if (configs.contains("cleanup.policy") && !configs["cleanup.policy"].contains("delete"))
      continue;
    const std::string& own = configs["retention.ms"];
    const std::int64_t retention_ms =
        server::ParseNumber<std::int64_t>(own).value_or(defaults.retention_ms);
    if (retention_ms < 0 || ages[topic.name] <= retention_ms / 2) continue;
    const bool keeps = own.empty() || (topic.restore && ages[topic.name] > retention_ms);
    if (keeps) {
      std::erase_if(topic.configs,
                    [](const auto& config) { return config.first == "retention.ms"; });
      topic.configs.emplace_back("retention.ms", "-1");
    }
    LOG(WARNING) << "seed: records are near or past retention.ms, "
                 << (keeps ? "setting it to -1" : "and will be deleted") << " topic=" << topic.name;
  }
}

// An export keeps them, for a broker that has a bucket too.
void DropBackupConfigs(std::vector<Topic>& topics) {
  for (Topic& topic : topics) {
    const auto needs_bucket = [](const auto& config) {
      return config.first == server::kRemoteBackupConfig && server::ConfigBoolean(config.second);
    };
    if (std::erase_if(topic.configs, needs_bucket) == 0) continue;
    LOG(WARNING) << "seed: without tiered storage there is no backup of topic=" << topic.name;
  }
}

std::string_view FieldAtFault(const Topic& topic, protocol::ErrorCode code,
                              const std::string& text) {
  using enum protocol::ErrorCode;
  if (code == kInvalidPartitions || code == kPolicyViolation) return "partitions";
  if (code != kInvalidConfig) return topic.name_field;
  std::string_view longest;
  for (const auto& [name, value] : topic.configs) {
    if (name.size() > longest.size() && text.contains(name)) longest = name;
  }
  return longest.empty() ? "configs" : longest;
}

Status CreateInOneRequest(std::span<const Topic> topics, const Target& target) {
  client::CreateTopics call;
  for (const Topic& topic : topics) {
    call.topics.push_back({topic.name, topic.partitions.value_or(-1), /*replication_factor=*/1});
    call.topics.back().configs.push_back({server::kReplicationConfig, server::kAutoReplication});
    for (const auto& [name, value] : topic.configs)
      call.topics.back().configs.push_back({name, value});
  }
  GNEISS_ASSIGN_OR_RETURN(const auto results, target.client.ToSelf().Call(call));
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const protocol::ErrorCode code{results[i].error_code};
    if (code == protocol::ErrorCode::kNone) continue;
    const std::string text = ErrorText(results[i].error_code, results[i].error_message);
    return topics[i].source.Refuse(FieldAtFault(topics[i], code, text), text);
  }
  return {};
}

}  // namespace

Status CreateTopics(const Seed& seed, const Target& target) {
  GNEISS_ASSIGN_OR_RETURN(std::vector<Topic> topics,
                          TopicsToCreate(seed, *target.broker.metadata().image()));
  KeepExpiredRecords(seed, target.broker, topics);
  if (!server::HasTieredStorage(target.broker.config())) DropBackupConfigs(topics);
  for (std::span<const Topic> rest = topics; !rest.empty();) {
    std::size_t count = 0;
    std::int64_t size = 0;
    for (const Topic& topic : rest) {
      size += 1 + std::ssize(topic.configs) +
              topic.partitions.value_or(target.broker.config().num_partitions);
      if (count > 0 && size > kMetadataRecordsPerRequest) break;
      ++count;
    }
    GNEISS_RETURN_IF_ERROR(CreateInOneRequest(rest.first(count), target));
    rest = rest.subspan(count);
  }
  return {};
}

Result<std::int32_t> PartitionCount(const Target& target, const Source& entry,
                                    const std::string& topic,
                                    std::optional<std::int32_t> partition) {
  const auto found = target.broker.metadata().image()->FindTopic(topic);
  if (found == nullptr) return entry.Refuse("topic", "there is no topic " + topic);
  const auto count = static_cast<std::int32_t>(found->partitions.size());
  if (partition.value_or(0) < count) return count;
  return entry.Refuse("partition", "the last partition of " + topic + " is " +
                                       std::to_string(count - 1) + ", found " +
                                       std::to_string(*partition));
}

std::string ErrorText(std::int16_t code, const std::optional<std::string>& message) {
  return message && !message->empty() ? *message : std::string(ToString(protocol::ErrorCode{code}));
}

}  // namespace gneiss::seed
