// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-groups --describe

#include <algorithm>
#include <functional>
#include <iostream>
#include <set>

#include "server/tools/consumer_groups.h"
#include "server/tools/group_calls.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kNone = "-";

template <class T>
std::string TextOr(const std::optional<T>& value) {
  return value ? std::to_string(*value) : std::string(kNone);
}

std::string TextOr(const std::string& text) { return text.empty() ? std::string(kNone) : text; }

// Says what there is to say of a group's state. False: there is nothing more to show.
bool PrintState(const GroupDescription& group, std::size_t rows) {
  if (group.state == "Dead") {
    PrintGroupError("Consumer group '" + group.id + "' does not exist.");
    return false;
  }
  std::cout.flush();
  if (group.state == "Empty") {
    std::cerr << "\nConsumer group '" << ForTerminal(group.id) << "' has no active members.\n";
  } else if (group.state != "Stable") {
    std::cerr << "\nWarning: Consumer group '" << ForTerminal(group.id) << "' is rebalancing.\n";
  }
  return rows > 0;
}

// A partition of a group: where the group is in it, and who reads it.
struct OffsetRow {
  TopicPartition partition;
  std::optional<Committed> committed;
  std::optional<std::int64_t> end;
  const GroupMember* member = nullptr;

  std::string Lag() const {
    return committed && end ? std::to_string(*end - committed->offset) : std::string(kNone);
  }
};

// The ends of logs; partitions without a leader are left out.
std::map<TopicPartition, std::int64_t> LogEnds(Cluster& cluster,
                                               const std::vector<TopicPartition>& partitions) {
  if (partitions.empty()) return {};
  std::set<std::string> names;
  for (const TopicPartition& partition : partitions) names.insert(partition.topic);
  std::set<TopicPartition> led;
  for (const Topic& topic : DescribeTopics(cluster, {names.begin(), names.end()})) {
    for (const Partition& partition : topic.partitions) {
      if (partition.leader >= 0) led.insert({topic.name, partition.index});
    }
  }
  std::vector<TopicPartition> asked;
  for (const TopicPartition& partition : partitions) {
    if (led.contains(partition)) asked.push_back(partition);
  }
  return AllOf(ListOffsets(cluster, asked, kLatest));
}

std::vector<OffsetRow> OffsetRows(Cluster& cluster, const GroupDescription& group) {
  const std::map<TopicPartition, Committed> committed = CommittedOffsets(cluster, group.id);
  std::vector<OffsetRow> rows;
  std::set<TopicPartition> assigned;
  const auto add = [&](const TopicPartition& partition, const GroupMember* member) {
    OffsetRow& row = rows.emplace_back();
    row.partition = partition;
    row.member = member;
    if (const auto found = committed.find(partition); found != committed.end()) {
      row.committed = found->second;
    }
  };
  // Those with most partitions come first.
  std::multimap<std::size_t, const GroupMember*, std::greater<>> members;
  for (const GroupMember& member : group.members) {
    members.emplace(member.assignment.size(), &member);
  }
  for (const auto& [count, member] : members) {
    const std::set<TopicPartition> sorted(member->assignment.begin(), member->assignment.end());
    for (const TopicPartition& partition : sorted) add(partition, member);
    assigned.insert(sorted.begin(), sorted.end());
  }
  for (const auto& [partition, offset] : committed) {
    if (!assigned.contains(partition)) add(partition, nullptr);
  }
  std::vector<TopicPartition> partitions;
  for (const OffsetRow& row : rows) partitions.push_back(row.partition);
  const std::map<TopicPartition, std::int64_t> ends = LogEnds(cluster, partitions);
  for (OffsetRow& row : rows) {
    if (const auto end = ends.find(row.partition); end != ends.end()) row.end = end->second;
  }
  return rows;
}

void DescribeOffsets(Cluster& cluster, const GroupDescription& group, bool verbose) {
  const std::vector<OffsetRow> rows = OffsetRows(cluster, group);
  if (!PrintState(group, rows.size())) return;
  const std::size_t group_width = std::max<std::size_t>(15, group.id.size());
  std::size_t topic_width = 15;
  std::size_t member_width = 15;
  std::size_t host_width = 15;
  for (const OffsetRow& row : rows) {
    topic_width = std::max(topic_width, row.partition.topic.size());
    if (row.member == nullptr) continue;
    member_width = std::max(member_width, row.member->id.size());
    host_width = std::max(host_width, row.member->host.size());
  }
  const auto print = [&](std::string_view id, std::string_view topic, std::string_view partition,
                         std::string_view epoch, std::string_view offset, std::string_view end,
                         std::string_view lag, std::string_view member, std::string_view host,
                         std::string_view client) {
    std::cout << "\n"
              << Padded(id, group_width) << " " << Padded(topic, topic_width) << " "
              << Padded(partition, 10) << " " << (verbose ? Padded(epoch, 15) + " " : "")
              << Padded(offset, 15) << " " << Padded(end, 15) << " " << Padded(lag, 15) << " "
              << Padded(member, member_width) << " " << Padded(host, host_width) << " "
              << ForTerminal(client);
  };
  print("GROUP", "TOPIC", "PARTITION", "LEADER-EPOCH", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG",
        "CONSUMER-ID", "HOST", "CLIENT-ID");
  for (const OffsetRow& row : rows) {
    const bool has_epoch = row.committed && row.committed->leader_epoch >= 0;
    print(group.id, row.partition.topic, std::to_string(row.partition.partition),
          has_epoch ? std::to_string(row.committed->leader_epoch) : kNone,
          row.committed ? std::to_string(row.committed->offset) : kNone, TextOr(row.end), row.Lag(),
          row.member == nullptr ? kNone : row.member->id,
          row.member == nullptr ? kNone : row.member->host,
          row.member == nullptr ? kNone : row.member->client_id);
  }
  std::cout << "\n";
}

// "topic:0,1;other:0"
std::string AssignmentText(const std::vector<TopicPartition>& partitions) {
  std::map<std::string, std::set<std::int32_t>> topics;
  for (const TopicPartition& partition : partitions) {
    topics[partition.topic].insert(partition.partition);
  }
  return TextOr(Join(
      topics, ";", [](const auto& topic) { return topic.first + ":" + Join(topic.second, ","); }));
}

struct MemberWidths {
  std::size_t member = 15;
  std::size_t instance = 17;
  std::size_t host = 15;
  std::size_t client = 15;
  std::size_t assignment = 20;
  std::size_t target = 20;

  explicit MemberWidths(const std::vector<GroupMember>& members) {
    const auto grow = [](std::size_t& width, const std::string& text) {
      width = std::max(width, text.size());
    };
    for (const GroupMember& known : members) {
      grow(member, known.id);
      grow(instance, known.instance_id);
      grow(host, known.host);
      grow(client, known.client_id);
      grow(assignment, AssignmentText(known.assignment));
      grow(target, AssignmentText(known.target));
    }
  }
};

void DescribeMembers(const GroupDescription& group, bool verbose) {
  PrintState(group, group.members.size());  // the head of the table is there in any case
  const std::size_t group_width = std::max<std::size_t>(15, group.id.size());
  const MemberWidths widths(group.members);
  const auto any = [&](auto condition) { return std::ranges::any_of(group.members, condition); };
  const bool with_instances = any([](const auto& member) { return !member.instance_id.empty(); });
  const bool mixed = any([](const auto& member) { return member.upgraded == false; }) &&
                     any([](const auto& member) { return member.upgraded == true; });
  const auto print = [&](std::string_view id, std::string_view member, std::string_view instance,
                         std::string_view host, std::string_view client, std::string_view count) {
    std::cout << Padded(id, group_width) << " " << Padded(member, widths.member) << " "
              << (with_instances ? Padded(instance, widths.instance) + " " : "")
              << Padded(host, widths.host) << " " << Padded(client, widths.client) << " "
              << Padded(count, 15) << " ";
  };
  const auto print_more = [&](std::string_view epoch, std::string_view assignment,
                              std::string_view target_epoch, std::string_view target,
                              std::string_view upgraded) {
    if (verbose) {
      std::cout << Padded(epoch, 15) << " " << Padded(assignment, widths.assignment) << " "
                << Padded(target_epoch, 15) << " " << Padded(target, widths.target);
      if (mixed) std::cout << " " << upgraded;
    }
    std::cout << "\n";
  };
  std::cout << "\n";
  print("GROUP", "CONSUMER-ID", "GROUP-INSTANCE-ID", "HOST", "CLIENT-ID", "#PARTITIONS");
  print_more("CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH", "TARGET-ASSIGNMENT",
             "UPGRADED");
  for (const GroupMember& member : group.members) {
    print(group.id, member.id, member.instance_id, member.host, member.client_id,
          std::to_string(member.assignment.size()));
    print_more(TextOr(member.epoch), AssignmentText(member.assignment), TextOr(group.target_epoch),
               AssignmentText(member.target),
               !member.upgraded   ? kNone
               : *member.upgraded ? "true"
                                  : "false");
  }
}

void DescribeState(const GroupDescription& group, bool verbose) {
  if (!PrintState(group, 1)) return;
  const std::string coordinator = group.coordinator.host + ":" +
                                  std::to_string(group.coordinator.port) + "  (" +
                                  std::to_string(group.coordinator.id) + ")";
  const std::size_t group_width = std::max<std::size_t>(15, group.id.size());
  const std::size_t coordinator_width = std::max<std::size_t>(25, coordinator.size());
  const auto print = [&](std::string_view id, std::string_view node, std::string_view assignor,
                         std::string_view state, std::string_view epoch, std::string_view target,
                         std::string_view count) {
    std::cout << "\n"
              << Padded(id, group_width) << " " << Padded(node, coordinator_width) << " "
              << Padded(assignor, 20) << " " << Padded(state, 20) << " "
              << (verbose ? Padded(epoch, 15) + " " + Padded(target, 25) + " " : "") << count;
  };
  print("GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "GROUP-EPOCH",
        "TARGET-ASSIGNMENT-EPOCH", "#MEMBERS");
  print(group.id, coordinator, TextOr(group.assignor), group.state, TextOr(group.epoch),
        TextOr(group.target_epoch), std::to_string(group.members.size()));
  std::cout << "\n";
}

}  // namespace

void DescribeGroups(Cluster& cluster, const Options& options) {
  std::map<std::string, GroupDescription> groups;
  for (const std::string& id : ChosenGroups(cluster, options)) {
    groups[id] = DescribeGroup(cluster, id);
  }
  const bool verbose = options.Has("verbose");
  for (const auto& [id, group] : groups) {
    if (options.Has("members")) {
      DescribeMembers(group, verbose);
    } else if (options.Has("state")) {
      DescribeState(group, verbose);
    } else {
      DescribeOffsets(cluster, group, verbose);
    }
  }
}

}  // namespace gneiss::tools
