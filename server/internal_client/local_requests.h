// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>

#include <boost/asio/awaitable.hpp>

#include "protocol/base/mutex.h"
#include "protocol/base/shared_bytes.h"
#include "server/base/loops/event_loop.h"
#include "server/internal_client/request_sender.h"
#include "server/net/counters/loop_metrics.h"
#include "server/net/dispatch/api_table.h"

namespace gneiss::server {

// LocalRequests runs this broker's handlers for callers that have no connection.
// Threads: any but an event loop.
class LocalRequests {
 public:
  LocalRequests(Broker& broker, LiveTasks& tasks, HostPort address);

  // From the body of a request to the body of its response. Blocks.
  Result<SharedBytes> Serve(const ClientIdentity& client, const ServedApi& api,
                            std::int16_t version, SharedBytes body) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  class Context;

  boost::asio::awaitable<void> Run(std::shared_ptr<Context> request, ServeFunction serve,
                                   SharedBytes body);
  void Complete(Context& request, Result<SharedBytes> response) EXCLUDES(mutex_);

  Broker& broker_;
  LiveTasks& tasks_;
  const HostPort address_;
  LoopMetrics metrics_{ServedApis()};  // not exported: the request metrics are those of clients
  Mutex mutex_;
  CondVar changed_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  EventLoop loop_{"internal-client"};
};

}  // namespace gneiss::server
