// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/share/share_group_type.h"

#include <optional>
#include <set>
#include <vector>

#include <glog/logging.h>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/coordinator/group/common/group_memory.h"

namespace gneiss::server {
namespace {

class ShareGroupMachineState final : public MachineState<ShareGroup> {
 public:
  using MachineState::MachineState;

  GroupSummary Summary() const override {
    return {.type = kShareGroupType,
            .protocol_type = kShareGroupType,
            .state = machine().state_name(),
            .epoch = machine().stored().epoch,
            .members = machine().stored().members.size()};
  }
  GroupRecordKeys RecordKeys() const override { return AllShareRecordKeys(machine().stored()); }
  std::size_t OwnBytes() const override {
    const ShareStatePartitions& known = machine().stored().partitions;
    std::size_t bytes = sizeof(ShareGroup);
    for (const ShareTopics* const topics : {&known.initializing, &known.initialized}) {
      for (const auto& [id, topic] : *topics) {
        bytes += topic.name.size() + kGroupNodeBytes * (2 + topic.partitions.size());
      }
    }
    for (const std::string& name : known.awaited) bytes += kGroupNodeBytes + name.size();
    return bytes;
  }
  std::size_t MemberBytes() const override {
    std::size_t bytes = 0;
    std::set<const void*> subscriptions;
    for (const auto& [id, member] : machine().stored().members) {
      const ShareMemberMetadata& about = member.metadata;
      bytes += kGroupMemberBytes + HeapBytes(MemberIdentity{id, std::nullopt}) +
               about.client_id.size() + about.rack_id.value_or("").size() +
               HeapBytes(member.target) + HeapBytes(member.assigned);
      if (subscriptions.insert(about.topic_names.address()).second)
        bytes += HeapBytes(about.topic_names);
    }
    return bytes;
  }
  bool HasMember(const MemberIdentity& identity) const override {
    return machine().stored().members.contains(identity.member_id);
  }
  bool MayExpire() const override { return false; }
  ErrorCode CheckCommit(const CommitRequest&, Instant) override {
    return ErrorCode::kGroupIdNotFound;
  }
  ErrorCode CheckOffsetDelete() const override { return ErrorCode::kGroupIdNotFound; }
};

template <class T>
T NoShareGroup(const std::string& name, const GroupEntry* group) {
  return GroupIdNotFound<T>("Group " + name +
                            (group == nullptr ? " not found." : " is not a share group."));
}

std::vector<ShareStateRequest> RequestsOfChange(const std::string& group,
                                                const ShareStateChange& change) {
  const ShareStateOperation operation = change.kind == ShareStateChange::Kind::kDelete
                                            ? ShareStateOperation::kDelete
                                            : ShareStateOperation::kInitialize;
  std::vector<ShareStateRequest> requests;
  requests.reserve(change.partitions.size());
  for (const auto& [key, offset] : change.partitions) {
    requests.push_back({.operation = operation,
                        .key = {group, key.first, PartitionId(key.second)},
                        .state = {.state_epoch = change.state_epoch, .start_offset = offset}});
  }
  return requests;
}

// Which records were done is unknown, so all are delivered.
// Safe beside a change of offsets. Kafka's share coordinator ignores if_absent, but nearly every
// state fences the lowest epoch.
void InitializeIfLost(SharePersister& persister, const SharePartitionKey& key,
                      const std::string& topic) {
  auto check = [&persister, key, topic](const ShareStateResult& summary) {
    if (summary.error != ErrorCode::kNone || summary.state.state_epoch >= kFirstGroupEpoch ||
        summary.state.start_offset >= 0)
      return;
    LOG_BURST(WARNING,
              "the state of a share partition is lost; all its records are delivered again")
        << " group=" << Quotable(key.group_id) << " partition=" << topic << '-' << key.partition;
    persister.Submit({ShareStateOperation::kInitialize,
                      key,
                      {.state_epoch = kFirstGroupEpoch, .start_offset = 0, .if_absent = true}},
                     [](const ShareStateResult&) {});
  };
  persister.Submit({ShareStateOperation::kReadSummary, key}, std::move(check));
}

}  // namespace

struct ShareGroupType::PendingChange {
  std::string group;
  ShareStateChange change;
  ChangeDone done;
  GroupWriter::Shard::UnderMutex under_mutex;  // keeps the shard alive
  ShareOffsetsResult result{};
};

ShareGroupContext ShareGroupType::ContextOf(const std::string& name,
                                            const GroupTopics& topics) const {
  return {.group = name,
          .settings = sources_.settings(name),
          .topics = topics,
          .now = groups_.Now(),
          .record_bytes_max = groups_.journal().record_bytes_max()};
}

std::unique_ptr<GroupState> ShareGroupType::Restore(const std::string& name,
                                                    const ReplayedGroup& replayed) {
  std::optional<ShareGroupSnapshot> stored = DecodeShareGroup(replayed.raw_records);
  if (!stored) return nullptr;
  const TimePoint deadline = groups_.Now().steady + sources_.settings(name).session_timeout;
  return std::make_unique<ShareGroupMachineState>(ShareGroup(std::move(*stored), deadline));
}

EncodedChanges ShareGroupType::Encode(const std::string& name, const GroupRecordKeys& keys) const {
  const auto* const share = MachineOf<ShareGroup>(groups_.Find(name));
  return EncodeShareGroup(name, share != nullptr ? &share->stored() : nullptr, keys,
                          groups_.journal().record_bytes_max());
}

void ShareGroupType::Flush(GroupEntry& group, Responder<ErrorCode> done, Deliveries& out) {
  ShareGroup& share = *MachineOf<ShareGroup>(&group);
  groups_.ScheduleTick(group, share.next_deadline());
  GroupRecordKeys changes = share.TakeChanges();
  if (!changes.empty()) {
    groups_.writer().Note(group.name, {.records = std::move(changes)});
    MeasureGroup(group);
  }
  groups_.writer().TellWhenDurable(group.name, std::move(done), out);
}

// --- members ---

void ShareGroupType::Tick(GroupEntry& group, Deliveries& out) {
  MachineOf<ShareGroup>(&group)->Tick(ContextOf(group.name, *sources_.topics()));
  Flush(group, [](ErrorCode) {}, out);
}

void ShareGroupType::Heartbeat(const std::string& name, const ShareHeartbeatRequest& request,
                               Responder<ShareHeartbeatResult> respond, Deliveries& out) {
  if (request.member_epoch == kJoinEpoch &&
      !AdmitJoin(groups_, name, {request.member_id, std::nullopt})) {
    return RespondNow(StateLimitError<ShareHeartbeatResult>(), std::move(respond), out);
  }
  GroupEntry* group = groups_.Find(name);
  auto* share = MachineOf<ShareGroup>(group);
  std::unique_ptr<ShareGroupMachineState> created;
  if (group == nullptr && request.member_epoch == kJoinEpoch) {
    created = std::make_unique<ShareGroupMachineState>(ShareGroup());
    share = &created->machine();
  }
  if (share == nullptr) {
    return groups_.RespondWhenDurable(name, NoShareGroup<ShareHeartbeatResult>(name, group),
                                      std::move(respond), out);
  }
  auto [result, initialize, to_check] =
      share->Heartbeat(request, ContextOf(name, *sources_.topics()));
  if (result.error != ErrorCode::kNone) {
    return groups_.RespondWhenDurable(name, std::move(result), std::move(respond), out);
  }
  if (group == nullptr) group = &groups_.Put(name, *this, std::move(created));
  if (!to_check.empty()) {
    auto check = [&persister = sources_.persister, name, topics = sources_.topics(),
                  assigned = std::move(to_check)](ErrorCode error) {
      for (const auto& [id, partitions] : assigned) {
        const std::optional<GroupTopic> topic = topics->Find(id);
        if (error != ErrorCode::kNone || !topic) continue;
        for (const std::int32_t index : partitions)
          InitializeIfLost(persister, {name, id, PartitionId(index)}, std::string(topic->name));
      }
    };
    Flush(*group, std::move(check), out);
  }
  Flush(*group, RespondAfterWrite(std::move(result), std::move(respond)), out);
  if (initialize) {
    BeginChange(*group, std::move(*initialize), [](const ShareOffsetsResult&, Deliveries&) {}, out);
  }
}

ShareGroupDescription ShareGroupType::Describe(const std::string& name) const {
  const GroupEntry* const group = groups_.Find(name);
  const auto* const share = MachineOf<ShareGroup>(group);
  return share != nullptr ? share->Describe() : NoShareGroup<ShareGroupDescription>(name, group);
}

// --- offsets ---

ShareGroupPartitions ShareGroupType::Partitions(const std::string& name) const {
  const auto* const share = MachineOf<ShareGroup>(groups_.Find(name));
  if (share == nullptr) return {};
  ShareStatePartitions partitions = share->stored().partitions;
  partitions.EraseDeletedTopics(*sources_.topics());
  return {.topics = std::move(partitions.initialized)};
}

ShareOffsetsResult ShareGroupType::CheckOffsetsChange(const std::string& name,
                                                      const ShareStartOffsets& altered) const {
  const GroupEntry* const group = groups_.Find(name);
  const auto* const share = MachineOf<ShareGroup>(group);
  if (share == nullptr) return NoShareGroup<ShareOffsetsResult>(name, group);
  return {.error = share->CheckAlter(altered, *sources_.topics())};
}

void ShareGroupType::AlterOffsets(const std::string& name, const ShareStartOffsets& offsets,
                                  Responder<ShareOffsetsResult> respond, Deliveries& out) {
  if (groups_.Find(name) == nullptr) {
    if (offsets.empty()) return RespondNow(ShareOffsetsResult(), std::move(respond), out);
    if (!AdmitState(StateKind::kGroups, StateGrowth::kNewEntry, name)) {
      return RespondNow(StateLimitError<ShareOffsetsResult>(), std::move(respond), out);
    }
    groups_.Put(name, *this, std::make_unique<ShareGroupMachineState>(ShareGroup()));
  }
  if (ShareOffsetsResult check = CheckOffsetsChange(name, offsets);
      check.error != ErrorCode::kNone) {
    return RespondNow(std::move(check), std::move(respond), out);
  }
  GroupEntry& group = *groups_.Find(name);
  ShareStateErrors refused;
  ShareStateChange change =
      MachineOf<ShareGroup>(&group)->BeginAlter(offsets, *sources_.topics(), refused);
  BeginChange(group, std::move(change),
              RespondWithOffsets(name, std::move(refused), std::move(respond)), out);
}

void ShareGroupType::DeleteOffsets(const std::string& name, const std::set<Uuid>& topics,
                                   Responder<ShareOffsetsResult> respond, Deliveries& out) {
  if (ShareOffsetsResult check = CheckOffsetsChange(name); check.error != ErrorCode::kNone) {
    return RespondNow(std::move(check), std::move(respond), out);
  }
  GroupEntry& group = *groups_.Find(name);
  ShareStateErrors refused;
  ShareStateChange change =
      MachineOf<ShareGroup>(&group)->BeginDelete(topics, *sources_.topics(), refused);
  BeginChange(group, std::move(change),
              RespondWithOffsets(name, std::move(refused), std::move(respond)), out);
}

ShareGroupType::ChangeDone ShareGroupType::RespondWithOffsets(
    const std::string& name, ShareStateErrors refused, Responder<ShareOffsetsResult> respond) {
  return [this, name, refused = std::move(refused), respond = std::move(respond)](
             ShareOffsetsResult result, Deliveries& out) mutable {
    result.failed.merge(refused);
    groups_.RespondWhenDurable(name, std::move(result), std::move(respond), out);
  };
}

void ShareGroupType::Delete(GroupTable& groups, GroupEntry& group, Responder<ErrorCode> respond,
                            Deliveries& out) {
  ShareGroup& share = *MachineOf<ShareGroup>(&group);
  ShareStateErrors deleted_topics;
  ShareStateChange change =
      share.BeginDelete(share.stored().partitions.TopicIds(), *sources_.topics(), deleted_topics);
  auto done = [&groups, name = group.name, respond = std::move(respond)](
                  const ShareOffsetsResult& result, Deliveries& later) mutable {
    const ErrorCode error =
        result.failed.empty() ? result.error : result.failed.begin()->second.error;
    if (error != ErrorCode::kNone) return RespondNow(error, std::move(respond), later);
    groups.Delete(*groups.Find(name), std::move(respond));
  };
  BeginChange(group, std::move(change), std::move(done), out);
}

// --- the share coordinator: write the intent, send the requests, write the outcome ---

void ShareGroupType::BeginChange(GroupEntry& group, ShareStateChange change, ChangeDone done,
                                 Deliveries& out) {
  const auto pending =
      std::make_shared<PendingChange>(PendingChange{.group = group.name,
                                                    .change = std::move(change),
                                                    .done = std::move(done),
                                                    .under_mutex = groups_.UnderMutex()});
  Flush(group, [this, pending](ErrorCode error) { SubmitChange(pending, error); }, out);
}

void ShareGroupType::SubmitChange(const std::shared_ptr<PendingChange>& pending,
                                  ErrorCode write_error) {
  if (write_error != ErrorCode::kNone) {
    pending->result.error = write_error;
    for (const auto& [key, offset] : pending->change.partitions) {
      pending->result.failed[key].error = write_error;
    }
    return CompleteChange(*pending);
  }
  auto done = [this, pending](const std::vector<ShareStateResult>& results) {
    std::size_t index = 0;
    for (const auto& [key, offset] : pending->change.partitions) {
      const ShareStateResult& result = results[index++];
      if (result.error == ErrorCode::kNone) continue;
      // The state of a deleted topic is removed with it.
      const bool is_delete = pending->change.kind == ShareStateChange::Kind::kDelete;
      if (is_delete && result.error == ErrorCode::kUnknownTopicOrPartition) continue;
      pending->result.failed[key] = {result.error, result.error_message};
      LOG_EVERY_T(WARNING, 10) << "failed to initialize or delete share state group="
                               << Quotable(pending->group) << " error=" << ToWire(result.error);
    }
    CompleteChange(*pending);
  };
  auto submit = [this, then = std::move(done)](std::vector<ShareStateRequest> resolved) mutable {
    sources_.persister.SubmitAll(std::move(resolved), std::move(then));
  };
  std::vector<ShareStateRequest> requests = RequestsOfChange(pending->group, pending->change);
  if (pending->change.kind != ShareStateChange::Kind::kInitialize || !sources_.resolve_starts)
    return submit(std::move(requests));
  sources_.resolve_starts(std::move(requests), std::move(submit));
}

void ShareGroupType::CompleteChange(PendingChange& pending) {
  pending.under_mutex([this, &pending](Deliveries& out) {
    // A group cannot be deleted with a change in flight: it is gone only if the shard has closed.
    GroupEntry* const group = groups_.Find(pending.group);
    if (group == nullptr) return pending.done({.error = ErrorCode::kNotCoordinator}, out);
    MachineOf<ShareGroup>(group)->Complete(pending.change, pending.result.failed,
                                           groups_.Now().steady);
    Flush(*group, [](ErrorCode) {}, out);
    pending.done(std::move(pending.result), out);
  });
}

}  // namespace gneiss::server
