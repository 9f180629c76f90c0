// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "engine/api/partition_log.h"
#include "server/base/loops/once_callback.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// ReplicaWait bounds the wait of one Produce for other replicas. When its time is over, or the
// client is gone, those appends that have no answer get kTimedOut; what the logs say later is
// dropped. The records stay: they may well become safe.
// Threads: its request's loop. The guarded functions may be called on any.
class ReplicaWait {
 public:
  explicit ReplicaWait(RequestContext& ctx);
  ~ReplicaWait();
  ReplicaWait(const ReplicaWait&) = delete;
  ReplicaWait& operator=(const ReplicaWait&) = delete;

  // What is returned is for the log; `done` runs once.
  engine::AppendDone Guard(engine::AppendDone done);
  // Once, after the last Guard: the time runs from now on.
  void Begin(std::chrono::milliseconds time);

 private:
  using Append = OnceCallback<Result<engine::AppendResult>>;
  using Appends = std::vector<std::shared_ptr<Append>>;
  static void End(const Appends& appends);

  RequestContext& ctx_;
  boost::asio::steady_timer timer_;
  const std::shared_ptr<Appends> appends_;  // shared with what is posted to the loop
};

}  // namespace gneiss::server
