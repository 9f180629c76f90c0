// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "server/config/share_membership_config.h"
#include "server/coordinator/group/classic/group_timers.h"
#include "server/coordinator/group/consumer/group_subscriptions.h"
#include "server/coordinator/group/offsets/offset_store.h"
#include "server/coordinator/group/share/share_group_records.h"

namespace gneiss::server {

struct ShareGroupContext {
  const std::string& group;
  ShareMembershipConfig settings;
  const GroupTopics& topics;
  Instant now;
  std::size_t record_bytes_max;
};

// Requests for the share coordinator, to be sent once the group's changes are durable.
struct ShareStateChange {
  enum class Kind { kInitialize, kAlter, kDelete };
  Kind kind;
  std::int32_t state_epoch;
  ShareStartOffsets partitions{};  // kDelete ignores the offsets
};

// ShareGroup is the membership of one share group (KIP-932), as a pure state machine. Members may
// share a partition, so there is no revocation: a member gets its target with its next heartbeat.
//
// Initializing a partition discards its state. So only one ShareStateChange is in flight at a time,
// and no member joins while offsets are altered or deleted.
// Threads: under the shard's mutex.
class ShareGroup {
 public:
  struct HeartbeatOutcome {
    ShareHeartbeatResult result;
    std::optional<ShareStateChange> initialize{};
    PartitionsByTopic to_check{};  // the share coordinator is to be asked if it still has them
  };

  ShareGroup() = default;
  ShareGroup(ShareGroupSnapshot stored, TimePoint session_deadline);

  // A heartbeat that fails changes nothing. REQUIRES: the member id is not empty.
  HeartbeatOutcome Heartbeat(const ShareHeartbeatRequest& request,
                             const ShareGroupContext& context);
  // Removes the members whose session has expired.
  void Tick(const ShareGroupContext& context);

  // Whether the group may be deleted, or its offsets changed.
  ErrorCode CheckDelete() const;
  // Beside members, an undo may set the offsets of partitions that they have never had.
  ErrorCode CheckAlter(const ShareStartOffsets& offsets, const GroupTopics& topics) const;
  // Both add what they leave out to `refused`. REQUIRES: their check passes.
  ShareStateChange BeginAlter(const ShareStartOffsets& offsets, const GroupTopics& topics,
                              ShareStateErrors& refused);
  ShareStateChange BeginDelete(const std::set<Uuid>& topic_ids, const GroupTopics& topics,
                               ShareStateErrors& refused);
  // Must follow every ShareStateChange.
  void Complete(const ShareStateChange& change, const ShareStateErrors& failed, TimePoint now);

  // The records that have changed since the last call.
  GroupRecordKeys TakeChanges() { return std::exchange(changes_, {}); }

  const ShareGroupSnapshot& stored() const { return stored_; }
  std::string_view state_name() const { return stored_.members.empty() ? "Empty" : "Stable"; }
  std::optional<TimePoint> next_deadline() const { return timers_.next(); }
  bool IsSubscribedTo(std::string_view topic) const { return subscriptions_.Contains(topic); }
  static OffsetExpiryRule ExpiryRule() { return {}; }
  ShareGroupDescription Describe() const;

 private:
  ShareHeartbeatResult CheckHeartbeat(const ShareHeartbeatRequest& request,
                                      const ShareGroupContext& context) const;
  // True if the subscription has changed.
  bool UpdateMember(const std::string& member_id, ShareMemberMetadata metadata);
  void RemoveMember(const std::string& member_id, const GroupTopics& topics);
  void BumpEpoch(const GroupTopics& topics);
  void UpdateEpoch(bool subscription_changed, const ShareGroupContext& context);
  PartitionsByTopic AssignablePartitions() const;
  bool IsTargetComplete() const;
  void UpdateTarget(const ShareGroupContext& context);
  // True if the member's partitions have changed.
  bool Reconcile(const std::string& member_id, ShareGroupMember& member);
  void AwaitMissingTopics(const GroupTopics& topics);
  bool IsInitializationDue(TimePoint now) const;
  std::optional<ShareStateChange> BeginInitialize(const ShareGroupContext& context);
  std::chrono::milliseconds HeartbeatInterval(const ShareGroupContext& context) const;
  void Changed(ShareGroupRecord kind, const std::string& member_id = {}) {
    changes_.insert(ShareRecordKey(kind, member_id));
  }

  ShareGroupSnapshot stored_;
  GroupSubscriptions subscriptions_;
  GroupTimers timers_;
  GroupRecordKeys changes_;
  std::optional<ShareStateChange::Kind> in_flight_;
  // Keeps the cost of a steady heartbeat independent of the number of partitions.
  bool partitions_changed_ = true;
  TimePoint checked_at_ = TimePoint::min();
  std::optional<TimePoint> initializing_since_;
  std::optional<TimePoint> retry_at_;  // of an initialization that failed or was interrupted
};

}  // namespace gneiss::server
