// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/assignors.h"

#include <algorithm>
#include <tuple>

#include "protocol/base/big_endian.h"
#include "server/coordinator/group/assignor/uniform_assignor.h"
#include "server/tools/failure.h"

namespace gneiss::tools::consumer {
namespace {

using Members = std::vector<MemberSubscription>;
using Owners = std::map<TopicPartition, const MemberSubscription*>;

void AssignRanges(const Members& members, const PartitionCounts& counts, MemberAssignments& out) {
  for (const auto& [topic, count] : counts) {
    auto left = std::ranges::count_if(
        members, [&](const auto& member) { return member.topics.contains(topic); });
    std::int32_t next = 0;
    for (const MemberSubscription& member : members) {
      if (!member.topics.contains(topic)) continue;
      for (auto share = (count - next + left - 1) / left; share > 0; --share) {
        out[member.member_id].insert({topic, PartitionId(next++)});
      }
      --left;
    }
  }
}

void AssignRoundRobin(const Members& members, const PartitionCounts& counts,
                      MemberAssignments& out) {
  std::size_t turn = 0;
  for (const auto& [topic, count] : counts) {
    for (std::int32_t index = 0; index < count; ++turn) {
      const MemberSubscription& member = members[turn % members.size()];
      if (member.topics.contains(topic))
        out[member.member_id].insert({topic, PartitionId(index++)});
    }
  }
}

// Of several claims to a partition, that of the latest generation counts.
Owners OwnersOf(const Members& members) {
  Owners owners;
  for (const MemberSubscription& member : members) {
    for (const TopicPartition& partition : member.owned) {
      const MemberSubscription*& owner = owners[partition];
      if (owner == nullptr || owner->generation < member.generation) owner = &member;
    }
  }
  return owners;
}

// The broker's uniform assignor is balanced and sticky. It gets serial numbers as topic ids.
void AssignSticky(const Members& members, const PartitionCounts& counts, MemberAssignments& out) {
  server::GroupSpec group;
  std::map<std::string, Uuid> ids;
  std::map<Uuid, std::string> names;
  for (const auto& [topic, count] : counts) {
    if (count == 0) continue;
    Uuid& id = ids[topic];
    StoreBigEndian(id.bytes.data(), std::uint64_t{ids.size()});
    names[id] = topic;
    group.partition_counts[id] = count;
  }
  const Owners owners = OwnersOf(members);
  for (const MemberSubscription& member : members) {
    std::vector<Uuid> topics;
    for (const std::string& topic : member.topics) {
      if (ids.contains(topic)) topics.push_back(ids.at(topic));
    }
    server::PartitionsByTopic owned;
    for (const TopicPartition& partition : member.owned) {
      if (owners.at(partition) != &member || !ids.contains(partition.topic) ||
          partition.partition.value() < 0)
        continue;
      owned[ids.at(partition.topic)].push_back(partition.partition.value());
    }
    group.members.push_back(
        {member.member_id, member.instance_id, std::move(topics), std::move(owned)});
  }
  for (const auto& [member_id, topics] : ValueOrThrow(server::UniformAssignor().Assign(group))) {
    for (const auto& [id, indexes] : topics) {
      for (const std::int32_t index : indexes)
        out[member_id].insert({names.at(id), PartitionId(index)});
    }
  }
}

// A partition that moves has no owner for one generation, in which the old one revokes it.
void WithholdMovingPartitions(const Members& members, MemberAssignments& out) {
  const Owners owners = OwnersOf(members);
  for (auto& [member_id, partitions] : out) {
    std::erase_if(partitions, [&](const TopicPartition& partition) {
      const auto owner = owners.find(partition);
      return owner != owners.end() && owner->second->member_id != member_id;
    });
  }
}

}  // namespace

std::optional<std::string_view> AssignorOfClass(std::string_view java_class) {
  constexpr std::string_view kPackage = "org.apache.kafka.clients.consumer.";
  if (!java_class.starts_with(kPackage)) return std::nullopt;
  java_class.remove_prefix(kPackage.size());
  if (java_class == "RangeAssignor") return kRangeAssignor;
  if (java_class == "RoundRobinAssignor") return kRoundRobinAssignor;
  if (java_class == "StickyAssignor") return kStickyAssignor;
  if (java_class == "CooperativeStickyAssignor") return kCooperativeStickyAssignor;
  return std::nullopt;
}

MemberAssignments AssignPartitions(std::string_view assignor, Members members,
                                   const PartitionCounts& counts) {
  // Static members come first, so that their partitions do not depend on their member ids.
  std::ranges::sort(members, {}, [](const MemberSubscription& member) {
    return std::tuple(!member.instance_id, member.instance_id.value_or(member.member_id));
  });
  MemberAssignments out;
  for (const MemberSubscription& member : members) out.try_emplace(member.member_id);
  if (assignor == kRangeAssignor) {
    AssignRanges(members, counts, out);
  } else if (assignor == kRoundRobinAssignor) {
    AssignRoundRobin(members, counts, out);
  } else {
    AssignSticky(members, counts, out);
    if (assignor == kCooperativeStickyAssignor) WithholdMovingPartitions(members, out);
  }
  return out;
}

}  // namespace gneiss::tools::consumer
