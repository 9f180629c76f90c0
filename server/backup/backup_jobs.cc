// SPDX-License-Identifier: Apache-2.0
#include "server/backup/backup_jobs.h"

#include <utility>

#include "protocol/base/big_endian.h"
#include "server/security/hashes.h"

namespace gneiss::server {

protocol::BackupResponse BackupJobs::Start(std::int8_t action, Work work) {
  const std::int64_t id = LoadBigEndian<std::int64_t>(RandomBytes(sizeof id).data()) | 1;
  const MutexLock lock(mutex_);
  std::erase_if(jobs_, [this](const auto& one) {
    return one.second.response.job == 0 && IsAbandoned(one.second);
  });
  if (jobs_.size() < kJobsMax) {
    Job& job = jobs_[id] = {action, clock_.Now()};
    job.response.job = id;
    if (worker_.Post([this, &job, work = std::move(work)] { Run(job, work); })) return job.response;
    jobs_.erase(id);
  }
  return BackupError(protocol::ErrorCode::kRequestTimedOut,
                     "The broker is stopping, or has too many backup jobs.");
}

void BackupJobs::Run(Job& job, const Work& work) {
  using enum protocol::ErrorCode;
  Result<protocol::BackupResponse> result = Fail(Errc::kResourceExhausted, "out of memory");
  try {
    result = work([&](const engine::BackupProgress& progress) {
      const MutexLock lock(mutex_);
      job.response.done_partitions = static_cast<std::int32_t>(progress.done);
      job.response.total_partitions = static_cast<std::int32_t>(progress.total);
      job.response.bytes = static_cast<std::int64_t>(progress.bytes);
      return !is_stopping() && !IsAbandoned(job);
    });
  } catch (const std::bad_alloc&) {  // as any other failure
  }
  if (!result) {
    const bool is_refused = result.error().code == Errc::kInvalidArgument;
    result = BackupError(is_refused ? kInvalidRequest : kKafkaStorageError, result.error().detail);
  }
  const MutexLock lock(mutex_);
  result->done_partitions = job.response.done_partitions;
  result->total_partitions = job.response.total_partitions;
  result->bytes = job.response.bytes;
  job.response = std::move(*result);
}

protocol::BackupResponse BackupJobs::Poll(std::int8_t action, std::int64_t job) {
  const MutexLock lock(mutex_);
  const auto found = jobs_.find(job);
  if (found == jobs_.end() || found->second.action != action)
    return BackupError(protocol::ErrorCode::kRequestTimedOut,
                       "The job has expired, or the broker has restarted.");
  found->second.polled_at = clock_.Now();
  if (found->second.response.job != 0) return found->second.response;
  return std::move(jobs_.extract(found).mapped().response);
}

}  // namespace gneiss::server
