// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {

// FlushGate is the Env of one database. It holds back flush jobs from a NoSpace error until Resume
// is in progress. A job that starts in between ends without taking its request from the queue, and
// Resume then waits for the last request for ever (docs/rocksdb-bugs.md). Threads: any.
class FlushGate final : public rocksdb::EnvWrapper {
 public:
  explicit FlushGate(std::unique_ptr<rocksdb::Env> base);
  ~FlushGate() override;  // REQUIRES: the database is closed

  // REQUIRES: `db` was opened by Database.
  static FlushGate& Of(const rocksdb::DB& db) { return *static_cast<FlushGate*>(db.GetEnv()); }

  // To be among the database's listeners.
  std::shared_ptr<rocksdb::EventListener> NewListener();
  void Attach(rocksdb::DB& db) { db_ = &db; }
  // Replaces DB::Resume. Threads: one at a time.
  rocksdb::Status Resume() EXCLUDES(mutex_);
  // Closing a database waits for all its jobs.
  void OpenForClose() EXCLUDES(mutex_);

  const char* Name() const override { return "FlushGate"; }
  void Schedule(void (*function)(void*), void* arg, Priority priority, void* tag,
                void (*unschedule)(void*)) override;

 private:
  struct Job;
  class JobClock;
  class Listener;

  bool IsOpen() const REQUIRES(mutex_);
  void Arrive(const Job& job) EXCLUDES(mutex_);
  void Hold(const Job& job) EXCLUDES(mutex_);
  bool TryPass() REQUIRES(mutex_);
  void Run(const Job& job) EXCLUDES(mutex_);
  void HasTakenRequest() EXCLUDES(mutex_);
  void BeforeStop() EXCLUDES(mutex_);
  void Drain() REQUIRES(mutex_);
  rocksdb::Status ResumeOrDrain() EXCLUDES(mutex_);

  std::atomic<rocksdb::DB*> db_ = nullptr;
  Mutex mutex_;
  CondVar changed_;
  std::uint64_t errors_ GUARDED_BY(mutex_) = 0;
  std::uint64_t errors_cleared_ GUARDED_BY(mutex_) = 0;  // by a Resume that has begun
  bool is_draining_ GUARDED_BY(mutex_) = false;  // Resume waits for all jobs, even after an error
  std::optional<int> wakes_in_resume_ GUARDED_BY(mutex_);  // since it has scheduled a job
  bool is_closing_ GUARDED_BY(mutex_) = false;
  int jobs_ GUARDED_BY(mutex_) = 0;
  int jobs_waiting_ GUARDED_BY(mutex_) = 0;   // for a thread of the pool, or at the gate
  int jobs_starting_ GUARDED_BY(mutex_) = 0;  // past the gate, and without their request yet
  // The pool is shared with other databases, so held jobs wait here. So does the second Resume.
  Worker holder_;
};

}  // namespace gneiss::engine
