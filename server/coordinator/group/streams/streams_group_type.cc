// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/streams_group_type.h"

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/coordinator/group/classic/classic_group.h"
#include "server/coordinator/group/common/group_memory.h"
#include "server/coordinator/group/common/rebalance_log.h"
#include "server/coordinator/group/streams/streams_group.h"

namespace gneiss::server {
namespace {

class StreamsGroupState final : public MachineState<StreamsGroup> {
 public:
  using MachineState::MachineState;

  GroupSummary Summary() const override {
    return {.type = kStreamsGroupType,
            .protocol_type = kStreamsGroupType,
            .state = machine().state_name(),
            .epoch = machine().data().metadata.epoch,
            .members = machine().data().members.all().size()};
  }
  GroupRecordKeys RecordKeys() const override { return AllStreamsKeys(machine().data()); }
  std::size_t OwnBytes() const override {
    std::size_t bytes = sizeof(StreamsGroup);
    if (!machine().data().topology) return bytes;
    for (const auto& part : machine().data().topology->subtopologies) {
      bytes += sizeof part + 4 * (kGroupNodeBytes + part.subtopology_id.size());
      for (const std::string& topic : part.source_topics)
        bytes += 4 * (kGroupNodeBytes + topic.size());
      for (const auto* const topics :
           {&part.state_changelog_topics, &part.repartition_source_topics}) {
        for (const auto& topic : *topics) {
          bytes += 4 * (kGroupNodeBytes + topic.name.size());
          for (const auto& [key, value] : topic.topic_configs)
            bytes += 2 * (kGroupNodeBytes + key.size() + value.size());
        }
      }
    }
    return bytes;
  }
  std::size_t MemberBytes() const override {
    std::size_t bytes = 0;
    for (const auto& [id, member] : machine().data().members.all()) {
      const StreamsMemberMetadata& about = member.metadata;
      bytes += kGroupMemberBytes + HeapBytes(MemberIdentity{id, about.instance_id}) +
               about.client_id.size() + about.rack_id.value_or("").size() +
               about.process_id.size() +
               kGroupNodeBytes * (member.target.size() + 6 * member.current.assigned.size());
      for (const auto& [key, value] : about.client_tags)
        bytes += kGroupNodeBytes + key.size() + value.size();
    }
    return bytes;
  }
  bool HasMember(const MemberIdentity& identity) const override {
    const StreamsMembers& members = machine().data().members;
    return members.Find(identity.member_id) != nullptr ||
           (identity.instance_id && members.FindStatic(*identity.instance_id) != nullptr);
  }
  bool MayExpire() const override { return machine().empty(); }
  bool MayBecomeClassic() const override { return machine().empty(); }
  ErrorCode CheckCommit(const CommitRequest& request, Instant) override {
    return machine().CheckCommit(request);
  }
  ErrorCode CheckFetch(const OffsetReader& reader) const override {
    return machine().CheckFetch(reader);
  }
};

std::string WhyNoStreamsGroup(const std::string& name, const GroupEntry* group) {
  return "Group " + Quotable(name) +
         (group == nullptr ? " not found." : " is not a streams group.");
}

}  // namespace

std::set<std::int16_t> StreamsGroupType::RawRecordTypes() const { return StreamsRecordTypes(); }

std::unique_ptr<GroupState> StreamsGroupType::Restore(const std::string& name,
                                                      const ReplayedGroup& replayed) {
  std::optional<StreamsGroupData> data = DecodeStreamsRecords(replayed.raw_records);
  if (!data) return nullptr;
  return std::make_unique<StreamsGroupState>(StreamsGroup(std::move(*data), Context(name)));
}

EncodedChanges StreamsGroupType::Encode(const std::string& name,
                                        const GroupRecordKeys& keys) const {
  if (keys.empty()) return {};
  const auto* const streams = MachineOf<StreamsGroup>(groups_.Find(name));
  return EncodeStreamsRecords(name, streams != nullptr ? &streams->data() : nullptr, keys,
                              groups_.journal().record_bytes_max());
}

void StreamsGroupType::Tick(GroupEntry& group, Deliveries& out) {
  MachineOf<StreamsGroup>(&group)->Tick(Context(group.name));
  NoteChanges(group);
  groups_.writer().TellWhenDurable(group.name, [](ErrorCode) {}, out);
}

void StreamsGroupType::Heartbeat(const StreamsHeartbeatRequest& request,
                                 Responder<StreamsHeartbeatResult> respond, Deliveries& out) {
  const std::string& name = request.fields.group_id;
  if (request.fields.member_epoch == kJoinEpoch &&
      !AdmitJoin(groups_, name, {request.fields.member_id, request.fields.instance_id})) {
    return RespondNow(StateLimitError<StreamsHeartbeatResult>(), std::move(respond), out);
  }
  auto* const streams = MachineOf<StreamsGroup>(groups_.Find(name));
  StreamsHeartbeatResult result =
      streams != nullptr ? streams->Heartbeat(request, Context(name)) : Create(request, out);
  if (result.error == ErrorCode::kNone) NoteChanges(*groups_.Find(name));
  groups_.RespondWhenDurable(name, std::move(result), std::move(respond), out);
}

// A successful join creates the group, or replaces an empty classic one and keeps its offsets.
StreamsHeartbeatResult StreamsGroupType::Create(const StreamsHeartbeatRequest& request,
                                                Deliveries& out) {
  const std::string& name = request.fields.group_id;
  GroupEntry* const group = groups_.Find(name);
  const auto* const classic = MachineOf<ClassicGroup>(group);
  const bool is_free =
      group == nullptr || (classic != nullptr && classic->phase() == GroupPhase::kEmpty);
  if (!is_free || request.fields.member_epoch != kJoinEpoch) {
    return GroupIdNotFound<StreamsHeartbeatResult>(WhyNoStreamsGroup(name, group));
  }
  StreamsGroup streams;
  StreamsHeartbeatResult result = streams.Heartbeat(request, Context(name));
  if (result.error != ErrorCode::kNone) return result;
  if (group != nullptr) group->type->FailParked(*group, ErrorCode::kRebalanceInProgress, out);
  groups_.Put(name, *this, std::make_unique<StreamsGroupState>(std::move(streams)));
  return result;
}

StreamsGroupDescription StreamsGroupType::Describe(const std::string& name) const {
  const GroupEntry* const group = groups_.Find(name);
  if (const auto* const streams = MachineOf<StreamsGroup>(group)) return streams->Describe();
  return GroupIdNotFound<StreamsGroupDescription>(WhyNoStreamsGroup(name, group));
}

StreamsGroupContext StreamsGroupType::Context(const std::string& name) const {
  return {.group = name,
          .config = sources_.config(name),
          .topics = sources_.topics(),
          .record_bytes_max = groups_.journal().record_bytes_max(),
          .now = groups_.Now()};
}

void StreamsGroupType::NoteChanges(GroupEntry& group) {
  StreamsGroup& streams = *MachineOf<StreamsGroup>(&group);
  StreamsGroupChanges changes = streams.TakeChanges();
  if (!changes.rebalance_reason.empty()) {
    group.activity.Add(GroupEventKind::kRebalance, groups_.Now().wall_ms, "",
                       changes.rebalance_reason);
    LOG_BURST(INFO, "rebalancing") << " group=" << Quotable(group.name)
                                   << " protocol=streams epoch=" << streams.data().metadata.epoch
                                   << " members=" << streams.data().members.all().size()
                                   << " reason=" << QuotedReason(changes.rebalance_reason);
  }
  groups_.ScheduleTick(group, streams.next_deadline());
  if (changes.records.empty()) return;
  MeasureGroup(group);
  groups_.writer().Note(group.name, {.records = std::move(changes.records)});
}

}  // namespace gneiss::server
