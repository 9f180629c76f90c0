// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/coordinator/group/common/group_table.h"
#include "server/coordinator/group/consumer/consumer_group.h"
#include "server/coordinator/group/consumer/group_migration.h"

namespace gneiss::server {

// What consumer groups (KIP-848) look at, as of now. Any thread may call them.
struct ConsumerGroupSources {
  std::function<std::shared_ptr<const GroupTopics>()> topics;  // never null
  std::function<ConsumerGroupSettings(const std::string& group)> settings;
  // Runs `work`, which takes its time, soon and elsewhere.
  std::function<void(std::function<void()> work)> post;
};

// ConsumerGroupType runs the ConsumerGroup state machines (KIP-848) of one shard, for members of
// both protocols. Their state runs ahead of the log, so every response waits until the log has
// caught up. Threads: under the shard's mutex.
class ConsumerGroupType final : public GroupType, private ClassicProtocol {
 public:
  // REQUIRES: ClassicGroupType is registered.
  ConsumerGroupType(GroupTable& groups, ConsumerGroupSources sources, GroupMigrationPolicy policy)
      : groups_(groups), sources_(std::move(sources)), migration_(groups, policy) {}

  std::unique_ptr<GroupState> Restore(const std::string& name,
                                      const ReplayedGroup& replayed) override;
  EncodedChanges Encode(const std::string& name, const GroupRecordKeys& keys) const override;
  void Tick(GroupEntry& group, Deliveries& out) override;
  ClassicProtocol* classic_protocol() override { return this; }

  void ConsumerHeartbeat(const std::string& name, const ConsumerHeartbeatRequest& request,
                         Responder<ConsumerHeartbeatResult> respond, Deliveries& out);
  ConsumerGroupDescription Describe(const std::string& name) const;

 private:
  class Event;

  // REQUIRES: the group is a consumer group.
  void Join(const std::string& name, JoinRequest request, Responder<JoinResult> respond,
            Deliveries& out) override;
  void Sync(const std::string& name, const SyncRequest& request, Responder<SyncResult> respond,
            Deliveries& out) override;
  void Heartbeat(const std::string& name, const GenerationIdentity& caller,
                 Responder<ErrorCode> respond, Deliveries& out) override;
  void Leave(const std::string& name, const std::vector<MemberIdentity>& members,
             Responder<LeaveResult> respond, Deliveries& out) override;

  ConsumerHeartbeatOutcome CreateOrUpgrade(const ConsumerHeartbeatRequest& request,
                                           const ConsumerGroupContext& context, Deliveries& out);
  // `done` runs when the changes, and all earlier ones of the group, are durable or have failed.
  void Apply(GroupEntry& group, ConsumerGroupActions actions, Responder<ErrorCode> done,
             Deliveries& out);
  void Resolve(const GroupEntry& group, std::vector<std::string> regexes, TopicSight sees);
  void OnResolved(const std::string& name, std::uint64_t incarnation, ResolvedRegexes regexes,
                  Deliveries& out);

  GroupTable& groups_;
  const ConsumerGroupSources sources_;
  GroupMigration migration_;
};

}  // namespace gneiss::server
