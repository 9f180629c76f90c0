// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/replica/partitions/copy_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

class UpstreamClient;
class UpstreamMetrics;

// Reports a cache whose upstream topic is gone, or is another one. Must not block.
using ReplaceCacheFn = std::function<void(const std::string& topic, const Uuid& local_id)>;

enum class MirrorStop : std::uint8_t {
  kDiverged,
  kTruncated,
  kMissedTombstones,
  kTopicGone,
  kOtherCluster,
  kNotAuthorized,
  kOldFormat,
  kInvalidBatch,
  kStorageError,
};

// MirrorReport holds the status of one partition, and writes its metrics and log lines.
// Threads: any; nothing blocks.
class MirrorReport {
 public:
  MirrorReport(UpstreamMetrics& metrics, const Partition& partition, ReplaceCacheFn replace);

  CopyStatus status() const EXCLUDES(mutex_);
  void SetVerified(bool is_verified) EXCLUDES(mutex_);
  void SetUpstreamStart(Offset start) EXCLUDES(mutex_);
  void SetUpstreamEnd(Offset last_stable, Offset end) EXCLUDES(mutex_);
  void SetBehind(bool is_behind) EXCLUDES(mutex_);
  void SetPaused() EXCLUDES(mutex_);  // behind on purpose, which is no lag
  // Ends a stop if the log has grown or is complete.
  void SetProgress(Offset local_end, Offset upstream_end, TimePoint now) EXCLUDES(mutex_);
  // Of a mirror that has lost sight of upstream's end, until the next SetProgress.
  void ForgetLag() EXCLUDES(mutex_);
  void AddDropped(Offset from, Offset to) EXCLUDES(mutex_);
  // Has a cache replaced if its topic is gone.
  void Stop(MirrorStop stop, const std::string& detail = "") EXCLUDES(mutex_);
  // Removes the metrics. Later calls report nothing.
  void Close() EXCLUDES(mutex_);

 private:
  void ReportLagWithoutProgress() REQUIRES(mutex_);

  UpstreamMetrics& metrics_;
  const TopicPartition tp_;
  const Uuid topic_id_;
  const std::weak_ptr<const engine::PartitionLog> log_;
  const ReplaceCacheFn replace_;  // empty for a mirror

  mutable Mutex mutex_;
  bool is_closed_ GUARDED_BY(mutex_) = false;
  CopyStatus status_ GUARDED_BY(mutex_);
  std::optional<MirrorStop> stop_ GUARDED_BY(mutex_);
  Offset local_end_ GUARDED_BY(mutex_);
  Offset lag_target_ GUARDED_BY(mutex_) = kNoOffset;  // upstream's end at behind_since
  std::int64_t lag_ GUARDED_BY(mutex_) = -1;
  TimePoint stalled_since_ GUARDED_BY(mutex_) = Clock::System().Now();  // while lag_ is -1
  TimePoint upstream_end_seen_ GUARDED_BY(mutex_){};
  std::int64_t dropped_ GUARDED_BY(mutex_) = 0;
};

}  // namespace gneiss::server
