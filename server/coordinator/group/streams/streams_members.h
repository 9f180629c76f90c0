// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "protocol/messages/group/streams_group_member_metadata.h"
#include "server/coordinator/group/streams/streams_tasks.h"

namespace gneiss::server {

using StreamsMemberMetadata = protocol::StreamsGroupMemberMetadataValue;

// ON DISK.
enum class StreamsMemberState : std::int8_t {
  kStable = 1,
  kUnrevokedTasks = 2,
  kUnreleasedTasks = 3,
};

// A member's current assignment. An active task that becomes a standby is in both sets.
struct StreamsAssignment {
  std::int32_t member_epoch = 0;
  std::int32_t previous_member_epoch = 0;
  StreamsMemberState state = StreamsMemberState::kStable;
  TaskRoles assigned;
  TaskRoles pending_revocation;
  std::map<TaskId, std::int32_t> active_since;  // the assignment epoch of each active task in both

  void CompleteRevocation();
  bool operator==(const StreamsAssignment&) const = default;
};

struct StreamsMember {
  std::string id;
  StreamsMemberMetadata metadata;  // changed through StreamsMembers
  StreamsAssignment current;       // likewise
  TaskRoles target;
  TaskOffsets task_offsets;  // these two are not persisted
  TaskOffsets task_end_offsets;

  bool IsReconciledTo(std::int32_t epoch) const {
    return current.state == StreamsMemberState::kStable && current.member_epoch == epoch;
  }
};

// StreamsMembers holds the members of a group, indexed by instance id and by task.
// Threads: under the shard's mutex.
class StreamsMembers {
 public:
  using ById = std::map<std::string, StreamsMember>;

  const ById& all() const { return members_; }
  const StreamsMember* Find(const std::string& id) const;
  const StreamsMember* FindStatic(const std::string& instance_id) const;
  StreamsMember& at(const std::string& id) { return members_.at(id); }

  // REQUIRES: the id is new.
  StreamsMember& Add(StreamsMember member);
  // REQUIRES: the id is known.
  StreamsMember Remove(const std::string& id);
  void SetMetadata(StreamsMember& member, StreamsMemberMetadata metadata);
  void SetCurrent(StreamsMember& member, StreamsAssignment current);

  // The member's next step towards its target: it revokes tasks at its old epoch, then moves to
  // `target_epoch` and takes the tasks that are free. `owned`: what it reports, if anything.
  StreamsAssignment NextAssignment(const StreamsMember& member, std::int32_t target_epoch,
                                   const std::optional<TaskRoles>& owned) const;

 private:
  bool IsFree(const TaskId& task, TaskRole role, const StreamsMember& taker) const;
  void Index(const StreamsMember& member);
  void Unindex(const StreamsMember& member);

  ById members_;
  std::map<std::string, std::string> by_instance_;
  std::map<TaskId, std::set<std::string>> holders_;  // in any role, assigned or pending revocation
};

}  // namespace gneiss::server
