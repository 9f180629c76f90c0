// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "engine/api/remote_tier.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/backup/backup_responses.h"

namespace gneiss::server {

// BackupJobs runs blocking work on threads, and keeps each result until it is polled. Threads: any;
// only Stop blocks.
class BackupJobs {
 public:
  static constexpr std::size_t kJobsMax = 128;
  static constexpr std::chrono::seconds kUnpolledMax{90};  // its client may wait for another broker

  // Reports the progress. False: nobody waits for the result any more.
  using GoesOn = std::function<bool(const engine::BackupProgress&)>;
  using Work = std::function<Result<protocol::BackupResponse>(const GoesOn&)>;

  explicit BackupJobs(const Clock& clock) : clock_(clock) {}

  // A poll has to name the same `action`, since that is what its client was authorized for.
  protocol::BackupResponse Start(std::int8_t action, Work work) EXCLUDES(mutex_);
  protocol::BackupResponse Poll(std::int8_t action, std::int64_t job) EXCLUDES(mutex_);

  bool is_stopping() const { return worker_.is_stopping(); }
  void RequestStop() { worker_.RequestStop(); }
  void Stop() { worker_.Stop(); }

 private:
  // Not erased while it runs.
  struct Job {
    std::int8_t action = 0;
    TimePoint polled_at;
    protocol::BackupResponse response{};
  };
  void Run(Job& job, const Work& work) EXCLUDES(mutex_);
  bool IsAbandoned(const Job& job) const { return clock_.Now() > job.polled_at + kUnpolledMax; }

  const Clock& clock_;
  Mutex mutex_;
  std::map<std::int64_t, Job> jobs_ GUARDED_BY(mutex_);
  Worker worker_{"backup-job", {kJobsMax, kJobsMax, std::chrono::seconds(10)}};
};

}  // namespace gneiss::server
