// SPDX-License-Identifier: Apache-2.0
#include "server/tools/reassignment_file.h"

#include <utility>

#include <boost/json/serialize.hpp>

#include "server/tools/json_file.h"
#include "server/tools/lists.h"

namespace gneiss::tools {
namespace {

constexpr const char* kAnyLogDir = "any";

// The top-level array `name`, which may be missing.
boost::json::array ReadFileEntries(std::string_view text, const char* name) {
  const boost::json::value file = ParseVersionedJson(text);
  if (!file.is_object()) throw OperationFailed("Expected a JSON object");
  const boost::json::value* const entries = FindField(file, name);
  return entries == nullptr ? boost::json::array() : JsonArray(entries, name);
}

void AddReassignment(const boost::json::value& entry, ReassignmentFile& file) {
  const TopicPartition partition = JsonPartition(entry);
  std::vector<std::int32_t> brokers;
  for (const boost::json::value& id : JsonArray(FindField(entry, "replicas"), "replicas")) {
    brokers.push_back(JsonId(&id, "replica"));
  }
  file.partitions.push_back(partition);
  file.replicas[partition] = brokers;
  const boost::json::value* const log_dirs = FindField(entry, "log_dirs");
  if (log_dirs == nullptr) return;
  std::vector<std::string> paths;
  for (const boost::json::value& path : JsonArray(log_dirs, "log_dirs")) {
    paths.push_back(JsonString(&path, "log_dirs"));
  }
  if (paths.size() != brokers.size()) {
    throw CommandFailed("Size of replicas list [" + Join(brokers, ", ") +
                        "] is different from size of log dirs list [" + Join(paths, ", ") +
                        "] for partition " + partition.ToString());
  }
  for (std::size_t i = 0; i < paths.size(); ++i) {
    if (paths[i] != kAnyLogDir) file.log_dirs[{brokers[i], partition}] = paths[i];
  }
}

}  // namespace

std::vector<std::string> ReassignmentFile::Topics() const {
  return KeysIn(GroupByTopic(partitions));
}

ReassignmentFile ReadReassignmentFile(std::string_view text) {
  ReassignmentFile file;
  for (const boost::json::value& entry : ReadFileEntries(text, "partitions")) {
    AddReassignment(entry, file);
  }
  return file;
}

void CheckExecutable(const ReassignmentFile& file) {
  if (file.partitions.empty()) throw CommandFailed("Partition reassignment list cannot be empty");
  std::vector<std::string> repeated_replicas;
  for (const auto& [partition, brokers] : file.replicas) {
    if (brokers.empty()) throw CommandFailed("Partition replica list cannot be empty");
    if (const auto twice = Duplicates(brokers); !twice.empty()) {
      repeated_replicas.push_back(partition.ToString() + " contains multiple entries for " +
                                  Join(twice, ","));
    }
  }
  if (const auto twice = Duplicates(file.partitions); !twice.empty()) {
    throw CommandFailed("Partition reassignment contains duplicate topic partitions: " +
                        JoinNames(twice, ","));
  }
  if (!repeated_replicas.empty()) {
    throw CommandFailed("Partition replica lists may not contain duplicate entries: " +
                        Join(repeated_replicas, ". "));
  }
}

std::string FormatReassignmentFile(const ReplicaAssignment& replicas,
                                   const LogDirAssignment& log_dirs) {
  boost::json::array entries;
  for (const auto& [partition, brokers] : replicas) {
    boost::json::array paths;
    for (const std::int32_t broker : brokers) {
      const auto path = log_dirs.find({broker, partition});
      paths.emplace_back(path == log_dirs.end() ? kAnyLogDir : path->second.c_str());
    }
    boost::json::object& entry = entries.emplace_back(boost::json::object()).as_object();
    entry["topic"] = partition.topic;
    entry["partition"] = partition.partition;
    entry["replicas"] = boost::json::array(brokers.begin(), brokers.end());
    entry["log_dirs"] = std::move(paths);
  }
  boost::json::object file;
  file["version"] = 1;
  file["partitions"] = std::move(entries);
  return boost::json::serialize(file);
}

std::vector<std::string> ReadTopicsToMove(std::string_view text) {
  std::vector<std::string> topics;
  for (const boost::json::value& entry : ReadFileEntries(text, "topics")) {
    topics.push_back(JsonString(FindField(entry, "topic"), "topic"));
  }
  if (const auto twice = Duplicates(topics); !twice.empty()) {
    throw CommandFailed("List of topics to reassign contains duplicate entries: [" +
                        Join(twice, ", ") + "]");
  }
  return topics;
}

}  // namespace gneiss::tools
