// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>

#include "protocol/base/backoff.h"
#include "server/base/error_mapping.h"
#include "server/base/loops/live_tasks.h"
#include "server/cluster/controller/controller.h"
#include "server/coordinator/runtime/loop_alarm.h"
#include "server/coordinator/share/remote_share_coordinators.h"
#include "server/coordinator/share/share_coordinator.h"

namespace gneiss::server {

// RoutingSharePersister passes each request to its share coordinator: by a function call if that is
// this broker. It creates __share_group_state on first use, and retries for
// share.coordinator.write.timeout.ms while the coordinator is moving, loading or unreachable.
// Threads: any.
class RoutingSharePersister final : public SharePersister {
 public:
  // The references outlive the persister.
  struct Parts {
    const BrokerConfig& config;
    Clock& clock;
    MetadataSource& metadata;
    Controller& controller;
    ShareCoordinator& coordinator;
    PeerCalls* peers;  // null in a standalone broker
    LiveTasks& tasks;
    boost::asio::any_io_executor loop;
  };
  explicit RoutingSharePersister(const Parts& parts);

  void Submit(ShareStateRequest request, Done done) override;
  // Fails the requests that wait for a retry, and retries no more.
  void Stop() EXCLUDES(mutex_);

 private:
  struct Call {
    ShareStateRequest request;
    Done done;
    TimePoint deadline;
    Backoff backoff;
  };
  using CallPtr = std::unique_ptr<Call>;

  void Attempt(CallPtr call);
  void Route(ShareStateRequest request, Done done);
  bool IsRetriable(ErrorCode error, const SharePartitionKey& key) const;
  void ScheduleRetry(CallPtr call) EXCLUDES(mutex_);
  std::vector<CallPtr> TakeRetries(TimePoint until) EXCLUDES(mutex_);
  boost::asio::awaitable<void> CreateTopic();

  const Parts parts_;
  const std::unique_ptr<RemoteShareCoordinators> remote_;  // null in a standalone broker
  std::atomic<bool> is_creating_topic_ = false;
  std::atomic<bool> stopped_ = false;
  Mutex mutex_;
  std::multimap<TimePoint, CallPtr> retries_ GUARDED_BY(mutex_);
  LoopAlarm alarm_;
};

}  // namespace gneiss::server
