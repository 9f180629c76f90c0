// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <expected>
#include <string>

#include "server/config/broker_config.h"
#include "server/coordinator/group/classic/classic_group_type.h"
#include "server/coordinator/group/common/group_table.h"
#include "server/coordinator/group/consumer/consumer_group.h"

namespace gneiss::server {

// GroupMigration converts classic groups to consumer groups and back (KIP-848). An empty group
// always can be; for one with members group.consumer.migration.policy decides. Threads: under the
// shard's mutex.
class GroupMigration {
 public:
  GroupMigration(GroupTable& groups, GroupMigrationPolicy policy)
      : groups_(groups), classic_(groups.type<ClassicGroupType>()), policy_(policy) {}

  bool allows_classic_members() const { return policy_ != GroupMigrationPolicy::kDisabled; }

  // The group as a consumer group, or why it cannot become one. Changes nothing.
  std::expected<ConsumerGroup, std::string> Upgraded(const GroupEntry& group,
                                                     const ConsumerGroupContext& context) const;
  // Whether the log can take the upgrade. `changes`: those of `upgraded`.
  bool CanWriteUpgrade(const GroupEntry& group, const ConsumerGroup& upgraded,
                       const ConsumerGroupKeys& changes) const;

  // Downgrades a consumer group whose members all use the classic protocol. It then rebalances,
  // unless a static member has replaced the last one that used the consumer protocol.
  enum class Cause { kMemberLeft, kMemberReplaced };
  void MaybeDowngrade(GroupEntry& group, const ConsumerGroupContext& context, Cause cause,
                      Deliveries& out);
  // A JoinGroup replaces an empty consumer group with a classic one.
  void DowngradeEmpty(const GroupEntry& group, JoinRequest request, Responder<JoinResult> respond,
                      Deliveries& out);

 private:
  bool Allows(GroupMigrationPolicy direction) const {
    return policy_ == direction || policy_ == GroupMigrationPolicy::kBidirectional;
  }
  bool CanMigrate(const std::string& name, const ConsumerGroup* to, ConsumerGroupKeys changes,
                  Result<CoordinatorRecord> classic) const;

  GroupTable& groups_;
  ClassicGroupType& classic_;
  const GroupMigrationPolicy policy_;
};

}  // namespace gneiss::server
