// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "protocol/base/result.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/base/loops/fair_queue.h"
#include "server/base/loops/live_tasks.h"
#include "server/net/dispatch/api_table.h"

namespace gneiss::server {

class LoopMetrics;
class ResponseMemory;

// WorkLoops serve the requests that would keep an event loop from its other connections for long:
// large ones, and small ones that ask for much. The handler is the same, and runs there whole, from
// decoding to encoding; its connection waits, so that the answer comes in its turn.
//
// The largest requests share one thread: they hold up only each other, and the memory that one
// takes, many times its size, is taken once. Followers have loops of their own. Each of the three
// groups takes its requests from a FairQueue.
// Threads: Start, Stop and the destructor the owner's; Serve any event loop; the rest any.
class WorkLoops {
 public:
  struct Options {
    std::size_t loops = 3;  // for clients' requests but the largest
    bool serves_replicas = false;
    std::string owner{};                     // of the queues
    const ResponseMemory* memory = nullptr;  // large responses wait while it endangers the process
  };

  // `tasks` outlives the loops. `apis` are those that will be served.
  WorkLoops(LiveTasks& tasks, std::span<const ServedApi> apis, const Options& options);
  ~WorkLoops();

  void Start();
  // REQUIRES: no request is being served.
  void Stop();

  struct Outcome {
    Status status;
    std::chrono::nanoseconds stretch{0};  // for which the handler has kept its thread at once
  };
  // Calls `api.serve` upon a work loop. What the handler throws is thrown here, and
  // WorkDropped if a request that only reads has lost its client.
  boost::asio::awaitable<Outcome> Serve(RequestContext& request, const ServedApi& api,
                                        wire::Reader in, wire::Writer& out);

  // What is counted there: errors of answers, and fetches that wait.
  std::vector<const LoopMetrics*> metrics() const;
  void AddStatsTo(std::vector<QueueStats>& stats) const;

 private:
  struct Worker;
  class Group;
  Group& GroupFor(const RequestContext& request);

  LiveTasks& tasks_;
  const ResponseMemory* const memory_;
  std::unique_ptr<Group> ordinary_, largest_, replicas_;  // the last may be null
  std::vector<std::unique_ptr<Worker>> workers_;
};

}  // namespace gneiss::server
