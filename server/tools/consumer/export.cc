// SPDX-License-Identifier: Apache-2.0
// gneiss export: writes topics, records and committed offsets of a cluster as a seed file.

#include <algorithm>
#include <iostream>
#include <set>

#include "protocol/base/backoff.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/copied_configs.h"
#include "server/seed/format/writer.h"
#include "server/tools/cluster_commands.h"
#include "server/tools/config_calls.h"
#include "server/tools/consumer/completed_fetch.h"
#include "server/tools/consumer/export_decoding.h"
#include "server/tools/group_calls.h"
#include "server/tools/record_calls.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kExportOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"format", Takes::kValue, "yaml|jsonl", "YAML (the default) or JSON Lines."},
    {"group", Takes::kValue, "group", "Only the offsets of this group; may be repeated."},
    {"no-timestamps", Takes::kNothing, "", "Omit timestamps, so records get the time of seeding."},
    {"schemas", Takes::kNothing, "", "Include the Schema Registry, and decode records to JSON."},
    {"schemas-topic", Takes::kValue, "topic", "The registry's topic, if it is not _schemas."},
    {"topic", Takes::kValue, "topic", "Only this topic; may be repeated."},
};

constexpr std::size_t kDefaultOffsetMetadataBytes = 4096;

// Broker-wide values of these become the topic's own: they decide which records it takes and keeps.
bool IsExportedConfig(const ConfigEntry& config) {
  constexpr std::string_view kInherited[] = {"cleanup.policy",
                                             "delete.retention.ms",
                                             "max.compaction.lag.ms",
                                             "max.message.bytes",
                                             "message.timestamp.after.max.ms",
                                             "message.timestamp.before.max.ms",
                                             "message.timestamp.type",
                                             "min.compaction.lag.ms",
                                             "retention.bytes",
                                             "retention.ms"};
  if (!config.value || server::ScopeOfTopicConfig(config.name) > server::ConfigScope::kBackup)
    return false;
  if (ConfigSource{config.config_source} == ConfigSource::kTopic) return true;
  return server::IsAmong(kInherited, config.name) && server::DiffersFromDefault(config);
}

class SeedExport {
 public:
  SeedExport(const Options& options, seed::SeedWriter& writer)
      : options_(options),
        cluster_(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config"))),
        writer_(writer) {
    if (options.Has("schemas") || options.Has("schemas-topic"))
      schemas_topic_ = options.Get("schemas-topic", "_schemas");
  }

  // False if the seed lacks something.
  bool Run() {
    const std::vector<Topic> topics = ChosenTopics();
    ReadCommittedOffsets();  // before the log end offsets, so that none lies beyond them
    for (const Topic& topic : topics) WriteTopic(topic);
    std::ranges::stable_sort(translated_, {}, &seed::CommittedOffset::group);
    for (const seed::CommittedOffset& offset : translated_) writer_.Write(offset);
    if (writer_.exceeds_limits())
      NoteLoss("the output is too large for --seed; export fewer topics, or take a snapshot");
    return is_complete_;
  }

 private:
  using CommitsByOffset = std::multimap<std::int64_t, seed::CommittedOffset>;

  std::set<std::string> Named(std::string_view option) const {
    const std::vector<std::string> names = options_.All(option);
    return {names.begin(), names.end()};
  }

  std::vector<Topic> ChosenTopics() {
    std::set<std::string> missing = Named("topic");
    if (schemas_topic_) missing.insert(*schemas_topic_);
    std::vector<Topic> topics = ListTopics(cluster_);
    std::erase_if(topics, [&](const Topic& topic) {
      return topic.internal || (missing.erase(topic.name) == 0 && options_.Has("topic"));
    });
    PutDelayTopicsFirst(topics);
    const auto schemas = std::ranges::find(topics, schemas_topic_.value_or(""), &Topic::name);
    if (schemas != topics.end()) std::rotate(topics.begin(), schemas, schemas + 1);
    if (missing.empty()) return topics;
    throw CommandFailed("Topic '" + *missing.begin() +
                        "' does not exist, is internal, or may not be described.");
  }

  // A timer that fires meanwhile is then in both topics, and not in neither.
  void PutDelayTopicsFirst(std::vector<Topic>& topics) {
    const std::string target = "gneiss.delay.target";
    std::vector<std::string> names;
    for (const Topic& topic : topics) names.push_back(topic.name);
    auto configs = DescribeTopicConfigs(cluster_, names, {target});
    std::ranges::stable_partition(
        topics, [&](const Topic& topic) { return configs[topic.name].contains(target); });
  }

  void ReadCommittedOffsets() {
    std::set<std::string> groups = Named("group");
    if (groups.empty()) {
      for (const Group& group : ListGroups(cluster_)) {
        if (group.protocol_type != "share" && !group.id.empty()) groups.insert(group.id);
      }
    }
    for (const std::string& group : groups) {
      const auto offsets = CommittedOffsets(cluster_, group);
      if (offsets.empty() && options_.Has("group"))
        throw CommandFailed("Group '" + group + "' has no committed offsets.");
      for (const auto& [partition, committed] : offsets) {
        if (committed.metadata.size() > kDefaultOffsetMetadataBytes)
          WarnOnce("to seed the offsets of group " + group + ", raise offset.metadata.max.bytes");
        commits_[partition].emplace(committed.offset,
                                    seed::CommittedOffset{.group = group,
                                                          .topic = partition.topic,
                                                          .partition = partition.partition,
                                                          .metadata = committed.metadata});
      }
    }
  }

  void WarnOnce(const std::string& text) {
    if (warnings_.insert(text).second) std::cerr << "Warning: " << PrintableText(text) << ".\n";
  }

  void NoteLoss(const std::string& text) {
    is_complete_ = false;
    if (warnings_.insert(text).second) std::cerr << "Problem: " << PrintableText(text) << ".\n";
  }

  std::map<std::string, std::string> ConfigsOf(const std::string& topic) {
    std::map<std::string, std::string> configs;
    auto described = DescribeConfig(cluster_, ConfigKind::kTopic, topic, Synonyms::kWithout);
    server::TranslateTimestampLimits(described);
    for (const ConfigEntry& config : described) {
      if (!IsExportedConfig(config)) continue;
      const server::ConfigKey* const key = server::FindTopicKey(config.name);
      if (key != nullptr && server::CheckConfigValue(*key, *config.value)) {
        configs[config.name] = *config.value;
      } else {
        NoteLoss(config.name + "=" + *config.value + " of " + topic +
                 " is left out, since --seed would reject it");
      }
    }
    return configs;
  }

  void WarnOfRetention(const std::string& topic, std::map<std::string, std::string> configs) {
    configs.insert({{"cleanup.policy", "delete"}, {"retention.ms", "-1"}});
    if (options_.Has("no-timestamps") || configs["retention.ms"] == "-1" ||
        !configs["cleanup.policy"].contains("delete"))
      return;
    WarnOnce(topic + " has retention.ms=" + configs["retention.ms"] +
             ", which --seed sets to -1 once a record is older; --no-timestamps avoids that");
  }

  void WriteTopic(const Topic& topic) {
    std::vector<TopicPartition> partitions;
    for (const Partition& one : topic.partitions) partitions.push_back({topic.name, one.index});
    const auto starts = AllOf(ListOffsets(cluster_, partitions, kEarliest));
    const auto ends = AllOf(ListOffsets(cluster_, partitions, kLatest));
    const auto configs = ConfigsOf(topic.name);
    const bool has_records = starts != ends;
    if (has_records) WarnOfRetention(topic.name, configs);
    writer_.Write(seed::Topic{.name = topic.name,
                              .partitions = static_cast<std::int32_t>(partitions.size()),
                              .configs = {configs.begin(), configs.end()},
                              .restore = has_records});
    for (const auto& [partition, end] : ends) {
      record_count_ = 0;
      for (std::int64_t next = starts.at(partition); next < end;)
        next = WriteFetch(partition, next, end);
      TranslateCommits(partition, INT64_MAX);
    }
  }

  // Returns the next offset.
  std::int64_t WriteFetch(const TopicPartition& partition, std::int64_t from, std::int64_t end) {
    client::FetchedBatches fetched =
        FetchBatches(cluster_, partition, from, server::kReadCommitted);
    const TimePoint deadline = Clock::System().Now() + transaction_wait_;
    for (Backoff backoff(std::chrono::milliseconds(20), std::chrono::milliseconds(500));
         fetched.bytes.empty() && backoff.Sleep(deadline);)
      fetched = FetchBatches(cluster_, partition, from, server::kReadCommitted);
    if (fetched.bytes.empty()) {
      transaction_wait_ = {};
      NoteLoss(partition.ToString() + " is exported up to offset " + std::to_string(from) +
               ", where an open transaction begins");
      return end;
    }
    consumer::FetchReader reader({.partition = {partition.topic, PartitionId(partition.partition)},
                                  .start = {.offset = from},
                                  .batches = std::move(fetched.bytes),
                                  .aborted = std::move(fetched.aborted)},
                                 {});
    for (auto read = reader.Read(); !read.empty(); read = reader.Read()) {
      for (const consumer::ConsumerRecord& record : read) {
        if (record.offset.value() < end) WriteRecord(partition, record);
      }
    }
    if (!std::cout) throw CommandFailed("Cannot write the output.");
    if (reader.position().offset > from) return reader.position().offset;
    throw CommandFailed("The leader of " + partition.ToString() + " returned no complete batch.");
  }

  void WriteRecord(const TopicPartition& partition, const consumer::ConsumerRecord& record) {
    TranslateCommits(partition, record.offset.value());
    seed::Record entry{.topic = partition.topic, .partition = partition.partition};
    if (!options_.Has("no-timestamps")) entry.timestamp = std::max(record.timestamp, kNoTimestamp);
    entry.key = record.key;
    entry.value = record.value;
    if (entry.timestamp > record.timestamp)
      NoteLoss("timestamps before 1970 in " + partition.topic + " become -1");
    for (const auto& header : record.headers) {
      if (!IsUtf8(header.key))
        NoteLoss("header names in " + partition.topic + " that are not UTF-8 are changed");
      entry.headers.emplace_back(ReplaceInvalidUtf8(header.key), header.value);
    }
    if (partition.topic == schemas_topic_) {
      schemas_.Apply(entry.key.value_or(""), entry.value, record.timestamp);
    } else if (schemas_topic_) {
      DecodeForExport(schemas_, entry);
    }
    writer_.Write(entry);
    ++record_count_;
  }

  // A seeded log has no gaps, so a committed offset becomes the number of records before it.
  void TranslateCommits(const TopicPartition& partition, std::int64_t up_to) {
    CommitsByOffset& commits = commits_[partition];
    while (!commits.empty() && commits.begin()->first <= up_to) {
      translated_.push_back(std::move(commits.extract(commits.begin()).mapped()));
      translated_.back().offset = record_count_;
    }
  }

  const Options& options_;
  Cluster cluster_;
  seed::SeedWriter& writer_;
  std::optional<std::string> schemas_topic_;  // exported first
  registry::State schemas_;
  std::set<std::string> warnings_;
  bool is_complete_ = true;
  std::chrono::seconds transaction_wait_{3};  // until one has stayed open
  std::map<TopicPartition, CommitsByOffset> commits_;
  std::vector<seed::CommittedOffset> translated_;
  std::int64_t record_count_ = 0;  // of the current partition
};

}  // namespace

int RunExport(const Arguments& arguments) {
  const Options options(kExportOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion("Prints topics, records and committed offsets as a seed file.");
  options.Require({"bootstrap-server"});
  const std::string format = options.Get("format", "yaml");
  if (format != "yaml" && format != "jsonl") options.Refuse("--format must be yaml or jsonl.");
  seed::SeedWriter writer(std::cout,
                          format == "yaml" ? seed::Format::kYaml : seed::Format::kJsonLines);
  try {
    const bool is_complete = SeedExport(options, writer).Run();
    if (!std::cout.flush()) throw CommandFailed("Cannot write the output.");
    return is_complete ? 0 : kExitNotOk;
  } catch (const Failure& failure) {
    // Invalid in both formats, so that partial output cannot be taken for a seed.
    std::cout << "] the export failed here" << std::endl;
    GiveUp(failure.message());
  }
}

}  // namespace gneiss::tools
