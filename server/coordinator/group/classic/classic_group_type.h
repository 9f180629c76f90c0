// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "server/coordinator/group/classic/classic_group.h"
#include "server/coordinator/group/common/group_table.h"

namespace gneiss::server {

// ClassicGroupType runs the ClassicGroup state machines of one shard: it parks JoinGroup and
// SyncGroup requests and writes the group metadata. It is the default type, so it also has the
// groups that only keep offsets, and rejects classic requests that no other type accepts.
// Threads: under the shard's mutex.
class ClassicGroupType final : public GroupType, public ClassicProtocol {
 public:
  ClassicGroupType(GroupTable& groups, const GroupSettings& settings)
      : groups_(groups), settings_(settings) {}

  std::unique_ptr<GroupState> Restore(const std::string& name,
                                      const ReplayedGroup& replayed) override;
  EncodedChanges Encode(const std::string& name, const GroupRecordKeys& keys) const override;
  void Tick(GroupEntry& group, Deliveries& out) override;
  ClassicProtocol* classic_protocol() override { return this; }
  void FailParked(GroupEntry& group, ErrorCode error, Deliveries& out) override;
  void AddMetrics(CoordinatorMetrics& out) const override;

  void Join(const std::string& name, JoinRequest request, Responder<JoinResult> respond,
            Deliveries& out) override;
  void Sync(const std::string& name, const SyncRequest& request, Responder<SyncResult> respond,
            Deliveries& out) override;
  void Heartbeat(const std::string& name, const GenerationIdentity& caller,
                 Responder<ErrorCode> respond, Deliveries& out) override;
  void Leave(const std::string& name, const std::vector<MemberIdentity>& members,
             Responder<LeaveResult> respond, Deliveries& out) override;
  GroupDescription Describe(const std::string& name) const;

  // The first join of a new group, which replaces any empty group of another type.
  void JoinNewGroup(const std::string& name, JoinRequest request, Responder<JoinResult> respond,
                    Deliveries& out);
  // Turns a group of another type into a classic one with the members of `snapshot`.
  enum class Assignment { kKeep, kRebalance };
  void Adopt(GroupEntry& group, const GroupSnapshot& snapshot, Assignment assignment,
             Deliveries& out);
  const GroupSettings& settings() const { return settings_; }

 private:
  template <class T>
  using Parked = std::unordered_map<WaiterId, Responder<T>>;

  Actions ParkJoin(ClassicGroup& classic, JoinRequest request, Responder<JoinResult> respond);
  void Apply(GroupEntry& group, Actions actions, Deliveries& out);
  void WriteSnapshot(GroupEntry& group, GroupPersist persist, Deliveries& out);
  void OnPersisted(GroupEntry& group, const PersistReason& reason, ErrorCode error,
                   Deliveries& out);

  GroupTable& groups_;
  const GroupSettings settings_;
  std::uint64_t waiters_ = 0;
  Parked<JoinResult> joins_;
  Parked<SyncResult> syncs_;
  std::uint64_t rebalances_ = 0;
};

}  // namespace gneiss::server
