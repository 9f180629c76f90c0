// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/topic_sync.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include <glog/logging.h>

#include "protocol/messages/create_partitions.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/base/burst_log.h"
#include "server/base/loops/block_on.h"
#include "server/cluster/controller/link_configs.h"
#include "server/cluster/controller/topic_name.h"
#include "server/config/config_change.h"
#include "server/config/event_topics.h"
#include "server/config/tiering_rules.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/topics/copy_plan.h"

namespace gneiss::server {
namespace {

// Together they keep a request below kRecordsPerRequestMax.
constexpr std::size_t kTopicsPerBatch = 100;
constexpr std::size_t kPartitionsPerBatch = 5'000;

constexpr std::int32_t kTopicChangeTimeoutMs = 30'000;
constexpr auto kTopicResourceType = static_cast<std::int8_t>(ConfigResourceType::kTopic);

std::vector<TopicSync::Topics> InBatches(TopicSync::Topics topics) {
  std::vector<TopicSync::Topics> batches;
  while (!topics.empty()) {
    std::size_t count = 1;
    std::size_t partitions = topics.front()->leaders.size();
    for (; count < std::min(topics.size(), kTopicsPerBatch); ++count) {
      partitions += topics[count]->leaders.size();
      if (partitions > kPartitionsPerBatch) break;
    }
    batches.push_back(topics.first(count));
    topics = topics.subspan(count);
  }
  return batches;
}

}  // namespace

UpstreamMode TopicSync::ModeFor(const std::string& name) const {
  return CheckTopicName(name) ? parts_.client.config().ModeFor(name) : UpstreamMode::kLocal;
}

bool TopicSync::CreateCopies(Topics topics, std::optional<UpstreamMode> mode) const {
  const MetadataImagePtr image = parts_.metadata.image();
  std::vector<client::TopicPtr> missing;
  for (const client::TopicPtr& topic : topics) {
    if (topic->error != ErrorCode::kNone || topic->is_internal) continue;
    if (!TopicLink{.mode = mode.value_or(ModeFor(topic->name))}.IsCopy()) continue;
    if (image->FindTopic(topic->name) == nullptr) {
      missing.push_back(topic);
    } else if (ReadTopicLink(*image, topic->name).mode == UpstreamMode::kLocal) {
      parts_.client.problems().Report(
          "local topic " + topic->name,
          "upstream's topic " + topic->name +
              " is not copied, because a local topic has its name: delete the local topic, or set "
              "gneiss.upstream=none on it to keep it");
    }
  }
  bool is_complete = true;
  for (const Topics batch : InBatches(missing)) {
    const Result<ConfigsByTopic> configs = ReadConfigs(batch);
    if (!configs) return false;
    if (!CreateBatch(batch, *configs, mode)) is_complete = false;
  }
  return is_complete;
}

bool TopicSync::CreateBatch(Topics topics, const ConfigsByTopic& configs,
                            std::optional<UpstreamMode> mode) const {
  protocol::CreateTopicsRequest request;
  for (const client::TopicPtr& topic : topics) {
    const auto copied = configs.find(topic->name);
    if (copied == configs.end()) continue;
    auto& copy = request.topics.emplace_back();
    copy.name = topic->name;
    copy.num_partitions = static_cast<std::int32_t>(topic->leaders.size());
    copy.replication_factor = parts_.replication_factor;
    for (const auto& [name, value] :
         ConfigsOfNewCopy(mode.value_or(ModeFor(topic->name)), *topic, copied->second)) {
      copy.configs.push_back({name, value});
    }
  }
  bool is_complete = request.topics.size() == topics.size();
  const LinkConfigs links(parts_.controller, parts_.metadata);
  const auto response = BlockOn(links.CreateTopics(std::move(request)));
  for (const auto& result : response.topics) {
    if (result.error_code == ToWire(ErrorCode::kTopicAlreadyExists)) continue;
    if (!Succeeded("create the copy of " + result.name, result.error_code, result.error_message)) {
      is_complete = false;
      continue;
    }
    LOG_BURST(INFO, "copy of upstream topic created")
        << " topic=" << result.name
        << " mode=" << UpstreamModeName(mode.value_or(ModeFor(result.name)));
  }
  return is_complete;
}

bool TopicSync::AddPartitions(Topics topics) const {
  bool is_complete = true;
  for (const client::TopicPtr& topic : topics) {
    const auto copy = FindCopy(*topic);
    if (copy == nullptr || copy->partitions.size() >= topic->leaders.size()) continue;
    if (parts_.client.is_stopped()) return false;
    protocol::CreatePartitionsRequest request;
    request.timeout_ms = kTopicChangeTimeoutMs;
    request.topics.push_back(
        {topic->name, static_cast<std::int32_t>(topic->leaders.size()), std::nullopt});
    const auto response = BlockOn(
        parts_.controller.Submit<protocol::CreatePartitionsResponse>({}, std::move(request)));
    for (const auto& result : response.results) {
      if (result.error_code == ToWire(ErrorCode::kInvalidPartitions)) continue;  // added meanwhile
      if (!Succeeded("add partitions to " + topic->name, result.error_code, result.error_message)) {
        is_complete = false;
      }
    }
  }
  return is_complete;
}

bool TopicSync::CopyConfigs(Topics topics) const {
  std::vector<client::TopicPtr> copied;
  std::ranges::copy_if(topics, std::back_inserter(copied),
                       [this](const auto& topic) { return FindCopy(*topic) != nullptr; });
  bool is_complete = true;
  for (const Topics batch : InBatches(copied)) {
    const Result<ConfigsByTopic> configs = ReadConfigs(batch);
    if (!configs) return false;
    if (!AlterBatch(batch, *configs)) is_complete = false;
  }
  return is_complete;
}

bool TopicSync::AlterBatch(Topics topics, const ConfigsByTopic& configs) const {
  const MetadataImagePtr image = parts_.metadata.image();
  protocol::IncrementalAlterConfigsRequest request;
  for (const client::TopicPtr& topic : topics) {
    const auto wanted = configs.find(topic->name);
    if (wanted == configs.end() || FindCopy(*topic) == nullptr) continue;
    const ConfigMap& current = image->Configs(ConfigResourceType::kTopic, topic->name);
    const std::vector<std::string> removed = RemovedConfigs(topic->name, current, wanted->second);
    if (removed.empty() && std::ranges::includes(current, wanted->second)) continue;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kTopicResourceType;
    resource.resource_name = topic->name;
    for (const std::string& name : removed) {
      resource.configs.push_back({name, static_cast<std::int8_t>(ConfigOp::kDelete), std::nullopt});
    }
    for (const auto& [name, value] : wanted->second) {
      resource.configs.push_back({name, static_cast<std::int8_t>(ConfigOp::kSet), value});
    }
  }
  if (request.resources.empty()) return true;
  const auto response = BlockOn(
      parts_.controller.Submit<protocol::IncrementalAlterConfigsResponse>({}, std::move(request)));
  return std::ranges::count_if(response.responses, [this](const auto& result) {
           return !Succeeded("copy the configs of " + result.resource_name, result.error_code,
                             result.error_message);
         }) == 0;
}

std::vector<std::string> TopicSync::RemovedConfigs(const std::string& topic,
                                                   const ConfigMap& current,
                                                   const ConfigMap& wanted) const {
  std::vector<std::string> removed;
  if (wanted.empty()) return removed;  // upstream has not told
  const MutexLock lock(mutex_);
  const CopiedValues& copied = copied_configs_[topic];
  for (const auto& config : current) {
    if (IsEventConfig(config.first)) continue;
    if (copied.contains(config) && !wanted.contains(config.first)) removed.push_back(config.first);
  }
  return removed;
}

ConfigMap TopicSync::ConfigsToCopy(
    const protocol::DescribeConfigsResponse::DescribeConfigsResult& described) const {
  const std::string& name = described.resource_name;
  const MetadataImagePtr image = parts_.metadata.image();
  const auto local = image->FindTopic(name);
  ConfigCopy configs =
      CopiedConfigs(described, local == nullptr ? 1 : local->partitions.front().replicas.size(),
                    HasRemoteOwner(*image));
  // Only a new copy can get these.
  std::erase_if(configs.copied, [&](const auto& config) {
    const bool is_late = local != nullptr && IsEventConfig(config.first) &&
                         !image->Configs(ConfigResourceType::kTopic, name).contains(config.first);
    if (is_late) configs.skipped.insert(config.first);
    return is_late;
  });
  if (local != nullptr && !configs.skipped.empty()) {
    std::string text = "configs of topic " + name + " are not copied, as they do not apply here:";
    for (const std::string& config : configs.skipped) text.append(" ").append(config);
    parts_.client.problems().Warn("skipped configs of topic " + name, text);
  }
  const MutexLock lock(mutex_);
  if (copied_configs_.size() > 2 * (image->topics().size() + kTopicsPerBatch)) {
    std::erase_if(copied_configs_,
                  [&](const auto& entry) { return image->FindTopic(entry.first) == nullptr; });
  }
  const std::set<std::string> kept = KeepLocalConfigs(
      image->Configs(ConfigResourceType::kTopic, name), configs.copied, copied_configs_[name]);
  if (!kept.empty()) {
    std::string text =
        "configs of topic " + name + " differ from upstream's; to follow it, delete them here:";
    for (const std::string& config : kept) text.append(" ").append(config);
    parts_.client.problems().Warn("local configs of topic " + name, text);
  }
  return std::move(configs.copied);
}

Result<TopicSync::ConfigsByTopic> TopicSync::ReadConfigs(Topics topics) const {
  protocol::DescribeConfigsRequest request;
  ConfigsByTopic configs;
  for (const client::TopicPtr& topic : topics) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kTopicResourceType;
    resource.resource_name = topic->name;
    resource.configuration_keys.reset();
    configs.try_emplace(topic->name);
  }
  const auto response =
      parts_.client.To(kAnyUpstreamBroker).Call<protocol::DescribeConfigsResponse>(request);
  if (!response && response.error().code == Errc::kUnsupportedVersion) return configs;
  if (!response) return std::unexpected(response.error());
  for (const auto& result : response->results) {
    const auto asked = configs.find(result.resource_name);
    if (asked == configs.end()) continue;
    const ErrorCode code = protocol::ErrorCodeFromWire(result.error_code);
    const std::string subject = "configs of topic " + result.resource_name;
    if (code == ErrorCode::kNone) {
      asked->second = ConfigsToCopy(result);
      parts_.client.problems().Resolve(subject);
    } else if (code == ErrorCode::kUnknownTopicOrPartition) {
      configs.erase(asked);
    } else {
      parts_.client.problems().Report(
          subject, "cannot read upstream's " + subject + " (" + std::string(ToString(code)) +
                       "): allow the upstream user DescribeConfigs on the topic");
    }
  }
  return configs;
}

bool TopicSync::ReplaceCache(const Uuid& local_id, const client::TopicPtr& topic) const {
  const MetadataImagePtr image = parts_.metadata.image();
  if (image->FindTopic(local_id) != nullptr) {
    const TopicLink link = ReadTopicLink(*image, topic->name);
    if (link.mode != UpstreamMode::kCache) return true;
    const bool exists = topic->error == ErrorCode::kNone;
    if (link.source->cluster_id != topic->cluster_id) return !exists || SetSource(*topic);
    // Without topic ids, only this shows that a topic was re-created.
    const bool has_shrunk = exists && link.source->topic_id.IsZero() &&
                            topic->leaders.size() < image->FindTopic(local_id)->partitions.size();
    if (!has_shrunk && MatchSource(*link.source, *topic) != SourceMatch::kGone) return true;
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = kTopicChangeTimeoutMs;
    request.topics.emplace_back().topic_id = local_id;
    const ControllerRequest who{.version = protocol::DeleteTopicsRequest::kMaxVersion};
    const auto response =
        BlockOn(parts_.controller.Submit<protocol::DeleteTopicsResponse>(who, std::move(request)));
    for (const auto& result : response.responses) {
      if (result.error_code == ToWire(ErrorCode::kUnknownTopicId)) continue;
      if (!Succeeded("delete the cache " + topic->name, result.error_code, result.error_message)) {
        return false;
      }
      LOG_BURST(INFO, "cache deleted, as it no longer matches upstream")
          << " topic=" << topic->name;
    }
  }
  return CreateCopies({&topic, 1}, UpstreamMode::kCache);
}

bool TopicSync::SetSource(const client::TopicMetadata& topic) const {
  const LinkConfigs links(parts_.controller, parts_.metadata);
  const Checked<void> set = BlockOn(links.SetSource(topic.name, {topic.cluster_id, topic.id}));
  if (set) {
    LOG_BURST(WARNING, "upstream is another cluster")
        << " topic=" << topic.name
        << ": the cache is discarded; its groups keep their offsets, so reset them if the records "
           "differ";
  }
  const Refusal refusal = set ? Refusal() : set.error();
  return Succeeded("set the source of " + topic.name, ToWire(refusal.code), refusal.message);
}

bool TopicSync::LinkForwardTopics() const {
  if (parts_.client.config().forward_topics.empty()) return true;
  const MetadataImagePtr image = parts_.metadata.image();
  bool is_complete = true;
  for (const auto& [name, topic] : image->topics()) {
    if (ReadTopicLink(*image, name).mode != UpstreamMode::kLocal) continue;
    if (ModeFor(name) != UpstreamMode::kForward) continue;
    if (parts_.client.is_stopped() || !SetMode(name, UpstreamMode::kForward)) is_complete = false;
  }
  return is_complete;
}

bool TopicSync::SetMode(const std::string& name, UpstreamMode mode) const {
  const LinkConfigs links(parts_.controller, parts_.metadata);
  const Checked<void> set = BlockOn(links.SetMode(name, mode));
  const Refusal refusal = set ? Refusal() : set.error();
  return Succeeded("set gneiss.upstream of " + name, ToWire(refusal.code), refusal.message);
}

std::shared_ptr<const TopicImage> TopicSync::FindCopy(const client::TopicMetadata& topic) const {
  const MetadataImagePtr image = parts_.metadata.image();
  const TopicLink link = ReadTopicLink(*image, topic.name);
  if (!link.IsCopy() || MatchSource(*link.source, topic) != SourceMatch::kSame) return nullptr;
  return image->FindTopic(topic.name);
}

bool TopicSync::Succeeded(const std::string& action, std::int16_t error_code,
                          const std::optional<std::string>& message) const {
  const ErrorCode code = protocol::ErrorCodeFromWire(error_code);
  if (code == ErrorCode::kNone) {
    parts_.client.problems().Resolve(action);
  } else if (!parts_.client.is_stopped()) {
    const bool is_denied = code == ErrorCode::kTopicAuthorizationFailed ||
                           code == ErrorCode::kClusterAuthorizationFailed;
    const std::string advice =
        is_denied ? "add the brokers' principal to super.users" : message.value_or("");
    parts_.client.problems().Report(action, "cannot " + action +
                                                ": the local controller returned " +
                                                std::string(ToString(code)) + "; " + advice);
  }
  return code == ErrorCode::kNone;
}

}  // namespace gneiss::server
