// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "server/coordinator/group/common/classic_protocol.h"
#include "server/coordinator/group/common/group_responses.h"
#include "server/coordinator/group/offsets/offset_store.h"
#include "server/coordinator/group/protocol/coordinator_metrics.h"
#include "server/coordinator/group/protocol/group_activity.h"
#include "server/coordinator/group/records/group_record_key.h"
#include "server/coordinator/group/records/group_replay.h"
#include "server/coordinator/runtime/state_memory.h"

namespace gneiss::server {

// What ListGroups and metrics report of a group.
struct GroupSummary {
  std::string_view type;
  std::string_view protocol_type;
  std::string_view state;
  std::int32_t epoch = 0;
  std::size_t members = 0;
};

// GroupState is what the shard and the offsets ask of one group, whatever its type.
// Threads: under the shard's mutex.
class GroupState {
 public:
  virtual ~GroupState() = default;

  virtual GroupSummary Summary() const = 0;
  virtual std::optional<TimePoint> next_deadline() const = 0;
  // The records that need a tombstone when the group is deleted or changes its type.
  virtual GroupRecordKeys RecordKeys() const = 0;
  // Estimated memory: of its members, and of what remains without them, offsets aside.
  virtual std::size_t MemberBytes() const { return 0; }
  virtual std::size_t OwnBytes() const { return 0; }
  virtual bool HasMember(const MemberIdentity&) const { return false; }
  virtual ErrorCode CheckDelete() const = 0;
  // Whether the group is removed once it has no offsets.
  virtual bool MayExpire() const = 0;
  // For a type without a ClassicProtocol: whether a JoinGroup replaces the group.
  virtual bool MayBecomeClassic() const { return false; }

  virtual ErrorCode CheckCommit(const CommitRequest& request, Instant now) = 0;
  virtual ErrorCode CheckFetch(const OffsetReader&) const { return ErrorCode::kNone; }
  virtual ErrorCode CheckOffsetDelete() const { return ErrorCode::kNone; }
  virtual bool IsSubscribedTo(std::string_view topic) const = 0;
  virtual OffsetExpiryRule ExpiryRule() const = 0;
};

// The base of a GroupState that wraps a pure state machine.
template <class Machine>
class MachineState : public GroupState {
 public:
  explicit MachineState(Machine initial) : machine_(std::move(initial)) {}

  Machine& machine() { return machine_; }
  const Machine& machine() const { return machine_; }

  std::optional<TimePoint> next_deadline() const final { return machine_.next_deadline(); }
  std::size_t OwnBytes() const override { return sizeof(Machine); }
  ErrorCode CheckDelete() const final { return machine_.CheckDelete(); }
  bool IsSubscribedTo(std::string_view topic) const final { return machine_.IsSubscribedTo(topic); }
  OffsetExpiryRule ExpiryRule() const final { return machine_.ExpiryRule(); }

 private:
  Machine machine_;
};

class GroupTable;
class GroupType;

// One group of a shard. A migration replaces its type and state and keeps its offsets.
struct GroupEntry {
  std::string name;
  GroupType* type = nullptr;
  std::unique_ptr<GroupState> state;
  OffsetStore offsets{};
  std::uint64_t incarnation = 0;  // distinguishes it from a later group of the same name
  std::uint64_t type_changes = 0;
  std::optional<TimePoint> wake{};  // its scheduled Tick
  GroupActivity activity{};
  StateCharge<StateKind::kGroups> charge{};
  StateCharge<StateKind::kMembers> members_charge{};
  std::uint32_t measured_members = 0;
  std::uint32_t peak_members = 0;
  std::uint32_t unmeasured_changes = 0;
};

// Null if there is no group, or it has another type.
template <class Machine>
Machine* MachineOf(const GroupEntry* group) {
  if (group == nullptr) return nullptr;
  auto* const state = dynamic_cast<MachineState<Machine>*>(group->state.get());
  return state != nullptr ? &state->machine() : nullptr;
}

// GroupType serves all groups of one type in one shard. It is constructed with the shard's
// GroupTable, and has a method of its own for each request of its protocol.
// Threads: under the shard's mutex.
class GroupType {
 public:
  virtual ~GroupType() = default;

  // The record types that Restore wants in ReplayedGroup::raw_records.
  virtual std::set<std::int16_t> RawRecordTypes() const { return {}; }
  // Null if the records are not those of this type.
  virtual std::unique_ptr<GroupState> Restore(const std::string& name,
                                              const ReplayedGroup& replayed) = 0;
  // The current records for those of `keys` that belong to this type. They are tombstones if the
  // group was deleted or has another type by now.
  virtual EncodedChanges Encode(const std::string& name, const GroupRecordKeys& keys) const = 0;
  // A deadline that was given to GroupTable::ScheduleTick has passed.
  virtual void Tick(GroupEntry& group, Deliveries& out) = 0;

  // Serves DeleteGroups. REQUIRES: the group's CheckDelete passes.
  virtual void Delete(GroupTable& groups, GroupEntry& group, Responder<ErrorCode> respond,
                      Deliveries& out);
  // The group's state is about to be dropped: fails the requests that wait on it.
  virtual void FailParked(GroupEntry&, ErrorCode, Deliveries&) {}
  virtual void AddMetrics(CoordinatorMetrics&) const {}
  // Null if members of the classic protocol cannot join groups of this type.
  virtual ClassicProtocol* classic_protocol() { return nullptr; }
};

}  // namespace gneiss::server
