// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_report.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <glog/logging.h>

namespace gneiss::server {

ForwardReport::ForwardReport(UpstreamMetrics& metrics, PartitionPtr local)
    : metrics_(metrics), local_(std::move(local)) {}

void ForwardReport::Update(const ForwardedPartition& partition) {
  const TopicPartition& tp = local_->tp;
  const ForwardCursor& cursor = partition.cursor();
  if (!cursor_) {
    dropped_ = cursor.dropped;
    metrics_.SetDropped(tp, dropped_);
    metrics_.SetDoubtful(tp, cursor.doubtful);
  } else if (cursor.doubtful != cursor_->doubtful) {
    metrics_.SetDoubtful(tp, cursor.doubtful);
    LOG(WARNING) << "upstream: records may be upstream twice, as their arrival could not be "
                    "checked partition="
                 << tp << " offset=" << cursor_->offset << " doubtful_total=" << cursor.doubtful;
  }
  cursor_ = cursor;
  if (partition.stop && partition.stop->reason != stop_reason_) {
    stop_reason_ = partition.stop->reason;
    metrics_.SetStopped(tp, stop_reason_, partition.stop->advice);
  } else if (!partition.stop && !stop_reason_.empty()) {
    stop_reason_.clear();
    metrics_.ClearStopped(tp);
  }
}

bool ForwardReport::UpdateLag(TimePoint now) {
  if (!cursor_) return false;
  const engine::LogOffsets offsets = local_->log->offsets();
  if (const std::int64_t dropped = DroppedBelow(offsets.log_start); dropped > dropped_) {
    dropped_ = dropped;
    metrics_.SetDropped(local_->tp, dropped);
    if (now >= next_drop_warning_) {
      next_drop_warning_ = now + std::chrono::minutes(1);
      LOG(WARNING) << "upstream: unsent records were dropped by retention.bytes, DeleteRecords or "
                      "an offset reset partition="
                   << local_->tp << " dropped_total=" << dropped;
    }
  }
  const Offset first = std::max(cursor_->offset, offsets.log_start);
  const std::int64_t lag = std::max<std::int64_t>(offsets.high_watermark - first, 0);
  if (lag == 0) {
    behind_since_.reset();
    behind_offset_ = kNoOffset;
  } else if (first != behind_offset_ && now >= next_timestamp_read_) {
    behind_offset_ = first;
    behind_since_ = WrittenAt(first, now);
    next_timestamp_read_ = now + std::chrono::seconds(1);
  }
  if (std::exchange(lag_, lag) != 0 || lag != 0) metrics_.SetLag(local_->tp, lag, behind_since_);
  return lag > 0;
}

std::int64_t ForwardReport::OnUnlinked() {
  if (!cursor_) return 0;
  const auto unsent =
      std::max<std::int64_t>(local_->log->offsets().high_watermark - cursor_->offset, 0);
  if (const std::int64_t total = cursor_->dropped + unsent; total > 0)
    metrics_.KeepDropped(local_->tp.topic, total);
  return unsent;
}

// While upstream is unreachable, a cursor with pending records cannot follow the log start.
std::int64_t ForwardReport::DroppedBelow(Offset log_start) const {
  return cursor_->dropped +
         std::max<std::int64_t>(log_start - std::max(cursor_->offset, cursor_->pending.end), 0);
}

TimePoint ForwardReport::WrittenAt(Offset offset, TimePoint now) const {
  const auto view = local_->log->Read(offset, {.bytes_max = 1, .upper_bound = offset + 1});
  if (!view || view->batches.empty()) return now;
  const auto header = records::BatchHeader::Parse(view->batches.front().view());
  if (!header || header->max_timestamp < 0) return now;
  return now - std::chrono::milliseconds(
                   std::max<TimestampMs>(Clock::System().WallMs() - header->max_timestamp, 0));
}

}  // namespace gneiss::server
