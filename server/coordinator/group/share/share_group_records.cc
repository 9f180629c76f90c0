// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/share/share_group_records.h"

#include <array>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "protocol/messages/group/share_group_current_member_assignment.h"
#include "protocol/messages/group/share_group_member_metadata.h"
#include "protocol/messages/group/share_group_metadata.h"
#include "protocol/messages/group/share_group_state_partition_metadata.h"
#include "protocol/messages/group/share_group_target_assignment_member.h"
#include "protocol/messages/group/share_group_target_assignment_metadata.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

using ShareMemberKey = protocol::ShareGroupMemberMetadataKey;
using ShareMemberValue = protocol::ShareGroupMemberMetadataValue;
using ShareEpochKey = protocol::ShareGroupMetadataKey;
using ShareEpochValue = protocol::ShareGroupMetadataValue;
using ShareTargetKey = protocol::ShareGroupTargetAssignmentMemberKey;
using ShareTargetValue = protocol::ShareGroupTargetAssignmentMemberValue;
using ShareTargetEpochKey = protocol::ShareGroupTargetAssignmentMetadataKey;
using ShareTargetEpochValue = protocol::ShareGroupTargetAssignmentMetadataValue;
using ShareAssignmentKey = protocol::ShareGroupCurrentMemberAssignmentKey;
using ShareAssignmentValue = protocol::ShareGroupCurrentMemberAssignmentValue;
using SharePartitionsKey = protocol::ShareGroupStatePartitionMetadataKey;
using SharePartitionsValue = protocol::ShareGroupStatePartitionMetadataValue;
using StoredShareTopics = std::vector<SharePartitionsValue::TopicPartitionsInfo>;

constexpr std::int16_t kShareValueVersion = 0;  // ON DISK

// Kafka fails to load a partition in which a member or a group is removed before its parts.
constexpr std::array kShareTombstoneOrder = {
    ShareGroupRecord::kAssignment,  ShareGroupRecord::kTarget,     ShareGroupRecord::kMember,
    ShareGroupRecord::kTargetEpoch, ShareGroupRecord::kPartitions, ShareGroupRecord::kEpoch};

// --- encoding ---

StoredShareTopics StoreShareTopics(const ShareTopics& topics) {
  StoredShareTopics stored;
  for (const auto& [id, topic] : topics) {
    stored.push_back({id, topic.name, {topic.partitions.begin(), topic.partitions.end()}});
  }
  return stored;
}

SharePartitionsValue ToSharePartitionsValue(const ShareStatePartitions& partitions) {
  SharePartitionsValue value;
  value.initializing_topics = StoreShareTopics(partitions.initializing);
  value.initialized_topics = StoreShareTopics(partitions.initialized);
  for (const auto& [id, name] : partitions.deleting) value.deleting_topics.push_back({id, name});
  value.awaited_topics.assign(partitions.awaited.begin(), partitions.awaited.end());
  return value;
}

ShareTargetValue ToShareTargetValue(const ShareGroupMember& member) {
  ShareTargetValue value;
  for (const auto& [topic, ids] : member.target) value.topic_partitions.push_back({topic, ids});
  return value;
}

ShareAssignmentValue ToShareAssignmentValue(const ShareGroupMember& member) {
  ShareAssignmentValue value;
  value.member_epoch = member.epoch;
  value.previous_member_epoch = member.previous_epoch;
  for (const auto& [topic, ids] : member.assigned) {
    value.assigned_partitions.push_back({topic, ids});
  }
  return value;
}

Result<CoordinatorRecord> ShareRecordFor(const std::string& id, const ShareGroupSnapshot& group,
                                         const GroupRecordKey& key) {
  switch (static_cast<ShareGroupRecord>(key.kind)) {
    case ShareGroupRecord::kMember:
      return ShareMemberRecord(id, key.name, group.members.at(key.name).metadata);
    case ShareGroupRecord::kEpoch:
      return EncodeRecord(ShareEpochKey{id}, ShareEpochValue{group.epoch, group.metadata_hash},
                          kShareValueVersion);
    case ShareGroupRecord::kTarget:
      return EncodeRecord(ShareTargetKey{id, key.name},
                          ToShareTargetValue(group.members.at(key.name)), kShareValueVersion);
    case ShareGroupRecord::kTargetEpoch:
      return EncodeRecord(ShareTargetEpochKey{id},
                          ShareTargetEpochValue{group.target_epoch, group.assigned_at},
                          kShareValueVersion);
    case ShareGroupRecord::kAssignment:
      return EncodeRecord(ShareAssignmentKey{id, key.name},
                          ToShareAssignmentValue(group.members.at(key.name)), kShareValueVersion);
    case ShareGroupRecord::kPartitions:
      return EncodeRecord(SharePartitionsKey{id}, ToSharePartitionsValue(group.partitions),
                          kShareValueVersion);
  }
  std::unreachable();
}

Result<CoordinatorRecord> ShareTombstoneFor(const std::string& id, const GroupRecordKey& key) {
  switch (static_cast<ShareGroupRecord>(key.kind)) {
    case ShareGroupRecord::kMember:
      return EncodeTombstone(ShareMemberKey{id, key.name});
    case ShareGroupRecord::kEpoch:
      return EncodeTombstone(ShareEpochKey{id});
    case ShareGroupRecord::kTarget:
      return EncodeTombstone(ShareTargetKey{id, key.name});
    case ShareGroupRecord::kTargetEpoch:
      return EncodeTombstone(ShareTargetEpochKey{id});
    case ShareGroupRecord::kAssignment:
      return EncodeTombstone(ShareAssignmentKey{id, key.name});
    case ShareGroupRecord::kPartitions:
      return EncodeTombstone(SharePartitionsKey{id});
  }
  std::unreachable();
}

bool HasShareRecord(const ShareGroupSnapshot* group, const GroupRecordKey& key) {
  return group != nullptr && (key.name.empty() || group->members.contains(key.name));
}

// --- decoding ---

template <class Stored>
PartitionsByTopic LoadSharePartitions(const std::vector<Stored>& stored) {
  PartitionsByTopic partitions;
  for (const Stored& topic : stored) partitions[topic.topic_id] = topic.partitions;
  PutInOrder(partitions);
  return partitions;
}

ShareTopics LoadShareTopics(const StoredShareTopics& stored) {
  ShareTopics topics;
  for (const auto& topic : stored) {
    if (topic.partitions.empty()) continue;
    topics[topic.topic_id] = {topic.topic_name, {topic.partitions.begin(), topic.partitions.end()}};
  }
  return topics;
}

// Takes records in the order of their keys, in which members precede their assignments.
class ShareGroupDecoder {
 public:
  Status Add(const std::string& key, const std::string& value) {
    wire::Reader in(AsBytes(key));
    switch (in.ReadInt16()) {
      case ShareMemberKey::kRecordKey:
        return Decode<ShareMemberKey, ShareMemberValue>(in, value);
      case ShareEpochKey::kRecordKey:
        return Decode<ShareEpochKey, ShareEpochValue>(in, value);
      case ShareTargetKey::kRecordKey:
        return Decode<ShareTargetKey, ShareTargetValue>(in, value);
      case ShareTargetEpochKey::kRecordKey:
        return Decode<ShareTargetEpochKey, ShareTargetEpochValue>(in, value);
      case ShareAssignmentKey::kRecordKey:
        return Decode<ShareAssignmentKey, ShareAssignmentValue>(in, value);
      case SharePartitionsKey::kRecordKey:
        return Decode<SharePartitionsKey, SharePartitionsValue>(in, value);
      default:
        return {};
    }
  }
  std::optional<ShareGroupSnapshot> Take() {
    if (!has_records_) return std::nullopt;
    return std::move(group_);
  }

 private:
  template <class Key, class Fields>
  Status Decode(wire::Reader& in, const std::string& bytes) {
    GNEISS_ASSIGN_OR_RETURN(const Key key, Key::Decode(in, kCoordinatorKeyVersion));
    GNEISS_ASSIGN_OR_RETURN(const Fields value, DecodeCoordinatorValue<Fields>(AsBytes(bytes)));
    has_records_ = true;
    Apply(key, value);
    return {};
  }

  void Apply(const ShareMemberKey& key, const ShareMemberValue& value) {
    if (key.member_id.empty()) return;
    group_.members[key.member_id].metadata = {
        .rack_id = value.rack_id,
        .client_id = value.client_id,
        .client_host = value.client_host,
        .topic_names = ToTopicNames(value.subscribed_topic_names)};
  }
  void Apply(const ShareEpochKey&, const ShareEpochValue& value) {
    group_.epoch = value.epoch;
    group_.metadata_hash = value.metadata_hash;
  }
  void Apply(const ShareTargetKey& key, const ShareTargetValue& value) {
    const auto member = group_.members.find(key.member_id);
    if (member == group_.members.end()) return;
    member->second.target = LoadSharePartitions(value.topic_partitions);
  }
  void Apply(const ShareTargetEpochKey&, const ShareTargetEpochValue& value) {
    group_.target_epoch = value.assignment_epoch;
    group_.assigned_at = value.assignment_timestamp;
  }
  void Apply(const ShareAssignmentKey& key, const ShareAssignmentValue& value) {
    const auto member = group_.members.find(key.member_id);
    if (member == group_.members.end()) return;
    member->second.epoch = value.member_epoch;
    member->second.previous_epoch = value.previous_member_epoch;
    member->second.assigned = LoadSharePartitions(value.assigned_partitions);
  }
  void Apply(const SharePartitionsKey&, const SharePartitionsValue& value) {
    group_.partitions.initializing = LoadShareTopics(value.initializing_topics);
    group_.partitions.initialized = LoadShareTopics(value.initialized_topics);
    group_.partitions.awaited = {value.awaited_topics.begin(), value.awaited_topics.end()};
    for (const auto& topic : value.deleting_topics) {
      group_.partitions.deleting.emplace(topic.topic_id, topic.topic_name);
    }
  }

  ShareGroupSnapshot group_;
  bool has_records_ = false;
};

}  // namespace

GroupRecordKey ShareRecordKey(ShareGroupRecord kind, const std::string& member_id) {
  return {kShareGroupType, std::to_underlying(kind), member_id};
}

GroupRecordKeys ShareMemberRecordKeys(const std::string& member_id) {
  return {ShareRecordKey(ShareGroupRecord::kMember, member_id),
          ShareRecordKey(ShareGroupRecord::kTarget, member_id),
          ShareRecordKey(ShareGroupRecord::kAssignment, member_id)};
}

GroupRecordKeys AllShareRecordKeys(const ShareGroupSnapshot& group) {
  GroupRecordKeys keys = {ShareRecordKey(ShareGroupRecord::kEpoch),
                          ShareRecordKey(ShareGroupRecord::kTargetEpoch),
                          ShareRecordKey(ShareGroupRecord::kPartitions)};
  for (const auto& [id, member] : group.members) keys.merge(ShareMemberRecordKeys(id));
  return keys;
}

std::set<std::int16_t> ShareGroupRecordTypes() {
  return {ShareMemberKey::kRecordKey,     ShareEpochKey::kRecordKey,
          ShareTargetKey::kRecordKey,     ShareTargetEpochKey::kRecordKey,
          ShareAssignmentKey::kRecordKey, SharePartitionsKey::kRecordKey};
}

EncodedChanges EncodeShareGroup(const std::string& group_id, const ShareGroupSnapshot* group,
                                const GroupRecordKeys& keys, std::size_t record_bytes_max) {
  EncodedChanges encoded;
  for (const ShareGroupRecord kind : kShareTombstoneOrder) {
    for (const GroupRecordKey& key : keys) {
      if (key.kind != std::to_underlying(kind) || key.type != kShareGroupType) continue;
      if (HasShareRecord(group, key)) continue;
      Result<CoordinatorRecord> record = ShareTombstoneFor(group_id, key);
      if (record.has_value()) encoded.records.push_back(std::move(*record));
    }
  }
  for (const GroupRecordKey& key : keys) {
    if (key.type != kShareGroupType || !HasShareRecord(group, key)) continue;
    Result<CoordinatorRecord> record = ShareRecordFor(group_id, *group, key);
    if (record.has_value() && record->size() <= record_bytes_max) {
      encoded.records.push_back(std::move(*record));
    } else {
      LOG_EVERY_T(WARNING, 10)
          << "share group metadata exceeds max.message.bytes of __consumer_offsets group="
          << Quotable(group_id);
      encoded.is_whole = false;
    }
  }
  return encoded;
}

Result<CoordinatorRecord> ShareMemberRecord(const std::string& group_id,
                                            const std::string& member_id,
                                            const ShareMemberMetadata& metadata) {
  ShareMemberValue value;
  value.rack_id = metadata.rack_id;
  value.client_id = metadata.client_id;
  value.client_host = metadata.client_host;
  value.subscribed_topic_names.assign(metadata.topic_names.begin(), metadata.topic_names.end());
  return EncodeRecord(ShareMemberKey{group_id, member_id}, value, kShareValueVersion);
}

std::optional<ShareGroupSnapshot> DecodeShareGroup(
    const std::map<std::string, std::string>& records) {
  ShareGroupDecoder decoder;
  for (const auto& [key, value] : records) {
    if (const Status added = decoder.Add(key, value); !added.has_value()) {
      LOG(WARNING) << "skipping unreadable share group record error=" << added.error().detail;
    }
  }
  return decoder.Take();
}

}  // namespace gneiss::server
