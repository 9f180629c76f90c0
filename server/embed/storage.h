// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <shared_mutex>

#include "engine/api/engine.h"
#include "gneiss/status.h"
#include "protocol/base/result.h"
#include "server/cluster/controller/local_controller.h"
#include "server/config/broker_config.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

embed::Status ToPublicStatus(const Status& status);

// EmbeddedStorage is a standalone broker without listeners and coordinators. A Database and its
// Logs share it. Threads: any.
class EmbeddedStorage {
 public:
  struct Parts {
    BrokerConfig config;
    std::unique_ptr<engine::Engine> engine;
    std::unique_ptr<LocalController> controller;
    std::unique_ptr<PartitionTable> partitions;
  };

  static Result<std::shared_ptr<EmbeddedStorage>> Open(const std::string& directory,
                                                       const ConfigMap& settings);
  explicit EmbeddedStorage(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

  // Runs `call` unless Close has begun.
  embed::Status Use(const std::function<Status(const Parts&)>& call) const;
  Status Close();

 private:
  std::atomic<bool> is_closing_ = false;  // or overlapping calls could keep Close waiting
  mutable std::shared_mutex mutex_;
  std::unique_ptr<Parts> parts_;  // null once closed
};

}  // namespace gneiss::server
