// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"
#include "server/registry/service/fair_shared_mutex.h"
#include "server/registry/service/max_id_keeper.h"
#include "server/registry/service/schemas_topic.h"
#include "server/registry/store/state.h"

namespace gneiss::server {

// SchemaRegistry is one broker's copy of the registry: the committed records of the schemas topic,
// applied in order. Every broker decides writes against its own copy; SchemasLeader appends them
// only if that copy was complete.
//
// Errors: kNotLeader, kTimedOut (a write may still take effect), kMessageTooLarge, kShuttingDown,
// kInvalidArgument (the topic is misconfigured), kStorage. Their details are fit for clients.
// Threads: Start, Stop and Join the owner's; CatchUpAsync and is_loaded any; the rest any
// but an event loop.
class SchemaRegistry {
 public:
  using State = registry::State;
  using Records = std::vector<registry::StoreRecord>;
  using Decide = std::function<Records(const State&)>;
  using Done = std::move_only_function<void(Status)>;

  explicit SchemaRegistry(const SchemasTopic::Parts& parts);
  ~SchemaRegistry();

  void Start();
  // Fails waiting and later calls, except reads. Stops the peer calls too.
  void Stop() EXCLUDES(mutex_);
  // REQUIRES: Stop was called, and calls to the controller return.
  void Join();
  // Creates the topic as soon as there are enough brokers. Otherwise the first write does.
  void PrepareTopic() { prepares_topic_ = true; }

  bool is_loaded() const { return is_loaded_; }

  // `read(const State&)` must not call the registry.
  template <class Reader>
  auto Read(Reader&& read) const {
    const std::shared_lock lock(state_mutex_);
    return std::forward<Reader>(read)(state_);
  }

  // Applies all that was committed before the call.
  Status CatchUp() EXCLUDES(mutex_);
  // `done` runs once, on any thread, and must not block.
  void CatchUpAsync(Done done) EXCLUDES(mutex_);

  // Returns when the records of `decide`, if any, are committed and applied. `decide` runs again if
  // another write came first; its last run counts. It must not call the registry.
  Status Write(const Decide& decide) EXCLUDES(mutex_);

 private:
  // The records of the write in progress.
  struct Proposal {
    Records records;
    SchemasPosition position;  // of the state that they were decided against
    bool may_be_appended = false;
    std::optional<LeaderEpoch> appended_in = std::nullopt;
    std::atomic<bool> is_in_log = false;  // a committed batch has these records; set by worker_
  };

  void Run() EXCLUDES(mutex_);
  Status FetchWithRetries() EXCLUDES(mutex_);
  Status MaybeCreateTopic();
  Status Fetch();
  void CheckTopic();
  void RaiseMaxIds();
  Status Reload(const Uuid& topic_id);
  Status Apply(const SchemasTopic::Fetched& fetched, State& state) EXCLUDES(mutex_);
  Status WriteUntil(const Decide& decide, TimePoint deadline) EXCLUDES(mutex_);
  SchemasPosition position() const;
  Status Propose(const std::shared_ptr<Proposal>& proposal) EXCLUDES(mutex_);
  std::shared_ptr<Proposal> proposal() EXCLUDES(mutex_);

  SchemasTopic topic_;
  MaxIdKeeper max_ids_;
  std::atomic<bool> is_loaded_ = false;
  std::atomic<bool> prepares_topic_ = false;
  std::atomic<bool> needs_topic_ = false;
  std::optional<TimePoint> failing_since_;  // worker_ only
  bool was_writable_ = true;                // likewise

  // Lock order: as declared.
  Mutex write_mutex_;
  mutable FairSharedMutex state_mutex_;  // of the next two; only worker_ applies records
  State state_;
  SchemasPosition position_;
  Mutex mutex_;
  std::vector<Done> waiters_ GUARDED_BY(mutex_);
  std::weak_ptr<Proposal> proposal_ GUARDED_BY(mutex_);
  Worker worker_{"schema-registry"};
};

}  // namespace gneiss::server
