// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "gneiss/log.h"
#include "gneiss/status.h"

namespace gneiss::embed {

// Kafka's setting names with their values, such as {"retention.ms", "86400000"}.
using Settings = std::map<std::string, std::string>;

// Database is the data directory of a standalone broker, opened in this process without any
// listener. Retention and log compaction run in background threads. Threads: any.
class Database {
 public:
  // Opens or creates `directory`, and locks it against other processes. `broker_settings` are those
  // of server.properties. Unlike in a broker, records do not expire by default.
  static Status Open(const std::string& directory, const Settings& broker_settings,
                     std::unique_ptr<Database>* database);

  virtual ~Database() = default;  // closes it

  virtual Status CreateTopic(const std::string& topic, std::int32_t partitions,
                             const Settings& topic_settings) = 0;
  // Changes the given settings at once and keeps the others.
  virtual Status AlterTopic(const std::string& topic, const Settings& topic_settings) = 0;
  virtual Status DeleteTopic(const std::string& topic) = 0;
  // Each topic's number of partitions.
  virtual Status ListTopics(std::map<std::string, std::int32_t>* topics) const = 0;

  virtual Status OpenLog(const std::string& topic, std::int32_t partition,
                         std::unique_ptr<Log>* log) = 0;

  // Waits for running calls, fsyncs all records and unlocks the directory.
  virtual Status Close() = 0;
};

}  // namespace gneiss::embed
