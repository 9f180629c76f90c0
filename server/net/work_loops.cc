// SPDX-License-Identifier: Apache-2.0
#include "server/net/work_loops.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <functional>
#include <string>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/base/limits.h"
#include "server/base/loops/await_callback.h"
#include "server/base/loops/event_loop.h"
#include "server/net/counters/loop_metrics.h"
#include "server/net/detached_request.h"

namespace gneiss::server {

struct WorkLoops::Worker {
  Worker(std::string name, std::span<const ServedApi> apis)
      : metrics(apis), loop(std::move(name)) {}

  LoopMetrics metrics;
  EventLoop loop;
  // Requests that wait for the thread, or keep it. Those that wait for something else are not
  // counted: parked fetches are no work.
  std::atomic<int> load = 0;
};

namespace {

// How a handler has ended.
struct HandlerEnd {
  WorkLoops::Outcome outcome;
  std::exception_ptr thrown;
};
using HandlerDone = std::move_only_function<void(HandlerEnd)>;

asio::awaitable<void> RunHandler(std::shared_ptr<DetachedRequest> request, wire::Reader in,
                                 wire::Writer& out, HandlerDone done) {
  HandlerEnd end;
  try {
    end.outcome.status = co_await request->api().serve(*request, std::move(in), out);
  } catch (...) {
    end.thrown = std::current_exception();
  }
  end.outcome.stretch = request->stretch();
  done(std::move(end));
}

}  // namespace

WorkLoops::WorkLoops(LiveTasks& tasks, std::span<const ServedApi> apis) : tasks_(tasks) {
  for (int i = 0; i < limits::kWorkLoops; ++i) {
    workers_.push_back(std::make_unique<Worker>("work-" + std::to_string(i), apis));
  }
}

WorkLoops::~WorkLoops() = default;

void WorkLoops::Start() {
  for (const auto& worker : workers_) worker->loop.Start();
}

void WorkLoops::Stop() {
  for (const auto& worker : workers_) worker->loop.Stop();
}

std::vector<const LoopMetrics*> WorkLoops::metrics() const {
  std::vector<const LoopMetrics*> metrics;
  for (const auto& worker : workers_) metrics.push_back(&worker->metrics);
  return metrics;
}

WorkLoops::Worker& WorkLoops::WorkerFor(const RequestContext& request) {
  if (request.frame_bytes() > limits::kLargestFrameBytes) return *workers_.front();
  const auto least = std::min_element(
      workers_.begin() + 1, workers_.end(),
      [](const auto& left, const auto& right) { return left->load.load() < right->load.load(); });
  return **least;
}

asio::awaitable<WorkLoops::Outcome> WorkLoops::Serve(RequestContext& request, const ServedApi& api,
                                                     wire::Reader in, wire::Writer& out) {
  Worker& worker = WorkerFor(request);
  const auto detached =
      std::make_shared<DetachedRequest>(request, api, worker.loop.executor(), worker.metrics);
  auto start = [this, &worker, detached, in = std::move(in), &out](auto done) mutable {
    ++worker.load;
    asio::post(worker.loop.context(), [this, &worker, detached, in = std::move(in), &out,
                                       done = HandlerDone(std::move(done))]() mutable {
      detached->NoteStart();
      Supervise(tasks_, worker.loop.executor(), "large request",
                RunHandler(detached, std::move(in), out, std::move(done)));
      detached->NoteSuspension();  // or its end
      --worker.load;
    });
  };
  request.OnClose([detached] { detached->Close(); });
  HandlerEnd end = co_await AwaitCallback<HandlerEnd>(std::move(start));
  request.OnClose({});
  if (end.thrown) std::rethrow_exception(end.thrown);
  co_return std::move(end.outcome);
}

}  // namespace gneiss::server
