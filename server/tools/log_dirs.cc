// SPDX-License-Identifier: Apache-2.0
// kafka-log-dirs

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "protocol/messages/describe_log_dirs.h"
#include "server/tools/cluster.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;

constexpr std::string_view kAboutLogDirs =
    "This tool helps to query log directory usage on the specified brokers.";

constexpr OptionSpec kLogDirsOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"broker-list", Takes::kValue, "id,...", "Only these brokers."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"describe", Takes::kNothing, "", "Show log directories with their partitions. Required."},
    {"topic-list", Takes::kValue, "topic,...", "Only partitions of these topics."},
};

// The elements of a list that are not empty.
std::set<std::string> ListedIn(const std::string& text) {
  std::set<std::string> elements;
  for (const std::string_view element : Split(text, ',')) {
    if (!element.empty()) elements.emplace(element);
  }
  return elements;
}

std::string IdsText(const std::set<std::int32_t>& brokers) { return Join(brokers, ","); }

std::set<std::int32_t> ChosenBrokers(Cluster& cluster, const Options& options) {
  std::set<std::int32_t> existing = cluster.NodeIds();
  std::set<std::int32_t> asked;
  for (const std::string& text : ListedIn(options.Get("broker-list"))) {
    asked.insert(ParseIntOrThrow(text));
  }
  if (asked.empty()) return existing;
  std::set<std::int32_t> missing;
  std::ranges::set_difference(asked, existing, std::inserter(missing, missing.end()));
  if (!missing.empty()) {
    GiveUp("ERROR: The given brokers do not exist from --broker-list: " + IdsText(missing) +
           ". Current existent brokers: " + IdsText(existing));
  }
  return asked;
}

boost::json::array PartitionsIn(const DescribeLogDirsResponse::DescribeLogDirsResult& directory,
                                const std::set<std::string>& topics) {
  boost::json::array partitions;
  for (const auto& topic : directory.topics) {
    if (!topics.empty() && !topics.contains(topic.name)) continue;
    for (const auto& partition : topic.partitions) {
      boost::json::object& shown = partitions.emplace_back(boost::json::object()).as_object();
      shown["partition"] = topic.name + "-" + std::to_string(partition.partition_index);
      shown["size"] = partition.partition_size;
      shown["offsetLag"] = partition.offset_lag;
      shown["isFuture"] = partition.is_future_key;
    }
  }
  return partitions;
}

boost::json::array DirectoriesOf(Cluster& cluster, std::int32_t broker,
                                 const std::set<std::string>& topics) {
  DescribeLogDirsRequest request;
  request.topics.reset();
  const auto response = cluster.Call<DescribeLogDirsResponse>(request, broker);
  if (response.results.empty()) {
    // Before 3.2 a broker says nothing to those who may not know.
    Check(response.error_code);
    Check(ToWire(protocol::ErrorCode::kClusterAuthorizationFailed));
  }
  boost::json::array directories;
  for (const auto& directory : response.results) {
    boost::json::object& shown = directories.emplace_back(boost::json::object()).as_object();
    shown["partitions"] = PartitionsIn(directory, topics);
    shown["error"] = nullptr;
    if (directory.error_code != 0) {
      shown["error"] = Failure::Of(directory.error_code).java_class();
    }
    shown["logDir"] = directory.log_dir;
  }
  return directories;
}

}  // namespace

int RunLogDirs(const Arguments& arguments) {
  const Options options(kLogDirsOptions, arguments, Options::OnMistake::kThrow);
  options.AnswerHelpAndVersion(kAboutLogDirs);
  options.Require({"bootstrap-server", "describe"});
  const std::set<std::string> topics = ListedIn(options.Get("topic-list"));
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  const std::set<std::int32_t> chosen = ChosenBrokers(cluster, options);
  std::cout << "Querying brokers for log directories information\n";
  boost::json::array brokers;  // its members in Kafka's order, which scripts may go by
  for (const std::int32_t broker : chosen) {
    boost::json::object& shown = brokers.emplace_back(boost::json::object()).as_object();
    shown["broker"] = broker;
    shown["logDirs"] = DirectoriesOf(cluster, broker, topics);
  }
  std::cout << "Received log directory information from brokers " << IdsText(chosen) << "\n";
  boost::json::object all;
  all["brokers"] = std::move(brokers);
  all["version"] = 1;
  std::cout << boost::json::serialize(all) << "\n";
  return 0;
}

}  // namespace gneiss::tools
