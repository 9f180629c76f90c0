// SPDX-License-Identifier: Apache-2.0
#include "server/share/dead_letters/dead_letter_producer.h"

#include <algorithm>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/produce.h"
#include "server/base/error_mapping.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/text.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/member/peer_calls.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/metadata/validation_rules.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {
namespace {

constexpr char kDlqTopicConfig[] = "errors.deadletterqueue.topic.name";
constexpr char kDlqCopyConfig[] = "errors.deadletterqueue.copy.record.enable";
constexpr char kDlqEnableConfig[] = "errors.deadletterqueue.group.enable";
constexpr char kDlqPrefixConfig[] = "errors.deadletterqueue.topic.name.prefix";
constexpr char kDlqAutoCreateConfig[] = "errors.deadletterqueue.auto.create.topics.enable";
// A retry after a timeout writes duplicates, so this outlasts the fencing of a dead follower.
constexpr std::int32_t kDlqProduceTimeoutMs = 20'000;

std::unexpected<Error> DlqTopicError(std::string_view topic, std::string_view problem) {
  return Fail(Errc::kInvalidArgument, "topic " + Quotable(topic) + ": " + std::string(problem));
}

// Always fails the attempt: the retry finds the topic.
boost::asio::awaitable<void> CreateDlqTopic(Controller* controller, std::string name,
                                            DeadLettersSent done) {
  protocol::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = -1;
  topic.replication_factor = -1;
  topic.configs = {{kDlqEnableConfig, "true"}, {"message.timestamp.type", "CreateTime"}};
  const auto response = co_await controller->Submit<protocol::CreateTopicsResponse>(
      ControllerRequest{}, std::move(request));
  std::string problem = "not created yet";
  for (const auto& result : response.topics) {
    if (result.error_message) problem += ": " + *result.error_message;
  }
  done(DlqTopicError(name, problem));
}

Status DlqProduceStatus(const std::string& topic,
                        const Result<protocol::ProduceResponse>& response) {
  if (!response) return DlqTopicError(topic, response.error().detail);
  if (response->responses.empty() || response->responses[0].partition_responses.empty())
    return DlqTopicError(topic, "missing from the Produce response");
  const ErrorCode code =
      protocol::ErrorCodeFromWire(response->responses[0].partition_responses[0].error_code);
  if (code != ErrorCode::kNone) return DlqTopicError(topic, protocol::ToString(code));
  return {};
}

// One attempt. A step that returns an error has not consumed done_.
class DeadLetterAttempt {
 public:
  DeadLetterAttempt(const DeadLetterParts& parts, std::span<const DeadLetterRange> ranges,
                    DeadLettersSent done)
      : parts_(parts),
        ranges_(ranges),
        image_(parts.metadata.image()),
        name_(Trim(GroupSetting(kDlqTopicConfig))),
        done_(std::move(done)) {}

  std::size_t Run() {
    if (const Status started = Start(); !started) done_(std::unexpected(started.error()));
    return batch_.bytes.size();
  }

 private:
  std::string GroupSetting(std::string_view key) const {
    return GroupConfigInForce(parts_.config, *image_, ranges_.front().group, key);
  }

  Status Start() {
    if (name_.empty()) {
      done_(DeadLetterProgress{.ranges = ranges_.size()});
      return {};
    }
    const std::string prefix = BrokerSettingInForce(parts_.config, *image_, kDlqPrefixConfig);
    if (name_.starts_with("__") || !name_.starts_with(Trim(prefix)))
      return DlqTopicError(name_, std::string("not allowed by ") + kDlqPrefixConfig + "=" + prefix);
    const auto topic = image_->FindTopic(name_);
    if (topic == nullptr || topic->partitions.empty()) return CreateTopic();
    GNEISS_ASSIGN_OR_RETURN(batch_, BuildBatch());
    if (batch_.bytes.empty()) {
      done_(batch_.progress);
      return {};
    }
    const std::size_t index =
        static_cast<std::size_t>(ranges_.front().tp.partition.value()) % topic->partitions.size();
    const PartitionId partition(static_cast<std::int32_t>(index));
    const BrokerId leader = topic->partitions[index].leader;
    return leader == parts_.config.node_id ? Append(partition)
                                           : Produce(leader, topic->id, partition);
  }

  Status CreateTopic() {
    if (!ConfigBoolean(BrokerSettingInForce(parts_.config, *image_, kDlqAutoCreateConfig)))
      return DlqTopicError(name_, "does not exist");
    Supervise(parts_.tasks, parts_.loop, "dead-letter topic",
              CreateDlqTopic(&parts_.controller, name_, std::move(done_)));
    return {};
  }

  Result<DeadLetterBatch> BuildBatch() const {
    const ConfigMap& overrides = image_->Configs(ConfigResourceType::kTopic, name_);
    const auto enabled = overrides.find(kDlqEnableConfig);
    if (enabled == overrides.end() || !ConfigBoolean(enabled->second))
      return DlqTopicError(name_, std::string("needs ") + kDlqEnableConfig + "=true");
    const TopicConfig config = ResolveTopicConfig(parts_.config, *image_, overrides);
    if (config.link.IsCopy()) return DlqTopicError(name_, "is a cache or mirror");
    const DeadLetterRange& first = ranges_.front();
    const PartitionPtr source = parts_.partitions.Find(first.tp.topic, first.tp.partition);
    if (source == nullptr || source->topic_id != first.topic_id)
      return Fail(Errc::kNotLeader, "this broker does not lead the source partition");
    const std::int32_t bytes_max = std::min(config.max_message_bytes, config.segment_bytes);
    return BuildDeadLetterBatch(*source->log, ranges_,
                                {.copy_record = ConfigBoolean(GroupSetting(kDlqCopyConfig)),
                                 .batch_bytes_max = static_cast<std::size_t>(bytes_max),
                                 .now = Clock::System().WallMs()});
  }

  Status Append(PartitionId index) {
    const PartitionPtr partition = parts_.partitions.Find(name_, index);
    if (partition == nullptr) return DlqTopicError(name_, "the partition is offline");
    if (LacksReplicas(partition->replicas))
      return DlqTopicError(name_, "not enough in-sync replicas");
    records::ValidationResult valid = records::ValidateForAppend(
        batch_.bytes, ValidationRulesOf(*partition->config), Clock::System().WallMs());
    if (!valid) return DlqTopicError(name_, valid.error().detail);
    // Without replicas only an fsync keeps the Archived state from reaching a disk first.
    const engine::AppendTerms terms{.as = partition->leader_epoch,
                                    .acks = engine::Acks::kInSync,
                                    .sync = partition->replicas == nullptr};
    partition->log->Append(std::move(*valid), terms,
                           [done = std::move(done_), progress = batch_.progress](
                               const Result<engine::AppendResult>& appended) mutable {
                             if (!appended) return done(std::unexpected(appended.error()));
                             done(progress);
                           });
    return {};
  }

  Status Produce(BrokerId leader, const Uuid& topic_id, PartitionId index) {
    if (parts_.peers == nullptr || leader < BrokerId(0))
      return DlqTopicError(name_, "the partition has no leader");
    protocol::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = kDlqProduceTimeoutMs;
    auto& topic = request.topic_data.emplace_back();
    topic.name = name_;
    topic.topic_id = topic_id;
    auto& data = topic.partition_data.emplace_back();
    data.index = index.value();
    data.records = wire::Records(batch_.bytes);
    parts_.peers->Send<protocol::ProduceResponse>(
        leader, std::move(request),
        [done = std::move(done_), progress = batch_.progress,
         name = name_](const Result<protocol::ProduceResponse>& response) mutable {
          const Status status = DlqProduceStatus(name, response);
          if (!status) return done(std::unexpected(status.error()));
          done(progress);
        });
    return {};
  }

  const DeadLetterParts& parts_;
  const std::span<const DeadLetterRange> ranges_;
  const MetadataImagePtr image_;
  const std::string name_;
  DeadLettersSent done_;
  DeadLetterBatch batch_;
};

}  // namespace

SendDeadLetters MakeDeadLetterProducer(DeadLetterParts parts) {
  return [kept = std::move(parts)](std::span<const DeadLetterRange> ranges, DeadLettersSent done) {
    return DeadLetterAttempt(kept, ranges, std::move(done)).Run();
  };
}

}  // namespace gneiss::server
