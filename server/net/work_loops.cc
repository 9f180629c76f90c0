// SPDX-License-Identifier: Apache-2.0
#include "server/net/work_loops.h"

#include <algorithm>
#include <deque>
#include <exception>
#include <functional>
#include <string>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/base/limits.h"
#include "server/base/loops/await_callback.h"
#include "server/base/loops/event_loop.h"
#include "server/base/response_memory.h"
#include "server/net/counters/loop_metrics.h"
#include "server/net/detached_request.h"
#include "server/net/dispatch/claim.h"
#include "server/net/dispatch/memory_turn.h"

namespace gneiss::server {

struct WorkLoops::Worker {
  Worker(std::string name, std::span<const ServedApi> apis)
      : metrics(apis), loop(std::move(name)) {}

  LoopMetrics metrics;
  EventLoop loop;
  static inline thread_local Worker* current = nullptr;  // while it starts a request
};

// Loops that share a queue. A loop takes one request at a time, and the next when that has ended or
// waits for something: parked fetches are no work.
class WorkLoops::Group {
 public:
  explicit Group(FairQueue::Options options) : queue_(std::move(options)) {}

  void Add(Worker& worker) {
    const MutexLock lock(mutex_);
    idle_.push_back(&worker);
    ++loops_;
  }

  void Submit(FairQueue::Job job) {
    FairQueue::Dropped dropped;
    {
      const MutexLock lock(mutex_);
      queue_.Push(std::move(job), Clock::System().Now(), dropped);
      if (!idle_.empty()) {
        Schedule(*idle_.front());
        idle_.pop_front();
      }
    }
    dropped.Report();
  }

  QueueStats Stats() const {
    const MutexLock lock(mutex_);
    QueueStats stats = queue_.Stats(Clock::System().Now());
    stats.threads_max = loops_;
    return stats;
  }

 private:
  void Schedule(Worker& worker) {
    asio::post(worker.loop.context(), [this, &worker] { RunNext(worker); });
  }

  void RunNext(Worker& worker) {
    const TimePoint began = Clock::System().Now();
    FairQueue::Dropped dropped;
    std::optional<FairQueue::Job> job;
    {
      const MutexLock lock(mutex_);
      job = queue_.Pop(began, dropped);
    }
    dropped.Report();
    Worker::current = &worker;
    if (job) job->run(/*is_dropped=*/false);
    const MutexLock lock(mutex_);
    if (job) queue_.Finish(job->claim.lane, Clock::System().Now() - began);
    if (queue_.waiting() > 0) return Schedule(worker);
    idle_.push_back(&worker);
  }

  mutable Mutex mutex_;
  FairQueue queue_ GUARDED_BY(mutex_);
  std::deque<Worker*> idle_ GUARDED_BY(mutex_);
  std::size_t loops_ GUARDED_BY(mutex_) = 0;
};

namespace {

// Kafka carries out the others even if their client leaves.
bool OnlyReads(const ServedApi& api) {
  const std::string_view name = api.name;
  return name.contains("Describe") || name.starts_with("List") || api.key == ApiKey::kMetadata ||
         api.key == ApiKey::kFetch || api.key == ApiKey::kOffsetFetch ||
         api.key == ApiKey::kFindCoordinator || api.key == ApiKey::kOffsetForLeaderEpoch;
}

// Carries the connection's end to a request that may not have its work loop yet.
struct CloseRelay {
  Mutex mutex;
  bool is_closed GUARDED_BY(mutex) = false;
  std::shared_ptr<DetachedRequest> request GUARDED_BY(mutex);
};

// How a handler has ended.
struct HandlerEnd {
  WorkLoops::Outcome outcome;
  std::exception_ptr thrown;
};
using HandlerDone = std::move_only_function<void(HandlerEnd)>;

// Waits in one queue with the consumers, who would otherwise take all memory that becomes free.
asio::awaitable<std::shared_ptr<const void>> ReserveResponse(RequestContext& request) {
  constexpr std::size_t kAssumedBytes = std::size_t{1} << 20;
  MemoryTurn turn(request);
  while (!request.closed()) {
    if (auto charge = request.connection().response_account->TryChargeBatch(kAssumedBytes))
      co_return charge;
    co_await turn.Wait(Clock::System().Now());
  }
  throw WorkDropped();
}

asio::awaitable<void> RunHandler(std::shared_ptr<DetachedRequest> request, wire::Reader in,
                                 wire::Writer& out, const ResponseMemory* memory,
                                 HandlerDone done) {
  HandlerEnd end;
  try {
    if (memory != nullptr && memory->EndangersProcess()) {
      // Released when the handler ends or first waits, which may be for a hung disk.
      std::shared_ptr<const void> reserved = co_await ReserveResponse(*request);
      asio::post(request->executor(), [reserved = std::move(reserved)] {});
    }
    end.outcome.status = co_await request->api().serve(*request, std::move(in), out);
  } catch (...) {
    end.thrown = std::current_exception();
  }
  end.outcome.stretch = request->stretch();
  done(std::move(end));
}

}  // namespace

WorkLoops::WorkLoops(LiveTasks& tasks, std::span<const ServedApi> apis, const Options& options)
    : tasks_(tasks), memory_(options.memory) {
  const auto make_group = [&](const char* name, std::size_t loops) {
    auto group = std::make_unique<Group>(FairQueue::Options{name, options.owner});
    for (std::size_t i = 0; i < loops; ++i) {
      workers_.push_back(std::make_unique<Worker>("work-" + std::to_string(workers_.size()), apis));
      group->Add(*workers_.back());
    }
    return group;
  };
  largest_ = make_group("largest_request", 1);
  ordinary_ = make_group("large_request", options.loops);
  if (options.serves_replicas) replicas_ = make_group("replica_request", (options.loops + 3) / 4);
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

void WorkLoops::AddStatsTo(std::vector<QueueStats>& stats) const {
  for (const Group* const group : {ordinary_.get(), largest_.get(), replicas_.get()}) {
    if (group != nullptr) stats.push_back(group->Stats());
  }
}

WorkLoops::Group& WorkLoops::GroupFor(const RequestContext& request) {
  if (replicas_ != nullptr && request.connection().is_replica) return *replicas_;
  return request.frame_bytes() > limits::kLargestFrameBytes ? *largest_ : *ordinary_;
}

asio::awaitable<WorkLoops::Outcome> WorkLoops::Serve(RequestContext& request, const ServedApi& api,
                                                     wire::Reader in, wire::Writer& out) {
  // A fetch makes its response smaller instead.
  const bool may_wait = OnlyReads(api) && api.key != ApiKey::kFetch &&
                        !request.connection().is_replica &&
                        request.connection().response_account != nullptr;
  const ResponseMemory* const memory = may_wait ? memory_ : nullptr;
  CloseRelay closing;
  auto start = [&](auto done) {
    auto run = [&, done = HandlerDone(std::move(done))](bool is_dropped) mutable {
      if (is_dropped)
        return done({.outcome = {}, .thrown = std::make_exception_ptr(WorkDropped())});
      Worker& worker = *Worker::current;
      const auto detached =
          std::make_shared<DetachedRequest>(request, api, worker.loop.executor(), worker.metrics);
      {
        const MutexLock lock(closing.mutex);
        closing.request = detached;
        if (closing.is_closed) detached->Close();
      }
      detached->NoteStart();
      Supervise(tasks_, worker.loop.executor(), "large request",
                RunHandler(detached, std::move(in), out, memory, std::move(done)));
      detached->NoteSuspension();  // or its end
    };
    GroupFor(request).Submit(
        {OnlyReads(api) ? ClaimOf(request) : KeptClaimOf(request), std::move(run)});
  };
  request.OnClose([&closing] {
    const MutexLock lock(closing.mutex);
    closing.is_closed = true;
    if (closing.request != nullptr) closing.request->Close();
  });
  HandlerEnd end = co_await AwaitCallback<HandlerEnd>(std::move(start));
  request.OnClose({});
  if (end.thrown) std::rethrow_exception(end.thrown);
  co_return std::move(end.outcome);
}

}  // namespace gneiss::server
