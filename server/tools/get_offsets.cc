// SPDX-License-Identifier: Apache-2.0
// kafka-get-offsets

#include <algorithm>
#include <functional>
#include <iostream>
#include <limits>
#include <set>

#include "server/tools/lists.h"
#include "server/tools/name_filter.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"
#include "server/tools/topic_calls.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutGetOffsets =
    "An interactive shell for getting topic-partition offsets.";

constexpr OptionSpec kGetOffsetsOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"exclude-internal-topics", Takes::kNothing, "", "Leave out internal topics."},
    {"partitions", Takes::kValue, "number,...", "Only these partitions."},
    {"time", Takes::kValue, "time",
     "Milliseconds since 1970: the first record at or after them. Or latest (the default), "
     "earliest, max-timestamp, earliest-local, latest-tiered, earliest-pending-upload, or their "
     "numbers -1 to -6."},
    {"topic", Takes::kValue, "topic", "A regular expression for topics; default: all."},
    {"topic-partitions", Takes::kValue, "topic:partitions,...",
     "Regular expressions for topics, each with a partition (3) or a range of them (0-3, 5-, -3), "
     "which does not include its end."},
};

// Mistakes that Kafka tells without a stack trace.
Failure Terse(std::string message) {
  return {"org.apache.kafka.tools.TerseException", std::move(message)};
}

std::int64_t ReadTime(const std::string& text) {
  constexpr std::pair<std::string_view, std::int64_t> kNames[] = {
      {"latest", -1},         {"earliest", -2},      {"max-timestamp", -3},
      {"earliest-local", -4}, {"latest-tiered", -5}, {"earliest-pending-upload", -6},
  };
  for (const auto& [name, time] : kNames) {
    if (name == text) return time;
  }
  if (const std::optional<std::int64_t> time = ParseLong(text)) return *time;
  throw Terse(
      "Malformed time argument " + text +
      ". Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or "
      "earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified "
      "long format timestamp");
}

// Topics, and which partitions of them.
struct Rule {
  NameFilter topics;
  std::function<bool(std::int32_t)> partitions;
};

std::int32_t ReadBound(std::string_view text, std::int32_t otherwise, std::string_view rule) {
  if (text.empty()) return otherwise;
  const std::optional<std::int32_t> bound = ParseInt(text);
  if (!bound || text.front() == '-')
    throw Terse("Invalid rule specification: " + std::string(rule));
  return *bound;
}

// "topic", "topic:3", "topic:0-3", ":5-" and the like.
Rule ReadRule(std::string_view text) {
  const std::size_t colon = text.find(':');
  const std::string_view topic = text.substr(0, colon);
  NameFilter topics(topic.empty() ? ".*" : topic);
  const std::string_view range =
      colon == std::string_view::npos ? std::string_view() : text.substr(colon + 1);
  const std::size_t dash = range.find('-');
  if (!range.empty() && dash == std::string_view::npos) {
    const std::int32_t only = ReadBound(range, 0, text);
    return {std::move(topics), [only](std::int32_t partition) { return partition == only; }};
  }
  const std::int32_t begin = ReadBound(range.substr(0, dash), 0, text);
  const std::string_view end_text = range.empty() ? range : range.substr(dash + 1);
  const std::int32_t end = ReadBound(end_text, std::numeric_limits<std::int32_t>::max(), text);
  return {std::move(topics),
          [begin, end](std::int32_t partition) { return partition >= begin && partition < end; }};
}

std::vector<Rule> ReadRules(const Options& options) {
  std::vector<Rule> rules;
  if (options.Has("topic-partitions")) {
    if (options.Has("topic") || options.Has("partitions")) {
      throw Terse("--topic-partitions cannot be used with --topic or --partitions");
    }
    const std::string text = options.Get("topic-partitions");
    for (const std::string_view rule : JavaSplit(text, ',')) rules.push_back(ReadRule(rule));
    return rules;
  }
  std::set<std::int32_t> wanted;
  const std::string partitions = options.Get("partitions");
  for (const std::string_view part : JavaSplit(partitions, ',')) {
    if (partitions.empty()) break;
    const std::optional<std::int32_t> partition = ParseInt(part);
    if (!partition) {
      throw Terse(
          "--partitions expects a comma separated list of numeric partition ids, but "
          "received: " +
          partitions);
    }
    wanted.insert(*partition);
  }
  rules.push_back({NameFilter(options.Get("topic", ".*")), [wanted](std::int32_t partition) {
                     return wanted.empty() || wanted.contains(partition);
                   }});
  return rules;
}

void PrintOffsets(const Options& options) {
  const std::int64_t time = ReadTime(options.Get("time", "latest"));
  const std::vector<Rule> rules = ReadRules(options);
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  std::vector<TopicPartition> partitions;
  for (const Topic& topic : ListTopics(cluster)) {
    if (topic.internal && options.Has("exclude-internal-topics")) continue;
    for (const Partition& partition : topic.partitions) {
      if (std::ranges::any_of(rules, [&](const Rule& rule) {
            return rule.topics.Matches(topic.name) && rule.partitions(partition.index);
          })) {
        partitions.push_back({topic.name, partition.index});
      }
    }
  }
  if (partitions.empty()) {
    throw Terse("Could not match any topic-partitions with the specified filters");
  }
  std::map<std::string, std::string> lines;  // "topic-10" stands before "topic-2", as in Kafka
  const PerPartition<std::int64_t> results = ListOffsets(cluster, partitions, time);
  for (const auto& [partition, result] : results) {
    if (const Failure* failure = std::get_if<Failure>(&result)) {
      std::cerr << "Skip getting offsets for topic-partition " << partition.ToString()
                << " due to error: " << failure->ToString() << "\n";
    } else if (const std::int64_t offset = std::get<std::int64_t>(result); offset != -1) {
      lines[partition.ToString()] = partition.topic + ":" + std::to_string(partition.partition) +
                                    ":" + std::to_string(offset);
    }
  }
  for (const auto& [partition, line] : lines) std::cout << line << "\n";
  if (AnyFailed(results)) throw Exit{1};
}

}  // namespace

int RunGetOffsets(const Arguments& arguments) {
  try {
    const Options options(kGetOffsetsOptions, arguments, Options::OnMistake::kThrow);
    options.AnswerHelpAndVersion(kAboutGetOffsets);
    options.Require({"bootstrap-server"});
    PrintOffsets(options);
  } catch (const Failure& failure) {
    std::cout.flush();
    std::cerr << "Error occurred: " << failure.message() << "\n";
    return 1;
  }
  return 0;
}

}  // namespace gneiss::tools
