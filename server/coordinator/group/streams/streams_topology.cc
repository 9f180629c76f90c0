// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/streams_topology.h"

#include <algorithm>
#include <queue>
#include <utility>

namespace gneiss::server {
namespace {

using Subtopology = StreamsTopology::Subtopology;
using TopicPartitionCounts = std::map<std::string, std::int32_t>;

constexpr std::size_t kStatusListBytesMax = 4096;

std::set<std::string> InputTopics(const Subtopology& subtopology) {
  std::set<std::string> names(subtopology.source_topics.begin(), subtopology.source_topics.end());
  for (const auto& topic : subtopology.repartition_source_topics) names.insert(topic.name);
  return names;
}

bool AreIndexesBelow(const std::vector<std::int16_t>& indexes, std::size_t size) {
  return std::ranges::all_of(
      indexes, [size](std::int16_t index) { return index >= 0 && std::cmp_less(index, size); });
}

std::optional<std::string> WhyInvalidSubtopology(const Subtopology& subtopology) {
  const std::string& id = subtopology.subtopology_id;
  if (id.size() > kSubtopologyIdBytesMax) {
    return "A subtopology id is longer than " + std::to_string(kSubtopologyIdBytesMax) + " bytes.";
  }
  if (InputTopics(subtopology).empty()) return "Subtopology " + id + " has no source topic.";
  for (const auto& topic : subtopology.state_changelog_topics) {
    if (topic.partitions != 0) return "Changelog topic " + topic.name + " has a partition count.";
  }
  for (const auto& topic : subtopology.repartition_source_topics) {
    if (topic.partitions < 0) return "Topic " + topic.name + " has a negative partition count.";
  }
  for (const auto& group : subtopology.copartition_groups) {
    if (!AreIndexesBelow(group.source_topics, subtopology.source_topics.size()) ||
        !AreIndexesBelow(group.repartition_source_topics,
                         subtopology.repartition_source_topics.size())) {
      return "A copartition group of subtopology " + id + " has an index out of range.";
    }
  }
  return std::nullopt;
}

// Given the source topics, adds the repartition topics. One without a fixed count gets the largest
// count that reaches it. Topics are visited largest first, so each subtopology is visited once.
void AddRepartitionCounts(const StreamsTopology& topology, TopicPartitionCounts& counts) {
  std::map<std::string, const Subtopology*> unvisited;
  for (const Subtopology& subtopology : topology.subtopologies) {
    unvisited[subtopology.subtopology_id] = &subtopology;
    for (const auto& topic : subtopology.repartition_source_topics) {
      if (topic.partitions > 0) counts[topic.name] = topic.partitions;
    }
  }
  TopicReaders readers = ReadersByTopic(topology);
  std::priority_queue<std::pair<std::int32_t, std::string>> queue;
  for (const auto& [name, count] : counts) queue.emplace(count, name);
  while (!queue.empty()) {
    const auto [count, name] = queue.top();
    queue.pop();
    for (const std::string& id : readers[name]) {
      const auto reader = unvisited.extract(id);
      if (reader.empty()) continue;
      for (const std::string& sink : reader.mapped()->repartition_sink_topics) {
        if (counts.emplace(sink, count).second) queue.emplace(count, sink);
      }
    }
  }
}

StreamsStatus IncorrectlyPartitioned(std::string detail) {
  return MakeStreamsStatus(StreamsStatusCode::kIncorrectlyPartitionedTopics, std::move(detail));
}

std::optional<StreamsStatus> AddSourceCounts(const StreamsTopology& topology,
                                             const GroupTopics& topics,
                                             TopicPartitionCounts& counts) {
  std::set<std::string> missing;
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (const std::string& name : subtopology.source_topics) {
      if (const std::optional<GroupTopic> topic = topics.Find(name)) {
        counts[name] = topic->partition_count;
      } else {
        missing.insert(name);
      }
    }
  }
  if (missing.empty()) return std::nullopt;
  return MakeStreamsStatus(StreamsStatusCode::kMissingSourceTopics,
                           "Source topics " + ListForStatus(missing) + " are missing.");
}

std::optional<StreamsStatus> Copartition(const Subtopology& subtopology,
                                         const StreamsTopology::CopartitionGroup& group,
                                         TopicPartitionCounts& counts) {
  std::set<std::string> fixed;
  std::set<std::string> flexible;
  for (const std::int16_t index : group.source_topics) {
    fixed.insert(subtopology.source_topics[static_cast<std::size_t>(index)]);
  }
  std::set<std::string> fixed_repartition;
  for (const std::int16_t index : group.repartition_source_topics) {
    const auto& topic = subtopology.repartition_source_topics[static_cast<std::size_t>(index)];
    (topic.partitions > 0 ? fixed_repartition : flexible).insert(topic.name);
  }
  if (fixed.empty()) fixed = fixed_repartition;
  std::int32_t count = 0;
  for (const std::string& name : fixed.empty() ? flexible : fixed) {
    count = std::max(count, counts[name]);
  }
  if (std::ranges::any_of(fixed, [&](const std::string& name) { return counts[name] != count; })) {
    std::set<std::string> found;
    for (const std::string& name : fixed) found.insert(name + "=" + std::to_string(counts[name]));
    return IncorrectlyPartitioned("Following topics do not have the same number of partitions: [{" +
                                  ListForStatus(found) + "}]");
  }
  for (const std::string& name : fixed_repartition) {
    if (counts[name] == count) continue;
    // Applications get this text from the classic protocol's assignor, too.
    return IncorrectlyPartitioned("Number of partitions [" + std::to_string(counts[name]) +
                                  "] of repartition topic [" + name +
                                  "] doesn't match number of partitions [" + std::to_string(count) +
                                  "] of the source topic.");
  }
  for (const std::string& name : flexible) counts[name] = count;
  return std::nullopt;
}

// Also adds the counts of the changelog topics.
std::optional<StreamsStatus> CountTasks(const StreamsTopology& topology, ConfiguredTopology& out) {
  std::size_t input_partitions = 0;
  for (const Subtopology& subtopology : topology.subtopologies) {
    SubtopologyTasks& tasks = out.tasks[subtopology.subtopology_id];
    tasks.is_stateful = !subtopology.state_changelog_topics.empty();
    tasks.input_topics = InputTopics(subtopology);
    for (const std::string& name : tasks.input_topics) {
      tasks.count = std::max(tasks.count, out.partitions[name]);
      input_partitions += static_cast<std::size_t>(out.partitions[name]);
    }
    for (const auto& topic : subtopology.state_changelog_topics) {
      std::int32_t& count = out.partitions[topic.name];
      count = std::max(count, tasks.count);
    }
  }
  if (input_partitions <= kStreamsTasksMax) return std::nullopt;
  return IncorrectlyPartitioned("The topology reads " + std::to_string(input_partitions) +
                                " partitions; the limit is " + std::to_string(kStreamsTasksMax));
}

std::optional<StreamsStatus> DeriveCounts(const StreamsTopology& topology,
                                          const GroupTopics& topics, ConfiguredTopology& out) {
  if (auto problem = AddSourceCounts(topology, topics, out.partitions)) return problem;
  AddRepartitionCounts(topology, out.partitions);
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (const auto& group : subtopology.copartition_groups) {
      if (auto problem = Copartition(subtopology, group, out.partitions)) return problem;
    }
  }
  return CountTasks(topology, out);
}

std::optional<StreamsStatus> CheckInternalTopics(const StreamsTopology& topology,
                                                 const GroupTopics& topics,
                                                 ConfiguredTopology& out) {
  std::map<std::string, const StreamsTopology::TopicInfo*> internal;
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (const auto& topic : subtopology.repartition_source_topics) internal[topic.name] = &topic;
    for (const auto& topic : subtopology.state_changelog_topics) internal[topic.name] = &topic;
  }
  std::set<std::string> missing;
  for (const auto& [name, info] : internal) {
    const std::optional<GroupTopic> found = topics.Find(name);
    if (!found) {
      missing.insert(name);
    } else if (found->partition_count != out.partitions[name]) {
      return IncorrectlyPartitioned("Existing topic " + name +
                                    " has different number of partitions: expected " +
                                    std::to_string(out.partitions[name]) + ", found " +
                                    std::to_string(found->partition_count));
    }
  }
  if (missing.empty()) return std::nullopt;
  for (const std::string& name : missing) {
    out.missing_topics.emplace_back(*internal[name]).partitions = out.partitions[name];
  }
  return MakeStreamsStatus(StreamsStatusCode::kMissingInternalTopics,
                           "Internal topics are missing: " + ListForStatus(missing));
}

}  // namespace

StreamsStatus MakeStreamsStatus(StreamsStatusCode code, std::string detail) {
  return {.status_code = std::to_underlying(code), .status_detail = std::move(detail)};
}

std::string ListForStatus(const std::set<std::string>& names) {
  std::string list;
  for (const std::string& name : names) {
    if (!list.empty()) list += ", ";
    if (list.size() + name.size() > kStatusListBytesMax) return list + "...";
    list += name;
  }
  return list;
}

bool IsTaskOf(const TopologyTasks& topology, const TaskId& task) {
  const auto tasks = topology.find(task.subtopology);
  return tasks != topology.end() && task.partition >= 0 && task.partition < tasks->second.count;
}

StreamsTopology ToStreamsTopology(const protocol::StreamsGroupHeartbeatRequest::Topology& sent) {
  using Info = StreamsTopology::TopicInfo;
  StreamsTopology topology;
  topology.epoch = sent.epoch;
  for (const auto& from : sent.subtopologies) {
    Subtopology& to = topology.subtopologies.emplace_back();
    to.subtopology_id = from.subtopology_id;
    to.source_topics = from.source_topics;
    to.source_topic_regex = from.source_topic_regex;
    to.state_changelog_topics = ConvertTopicInfos<Info>(from.state_changelog_topics);
    to.repartition_sink_topics = from.repartition_sink_topics;
    to.repartition_source_topics = ConvertTopicInfos<Info>(from.repartition_source_topics);
    for (const auto& group : from.copartition_groups) {
      to.copartition_groups.push_back(
          {group.source_topics, group.source_topic_regex, group.repartition_source_topics});
    }
  }
  return topology;
}

bool IsSameTopology(StreamsTopology left, StreamsTopology right) {
  std::ranges::sort(left.subtopologies, {}, &Subtopology::subtopology_id);
  std::ranges::sort(right.subtopologies, {}, &Subtopology::subtopology_id);
  return left == right;
}

std::set<std::string> TopologyTopics(const StreamsTopology& topology) {
  std::set<std::string> names;
  for (const Subtopology& subtopology : topology.subtopologies) {
    names.merge(InputTopics(subtopology));
    for (const std::string& name : subtopology.repartition_sink_topics) names.insert(name);
    for (const auto& topic : subtopology.state_changelog_topics) names.insert(topic.name);
  }
  return names;
}

TopicReaders ReadersByTopic(const StreamsTopology& topology) {
  TopicReaders readers;
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (const std::string& name : InputTopics(subtopology)) {
      readers[name].push_back(subtopology.subtopology_id);
    }
  }
  return readers;
}

std::optional<std::string> WhyInvalidTopology(const StreamsTopology& topology) {
  std::set<std::string> ids;
  TopicPartitionCounts counts;
  std::size_t inputs = 0;
  for (const Subtopology& subtopology : topology.subtopologies) {
    inputs += subtopology.source_topics.size() + subtopology.repartition_source_topics.size();
    if (inputs > kStreamsTasksMax) {
      return "The topology reads more than " + std::to_string(kStreamsTasksMax) + " topics.";
    }
    if (auto why = WhyInvalidSubtopology(subtopology)) return why;
    if (!ids.insert(subtopology.subtopology_id).second) {
      return "Subtopology id " + subtopology.subtopology_id + " is used twice.";
    }
    for (const std::string& name : subtopology.source_topics) counts[name] = 1;
  }
  AddRepartitionCounts(topology, counts);
  for (const auto& [name, readers] : ReadersByTopic(topology)) {
    if (!counts.contains(name)) return "No source topic leads to repartition topic " + name + ".";
  }
  return std::nullopt;
}

ConfiguredTopology ConfigureTopology(const StreamsTopology& topology, const GroupTopics& topics) {
  ConfiguredTopology configured;
  configured.problem = DeriveCounts(topology, topics, configured);
  if (!configured.problem) configured.problem = CheckInternalTopics(topology, topics, configured);
  if (!configured.problem) return configured;
  configured.tasks.clear();
  if (configured.missing_topics.empty()) configured.partitions.clear();
  return configured;
}

}  // namespace gneiss::server
