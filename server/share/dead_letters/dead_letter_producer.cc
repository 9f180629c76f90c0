// SPDX-License-Identifier: Apache-2.0
#include "server/share/dead_letters/dead_letter_producer.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "protocol/base/text.h"
#include "protocol/base/worker.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/metadata.h"
#include "server/base/dead_letter_topics.h"
#include "server/base/error_mapping.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/text.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/internal_topics.h"
#include "server/cluster/member/peer_calls.h"
#include "server/config/config_schema.h"
#include "server/config/effective_config.h"
#include "server/net/client/calls/produce.h"
#include "server/net/client/retry.h"
#include "server/replica/partitions/partition_table.h"
#include "server/share/dead_letters/dead_letter_topic.h"
#include "server/share/dead_letters/internal_dead_letters.h"

namespace gneiss::server {
namespace {

constexpr char kDlqCopyConfig[] = "errors.deadletterqueue.copy.record.enable";
constexpr char kDlqEnableConfig[] = "errors.deadletterqueue.group.enable";
constexpr char kDlqAutoCreateConfig[] = "errors.deadletterqueue.auto.create.topics.enable";
// A retry after a timeout writes duplicates, so this outlasts the fencing of a dead follower.
constexpr std::int32_t kDlqProduceTimeoutMs = 20'000;
// A local Produce blocks a thread while it waits for replicas.
constexpr Worker::Options kDlqWriterOptions{.threads_max = 32,
                                            .idle_max = std::chrono::seconds(10)};

std::unexpected<Error> DlqTopicError(std::string_view topic, std::string_view problem,
                                     Errc code = Errc::kInvalidArgument) {
  return Fail(code, "topic " + Quotable(topic) + ": " + std::string(problem));
}

// Always fails the attempt: the retry finds the topic.
boost::asio::awaitable<void> CreateDlqTopic(Controller* controller,
                                            protocol::CreateTopicsRequest::CreatableTopic topic,
                                            DeadLettersSent done) {
  const std::string name = topic.name;
  const auto result = co_await SubmitTopic(*controller, std::move(topic));
  std::string problem = "not created yet";
  if (result.error_message) problem += ": " + *result.error_message;
  done(DlqTopicError(name, problem));
}

Status DlqProduceStatus(const std::string& topic, const Result<client::Produce::Reply>& reply) {
  if (!reply) return DlqTopicError(topic, reply.error().detail);
  const auto& result = reply->partitions[0];
  if (result.error_code == 0) return {};
  using enum protocol::ErrorCode;
  const auto error = protocol::ErrorCodeFromWire(result.error_code);
  const bool is_of_records =
      !IsInternalDeadLetterTopic(topic) &&
      client::IsOneOf(error, {kInvalidRecord, kMessageTooLarge, kRecordListTooLarge});
  const std::string code(ToString(error));
  const auto message = client::ErrorMessageOf(result);
  return DlqTopicError(topic, message ? code + ": " + *message : code,
                       is_of_records ? Errc::kInvalidRecord : Errc::kInvalidArgument);
}

// Authorization does not apply to a local write. Without this a missing ACL would first show when
// another broker leads the dead-letter partition.
void WarnIfPeersMayNotWrite(PeerCalls& peers, BrokerId self, const std::string& topic) {
  protocol::MetadataRequest request{.allow_auto_topic_creation = false,
                                    .include_topic_authorized_operations = true};
  request.topics.emplace().emplace_back().name = topic;
  auto check = [topic](const Result<protocol::MetadataResponse>& response) {
    if (!response || response->topics.empty()) return;
    constexpr int kWrite = 1 << std::to_underlying(AclOperation::kWrite);
    if ((response->topics.front().topic_authorized_operations & kWrite) != 0) return;
    LOG(WARNING) << "the brokers' principal lacks WRITE on a dead-letter topic; its share groups "
                    "stall when another broker leads it topic="
                 << topic;
  };
  peers.Send<protocol::MetadataResponse>(self, std::move(request), std::move(check));
}

struct LocalDlqWriter {
  Worker worker{"dead-letter-io", kDlqWriterOptions};
  std::set<Uuid> acl_checked;  // topics; of the queue's thread
};

// One attempt. A step that returns an error has not consumed done_.
class DeadLetterAttempt {
 public:
  DeadLetterAttempt(const DeadLetterParts& parts, LocalDlqWriter& writer,
                    std::span<const DeadLetterRange> ranges, DeadLettersSent done)
      : parts_(parts),
        writer_(writer),
        ranges_(ranges),
        image_(parts.metadata.image()),
        own_topic_(Trim(GroupSetting(kDlqTopicConfig))),
        is_internal_(own_topic_.empty() || ranges.front().form == DeadLetterForm::kInternal),
        name_(is_internal_ ? InternalDeadLetterTopic(ranges.front().tp.topic) : own_topic_),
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
    if (!is_internal_)
      GNEISS_RETURN_IF_ERROR(CheckDeadLetterTopicName(parts_.config, *image_, name_));
    const DeadLetterRange& first = ranges_.front();
    const PartitionPtr source = parts_.partitions.Find(first.tp.topic, first.tp.partition);
    if (source == nullptr || source->topic_id != first.topic_id)
      return Fail(Errc::kNotLeader, "this broker does not lead the source partition");
    const auto topic = image_->FindTopic(name_);
    if (topic == nullptr || topic->partitions.empty()) return CreateTopic();
    GNEISS_ASSIGN_OR_RETURN(
        batch_, is_internal_ ? BuildInternalBatch(*source->log, *topic) : BuildBatch(*source->log));
    if (batch_.bytes.empty()) {
      done_(batch_.progress);
      return {};
    }
    const std::size_t index =
        static_cast<std::size_t>(ranges_.front().tp.partition.value()) % topic->partitions.size();
    const PartitionId partition(static_cast<std::int32_t>(index));
    return Produce(topic->partitions[index].leader,
                   {.partitions = {{{name_, partition}, batch_.bytes, topic->id}},
                    .timeout_ms = kDlqProduceTimeoutMs});
  }

  Status CreateTopic() {
    protocol::CreateTopicsRequest::CreatableTopic topic{name_, -1, -1, {}, {}};
    topic.configs = {{kDlqEnableConfig, "true"}, {"message.timestamp.type", "CreateTime"}};
    if (is_internal_) {
      topic = NewInternalDeadLetterTopic(parts_.config, *image_, ranges_.front().tp.topic);
    } else if (!ConfigBoolean(BrokerSettingInForce(parts_.config, *image_, kDlqAutoCreateConfig))) {
      return DlqTopicError(name_, "does not exist");
    }
    Supervise(parts_.tasks, parts_.loop, "dead-letter topic",
              CreateDlqTopic(&parts_.controller, std::move(topic), std::move(done_)));
    return {};
  }

  // No failure is kInvalidRecord: there is no other form that would keep the record.
  Result<DeadLetterBatch> BuildInternalBatch(const engine::PartitionLog& source,
                                             const TopicImage& topic) const {
    if (const Status usable = CheckInternalDeadLetterTopic(parts_.config, *image_, topic); !usable)
      return DlqTopicError(name_, usable.error().detail);
    std::vector<DeadLetterRange> ranges(ranges_.begin(), ranges_.end());
    for (DeadLetterRange& range : ranges) range.form = DeadLetterForm::kInternal;
    // A record that arrived compressed may not fit in a request otherwise.
    Result<DeadLetterBatch> batch = BuildDeadLetterBatch(source, ranges,
                                                         {.copy_record = true,
                                                          .batch_bytes_max = SIZE_MAX,
                                                          .codec = records::Codec::kZstd,
                                                          .now = Clock::System().WallMs()});
    if (!batch) return Fail(Errc::kStorage, "cannot copy the record: " + batch.error().detail);
    batch->progress.is_internal = batch->progress.records > 0;
    return batch;
  }

  Result<DeadLetterBatch> BuildBatch(const engine::PartitionLog& source) const {
    const ConfigMap& overrides = image_->Configs(ConfigResourceType::kTopic, name_);
    const auto enabled = overrides.find(kDlqEnableConfig);
    if (enabled == overrides.end() || !ConfigBoolean(enabled->second))
      return DlqTopicError(name_, std::string("needs ") + kDlqEnableConfig + "=true");
    const TopicConfig config = ResolveTopicConfig(parts_.config, *image_, overrides);
    if (config.link.IsCopy()) return DlqTopicError(name_, "is a cache or mirror");
    const std::int32_t bytes_max = std::min(config.max_message_bytes, config.segment_bytes);
    return BuildDeadLetterBatch(source, ranges_,
                                {.copy_record = ConfigBoolean(GroupSetting(kDlqCopyConfig)),
                                 .needs_key = config.cleanup_compact,
                                 .batch_bytes_max = static_cast<std::size_t>(bytes_max),
                                 .now = Clock::System().WallMs()});
  }

  Status Produce(BrokerId leader, client::Produce call) {
    const bool is_local = leader == parts_.config.node_id;
    const PartitionPtr local = parts_.partitions.Find(name_, call.partitions[0].tp.partition);
    if (is_local && local == nullptr) return DlqTopicError(name_, "the partition is offline");
    if (!is_local && (parts_.peers == nullptr || leader < BrokerId(0)))
      return DlqTopicError(name_, "the partition has no leader");
    const auto finish = [done = std::make_shared<DeadLettersSent>(std::move(done_)),
                         progress = batch_.progress](const Status& status) {
      if (!status) return (*done)(std::unexpected(status.error()));
      (*done)(progress);
    };
    if (!is_local) {
      parts_.peers->Send(leader, std::move(call), [finish, name = name_](const auto& reply) {
        finish(DlqProduceStatus(name, reply));
      });
      return {};
    }
    if (parts_.peers != nullptr && parts_.config.authorizer.enabled && !is_internal_ &&
        writer_.acl_checked.insert(local->topic_id).second) {
      WarnIfPeersMayNotWrite(*parts_.peers, leader, name_);
    }
    const Status posted =
        writer_.worker.Post([self = parts_.to_self(), call, local, finish]() mutable {
          const Status produced = DlqProduceStatus(local->tp.topic, self.Call(call));
          if (!produced || local->replicas != nullptr) return finish(produced);
          // Without replicas only an fsync keeps the Archived state from reaching a disk first.
          local->log->Sync(finish);
        });
    if (!posted) finish(posted);
    return {};
  }

  const DeadLetterParts& parts_;
  LocalDlqWriter& writer_;
  const std::span<const DeadLetterRange> ranges_;
  const MetadataImagePtr image_;
  const std::string own_topic_;  // of the group
  const bool is_internal_;
  const std::string name_;
  DeadLettersSent done_;
  DeadLetterBatch batch_;
};

}  // namespace

SendDeadLetters MakeDeadLetterProducer(DeadLetterParts parts) {
  const auto writer = std::make_shared<LocalDlqWriter>();
  return [kept = std::move(parts), writer](std::span<const DeadLetterRange> ranges,
                                           DeadLettersSent done) {
    return DeadLetterAttempt(kept, *writer, ranges, std::move(done)).Run();
  };
}

}  // namespace gneiss::server
