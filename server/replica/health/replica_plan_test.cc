// SPDX-License-Identifier: Apache-2.0
#include "server/replica/health/replica_plan.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "server/metadata/lost_replicas.h"

namespace gneiss::server::replica_plan_test {
namespace {

// Of broker 0, among three replicas with min.insync.replicas=2.
enum class Role { kLeader, kInIsr, kInMinimalIsr, kInElr, kBehind, kLost, kLeaderless };
enum class Policy { kDelete, kCompact };

PartitionImage ImageOf(Role role) {
  const BrokerId self(0), one(1), two(2);
  PartitionImage image;
  image.replicas = {self, one, two};
  image.leader = role == Role::kLeader ? self : one;
  image.isr = {one, two};
  if (role == Role::kLeader || role == Role::kInIsr) image.isr.push_back(self);
  if (role == Role::kInMinimalIsr) image.isr = {self, one};
  if (role == Role::kLost) image.directories = {kLostDirectory, Uuid(), Uuid()};
  if (role == Role::kInElr) {
    image.isr = {one};
    image.eligible_leader_replicas = {self};
  }
  if (role == Role::kLeaderless) {
    image.leader = BrokerId(-1);
    image.isr.clear();
  }
  return image;
}

// How the plan differs from that of an intact replica.
std::string Plan(const engine::ReplicaHealth& health, Role role, Policy policy = Policy::kDelete,
                 int failed_repairs = 0) {
  TopicConfig topic;
  topic.cleanup_compact = policy == Policy::kCompact;
  topic.min_insync_replicas = 2;
  const ReplicaPlan plan =
      PlanForReplica(health, ImageOf(role), BrokerId(0), topic, failed_repairs);
  std::string text;
  const auto add = [&text](bool holds, const std::string& word) {
    if (holds) text += text.empty() ? word : " " + word;
  };
  add(!plan.serves_as_follower, "hidden");
  add(plan.is_listed_as_damaged, "listed");
  add(plan.is_last_resort, "last-resort");
  add(plan.hands_over, "hand-over");
  add(plan.patches, "patch");
  add(plan.replacement == ReplicaPlan::Replacement::kAwaitsIsr, "await-isr");
  add(plan.replacement == ReplicaPlan::Replacement::kAwaitsStore, "await-store");
  add(plan.replacement == ReplicaPlan::Replacement::kDue, "replace");
  add(plan.leaves_isr, "leave");
  add(plan.is_discarded, "discard");
  add(plan.is_outdated, "outdated");
  return text;
}

using enum Role;
using enum Policy;
using enum engine::ReplicaMark;

engine::ReplicaHealth Marked(auto... marks) {
  return {.marks = static_cast<std::uint8_t>((std::to_underlying(marks) | ...))};
}

TEST(ReplicaPlanTest, AnIntactReplicaNeedsNothing) {
  for (const Role role : {kLeader, kInIsr, kInMinimalIsr, kInElr, kBehind, kLost, kLeaderless}) {
    EXPECT_EQ(Plan({}, role), "");
    EXPECT_EQ(Plan({.had_losses = true, .records_lost_at_end = 5}, role, kCompact, 3), "");
  }
}

TEST(ReplicaPlanTest, AnUnreadableOneIsPatchedUnlessItIsCompacted) {
  const engine::ReplicaHealth health{.is_unreadable = true};
  EXPECT_EQ(Plan(health, kLeader), "listed hand-over patch");
  EXPECT_EQ(Plan(health, kInIsr, kDelete, 2), "listed patch");
  EXPECT_EQ(Plan(health, kInIsr, kDelete, 3), "listed patch replace");
  EXPECT_EQ(Plan(health, kLeader, kCompact), "listed hand-over replace");
  EXPECT_EQ(Plan(health, kInMinimalIsr, kCompact, 2), "listed await-isr");
  EXPECT_EQ(Plan(health, kInMinimalIsr, kCompact, 3), "listed patch await-isr");
}

TEST(ReplicaPlanTest, APatchedOneIsReplacedWhenThePartitionCanDoWithoutIt) {
  EXPECT_EQ(Plan(Marked(kPatched), kLeader, kCompact), "replace");
  EXPECT_EQ(Plan(Marked(kPatched), kInIsr, kDelete), "replace");
  EXPECT_EQ(Plan(Marked(kPatched), kBehind, kCompact), "replace");
  EXPECT_EQ(Plan(Marked(kPatched), kLost, kCompact), "await-store");
  for (const Role role : {kInMinimalIsr, kInElr, kLeaderless})
    EXPECT_EQ(Plan(Marked(kPatched), role, kCompact), "await-isr");
}

TEST(ReplicaPlanTest, NothingIsDiscardedBeforeTheControllersHaveItAsLost) {
  for (const Role role : {kLeader, kInIsr, kInElr, kBehind, kLeaderless})
    EXPECT_EQ(Plan(Marked(kNeedsReplacement), role), "leave");
  EXPECT_EQ(Plan(Marked(kNeedsReplacement), kLost), "leave discard");
}

TEST(ReplicaPlanTest, LostRecordsHideAFollowerFromConsumers) {
  EXPECT_EQ(Plan({.has_hole = true}, kBehind), "hidden last-resort");
  const engine::ReplicaHealth outdated{.was_outdated = true};
  EXPECT_EQ(Plan(outdated, kBehind, kCompact), "hidden outdated");
  EXPECT_EQ(Plan(outdated, kLeaderless, kCompact), "hidden outdated");
  EXPECT_EQ(Plan(outdated, kInElr, kCompact), "hidden");
  EXPECT_EQ(Plan(outdated, kInIsr, kCompact), "");
}

TEST(ReplicaPlanTest, AWrongLeaderHandsOverAndNothingIsDeleted) {
  EXPECT_EQ(Plan(Marked(kFoundWrong), kLeader), "listed");
  EXPECT_EQ(Plan(Marked(kFoundWrong, kProvenWrong), kLeader, kCompact, 3),
            "hidden listed hand-over");
  EXPECT_EQ(Plan(Marked(kFoundWrong, kProvenWrong), kLost, kCompact, 3), "hidden listed");
}

TEST(ReplicaPlanTest, ATailThatMayHaveDivergedHidesAFollowerFromConsumers) {
  EXPECT_EQ(Plan({.has_unconfirmed_tail = true}, kBehind), "hidden");
  EXPECT_EQ(Plan({.has_unconfirmed_tail = true}, kInIsr), "");
}

}  // namespace
}  // namespace gneiss::server::replica_plan_test
