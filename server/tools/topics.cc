// SPDX-License-Identifier: Apache-2.0
// kafka-topics

#include <algorithm>
#include <iostream>
#include <limits>
#include <set>

#include <re2/re2.h>

#include "protocol/messages/create_partitions.h"
#include "server/net/client/calls/create_topics.h"
#include "server/tools/lists.h"
#include "server/tools/name_filter.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"
#include "server/tools/topic_calls.h"
#include "server/tools/topics_describe.h"

namespace gneiss::tools {
namespace {

using protocol::CreatePartitionsRequest;
using protocol::CreatePartitionsResponse;

constexpr std::string_view kAboutTopics =
    "This tool helps to create, delete, describe, or change a topic.";
constexpr std::string_view kSeeConfigs =
    " (To alter topic configurations, the kafka-configs tool can be used.)";

constexpr OptionSpec kTopicsOptions[] = {
    {"alter", Takes::kNothing, "", "Give a topic more partitions."},
    {"at-min-isr-partitions", Takes::kNothing, "",
     "With --describe: only partitions whose ISR is at min.insync.replicas."},
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"config", Takes::kValue, "name=value",
     "With --create: a setting of the topic. May be given several times."},
    {"create", Takes::kNothing, "", "Create a topic."},
    {"delete", Takes::kNothing, "", "Delete topics."},
    {"delete-config", Takes::kValue, "name", "Does nothing: see kafka-configs."},
    {"describe", Takes::kNothing, "", "Show topics with their partitions and settings."},
    {"exclude-internal", Takes::kNothing, "", "Leave out internal topics."},
    {"if-exists", Takes::kNothing, "", "No error if the topic does not exist."},
    {"if-not-exists", Takes::kNothing, "", "No error if the topic exists."},
    {"list", Takes::kNothing, "", "List the names of topics."},
    {"partition-size-limit-per-response", Takes::kValue, "number",
     "With --describe: the maximum number of partitions per response."},
    {"partitions", Takes::kValue, "number", "The number of partitions; default: the broker's."},
    {"replica-assignment", Takes::kValue, "id:id,id:id,...",
     "A manual replica assignment for each partition."},
    {"replication-factor", Takes::kValue, "number",
     "With --create: the number of replicas; default: the broker's."},
    {"topic", Takes::kValue, "topic",
     "The topic; except with --create a regular expression for several."},
    {"topic-id", Takes::kValue, "id", "With --describe: the topic by its id."},
    {"topics-with-overrides", Takes::kNothing, "",
     "With --describe: only topics with settings of their own."},
    {"unavailable-partitions", Takes::kNothing, "",
     "With --describe: only partitions without a live leader."},
    {"under-min-isr-partitions", Takes::kNothing, "",
     "With --describe: only partitions whose ISR is below min.insync.replicas."},
    {"under-replicated-partitions", Takes::kNothing, "",
     "With --describe: only under-replicated partitions."},
};

void CheckTopicsOptions(const Options& options) {
  constexpr std::string_view kActions[] = {"create", "list", "alter", "describe", "delete"};
  if (std::ranges::count_if(kActions, [&](auto action) { return options.Has(action); }) != 1) {
    options.Refuse(
        "Command must include exactly one action: --list, --describe, --create, --alter or "
        "--delete");
  }
  if (!options.Has("bootstrap-server")) {
    throw IllegalArgument("--bootstrap-server must be specified");
  }
  if (options.Has("describe") && options.Has("if-exists")) {
    if (!options.Has("topic") && !options.Has("topic-id")) {
      options.Refuse("--topic or --topic-id is required to describe a topic");
    }
    if (options.Has("topic") && options.Has("topic-id")) {
      std::cout << "Only topic id will be used when both --topic and --topic-id are specified and "
                   "topicId is not Uuid.ZERO_UUID\n";
    }
  }
  if (!options.Has("list") && !options.Has("describe")) options.Require({"topic"});
  if (options.Has("alter") && options.Has("config")) {
    options.Refuse(
        "Option combination \"[bootstrap-server],[config]\" can't be used with option "
        "\"[alter]\"" +
        std::string(kSeeConfigs));
  }
  if (options.Has("alter")) options.Require({"partitions"});
  options.Forbid("config", {"list", "describe", "delete"});
  options.Forbid("partitions", {"list", "describe", "delete"});
  options.Forbid("replication-factor", {"alter", "list", "describe", "delete"});
  options.Forbid("replica-assignment", {"list", "describe", "delete"});
  if (options.Has("create")) {
    options.Forbid("replica-assignment", {"partitions", "replication-factor"});
  }
  for (const std::string_view report : {"under-replicated-partitions", "under-min-isr-partitions",
                                        "at-min-isr-partitions", "unavailable-partitions"}) {
    options.Forbid(report, {"alter", "create", "list", "delete", "topics-with-overrides"});
  }
  options.Forbid("topics-with-overrides", {"alter", "create", "list", "delete"});
  options.Forbid("if-exists", {"create", "list"});
  options.Forbid("if-not-exists", {"alter", "describe", "list", "delete"});
  options.Forbid("exclude-internal", {"alter", "create", "delete"});
}

// "0:1,1:2": the brokers of partition 0, then those of partition 1.
std::vector<std::vector<std::int32_t>> ReadAssignment(const Options& options) {
  std::vector<std::vector<std::int32_t>> assignment;
  const std::string text = options.Get("replica-assignment");
  if (text.empty()) return assignment;
  for (const std::string_view partition : JavaSplit(text, ',')) {
    std::vector<std::int32_t>& brokers = assignment.emplace_back();
    for (const std::string_view broker : JavaSplit(partition, ':')) {
      brokers.push_back(ParseIntOrThrow(TrimWhitespace(broker)));
    }
    if (std::set(brokers.begin(), brokers.end()).size() != brokers.size()) {
      throw CommandFailed("Partition replica lists may not contain duplicate entries: " +
                          Join(brokers, ","));
    }
    if (brokers.size() != assignment.front().size()) {
      throw OperationFailed("Partition " + std::to_string(assignment.size() - 1) +
                            " has different replication factor: [" + Join(brokers, ", ") + "]");
    }
  }
  return assignment;
}

client::CreateTopics::Topic NewTopic(const Options& options) {
  client::CreateTopics::Topic topic;
  topic.name = options.Get("topic");
  for (const std::string& setting : options.All("config")) {
    const std::vector<std::string_view> parts = JavaSplit(Trim(setting), '=');
    if (parts.size() != 2) {
      throw IllegalArgument(
          "requirement failed: Invalid topic config: all configs to be added must be in the format "
          "\"key=val\".");
    }
    const std::string name(Trim(parts[0]));
    std::erase_if(topic.configs, [&](const auto& earlier) { return earlier.name == name; });
    topic.configs.push_back({name, std::string(Trim(parts[1]))});
  }
  const std::optional<std::int32_t> factor = options.FindInt("replication-factor");
  if (factor && (*factor < 1 || *factor > std::numeric_limits<std::int16_t>::max())) {
    throw IllegalArgument("The replication factor must be between 1 and 32767 inclusive");
  }
  const std::optional<std::int32_t> partitions = options.FindInt("partitions");
  if (partitions && *partitions < 1) {
    throw IllegalArgument("The partitions must be greater than 0");
  }
  topic.num_partitions = partitions.value_or(-1);
  topic.replication_factor = static_cast<std::int16_t>(factor.value_or(-1));
  std::int32_t index = 0;
  for (std::vector<std::int32_t>& brokers : ReadAssignment(options)) {
    topic.assignments.push_back({index++, std::move(brokers)});
  }
  return topic;
}

void CreateTopic(Cluster& cluster, const Options& options) {
  const client::CreateTopics request{{NewTopic(options)}, cluster.timeout_ms()};
  const std::string& name = request.topics.front().name;
  if (name.find_first_of("._") != std::string::npos) {
    std::cout
        << "WARNING: Due to limitations in metric names, topics with a period ('.') or "
           "underscore ('_') could collide. To avoid issues it is best to use either, but not "
           "both.\n";
  }
  cluster.Retry([&] {
    for (const auto& topic : cluster.Call(request)) {
      const bool exists = topic.error_code == ToWire(protocol::ErrorCode::kTopicAlreadyExists);
      if (exists && options.Has("if-not-exists")) continue;
      Check(topic.error_code, topic.error_message);
      std::cout << "Created topic " << name << ".\n";
    }
  });
}

void AlterTopics(Cluster& cluster, const Options& options) {
  const std::vector<std::string> names = ChosenTopics(cluster, options);
  if (names.empty()) return;
  const std::vector<std::vector<std::int32_t>> assignment = ReadAssignment(options);
  CreatePartitionsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  for (const Topic& topic : DescribeTopics(cluster, names)) {
    auto& change = request.topics.emplace_back();
    change.name = topic.name;
    change.count = options.FindInt("partitions").value_or(0);
    change.assignments.reset();
    if (assignment.empty()) continue;
    change.assignments.emplace();  // of the new partitions only
    for (std::size_t i = topic.partitions.size(); i < assignment.size(); ++i) {
      change.assignments->push_back({assignment[i]});
    }
  }
  cluster.Retry([&] {
    for (const auto& topic : cluster.Call<CreatePartitionsResponse>(request).results) {
      Check(topic.error_code, topic.error_message);
    }
  });
}

void ManageTopics(Cluster& cluster, const Options& options) {
  if (options.Has("create")) {
    CreateTopic(cluster, options);
  } else if (options.Has("alter")) {
    AlterTopics(cluster, options);
  } else if (options.Has("list")) {
    std::cout << Join(ChosenTopics(cluster, options), "\n") << "\n";
  } else if (options.Has("describe")) {
    DescribeChosenTopics(cluster, options);
  } else {
    DeleteTopics(cluster, ChosenTopics(cluster, options));
  }
}

}  // namespace

std::vector<std::string> ChosenTopics(Cluster& cluster, const Options& options) {
  const std::string wanted = options.Get("topic");
  std::optional<NameFilter> filter;
  if (options.Has("topic")) filter.emplace(wanted);
  // As a pattern, orders.v1 would delete orders-v1 too.
  const bool is_literal =
      (options.Has("delete") || options.Has("alter")) && RE2::FullMatch(wanted, R"([\w.-]+)");
  std::vector<std::string> names;
  for (const Topic& topic : ListTopics(cluster)) {
    if (is_literal && topic.name != wanted) continue;
    if (topic.internal && options.Has("exclude-internal")) continue;
    if (!filter || filter->Matches(topic.name)) names.push_back(topic.name);
  }
  const bool needs_match = !wanted.empty() || !options.Has("describe");
  if (names.empty() && needs_match && !options.Has("if-exists") && !options.Has("list")) {
    throw IllegalArgument("Topic '" + wanted + "' does not exist as expected");
  }
  return names;
}

int RunTopics(const Arguments& arguments) {
  const Options options(kTopicsOptions, arguments, Options::OnMistake::kThrow);
  options.AnswerHelpAndVersion(arguments.empty() ? "Create, delete, describe, or change a topic."
                                                 : kAboutTopics);
  if (options.Has("delete-config"))
    options.Refuse("delete-config option is no longer supported. Use kafka-configs.");
  CheckTopicsOptions(options);
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  try {
    ManageTopics(cluster, options);
  } catch (const Failure& failure) {
    std::cout << "Error while executing topic command : " << failure.message() << "\n";
    Log(LogLevel::kError, failure.ToString(), "org.apache.kafka.tools.TopicCommand");
    return 1;
  }
  return 0;
}

}  // namespace gneiss::tools
