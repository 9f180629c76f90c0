// SPDX-License-Identifier: Apache-2.0
#include "server/tools/topics_describe.h"

#include <algorithm>
#include <iostream>
#include <set>

#include "protocol/messages/list_partition_reassignments.h"
#include "server/tools/config_calls.h"
#include "server/tools/reassignment_calls.h"
#include "server/tools/text.h"
#include "server/tools/topic_calls.h"

namespace gneiss::tools {
namespace {

Reassignments VisibleReassignments(Cluster& cluster, const std::vector<Topic>& topics) {
  if (!cluster.Serves(protocol::ListPartitionReassignmentsRequest::kApiKey)) return {};
  std::vector<TopicPartition> partitions;
  for (const Topic& topic : topics) {
    for (const Partition& one : topic.partitions) partitions.push_back({topic.name, one.index});
  }
  try {
    return ListReassignments(cluster, partitions);
  } catch (const Failure& failure) {
    // Who may see topics may not always see this.
    if (failure.code() != protocol::ErrorCode::kClusterAuthorizationFailed) throw;
    return {};
  }
}

const Reassignment* Find(const Reassignments& all, const Topic& topic, const Partition& partition) {
  const auto found = all.find({topic.name, partition.index});
  return found == all.end() ? nullptr : &found->second;
}

// While replicas move, those that come do not count.
std::size_t ReplicationFactor(const Partition& partition, const Reassignment* moving) {
  if (moving == nullptr) return partition.replicas.size();
  const auto changes = [moving](std::int32_t replica) {
    return std::ranges::count(moving->adding_replicas, replica) > 0 ||
           std::ranges::count(moving->removing_replicas, replica) > 0;
  };
  if (std::ranges::none_of(partition.replicas, changes)) return partition.replicas.size();
  return moving->replicas.size() - moving->adding_replicas.size();
}

// What --describe was asked to show.
struct Wanted {
  explicit Wanted(const Options& options)
      : under_replicated(options.Has("under-replicated-partitions")),
        unavailable(options.Has("unavailable-partitions")),
        under_min_isr(options.Has("under-min-isr-partitions")),
        at_min_isr(options.Has("at-min-isr-partitions")),
        overridden(options.Has("topics-with-overrides")) {}

  bool some_partitions() const {
    return under_replicated || unavailable || under_min_isr || at_min_isr;
  }

  bool under_replicated;
  bool unavailable;
  bool under_min_isr;
  bool at_min_isr;
  bool overridden;
};

bool IsWanted(const Wanted& wanted, const Partition& partition, const Reassignment* moving,
              std::size_t min_isr, const std::set<std::int32_t>& live) {
  if (!wanted.some_partitions()) return true;
  const bool led = partition.leader >= 0;
  const std::size_t isr = partition.isr.size();
  return (wanted.under_replicated && ReplicationFactor(partition, moving) > isr) ||
         (wanted.unavailable && (!led || !live.contains(partition.leader))) ||
         (wanted.under_min_isr && (!led || isr < min_isr)) || (wanted.at_min_isr && isr == min_isr);
}

std::string IdsOr(const std::optional<std::vector<std::int32_t>>& ids, std::string_view otherwise) {
  return ids ? Join(*ids, ",") : std::string(otherwise);
}

void PrintPartition(const Topic& topic, const Partition& partition, const Reassignment* moving) {
  std::cout << "\tTopic: " << topic.name << "\tPartition: " << partition.index
            << "\tLeader: " << (partition.leader >= 0 ? std::to_string(partition.leader) : "none")
            << "\tReplicas: " << Join(partition.replicas, ",")
            << "\tIsr: " << Join(partition.isr, ",");
  if (moving != nullptr) {
    std::cout << "\tAdding Replicas: " << Join(moving->adding_replicas, ",")
              << "\tRemoving Replicas: " << Join(moving->removing_replicas, ",");
  }
  std::cout << "\tElr: " << IdsOr(partition.elr, "N/A")
            << "\tLastKnownElr: " << IdsOr(partition.last_known_elr, "N/A") << "\n";
}

void PrintTopic(const Topic& topic, const Reassignments& reassignments,
                const std::vector<ConfigEntry>& overrides) {
  const Partition& first = topic.partitions.front();
  std::cout << "Topic: " << topic.name;
  if (!topic.id.IsZero()) std::cout << "\tTopicId: " << topic.id;
  std::cout << "\tPartitionCount: " << topic.partitions.size() << "\tReplicationFactor: "
            << ReplicationFactor(first, Find(reassignments, topic, first)) << "\tConfigs: "
            << Join(overrides, ",",
                    [](const ConfigEntry& entry) {
                      return entry.name + "=" + entry.value.value_or("null");
                    })
            << "\n";
}

void Describe(Cluster& cluster, const Topic& topic, const Wanted& wanted,
              const Reassignments& reassignments, const std::set<std::int32_t>& live) {
  std::vector<ConfigEntry> config =
      DescribeConfig(cluster, ConfigKind::kTopic, topic.name, Synonyms::kWithout);
  const auto min_isr_entry = std::ranges::find(config, "min.insync.replicas", &ConfigEntry::name);
  const std::optional<std::int32_t> min_isr =
      min_isr_entry == config.end() ? std::nullopt : ParseInt(min_isr_entry->value.value_or(""));
  std::erase_if(config, [](const ConfigEntry& entry) {
    return entry.config_source == static_cast<std::int8_t>(ConfigSource::kDefault);
  });
  if (!wanted.some_partitions() && !(wanted.overridden && config.empty())) {
    PrintTopic(topic, reassignments, config);
  }
  if (wanted.overridden) return;
  for (const Partition& partition : topic.partitions) {
    const Reassignment* moving = Find(reassignments, topic, partition);
    if (IsWanted(wanted, partition, moving, static_cast<std::size_t>(min_isr.value_or(1)), live)) {
      PrintPartition(topic, partition, moving);
    }
  }
}

// Only the topic's id counts where both are given.
std::optional<Uuid> AskedId(const Options& options) {
  const std::optional<std::string> text = options.Find("topic-id");
  if (!text) return std::nullopt;
  const Result<Uuid> id = Uuid::Parse(*text);
  if (!id) {
    throw IllegalArgument("Input string `" + *text + "` decoded as an invalid UUID");
  }
  return id->IsZero() ? std::nullopt : std::optional<Uuid>(*id);
}

std::vector<std::string> TopicsById(Cluster& cluster, const Uuid& id, const Options& options) {
  for (const Topic& topic : ListTopics(cluster)) {
    if (topic.id == id && !(topic.internal && options.Has("exclude-internal"))) return {topic.name};
  }
  if (options.Has("if-exists")) return {};
  throw IllegalArgument("TopicId '" + id.ToString() + "' does not exist as expected");
}

}  // namespace

void DescribeChosenTopics(Cluster& cluster, const Options& options) {
  const std::optional<Uuid> id = AskedId(options);
  const std::vector<std::string> names =
      id ? TopicsById(cluster, *id, options) : ChosenTopics(cluster, options);
  if (names.empty()) return;
  const std::vector<Topic> topics = DescribeTopics(
      cluster, names, options.FindInt("partition-size-limit-per-response").value_or(2000));
  const Reassignments reassignments = VisibleReassignments(cluster, topics);
  const std::set<std::int32_t> live = cluster.NodeIds();
  const Wanted wanted(options);
  for (const Topic& topic : topics) Describe(cluster, topic, wanted, reassignments, live);
}

}  // namespace gneiss::tools
