// SPDX-License-Identifier: Apache-2.0
// kafka-leader-election

#include <algorithm>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/messages/elect_leaders.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/files.h"
#include "server/tools/json_file.h"
#include "server/tools/lists.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;

constexpr std::string_view kAboutLeaderElection =
    "This tool attempts to elect a new leader for a set of topic partitions. The type of elections "
    "supported are preferred replicas and unclean replicas.";

constexpr OptionSpec kLeaderElectionOptions[] = {
    {"admin.config", Takes::kValue, "file", "Deprecated: use --command-config."},
    {"all-topic-partitions", Takes::kNothing, "", "All partitions that need this election."},
    kBootstrapServer,
    kCommandConfig,
    {"election-type", Takes::kValue, "preferred|unclean",
     "preferred: the first replica, if it is in sync. unclean: any live replica of a partition "
     "without a leader, which may lose records. Required."},
    {"partition", Takes::kValue, "number", "The partition of --topic."},
    {"path-to-json-file", Takes::kValue, "file",
     R"(The partitions: {"partitions": [{"topic": "a", "partition": 0}]})"},
    {"topic", Takes::kValue, "name", "The topic of a single partition."},
};

void CheckElectionOptions(const Options& options) {
  const auto is_given = [&options](std::string_view name) { return options.Has(name); };
  std::vector<std::string_view> missing = {"bootstrap-server", "election-type"};
  std::erase_if(missing, is_given);
  if (!missing.empty()) throw CommandFailed("Missing required option(s): " + Join(missing, ", "));
  constexpr std::string_view kChoices[] = {"topic", "all-topic-partitions", "path-to-json-file"};
  if (std::ranges::count_if(kChoices, is_given) != 1) {
    throw CommandFailed("One and only one of the following options is required: " +
                        Join(kChoices, ", "));
  }
  if (options.Has("topic") != options.Has("partition")) {
    throw CommandFailed(options.Has("topic") ? "Missing required option(s): partition"
                                             : "Option partition is only allowed if topic is used");
  }
  options.Forbid("admin.config", {"command-config"});
}

std::string ElectionTypeOf(const Options& options) {
  std::string type = UpperCase(options.Get("election-type"));
  if (type == "PREFERRED" || type == "UNCLEAN") return type;
  throw UnfitValue("election-type", options.Get("election-type"));
}

std::vector<TopicPartition> ReadElectionFile(std::string_view text) {
  const boost::json::value file = ParseJson(text, "Replica election data is empty");
  const boost::json::value* const entries = FindField(file, "partitions");
  if (entries == nullptr) {
    throw OperationFailed("Replica election data is missing \"partitions\" field");
  }
  std::vector<TopicPartition> partitions;
  for (const boost::json::value& entry : JsonArray(entries, "partitions")) {
    partitions.push_back(JsonPartition(entry));
  }
  if (const std::set<TopicPartition> twice = Duplicates(partitions); !twice.empty()) {
    throw OperationFailed("Replica election data contains duplicate partitions: [" +
                          JoinNames(twice, ", ") + "]");
  }
  return partitions;
}

ElectLeadersRequest ElectionRequestOf(const Options& options, const std::string& type) {
  ElectLeadersRequest request;
  request.election_type = type == "UNCLEAN" ? 1 : 0;
  request.topic_partitions.reset();
  if (options.Has("all-topic-partitions")) return request;
  std::vector<TopicPartition> partitions;
  if (options.Has("topic")) {
    partitions.push_back({options.Get("topic"), *options.FindInt("partition")});
  } else {
    partitions = ReadElectionFile(ReadFile(options.Get("path-to-json-file")));
  }
  request.topic_partitions.emplace();
  for (const auto& [topic, indexes] : GroupByTopic(partitions)) {
    request.topic_partitions->push_back({topic, indexes});
  }
  return request;
}

Settings ElectionClientSettings(const Options& options) {
  const bool is_deprecated = options.Has("admin.config");
  if (is_deprecated) {
    std::cout << "Option --admin.config has been deprecated and will be removed in a future "
                 "version. Use --command-config instead.\n";
  }
  Settings settings = ReadSettings(options.Find(is_deprecated ? "admin.config" : "command-config"));
  settings.try_emplace("default.api.timeout.ms", "30000");
  settings.try_emplace("request.timeout.ms", "15000");
  return settings;
}

ElectLeadersResponse ElectLeaders(Cluster& cluster, ElectLeadersRequest request) {
  request.timeout_ms = cluster.timeout_ms();
  try {
    return cluster.Retry([&] {
      auto response = cluster.Call<ElectLeadersResponse>(request);
      Check(response.error_code);
      return response;
    });
  } catch (const Failure& failure) {
    const bool timed_out = failure.ShortClass() == "TimeoutException";
    if (!timed_out && failure.code() != protocol::ErrorCode::kClusterAuthorizationFailed) throw;
    const std::string message = timed_out ? "Timeout waiting for election results"
                                          : "Not authorized to perform leader election";
    std::cout << message << "\n";
    throw CommandFailed(message);
  }
}

void ReportElections(const ElectLeadersResponse& response, const std::string& type) {
  std::set<TopicPartition> elected;
  std::set<TopicPartition> not_needed;
  std::map<TopicPartition, Failure> failed;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& result : topic.partition_result) {
      const TopicPartition partition{topic.topic, result.partition_id};
      if (result.error_code == ToWire(protocol::ErrorCode::kNone)) {
        elected.insert(partition);
      } else if (result.error_code == ToWire(protocol::ErrorCode::kElectionNotNeeded)) {
        not_needed.insert(partition);
      } else {
        failed.emplace(partition, Failure::Of(result.error_code, result.error_message));
      }
    }
  }
  if (!elected.empty()) {
    std::cout << "Successfully completed leader election (" << type << ") for partitions "
              << JoinNames(elected, ", ") << "\n";
  }
  if (!not_needed.empty()) {
    std::cout << "Valid replica already elected for partitions " << JoinNames(not_needed, ", ")
              << "\n";
  }
  if (failed.empty()) return;
  const Failure summary =
      CommandFailed(std::to_string(failed.size()) + " replica(s) could not be elected");
  std::string trace = summary.message() + "\n" + summary.Trace();
  for (const auto& [partition, failure] : failed) {
    std::cout << "Error completing leader election (" << type
              << ") for partition: " << partition.ToString() << ": " << failure.ToString() << "\n";
    trace += "\n\tSuppressed: " + failure.ToString();
  }
  GiveUp(trace);
}

}  // namespace

int RunLeaderElection(const Arguments& arguments) {
  const Options options(kLeaderElectionOptions, arguments, Options::OnMistake::kThrow);
  options.AnswerHelpAndVersion(kAboutLeaderElection);
  CheckElectionOptions(options);
  const std::string type = ElectionTypeOf(options);
  const ElectLeadersRequest request = ElectionRequestOf(options, type);
  Cluster cluster(options.Get("bootstrap-server"), ElectionClientSettings(options));
  ReportElections(ElectLeaders(cluster, request), type);
  return 0;
}

}  // namespace gneiss::tools
