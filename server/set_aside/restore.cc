// SPDX-License-Identifier: Apache-2.0
#include "server/set_aside/restore.h"
#include <algorithm>
#include <limits>
#include <map>
#include "protocol/base/text.h"
#include "protocol/error_codes.h"
#include "protocol/messages/init_producer_id.h"
#include "server/base/text.h"
#include "server/config/effective_config.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/recovery_plan.h"
#include "server/metadata/validation_rules.h"
#include "server/net/client/calls/create_topics.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/net/client/calls/produce.h"
#include "server/net/client/retry.h"
#include "server/set_aside/restored_batches.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

constexpr std::chrono::seconds kRestoreRetryMax{60};
constexpr std::int32_t kRestoreProduceTimeoutMs = 4000;
constexpr std::int64_t kRestoredReplicasMax = 3;

// kWouldBlock if another attempt may succeed.
Status RestoreStatus(std::int16_t wire_code,
                     const std::optional<std::string>& message = std::nullopt) {
  const ErrorCode code = protocol::ErrorCodeFromWire(wire_code);
  if (code == ErrorCode::kNone) return {};
  return Fail(IsRetriable(code) ? Errc::kWouldBlock : Errc::kInvalidArgument,
              std::string(ToString(code)) + (message ? ": " + *message : ""));
}

// It accepts and keeps whatever the original did, regardless of the broker's defaults.
client::CreateTopics RestoredTopic(const MetadataImage& image, const std::string& name,
                                   std::int32_t partitions) {
  const std::int64_t brokers = std::ranges::count_if(
      image.brokers(), [&](const auto& one) { return IsUnfenced(image, one.first); });
  const std::string unlimited = std::to_string(std::numeric_limits<std::int64_t>::max());
  client::CreateTopics::Topic topic{name, partitions};
  topic.replication_factor =
      static_cast<std::int16_t>(std::clamp<std::int64_t>(brokers, 1, kRestoredReplicasMax));
  topic.configs = {{"cleanup.policy", "delete"},
                   {"retention.ms", "-1"},
                   {"retention.bytes", "-1"},
                   {"max.message.bytes", "104857600"},
                   {"message.timestamp.type", "CreateTime"},
                   {"message.timestamp.before.max.ms", unlimited},
                   {"message.timestamp.after.max.ms", unlimited}};
  if (brokers < kRestoredReplicasMax &&
      (HasDefaultReplication(image) || image.controllers().empty()))
    topic.configs.push_back({kReplicationConfig, kAutoReplication});
  return {{topic}};
}

Status PrepareRestoreTarget(const SetAsideEntries& entries, const RestoreTarget& target,
                            const InternalClient& client, const MetadataImage& image) {
  std::int32_t partitions = 1;
  for (const engine::SetAsideEntry& entry : entries) {
    if (entry.tp.topic.empty() ||
        entry.tp.partition.value() == std::numeric_limits<std::int32_t>::max()) {
      return Fail(Errc::kInvalidArgument,
                  "The file ENTRY in " + entry.path.string() + " is damaged.");
    }
    if (entry.topic_id != entries.front().topic_id) {
      return Fail(Errc::kInvalidArgument,
                  "The entries are of several topics, or of a deleted one and its namesake; name "
                  "them by id.");
    }
    partitions = std::max(partitions, entry.tp.partition.value() + 1);
  }
  const auto refuse = [&target](const std::string& why) {
    return Fail(Errc::kInvalidArgument, "The topic " + Quotable(target.topic) + " " + why);
  };
  if (IsInternalTopic(target.topic)) return refuse("is internal; restore to another one.");
  if (const auto topic = image.FindTopic(target.topic)) {
    if (!target.append) return refuse("exists; name another one, or add --append.");
    if (std::ssize(topic->partitions) >= partitions) return {};
    return refuse("needs at least " + std::to_string(partitions) + " partitions.");
  }
  if (target.append) return refuse("does not exist; without --append it is created.");
  // So that other brokers' entries of the same topic can be appended.
  if (const auto original = image.FindTopic(entries.front().topic_id)) {
    partitions = std::max(partitions, static_cast<std::int32_t>(original->partitions.size()));
  }
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          client.ToSelf().Call(RestoredTopic(image, target.topic, partitions)));
  const Status created = RestoreStatus(response[0].error_code, response[0].error_message);
  if (!created) return refuse("cannot be created: " + created.error().detail);
  return {};
}

Result<BrokerId> RestoreLeader(const TopicImage* topic, PartitionId partition) {
  const auto index = static_cast<std::size_t>(partition.value());
  if (topic == nullptr || index >= topic->partitions.size() ||
      topic->partitions[index].leader < BrokerId(0)) {
    return Fail(Errc::kWouldBlock, "the partition has no leader");
  }
  return topic->partitions[index].leader;
}

// In a compacted topic the last record of a key wins. Skipping the keys that the partition has
// would not do: a tombstone may have expired, and producers go on.
Status CheckNothingIsReplaced(const SetAsideEntries& entries, const std::string& topic,
                              const InternalClient& client, const MetadataSource& metadata) {
  const auto refuse = [](const std::string& why) {
    return Fail(Errc::kInvalidArgument,
                "the topic is compacted and " + why +
                    ", so old values could replace newer ones and deleted keys return. Restore to "
                    "a new topic, and copy the keys that you need from there.");
  };
  std::map<PartitionId, Offset> ends;
  for (const engine::SetAsideEntry& entry : entries) {
    const TopicPartition tp{topic, entry.tp.partition};
    if (entry.begin < std::exchange(ends[tp.partition], entry.end))
      return refuse(entry.id + " overlaps another entry");
    const auto check_is_empty = [&]() -> Status {
      GNEISS_ASSIGN_OR_RETURN(
          const BrokerId leader,
          RestoreLeader(metadata.image()->FindTopic(topic).get(), tp.partition));
      const client::ListOffsets call{.partitions = {{tp}}};
      GNEISS_ASSIGN_OR_RETURN(const auto reply, client.To(leader).Call(call));
      GNEISS_RETURN_IF_ERROR(RestoreStatus(reply[0].error_code));
      if (reply[0].offset != 0) return refuse(tp.ToString() + " has been written to");
      return {};
    };
    GNEISS_RETURN_IF_ERROR(client::Retry({kRestoreRetryMax}, check_is_empty));
  }
  return {};
}

std::size_t RestoredBytesMax(const TopicConfig& config) {
  return static_cast<std::size_t>(std::min(config.max_message_bytes, config.segment_bytes));
}

// An append that fails halfway can be neither undone nor resumed.
Status CheckTopicAccepts(const SetAsideEntries& entries, const TopicConfig& config) {
  if (config.events.has_conditions) {
    return Fail(Errc::kInvalidArgument,
                "the topic has conditional append or delayed delivery, and these records were "
                "decided on another state of their keys. Restore to a new topic.");
  }
  for (const engine::SetAsideEntry& entry : entries) {
    const auto validate = [&](std::string batch, std::int32_t) -> Status {
      const auto valid = records::ValidateForAppend(
          SharedBytes::Own(std::move(batch)), ValidationRulesOf(config), Clock::System().WallMs());
      if (valid) return {};
      const auto& errors = valid.error().record_errors;
      return Fail(Errc::kInvalidArgument,
                  "the topic would refuse a record of " + entry.id + " (" +
                      (errors.empty() ? valid.error().detail : errors.front().text) +
                      "). Check its max.message.bytes, message.timestamp.* and cleanup.policy, or "
                      "restore to a new topic.");
    };
    const RestoreSink sink{[] { return records::BatchOptions(); }, validate,
                           RestoredBytesMax(config)};
    GNEISS_RETURN_IF_ERROR(RestoreBatches(entry, entries, sink));
  }
  return {};
}

// An idempotent producer to one partition, with one request in flight.
class RestoreProducer {
 public:
  RestoreProducer(const InternalClient& client, const MetadataSource& metadata, TopicPartition tp)
      : client_(client), metadata_(metadata), tp_(std::move(tp)) {}

  Result<RestoredCounts> Restore(const engine::SetAsideEntry& entry, const SetAsideEntries& all,
                                 std::size_t batch_bytes_max) {
    GNEISS_RETURN_IF_ERROR(client::Retry({kRestoreRetryMax}, [this] { return InitProducerId(); }));
    return RestoreBatches(entry, all,
                          {.options = [this] { return next_; },
                           .write = std::bind_front(&RestoreProducer::Write, this),
                           .batch_bytes_max = batch_bytes_max});
  }
  std::int64_t written() const { return written_; }

 private:
  Status InitProducerId() {
    protocol::InitProducerIdRequest request;
    request.transactional_id.reset();
    GNEISS_ASSIGN_OR_RETURN(const auto response,
                            client_.ToSelf().Call<protocol::InitProducerIdResponse>(request));
    next_.producer_id = ProducerId(response.producer_id);
    next_.producer_epoch = response.producer_epoch;
    return RestoreStatus(response.error_code);
  }

  Status Write(std::string batch, std::int32_t records) {
    const SharedBytes bytes = SharedBytes::Own(std::move(batch));
    GNEISS_RETURN_IF_ERROR(client::Retry({kRestoreRetryMax}, [&] { return Produce(bytes); }));
    written_ += records;
    next_.base_sequence =
        static_cast<std::int32_t>(written_ & std::numeric_limits<std::int32_t>::max());
    return {};
  }

  Status Produce(const SharedBytes& batch) const {
    const auto known = metadata_.image()->FindTopic(tp_.topic);
    GNEISS_ASSIGN_OR_RETURN(const BrokerId leader, RestoreLeader(known.get(), tp_.partition));
    const client::Produce call{.partitions = {{tp_, batch, known->id}},
                               .timeout_ms = kRestoreProduceTimeoutMs};
    GNEISS_ASSIGN_OR_RETURN(const auto reply, client_.To(leader).Call(call));
    const auto& result = reply.partitions[0];
    return RestoreStatus(result.error_code, result.error_message);
  }

  const InternalClient& client_;
  const MetadataSource& metadata_;
  const TopicPartition tp_;
  records::BatchOptions next_{.base_sequence = 0};
  std::int64_t written_ = 0;
};

}  // namespace

Result<std::string> RestoreEntries(const SetAsideEntries& entries, const RestoreTarget& target,
                                   const InternalClient& client, const MetadataSource& metadata,
                                   const BrokerConfig& broker) {
  if (entries.empty()) return Fail(Errc::kNotFound, "There are no records to restore.");
  const MetadataImagePtr image = metadata.image();
  GNEISS_RETURN_IF_ERROR(PrepareRestoreTarget(entries, target, client, *image));
  std::size_t batch_bytes_max = SIZE_MAX;
  if (target.append) {
    const TopicConfig config = ResolveTopicConfig(
        broker, *image, image->Configs(ConfigResourceType::kTopic, target.topic));
    batch_bytes_max = RestoredBytesMax(config);
    Status checked = CheckTopicAccepts(entries, config);
    if (checked && config.cleanup_compact)
      checked = CheckNothingIsReplaced(entries, target.topic, client, metadata);
    if (!checked)
      return Fail(checked.error().code, "Nothing was restored: " + checked.error().detail);
  }
  std::string text;
  bool has_skipped = false;
  for (const engine::SetAsideEntry& entry : entries) {
    const TopicPartition tp{target.topic, entry.tp.partition};
    GNEISS_ASSIGN_OR_RETURN(const auto damaged, engine::FindDamagedFiles(entry));
    RestoreProducer producer(client, metadata, tp);
    const Result<RestoredCounts> counts = producer.Restore(entry, entries, batch_bytes_max);
    text += "restored " + std::to_string(producer.written()) + " records of " + entry.id + " to " +
            tp.ToString();
    if (!counts) return Fail(counts.error().code, text + ", then failed: " + counts.error().detail);
    if (counts->undecided > 0)
      text += "; " + std::to_string(counts->undecided) + " are of transactions that had not ended";
    if (counts->aborted > 0)
      text += "; left out " + std::to_string(counts->aborted) + " aborted ones";
    if (!damaged.empty()) text += "; skipped damaged blocks in " + Join(damaged, ", ");
    text += "\n";
    has_skipped |= !damaged.empty();
  }
  if (has_skipped) return Fail(Errc::kCorrupt, text + "The records of those blocks are missing.");
  return text;
}

}  // namespace gneiss::server
