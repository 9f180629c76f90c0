// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>

#include "protocol/base/worker.h"
#include "server/upstream/client/upstream_connection.h"

namespace gneiss::server {

// ForwardSender is a thread with a connection to one upstream broker. It runs one job at a time.
// Threads: its owner's.
class ForwardSender {
 public:
  using Job = std::function<void(UpstreamConnection&)>;

  // `on_idle` runs on the sender's thread after each job.
  ForwardSender(UpstreamClient& client, BrokerId broker, std::function<void()> on_idle);
  ~ForwardSender();  // interrupts the connection, and joins the thread

  // Once false, the effects of the last job are visible.
  bool is_busy() const { return is_busy_; }
  // REQUIRES: !is_busy().
  void Submit(Job job);

 private:
  UpstreamConnection connection_;
  const std::function<void()> on_idle_;
  std::atomic<bool> is_busy_ = false;
  Worker worker_{"upstream-send"};
};

}  // namespace gneiss::server
