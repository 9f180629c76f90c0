// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/streams_group_records.h"

#include <span>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "protocol/messages/group/streams_group_current_member_assignment.h"
#include "protocol/messages/group/streams_group_target_assignment_member.h"
#include "server/coordinator/group/streams/streams_group_api.h"

namespace gneiss::server {
namespace {

using protocol::StreamsGroupCurrentMemberAssignmentKey;
using protocol::StreamsGroupMemberMetadataKey;
using protocol::StreamsGroupMetadataKey;
using protocol::StreamsGroupTargetAssignmentMemberKey;
using protocol::StreamsGroupTargetAssignmentMetadataKey;
using protocol::StreamsGroupTopologyKey;
using CurrentTasksValue = protocol::StreamsGroupCurrentMemberAssignmentValue;
using TargetTasksValue = protocol::StreamsGroupTargetAssignmentMemberValue;

constexpr std::int16_t kStreamsValueVersion = 0;  // ON DISK

CurrentTasksValue ToCurrentTasks(const StreamsAssignment& current) {
  using Ids = CurrentTasksValue::TaskIds;
  CurrentTasksValue value;
  value.member_epoch = current.member_epoch;
  value.previous_member_epoch = current.previous_member_epoch;
  value.state = std::to_underlying(current.state);
  SetTaskLists<Ids>(current.assigned, value);
  const TaskRoles& pending = current.pending_revocation;
  value.active_tasks_pending_revocation = ToTaskIds<Ids>(pending, TaskRole::kActive);
  value.standby_tasks_pending_revocation = ToTaskIds<Ids>(pending, TaskRole::kStandby);
  value.warmup_tasks_pending_revocation = ToTaskIds<Ids>(pending, TaskRole::kWarmup);
  for (auto* list : {&value.active_tasks, &value.active_tasks_pending_revocation}) {
    for (Ids& ids : *list) {
      std::vector<std::int32_t>& epochs = ids.assignment_epochs.emplace();
      for (const std::int32_t partition : ids.partitions) {
        epochs.push_back(current.active_since.at({ids.subtopology_id, partition}));
      }
    }
  }
  return value;
}

StreamsAssignment FromCurrentTasks(const CurrentTasksValue& value) {
  StreamsAssignment current;
  current.member_epoch = value.member_epoch;
  current.previous_member_epoch = value.previous_member_epoch;
  current.state = static_cast<StreamsMemberState>(value.state);
  current.assigned = FromTaskLists(value.active_tasks, value.standby_tasks, value.warmup_tasks);
  current.pending_revocation =
      FromTaskLists(value.active_tasks_pending_revocation, value.standby_tasks_pending_revocation,
                    value.warmup_tasks_pending_revocation);
  for (const auto* list : {&value.active_tasks, &value.active_tasks_pending_revocation}) {
    for (const auto& [subtopology, partitions, epochs] : *list) {
      for (std::size_t i = 0; i < partitions.size(); ++i) {
        current.active_since[{subtopology, partitions[i]}] =
            epochs && i < epochs->size() ? (*epochs)[i] : value.member_epoch;
      }
    }
  }
  return current;
}

// The key alone, which is a tombstone.
Result<CoordinatorRecord> EncodeStreamsKey(const std::string& group, const GroupRecordKey& key) {
  switch (static_cast<StreamsRecord>(key.kind)) {
    case StreamsRecord::kTopology:
      return EncodeTombstone(StreamsGroupTopologyKey{group});
    case StreamsRecord::kMetadata:
      return EncodeTombstone(StreamsGroupMetadataKey{group});
    case StreamsRecord::kMember:
      return EncodeTombstone(StreamsGroupMemberMetadataKey{group, key.name});
    case StreamsRecord::kTarget:
      return EncodeTombstone(StreamsGroupTargetAssignmentMemberKey{group, key.name});
    case StreamsRecord::kTargetMetadata:
      return EncodeTombstone(StreamsGroupTargetAssignmentMetadataKey{group});
    case StreamsRecord::kAssignment:
      return EncodeTombstone(StreamsGroupCurrentMemberAssignmentKey{group, key.name});
  }
  std::unreachable();
}

bool HasStreamsValue(const StreamsGroupData* data, const GroupRecordKey& key) {
  if (data == nullptr) return false;
  if (key.kind == std::to_underlying(StreamsRecord::kTopology)) return data->topology.has_value();
  return key.name.empty() || data->members.Find(key.name) != nullptr;
}

Result<std::string> EncodeStreamsValue(const StreamsGroupData& data, const GroupRecordKey& key) {
  const auto encode = [](const auto& value) {
    return EncodeTagged(kStreamsValueVersion, value, kStreamsValueVersion);
  };
  const StreamsMembers::ById& members = data.members.all();
  switch (static_cast<StreamsRecord>(key.kind)) {
    case StreamsRecord::kTopology:
      return encode(*data.topology);
    case StreamsRecord::kMetadata:
      return encode(data.metadata);
    case StreamsRecord::kMember:
      return encode(members.at(key.name).metadata);
    case StreamsRecord::kTarget: {
      TargetTasksValue target;
      SetTaskLists<TargetTasksValue::TaskIds>(members.at(key.name).target, target);
      return encode(target);
    }
    case StreamsRecord::kTargetMetadata:
      return encode(data.target);
    case StreamsRecord::kAssignment:
      return encode(ToCurrentTasks(members.at(key.name).current));
  }
  std::unreachable();
}

struct StreamsRecordEncoder {
  enum class Part { kValues, kTombstones };

  void Add(Part part, std::initializer_list<StreamsRecord> kinds) {
    for (const StreamsRecord kind : kinds) {
      for (const GroupRecordKey& key : keys) {
        if (key.type != kStreamsGroupType || key.kind != std::to_underlying(kind)) continue;
        if (HasStreamsValue(data, key) == (part == Part::kValues)) AddOne(part, key);
      }
    }
  }

  void AddOne(Part part, const GroupRecordKey& key) {
    Result<CoordinatorRecord> record = Encode(part, key);
    if (record.has_value() && record->size() <= bytes_max) {
      encoded.records.push_back(std::move(*record));
    } else if (part == Part::kValues) {
      encoded.is_whole = false;
    }
  }

  Result<CoordinatorRecord> Encode(Part part, const GroupRecordKey& key) const {
    GNEISS_ASSIGN_OR_RETURN(CoordinatorRecord record, EncodeStreamsKey(group, key));
    if (part == Part::kTombstones) return record;
    GNEISS_ASSIGN_OR_RETURN(record.value, EncodeStreamsValue(*data, key));
    return record;
  }

  const std::string& group;
  const StreamsGroupData* data;
  const GroupRecordKeys& keys;
  std::size_t bytes_max;
  EncodedChanges encoded;
};

template <class Value>
Status DecodeStreamsValue(std::span<const std::byte> bytes, Value& value) {
  GNEISS_ASSIGN_OR_RETURN(value, DecodeCoordinatorValue<Value>(bytes));
  return {};
}

// Keys sort by type, so a member's metadata comes before its other records.
Status ApplyStreamsMemberRecord(std::int16_t type, wire::Reader& key,
                                std::span<const std::byte> bytes, StreamsMembers& members) {
  // The three keys have the same fields.
  GNEISS_ASSIGN_OR_RETURN(const StreamsGroupMemberMetadataKey fields,
                          StreamsGroupMemberMetadataKey::Decode(key, kCoordinatorKeyVersion));
  const std::string& id = fields.member_id;
  const bool is_known = members.Find(id) != nullptr;
  if (type == StreamsGroupMemberMetadataKey::kRecordKey) {
    if (id.empty() || is_known) return Fail(Errc::kMalformed, "empty or repeated member id");
    StreamsMember member;
    member.id = id;
    GNEISS_RETURN_IF_ERROR(DecodeStreamsValue(bytes, member.metadata));
    members.Add(std::move(member));
  } else if (is_known && type == StreamsGroupTargetAssignmentMemberKey::kRecordKey) {
    TargetTasksValue value;
    GNEISS_RETURN_IF_ERROR(DecodeStreamsValue(bytes, value));
    members.at(id).target =
        FromTaskLists(value.active_tasks, value.standby_tasks, value.warmup_tasks);
  } else if (is_known) {
    CurrentTasksValue value;
    GNEISS_RETURN_IF_ERROR(DecodeStreamsValue(bytes, value));
    members.SetCurrent(members.at(id), FromCurrentTasks(value));
  }
  return {};
}

Status ApplyStreamsRecord(std::int16_t type, wire::Reader& key, std::span<const std::byte> bytes,
                          StreamsGroupData& data) {
  switch (type) {
    case StreamsGroupMetadataKey::kRecordKey:
      return DecodeStreamsValue(bytes, data.metadata);
    case StreamsGroupTargetAssignmentMetadataKey::kRecordKey:
      return DecodeStreamsValue(bytes, data.target);
    case StreamsGroupTopologyKey::kRecordKey: {
      StreamsTopology topology;
      GNEISS_RETURN_IF_ERROR(DecodeStreamsValue(bytes, topology));
      if (const auto why = WhyInvalidTopology(topology)) return Fail(Errc::kMalformed, *why);
      data.topology = std::move(topology);
      return {};
    }
    default:
      return ApplyStreamsMemberRecord(type, key, bytes, data.members);
  }
}

}  // namespace

GroupRecordKey StreamsRecordKey(StreamsRecord kind, std::string member_id) {
  return {kStreamsGroupType, std::to_underlying(kind), std::move(member_id)};
}

GroupRecordKeys StreamsMemberKeys(const std::string& member_id) {
  return {StreamsRecordKey(StreamsRecord::kMember, member_id),
          StreamsRecordKey(StreamsRecord::kTarget, member_id),
          StreamsRecordKey(StreamsRecord::kAssignment, member_id)};
}

GroupRecordKeys AllStreamsKeys(const StreamsGroupData& data) {
  GroupRecordKeys keys{StreamsRecordKey(StreamsRecord::kTopology),
                       StreamsRecordKey(StreamsRecord::kMetadata),
                       StreamsRecordKey(StreamsRecord::kTargetMetadata)};
  for (const auto& [id, member] : data.members.all()) keys.merge(StreamsMemberKeys(id));
  return keys;
}

std::set<std::int16_t> StreamsRecordTypes() {
  return {StreamsGroupMetadataKey::kRecordKey,
          StreamsGroupMemberMetadataKey::kRecordKey,
          StreamsGroupTargetAssignmentMetadataKey::kRecordKey,
          StreamsGroupTargetAssignmentMemberKey::kRecordKey,
          StreamsGroupCurrentMemberAssignmentKey::kRecordKey,
          StreamsGroupTopologyKey::kRecordKey};
}

// The group epoch is early, so that the target is computed again if the rest is lost. Kafka's
// coordinator requires this order of the tombstones.
EncodedChanges EncodeStreamsRecords(const std::string& group, const StreamsGroupData* data,
                                    const GroupRecordKeys& keys, std::size_t record_bytes_max) {
  using enum StreamsRecord;
  using Part = StreamsRecordEncoder::Part;
  StreamsRecordEncoder out{group, data, keys, record_bytes_max, {}};
  out.Add(Part::kValues, {kTopology, kMetadata});
  out.Add(Part::kTombstones,
          {kAssignment, kTarget, kMember, kTargetMetadata, kMetadata, kTopology});
  out.Add(Part::kValues, {kMember, kTarget, kTargetMetadata, kAssignment});
  return std::move(out.encoded);
}

std::optional<StreamsGroupData> DecodeStreamsRecords(
    const std::map<std::string, std::string>& records) {
  static const std::set<std::int16_t> kTypes = StreamsRecordTypes();
  std::optional<StreamsGroupData> data;
  for (const auto& [key, value] : records) {
    wire::Reader in(AsBytes(key));
    const std::int16_t type = in.ReadInt16();
    if (!kTypes.contains(type)) continue;
    if (!data) data.emplace();
    const Status applied = ApplyStreamsRecord(type, in, AsBytes(value), *data);
    LOG_IF(WARNING, !applied.has_value())
        << "skipping unreadable streams group record type=" << type
        << " error=" << applied.error().detail;
  }
  return data;
}

bool FitsRecord(const std::string& group, const StreamsTopology& topology, std::size_t bytes_max) {
  const auto record = EncodeRecord(StreamsGroupTopologyKey{group}, topology, kStreamsValueVersion);
  return record.has_value() && record->size() <= bytes_max;
}

bool FitsRecord(const std::string& group, const std::string& member_id,
                const StreamsMemberMetadata& metadata, std::size_t bytes_max) {
  const auto record =
      EncodeRecord(StreamsGroupMemberMetadataKey{group, member_id}, metadata, kStreamsValueVersion);
  return record.has_value() && record->size() <= bytes_max;
}

}  // namespace gneiss::server
