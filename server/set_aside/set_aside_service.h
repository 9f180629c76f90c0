// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include "engine/api/engine.h"
#include "server/admin/metrics/metric_families.h"
#include "server/net/http/http_url.h"
#include "server/set_aside/restore.h"

namespace gneiss::server {

// SetAsideService serves `gneiss set-aside` in a running broker, which also knows the stray
// partitions in its stores. Only the control socket leads here, and only the owner of the data
// directory can open that. Threads: any but an event loop.
class SetAsideService {
 public:
  // All of it outlives the service.
  struct Parts {
    engine::Engine& engine;
    const MetadataSource& metadata;
    BrokerId self;
    const BrokerConfig& config;
    std::function<RequestSender&()> sender;
  };

  explicit SetAsideService(Parts parts) : parts_(std::move(parts)) {}

  // The parameters are action (list, restore, purge), names, all, topic and append. Returns the
  // text for the operator. Blocks.
  Result<std::string> Serve(const HttpParameters& parameters);

  void AddMetricsTo(MetricFamilies& out) const;

 private:
  Result<SetAsideEntries> ListOnline() const;
  Result<SetAsideEntries> ListWithStrays() const;
  bool IsStray(const MetadataImage& image, const Uuid& topic_id, PartitionId id) const;
  Result<std::string> Restore(const SetAsideEntries& entries, const RestoreTarget& target) const;
  Result<std::string> Purge(const SetAsideEntries& entries) const;

  const Parts parts_;
  std::atomic<bool> is_busy_ = false;  // one HTTP thread stays free for /readyz
};

}  // namespace gneiss::server
