// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/share/share_assignor.h"

#include <numeric>
#include <set>

#include <gtest/gtest.h>

#include "server/coordinator/group/testing/consumer_group_harness.h"

namespace gneiss::server {
namespace {

void ReassignAndCheck(std::vector<MemberSpec>& members, std::size_t partitions) {
  PartitionsByTopic all;
  all[TopicId(1)].resize(partitions);
  std::iota(all[TopicId(1)].begin(), all[TopicId(1)].end(), 0);
  const GroupAssignment assignment = AssignSharePartitions(members, all);
  std::vector<std::size_t> holders(partitions);
  std::set<std::size_t> loads;
  for (MemberSpec& member : members) {
    member.partitions = assignment.at(member.member_id);
    ASSERT_FALSE(member.partitions.empty());
    const std::vector<std::int32_t>& own = member.partitions.at(TopicId(1));
    loads.insert(own.size());
    for (const std::int32_t partition : own) ++holders.at(static_cast<std::size_t>(partition));
  }
  EXPECT_EQ(holders, std::vector(partitions, (members.size() + partitions - 1) / partitions));
  if (members.size() > partitions) return;
  EXPECT_LE(*loads.rbegin() - *loads.begin(), 1U);
  EXPECT_EQ(AssignSharePartitions(members, all), assignment);
}

TEST(ShareAssignorTest, NoMemberIsIdleWhileAGroupGrowsAndShrinks) {
  for (std::size_t partitions = 1; partitions <= 12; ++partitions) {
    std::vector<MemberSpec> members;
    for (int i = 0; i < 30; ++i) {
      members.push_back({std::to_string(i), {}, {TopicId(1)}, {}});
      ReassignAndCheck(members, partitions);
    }
    for (; !members.empty(); members.erase(members.begin())) ReassignAndCheck(members, partitions);
  }
}

TEST(ShareAssignorTest, MembersKeepPartitionsOfSubscribedTopicsOnly) {
  const PartitionsByTopic all = {{TopicId(1), {0, 1}}, {TopicId(2), {0}}};
  const PartitionsByTopic previous = {{TopicId(1), {1}}, {TopicId(2), {0}}};
  const std::vector<MemberSpec> members = {{"a", {}, {TopicId(1)}, previous},
                                           {"b", {}, {TopicId(1), TopicId(2)}, {}}};
  const GroupAssignment assignment = AssignSharePartitions(members, all);
  EXPECT_EQ(assignment.at("a"), (PartitionsByTopic{{TopicId(1), {1}}}));
  EXPECT_EQ(assignment.at("b"), (PartitionsByTopic{{TopicId(1), {0}}, {TopicId(2), {0}}}));
}

}  // namespace

}  // namespace gneiss::server
