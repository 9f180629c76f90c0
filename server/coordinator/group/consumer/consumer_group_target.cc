// SPDX-License-Identifier: Apache-2.0

// The group epoch, the target assignment that follows it, and the members that follow that.

#include <algorithm>
#include <map>
#include <utility>

#include <glog/logging.h>

#include "server/coordinator/group/consumer/consumer_group.h"
#include "server/coordinator/group/consumer/member_reconciliation.h"

namespace gneiss::server {
namespace {

bool Contains(const auto& ascending, const std::string& name) {
  return std::ranges::binary_search(ascending, name);
}

}  // namespace

bool ConsumerGroup::IsSubscribed(const ConsumerGroupMember& member,
                                 const std::optional<GroupTopic>& topic) const {
  if (!topic) return false;
  if (Contains(member.about.topic_names, topic->name)) return true;
  const auto regex = regexes().find(member.about.topic_regex);
  return regex != regexes().end() && Contains(regex->second.topics, topic->name);
}

// Adds the partition counts of the topics to `spec`.
SharedList<Uuid> ConsumerGroup::SubscribedTopics(const ConsumerGroupMember& member, GroupSpec& spec,
                                                 const GroupTopics& topics) const {
  std::vector<Uuid> ids;
  const auto add = [&](const std::string& name) {
    const std::optional<GroupTopic> topic = topics.Find(name);
    if (!topic) return;
    ids.push_back(topic->id);
    spec.partition_counts.emplace(topic->id, topic->partition_count);
  };
  std::ranges::for_each(member.about.topic_names, add);
  const auto regex = regexes().find(member.about.topic_regex);
  if (regex != regexes().end()) std::ranges::for_each(regex->second.topics, add);
  std::ranges::sort(ids);
  const auto rest = std::ranges::unique(ids);
  ids.erase(rest.begin(), rest.end());
  return ids;
}

void ConsumerGroup::NoteChanges(const ConsumerGroupMember& member, SubscriptionChange change,
                                const ConsumerGroupContext& context) {
  const auto has_new_topics = [&] {
    return topics_version_ != context.topics.version() &&
           members_.subscriptions().MetadataHash(context.topics) != epoch_.metadata_hash;
  };
  if (change == SubscriptionChange::kChanged) {
    const bool is_new = member.current.member_epoch == kJoinEpoch;
    BumpEpoch(context, "member " + member.id + (is_new ? " joined" : " changed its subscription"));
  } else if (has_new_topics()) {
    BumpEpoch(context, "the subscribed topics changed");
  }
  topics_version_ = context.topics.version();
}

void ConsumerGroup::BumpEpoch(const ConsumerGroupContext& context, std::string reason) {
  rebalance_reason_ = std::move(reason);
  ++epoch_.epoch;
  epoch_.metadata_hash = members_.subscriptions().MetadataHash(context.topics);
  topics_version_ = context.topics.version();
  changes_.insert({Key::Kind::kEpoch});
}

// A group that many join at once is not assigned anew for each of them (KIP-1263).
void ConsumerGroup::MaybeAssign(const ConsumerGroupContext& context) {
  if (epoch_.epoch <= target_epoch_.epoch) return;
  const TimestampMs now = context.now.wall_ms;
  const bool is_early =
      now >= target_epoch_.assigned_at &&
      now < target_epoch_.assigned_at + context.settings.assignment_interval.count();
  if (!is_early) Assign(context);
}

void ConsumerGroup::Assign(const ConsumerGroupContext& context) {
  GroupSpec spec;
  // Who reads the same has the same list, which is looked up once.
  std::map<std::pair<const void*, std::string_view>, SharedList<Uuid>> subscriptions;
  for (const auto& [id, member] : members_.all()) {
    MemberSpec& one = spec.members.emplace_back();
    one.member_id = id;
    one.instance_id = member.about.instance_id;
    one.partitions = member.target;
    const auto [topics, is_new] =
        subscriptions.try_emplace({member.about.topic_names.address(), member.about.topic_regex});
    if (is_new) topics->second = SubscribedTopics(member, spec, context.topics);
    one.topics = topics->second;
  }
  Result<GroupAssignment> assignment = PreferredAssignor(context.settings).Assign(spec);
  if (!assignment.has_value()) {
    LOG(ERROR) << "assignor failed group=" << context.group
               << " error=" << assignment.error().detail;
    return;
  }
  const bool fits = std::ranges::all_of(*assignment, [&](const auto& entry) {
    return AssignmentBytesMax(entry.second) <= context.settings.record_bytes_max;
  });
  if (!fits) {
    LOG_EVERY_T(ERROR, 10) << "member assignment exceeds max.message.bytes of __consumer_offsets, "
                              "keeping the previous target assignment group="
                           << context.group;
    target_epoch_.assigned_at = context.now.wall_ms;  // not again at each heartbeat
    return;
  }
  for (auto& [id, target] : *assignment) {
    ConsumerGroupMember* member = members_.Find(id);
    if (member == nullptr || member->target == target) continue;
    members_.SetTarget(*member, std::move(target));
    changes_.insert({Key::Kind::kTarget, id});
  }
  target_epoch_ = {.epoch = epoch_.epoch, .assigned_at = context.now.wall_ms};
  changes_.insert({Key::Kind::kTargetEpoch});
}

// The one that most members ask for, else the first that is configured.
const Assignor& ConsumerGroup::PreferredAssignor(const ConsumerGroupSettings& settings) const {
  std::map<std::string_view, std::size_t> votes;
  for (const auto& [id, member] : members_.all()) {
    if (member.about.server_assignor) ++votes[*member.about.server_assignor];
  }
  const Assignor* preferred = settings.assignors.front();
  std::size_t most = 0;
  for (const Assignor* assignor : settings.assignors) {
    const auto vote = votes.find(assignor->name());
    if (vote == votes.end() || vote->second <= most) continue;
    preferred = assignor;
    most = vote->second;
  }
  return *preferred;
}

void ConsumerGroup::ReconcileMember(ConsumerGroupMember& member,
                                    const std::optional<PartitionsByTopic>& owned,
                                    SubscriptionChange change,
                                    const ConsumerGroupContext& context) {
  const bool changed = change != SubscriptionChange::kNone;
  if (!changed && member.IsReconciledTo(target_epoch_.epoch)) return;
  ConsumerMemberAssignment next = Reconcile(
      member.current,
      {.target = member.target,
       .target_epoch = target_epoch_.epoch,
       .owned = owned ? &*owned : nullptr,
       .is_subscribed =
           [&](const Uuid& topic) { return IsSubscribed(member, context.topics.Find(topic)); },
       .subscription_changed = changed,
       .is_taken = [this](const Uuid& topic,
                          std::int32_t partition) { return members_.IsTaken(topic, partition); }});
  if (next == member.current) return;
  members_.SetCurrent(member, std::move(next));
  changes_.insert({Key::Kind::kAssignment, member.id});
  if (member.current.state == ConsumerMemberState::kUnrevokedPartitions) {
    timers_.SetRevocation(member.id, context.now.steady + member.about.rebalance_timeout);
  } else {
    timers_.CancelRevocation(member.id);
  }
}

}  // namespace gneiss::server
