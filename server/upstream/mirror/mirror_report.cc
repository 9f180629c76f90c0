// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/mirror_report.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "server/upstream/client/upstream_metrics.h"

namespace gneiss::server {
namespace {

struct MirrorStopText {
  const char* reason;
  const char* problem;
  const char* remedy = nullptr;  // null: the copy cannot be continued
};

MirrorStopText TextOf(MirrorStop stop) {
  switch (stop) {
    case MirrorStop::kDiverged:
      return {"diverged", "upstream has other records at offsets that were already copied"};
    case MirrorStop::kTruncated:
      return {"truncated", "upstream's log ends below the local log end offset"};
    case MirrorStop::kMissedTombstones:
      return {"missed_tombstones",
              "upstream compacted its log while the copy was more than delete.retention.ms behind"};
    case MirrorStop::kTopicGone:
      return {"topic_gone", "the upstream topic was deleted or replaced"};
    case MirrorStop::kOtherCluster:
      return {"other_cluster", "upstream is not the cluster that the topic was copied from",
              "check upstream.bootstrap.servers"};
    case MirrorStop::kNotAuthorized:
      return {"not_authorized", "upstream denies access", "grant Read on the topic upstream"};
    case MirrorStop::kOldFormat:
      return {"old_format", "upstream has records in a message format before version 2",
              "wait until they expire, or copy this topic with MirrorMaker"};
    case MirrorStop::kInvalidBatch:
      return {"invalid_batch", "upstream's next batch cannot be copied", "check upstream's log"};
    case MirrorStop::kStorageError:
      return {"storage_error", "the local log failed", "check the data directory and its space"};
  }
  std::unreachable();
}

}  // namespace

MirrorReport::MirrorReport(UpstreamMetrics& metrics, const Partition& partition,
                           ReplaceCacheFn replace)
    : metrics_(metrics),
      tp_(partition.tp),
      topic_id_(partition.topic_id),
      log_(partition.log),
      replace_(partition.config->link.IsMirror() ? ReplaceCacheFn() : std::move(replace)),
      local_end_(partition.log->offsets().log_end) {
  ForgetLag();
}

CopyStatus MirrorReport::status() const {
  const auto log = replace_ ? log_.lock() : nullptr;
  const Offset cache_start = log != nullptr ? log->offsets().log_start : Offset(0);
  const MutexLock lock(mutex_);
  CopyStatus status = status_;
  status.is_stopped = stop_.has_value();
  status.is_detached = !replace_ && stop_ &&
                       (TextOf(*stop_).remedy == nullptr || stop_ == MirrorStop::kOtherCluster);
  status.is_behind =
      !status.is_detached && (status.is_behind || stop_ == MirrorStop::kStorageError);
  status.is_partial = cache_start > std::max(status.upstream_start, Offset(0));
  return status;
}

void MirrorReport::SetVerified(bool is_verified) {
  const MutexLock lock(mutex_);
  status_.is_verified = is_verified;
  if (is_verified) status_.is_denied = false;
  if (!is_verified) ReportLagWithoutProgress();
}

void MirrorReport::ForgetLag() {
  const MutexLock lock(mutex_);
  ReportLagWithoutProgress();
}

// A response that cannot be copied still tells upstream's end. An older one does not.
void MirrorReport::ReportLagWithoutProgress() {
  if (is_closed_ || replace_) return;
  const TimePoint now = Clock::System().Now();
  if (std::exchange(lag_, -1) >= 0) stalled_since_ = status_.behind_since.value_or(now);
  const std::int64_t lag = status_.upstream_end - local_end_;
  const bool is_known = lag > 0 && now - upstream_end_seen_ < std::chrono::seconds(1);
  metrics_.SetLag(tp_, is_known ? std::optional(lag) : std::nullopt, stalled_since_);
}

void MirrorReport::SetUpstreamStart(Offset start) {
  const MutexLock lock(mutex_);
  status_.upstream_start = start;
}

void MirrorReport::SetUpstreamEnd(Offset last_stable, Offset end) {
  const MutexLock lock(mutex_);
  status_.upstream_stable = last_stable < Offset(0) ? end : std::min(last_stable, end);
  status_.upstream_end = end;
  upstream_end_seen_ = Clock::System().Now();
}

void MirrorReport::SetBehind(bool is_behind) {
  const MutexLock lock(mutex_);
  status_.is_behind = is_behind;
}

void MirrorReport::SetPaused() {
  const MutexLock lock(mutex_);
  status_.is_behind = true;
  status_.behind_since.reset();
  lag_target_ = kNoOffset;
  if (!is_closed_ && std::exchange(lag_, 0) != 0) metrics_.SetLag(tp_, 0, std::nullopt);
}

void MirrorReport::SetProgress(Offset local_end, Offset upstream_end, TimePoint now) {
  const MutexLock lock(mutex_);
  if (is_closed_ || !status_.is_verified) return;
  status_.upstream_end = std::max(upstream_end, local_end);
  const std::int64_t lag = status_.upstream_end - local_end;
  status_.is_behind = lag > 0;
  const bool has_grown = std::exchange(local_end_, local_end) < local_end;
  if (stop_ && (has_grown || lag == 0)) {
    stop_.reset();
    metrics_.ClearStopped(tp_);
  }
  if (std::exchange(lag_, lag) == 0 && lag == 0) return;
  if (lag == 0 || local_end >= lag_target_) {
    status_.behind_since = lag == 0 ? std::nullopt : std::optional(now);
    lag_target_ = upstream_end;
  }
  metrics_.SetLag(tp_, lag, status_.behind_since);
}

void MirrorReport::AddDropped(Offset from, Offset to) {
  constexpr std::int64_t kDroppedMax = std::int64_t{1} << 42;  // a topic's sum must not overflow
  const MutexLock lock(mutex_);
  if (is_closed_) return;
  dropped_ = std::min(dropped_ + (to - from), kDroppedMax);
  metrics_.SetDropped(tp_, dropped_);
  LOG(WARNING) << "upstream: dropped records partition=" << tp_ << " from=" << from << " to=" << to
               << ": upstream deleted them before they were copied";
}

void MirrorReport::Stop(MirrorStop stop, const std::string& detail) {
  const MutexLock lock(mutex_);
  if (stop == MirrorStop::kNotAuthorized) status_.is_denied = true;
  ReportLagWithoutProgress();
  if (is_closed_ || std::exchange(stop_, stop) == stop) return;
  if (replace_ && (stop == MirrorStop::kTopicGone || stop == MirrorStop::kOtherCluster)) {
    replace_(tp_.topic, topic_id_);
  }
  const MirrorStopText text = TextOf(stop);
  std::string advice = text.problem + (detail.empty() ? "" : " (" + detail + ")") + "; ";
  if (text.remedy != nullptr) {
    advice += text.remedy;
  } else if (replace_) {
    advice += "the cache is discarded";
  } else {
    advice +=
        "set gneiss.upstream=none to keep the mirror, and then delete it to copy the topic again";
  }
  metrics_.SetStopped(tp_, text.reason, advice);
}

void MirrorReport::Close() {
  const MutexLock lock(mutex_);
  is_closed_ = true;
  metrics_.Remove(tp_);
}

}  // namespace gneiss::server
