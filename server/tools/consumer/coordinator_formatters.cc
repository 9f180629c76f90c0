// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/coordinator_formatters.h"

#include <algorithm>
#include <array>

#include "protocol/base/base64.h"
#include "protocol/messages/group/group_metadata.h"
#include "protocol/messages/group/offset_commit.h"
#include "protocol/messages/group/share_group_current_member_assignment.h"
#include "protocol/messages/group/share_group_member_metadata.h"
#include "protocol/messages/group/share_group_metadata.h"
#include "protocol/messages/group/share_group_state_partition_metadata.h"
#include "protocol/messages/group/share_group_target_assignment_member.h"
#include "protocol/messages/group/share_group_target_assignment_metadata.h"
#include "protocol/messages/share/share_snapshot.h"
#include "protocol/messages/share/share_update.h"
#include "protocol/messages/txn/transaction_log.h"
#include "protocol/wire/dump.h"
#include "protocol/wire/reader.h"
#include "server/tools/failure.h"

namespace gneiss::tools::consumer {
namespace {

using protocol::GroupMetadataKey;
using protocol::GroupMetadataValue;
using protocol::OffsetCommitKey;
using protocol::OffsetCommitValue;
using protocol::TransactionLogKey;
using protocol::TransactionLogValue;

// Record type 0 of __consumer_offsets has the layout of type 1.
constexpr std::int16_t kLegacyOffsetCommitType = 0;

template <class Key, class Value>
struct CoordinatorRecord {
  std::int16_t type = 0;
  Key key;
  std::int16_t version = 0;
  std::optional<Value> value;
};

template <class Message>
Message DecodePart(wire::Reader& in, std::int16_t version, const ConsumerRecord& record) {
  Result<Message> message = Message::Decode(in, version);
  if (message) return std::move(*message);
  throw Failure("java.lang.RuntimeException", "Could not read record at offset " +
                                                  std::to_string(record.offset.value()) +
                                                  " due to: " + message.error().detail);
}

template <class Key, class Value>
std::optional<CoordinatorRecord<Key, Value>> DecodeRecord(
    const ConsumerRecord& record, std::int16_t other_type = Key::kRecordKey) {
  if (!record.key) return std::nullopt;
  CoordinatorRecord<Key, Value> decoded;
  wire::Reader key(AsBytes(*record.key));
  decoded.type = key.ReadInt16();
  if (key.ok() && decoded.type != Key::kRecordKey && decoded.type != other_type)
    return std::nullopt;
  decoded.key = DecodePart<Key>(key, 0, record);
  if (!record.value) return decoded;
  wire::Reader value(AsBytes(*record.value));
  decoded.version = value.ReadInt16();
  decoded.value = DecodePart<Value>(value, decoded.version, record);
  return decoded;
}

template <class T>
void AddField(wire::Dump& json, std::string_view name, const T& value) {
  json.Name(name);
  json.Value(value);
}

// Each of these adds the fields of its version. Tagged fields are left out at their defaults.

void AddFields(wire::Dump& json, const OffsetCommitKey& key, std::int16_t /*type*/) {
  AddField(json, "group", key.group);
  AddField(json, "topic", key.topic);
  AddField(json, "partition", key.partition);
}

void AddFields(wire::Dump& json, const OffsetCommitValue& value, std::int16_t version) {
  AddField(json, "offset", value.offset);
  if (version >= 3) AddField(json, "leaderEpoch", value.leader_epoch);
  AddField(json, "metadata", value.metadata);
  AddField(json, "commitTimestamp", value.commit_timestamp);
  if (version == 1) AddField(json, "expireTimestamp", value.expire_timestamp);
  if (!value.topic_id.IsZero()) AddField(json, "topicId", value.topic_id);
}

void AddFields(wire::Dump& json, const GroupMetadataKey& key, std::int16_t /*type*/) {
  AddField(json, "group", key.group);
}

void AddFields(wire::Dump& json, const GroupMetadataValue& value, std::int16_t version) {
  AddField(json, "protocolType", value.protocol_type);
  AddField(json, "generation", value.generation);
  AddField(json, "protocol", value.protocol);
  AddField(json, "leader", value.leader);
  if (version >= 2) AddField(json, "currentStateTimestamp", value.current_state_timestamp);
  json.Name("members");
  json.Value(value.members, [&](const auto& member) {
    json.Open();
    AddField(json, "memberId", member.member_id);
    if (version >= 3) AddField(json, "groupInstanceId", member.group_instance_id);
    AddField(json, "clientId", member.client_id);
    AddField(json, "clientHost", member.client_host);
    if (version >= 1) AddField(json, "rebalanceTimeout", member.rebalance_timeout);
    AddField(json, "sessionTimeout", member.session_timeout);
    AddField(json, "subscription", Base64(member.subscription.text()));
    AddField(json, "assignment", Base64(member.assignment.text()));
    json.Close();
  });
}

void AddFields(wire::Dump& json, const TransactionLogKey& key, std::int16_t /*type*/) {
  AddField(json, "transactionalId", key.transactional_id);
}

std::string TransactionStateName(std::int8_t state) {
  constexpr std::array kNames{"Empty",        "Ongoing",          "PrepareCommit",
                              "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                              "Dead",         "PrepareEpochFence"};
  const auto index = static_cast<std::uint8_t>(state);
  return index < kNames.size() ? kNames[index] : std::to_string(state);
}

void AddFields(wire::Dump& json, const TransactionLogValue& value, std::int16_t /*version*/) {
  AddField(json, "producerId", value.producer_id);
  if (value.previous_producer_id != -1)
    AddField(json, "previousProducerId", value.previous_producer_id);
  if (value.next_producer_id != -1) AddField(json, "nextProducerId", value.next_producer_id);
  AddField(json, "producerEpoch", value.producer_epoch);
  if (value.next_producer_epoch != -1)
    AddField(json, "nextProducerEpoch", value.next_producer_epoch);
  AddField(json, "transactionTimeoutMs", value.transaction_timeout_ms);
  AddField(json, "transactionStatus", TransactionStateName(value.transaction_status));
  json.Name("transactionPartitions");
  json.Value(value.transaction_partitions, [&](const auto& topics) {
    json.Value(topics, [&](const auto& topic) {
      json.Open();
      AddField(json, "topic", topic.topic);
      AddField(json, "partitionIds", topic.partition_ids);
      json.Close();
    });
  });
  AddField(json, "transactionLastUpdateTimestampMs", value.transaction_last_update_timestamp_ms);
  AddField(json, "transactionStartTimestampMs", value.transaction_start_timestamp_ms);
  if (value.client_transaction_version != 0)
    AddField(json, "clientTransactionVersion", value.client_transaction_version);
}

// The keys of share groups and of their state.
template <class Key>
  requires requires(Key key) { key.group_id; }
void AddFields(wire::Dump& json, const Key& key, std::int16_t /*type*/) {
  AddField(json, "groupId", key.group_id);
  if constexpr (requires { key.member_id; }) AddField(json, "memberId", key.member_id);
  if constexpr (requires { key.topic_id; }) {
    AddField(json, "topicId", key.topic_id);
    AddField(json, "partition", key.partition);
  }
}

// ShareSnapshotValue and ShareUpdateValue.
template <class Value>
  requires requires(Value value) { value.state_batches; }
void AddFields(wire::Dump& json, const Value& value, std::int16_t /*version*/) {
  constexpr bool kIsSnapshot = std::is_same_v<Value, protocol::ShareSnapshotValue>;
  AddField(json, "snapshotEpoch", value.snapshot_epoch);
  if constexpr (kIsSnapshot) AddField(json, "stateEpoch", value.state_epoch);
  AddField(json, "leaderEpoch", value.leader_epoch);
  AddField(json, "startOffset", value.start_offset);
  if (value.delivery_complete_count != -1)
    AddField(json, "deliveryCompleteCount", value.delivery_complete_count);
  if constexpr (kIsSnapshot) {
    AddField(json, "createTimestamp", value.create_timestamp);
    AddField(json, "writeTimestamp", value.write_timestamp);
  }
  json.Name("stateBatches");
  json.Value(value.state_batches, [&](const auto& batch) {
    json.Open();
    AddField(json, "firstOffset", batch.first_offset);
    AddField(json, "lastOffset", batch.last_offset);
    AddField(json, "deliveryState", batch.delivery_state);
    AddField(json, "deliveryCount", batch.delivery_count);
    json.Close();
  });
}

template <class Topic>
void AddShareTopics(wire::Dump& json, std::string_view name, const std::vector<Topic>& topics) {
  json.Name(name);
  json.Value(topics, [&](const Topic& topic) {
    json.Open();
    AddField(json, "topicId", topic.topic_id);
    if constexpr (requires { topic.topic_name; }) AddField(json, "topicName", topic.topic_name);
    if constexpr (requires { topic.partitions; }) AddField(json, "partitions", topic.partitions);
    json.Close();
  });
}

void AddFields(wire::Dump& json, const protocol::ShareGroupMemberMetadataValue& value,
               std::int16_t /*version*/) {
  AddField(json, "rackId", value.rack_id);
  AddField(json, "clientId", value.client_id);
  AddField(json, "clientHost", value.client_host);
  AddField(json, "subscribedTopicNames", value.subscribed_topic_names);
}

void AddFields(wire::Dump& json, const protocol::ShareGroupMetadataValue& value,
               std::int16_t /*version*/) {
  AddField(json, "epoch", value.epoch);
  AddField(json, "metadataHash", value.metadata_hash);
}

void AddFields(wire::Dump& json, const protocol::ShareGroupTargetAssignmentMetadataValue& value,
               std::int16_t /*version*/) {
  AddField(json, "assignmentEpoch", value.assignment_epoch);
  if (value.assignment_timestamp != 0)
    AddField(json, "assignmentTimestamp", value.assignment_timestamp);
}

void AddFields(wire::Dump& json, const protocol::ShareGroupTargetAssignmentMemberValue& value,
               std::int16_t /*version*/) {
  AddShareTopics(json, "topicPartitions", value.topic_partitions);
}

void AddFields(wire::Dump& json, const protocol::ShareGroupCurrentMemberAssignmentValue& value,
               std::int16_t /*version*/) {
  AddField(json, "memberEpoch", value.member_epoch);
  AddField(json, "previousMemberEpoch", value.previous_member_epoch);
  AddField(json, "state", value.state);
  AddShareTopics(json, "assignedPartitions", value.assigned_partitions);
}

void AddFields(wire::Dump& json, const protocol::ShareGroupStatePartitionMetadataValue& value,
               std::int16_t /*version*/) {
  AddShareTopics(json, "initializingTopics", value.initializing_topics);
  AddShareTopics(json, "initializedTopics", value.initialized_topics);
  AddShareTopics(json, "deletingTopics", value.deleting_topics);
}

template <class Message>
void AddPart(wire::Dump& json, std::string_view number_name, std::int16_t number,
             const Message& data) {
  json.Open();
  AddField(json, number_name, number);
  json.Name("data");
  json.Open();
  AddFields(json, data, number);
  json.Close();
  json.Close();
}

template <class Key, class Value>
std::string ToJson(const std::optional<CoordinatorRecord<Key, Value>>& record) {
  if (!record) return "";
  wire::Dump json(0);
  json.Open();
  json.Name("key");
  AddPart(json, "type", record->type, record->key);
  json.Name("value");
  json.Value(record->value,
             [&](const Value& value) { AddPart(json, "version", record->version, value); });
  json.Close();
  return json.Take();
}

auto DecodeOffsetCommit(const ConsumerRecord& record) {
  return DecodeRecord<OffsetCommitKey, OffsetCommitValue>(record, kLegacyOffsetCommitType);
}

}  // namespace

void FormatOffsetCommit(const ConsumerRecord& record, std::string& out) {
  out += ToJson(DecodeOffsetCommit(record));
}

void FormatGroupMetadata(const ConsumerRecord& record, std::string& out) {
  out += ToJson(DecodeRecord<GroupMetadataKey, GroupMetadataValue>(record));
}

void FormatShareGroup(const ConsumerRecord& record, std::string& out) {
  out += ToJson(
      DecodeRecord<protocol::ShareGroupMemberMetadataKey, protocol::ShareGroupMemberMetadataValue>(
          record));
  out += ToJson(
      DecodeRecord<protocol::ShareGroupMetadataKey, protocol::ShareGroupMetadataValue>(record));
  out += ToJson(DecodeRecord<protocol::ShareGroupTargetAssignmentMetadataKey,
                             protocol::ShareGroupTargetAssignmentMetadataValue>(record));
  out += ToJson(DecodeRecord<protocol::ShareGroupTargetAssignmentMemberKey,
                             protocol::ShareGroupTargetAssignmentMemberValue>(record));
  out += ToJson(DecodeRecord<protocol::ShareGroupCurrentMemberAssignmentKey,
                             protocol::ShareGroupCurrentMemberAssignmentValue>(record));
  out += ToJson(DecodeRecord<protocol::ShareGroupStatePartitionMetadataKey,
                             protocol::ShareGroupStatePartitionMetadataValue>(record));
}

void FormatShareGroupState(const ConsumerRecord& record, std::string& out) {
  out += ToJson(DecodeRecord<protocol::ShareSnapshotKey, protocol::ShareSnapshotValue>(record));
  out += ToJson(DecodeRecord<protocol::ShareUpdateKey, protocol::ShareUpdateValue>(record));
}

void FormatTransactionLog(const ConsumerRecord& record, std::string& out) {
  out += ToJson(DecodeRecord<TransactionLogKey, TransactionLogValue>(record));
}

void FormatOffsetCommitAsText(const ConsumerRecord& record, std::string& out) {
  using std::to_string;
  const auto commit = DecodeOffsetCommit(record);
  if (!commit) return;
  out += "[" + commit->key.group + "," + commit->key.topic + "," +
         to_string(commit->key.partition) + "]::";
  if (!commit->value) {
    out += "NULL";
    return;
  }
  const OffsetCommitValue& value = *commit->value;
  out += "OffsetAndMetadata(offset=" + to_string(value.offset) + ", leaderEpoch=Optional";
  out += value.leader_epoch < 0 ? ".empty" : "[" + to_string(value.leader_epoch) + "]";
  out += ", metadata=" + value.metadata + ", commitTimestamp=" + to_string(value.commit_timestamp);
  out += ", expireTimestamp=";
  out += value.expire_timestamp < 0 ? "None)" : "Some(" + to_string(value.expire_timestamp) + "))";
}

}  // namespace gneiss::tools::consumer
