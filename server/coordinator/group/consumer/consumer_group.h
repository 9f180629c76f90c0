// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/group/assignor/assignor.h"
#include "server/coordinator/group/classic/classic_group.h"
#include "server/coordinator/group/classic/group_timers.h"
#include "server/coordinator/group/consumer/consumer_group_members.h"
#include "server/coordinator/group/consumer/regex_resolution.h"
#include "server/coordinator/group/protocol/consumer_group_api.h"
#include "server/coordinator/group/protocol/consumer_protocol.h"
#include "server/coordinator/group/protocol/group_topics.h"
#include "server/coordinator/group/records/consumer_group_snapshot.h"

namespace gneiss::server {

// The configuration that a consumer group acts on; some of it may be the group's own.
struct ConsumerGroupSettings {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5'000};
  std::chrono::milliseconds assignment_interval{1'000};
  std::int32_t size_max = std::numeric_limits<std::int32_t>::max();
  // What one record of the log can hold.
  std::size_t record_bytes_max = std::numeric_limits<std::size_t>::max();
  std::vector<const Assignor*> assignors;  // the default one first; never empty
};

// What surrounds an event.
struct ConsumerGroupContext {
  const std::string& group;
  const ConsumerGroupSettings& settings;
  const GroupTopics& topics;
  Instant now;
};

// What an event asks of the shell: what to store, before anybody is answered, when to call Tick,
// and what takes too long to be done at once.
struct ConsumerGroupActions {
  ConsumerGroupKeys changes;
  std::optional<TimePoint> next_deadline;
  // Regular expressions to resolve; the result goes to Resolved. As in Kafka they stand for what
  // the member sees whose heartbeat this is, whichever members use them.
  std::vector<std::string> resolve;
  TopicSight sees{};
  std::string rebalance_reason{};  // for the log; empty: the group epoch has not changed
};

struct ConsumerHeartbeatOutcome {
  ConsumerHeartbeatResult result;
  ConsumerGroupActions actions;
};

// What members of the classic protocol are answered, when the actions' changes are durable.
struct ClassicJoinOutcome {
  JoinResult result;
  ConsumerGroupActions actions;
};
struct ClassicSyncOutcome {
  SyncResult result;
  ConsumerGroupActions actions;
};
struct ClassicBeatOutcome {
  ErrorCode error = ErrorCode::kNone;
  ConsumerGroupActions actions;
};
struct ClassicLeaveOutcome {
  LeaveResult result;
  ConsumerGroupActions actions;
};

// ConsumerGroup is the state machine of one consumer group (KIP-848): every event
// with its time in, what is to be stored and answered out. It does no I/O and reads no clock.
//
// Three epochs follow each other. The group epoch grows with every change of members,
// subscriptions or topics. The target epoch is the group epoch that the assignor last ran for. A
// member's epoch is the target epoch that it has come to, heartbeat by heartbeat
// (member_reconciliation.h).
//
// Events take effect at once and are answered when they are durable, in order. What could not be
// written goes out with the next event (GroupBacklog): until then nobody was told of it.
// Invariant: a partition is held by one member at a time, until that member has given it up.
// Threads: under the mutex of the group's shard.
class ConsumerGroup {
 public:
  // A group that nobody has joined yet.
  ConsumerGroup() = default;
  // A group as it was stored. Its members' sessions start anew.
  static ConsumerGroup Restore(const ConsumerGroupSnapshot& snapshot,
                               const ConsumerGroupContext& context);

  // Fields are checked by the caller. An error changes nothing.
  ConsumerHeartbeatOutcome Heartbeat(const ConsumerHeartbeatRequest& request,
                                     const ConsumerGroupContext& context);
  // The same for members of the classic protocol. A join is answered at once: nobody is waited for.
  ClassicJoinOutcome JoinClassic(const JoinRequest& request, const ConsumerGroupContext& context);
  ClassicSyncOutcome SyncClassic(const SyncRequest& request, const ConsumerGroupContext& context);
  ClassicBeatOutcome BeatClassic(const GenerationIdentity& caller,
                                 const ConsumerGroupContext& context);
  ClassicLeaveOutcome LeaveClassic(const std::vector<MemberIdentity>& leaving,
                                   const ConsumerGroupContext& context);

  // A classic group of consumers as a consumer group, with everything still to be
  // written; none if its members' metadata are not a consumer's.
  static std::optional<ConsumerGroup> FromClassic(const ClassicGroup& classic,
                                                  const ConsumerGroupContext& context);
  // The other way round. REQUIRES: IsAllClassic, that is, nobody speaks the consumer protocol any
  // more.
  GroupSnapshot ToClassic(const ConsumerGroupContext& context) const;
  bool IsAllClassic() const;

  // Acts on every deadline that has passed.
  ConsumerGroupActions Tick(const ConsumerGroupContext& context);
  ConsumerGroupActions Resolved(ResolvedRegexes resolved, const ConsumerGroupContext& context);

  // May the caller commit these offsets? They carry their topics' ids.
  ErrorCode CheckCommit(const CommitRequest& request) const;
  // May somebody who calls itself a member fetch offsets?
  ErrorCode CheckFetch(const OffsetReader& reader) const;
  ErrorCode CheckDelete() const;  // only a group without members may be deleted
  bool IsSubscribedTo(std::string_view topic) const;
  OffsetExpiryRule ExpiryRule() const;

  std::string_view state_name() const;
  const ConsumerGroupMembers& members() const { return members_; }
  const ConsumerGroupEpoch& epoch() const { return epoch_; }
  const ConsumerTargetEpoch& target_epoch() const { return target_epoch_; }
  const ResolvedRegexes& regexes() const { return members_.subscriptions().resolved(); }
  std::optional<TimePoint> next_deadline() const { return timers_.next(); }
  ConsumerGroupDescription Describe(const ConsumerGroupSettings& settings) const;

 private:
  using Key = ConsumerGroupKey;
  struct Refusal {
    ErrorCode error;
    std::string message;
  };
  enum class SubscriptionChange {
    kNone,
    kUnresolved,  // to what it is not known yet
    kChanged,
  };

  // consumer_group.cc
  ConsumerHeartbeatResult Advance(const ConsumerHeartbeatRequest& request,
                                  const ConsumerGroupContext& context);
  ConsumerHeartbeatResult Leave(const ConsumerHeartbeatRequest& request,
                                const ConsumerGroupContext& context);
  std::optional<Refusal> CheckHeartbeat(const ConsumerHeartbeatRequest& request,
                                        const ConsumerGroupContext& context) const;
  // Whether it is a member, or has the instance id of one, whose place it takes.
  bool IsKnown(const MemberIdentity& caller) const;
  std::optional<Refusal> CheckMember(const ConsumerHeartbeatRequest& request,
                                     const ConsumerGroupContext& context) const;
  std::optional<Refusal> CheckEpoch(const ConsumerGroupMember& member,
                                    const ConsumerHeartbeatRequest& request) const;
  ConsumerGroupMember& FindOrAdd(const ConsumerHeartbeatRequest& request);
  ConsumerGroupMember& ReplaceStatic(const ConsumerGroupMember& former, const std::string& id);
  SubscriptionChange Update(ConsumerGroupMember& member, const ConsumerHeartbeatRequest& request);
  SubscriptionChange SetAbout(ConsumerGroupMember& member, ConsumerMember about);
  void StopTimers(const std::string& member_id);
  void RestartSession(const ConsumerGroupMember& member, const ConsumerGroupContext& context);
  void LeaveForNow(ConsumerGroupMember& member);
  void RemoveMember(const std::string& member_id);
  void MembersLeft(const ConsumerGroupContext& context, std::string reason);
  ConsumerGroupActions TakeActions();

  // consumer_group_classic.cc
  JoinResult AnswerClassicJoin(const JoinRequest& request, const ConsumerGroupContext& context);
  ErrorCode CheckClassicJoin(const JoinRequest& request, const ConsumerGroupContext& context) const;
  ConsumerGroupMember& FindOrAddClassic(const JoinRequest& request);
  SubscriptionChange UpdateClassic(ConsumerGroupMember& member, const JoinRequest& request,
                                   const ConsumerSubscription& subscription);
  ErrorCode CheckClassicCaller(const GenerationIdentity& caller) const;
  ErrorCode CheckClassicSync(const SyncRequest& request) const;
  bool HasNewsFor(const ConsumerGroupMember& member) const;
  void ExpectRejoin(const ConsumerGroupMember& member, const ConsumerGroupContext& context);

  // consumer_group_regex.cc
  std::optional<Refusal> CheckRegex(const ConsumerHeartbeatRequest& request) const;
  void DropUnusedRegexes();
  void MaybeResolve(const ConsumerGroupContext& context);

  // consumer_group_target.cc
  void NoteChanges(const ConsumerGroupMember& member, SubscriptionChange change,
                   const ConsumerGroupContext& context);
  void BumpEpoch(const ConsumerGroupContext& context, std::string reason);
  void MaybeAssign(const ConsumerGroupContext& context);
  void Assign(const ConsumerGroupContext& context);
  const Assignor& PreferredAssignor(const ConsumerGroupSettings& settings) const;
  void ReconcileMember(ConsumerGroupMember& member, const std::optional<PartitionsByTopic>& owned,
                       SubscriptionChange change, const ConsumerGroupContext& context);
  bool IsSubscribed(const ConsumerGroupMember& member,
                    const std::optional<GroupTopic>& topic) const;
  SharedList<Uuid> SubscribedTopics(const ConsumerGroupMember& member, GroupSpec& spec,
                                    const GroupTopics& topics) const;

  ConsumerGroupMembers members_;
  std::string rebalance_reason_;  // until TakeActions
  ConsumerGroupEpoch epoch_ = ConsumerGroupSnapshot().epoch;
  ConsumerTargetEpoch target_epoch_ = ConsumerGroupSnapshot().target_epoch;
  bool resolving_ = false;                      // the shell is at it
  std::vector<std::string> resolve_;            // what it is to resolve
  std::optional<std::int64_t> topics_version_;  // that epoch_.metadata_hash is known to be of
  GroupTimers timers_;
  ConsumerGroupKeys changes_;  // not written yet
};

}  // namespace gneiss::server
