// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/upload_backlog.h"

#include "engine/database/partition_reader.h"

namespace gneiss::engine::tier {
namespace {

bool Reaches(std::int64_t value, std::int64_t limit) { return limit >= 0 && value >= limit; }

}  // namespace

Status UploadBacklog::Update(const PartitionLog& log, const View& view, Offset from,
                             TimestampMs now) {
  const Offset end = view.local.log_end;
  bytes_ += view.written_bytes - std::exchange(written_, view.written_bytes);
  const bool was_cut = std::exchange(cuts_, view.cuts) != view.cuts;
  if (was_cut) forced_end_ = std::min(forced_end_, end);
  if (std::exchange(from_, from) != from || was_cut || from >= end) {
    bytes_ = from < end ? BytesBetween(view.family, from, end) : 0;
    eligible_end_ = from;
    eligible_bytes_ = 0;
  }
  GNEISS_RETURN_IF_ERROR(PassLag(log, view, now));
  if (waiting_ && (waiting_->end <= from || was_cut)) waiting_.reset();
  if (!waiting_ && from < eligible_end_)
    waiting_ = {eligible_end_, clock_.Now(), from < view.end_at_open};
  return {};
}

// Either lag releases a batch (KIP-1241), and so does a timestamp that says nothing about its age.
Status UploadBacklog::PassLag(const PartitionLog& log, const View& view, TimestampMs now) {
  const std::int64_t lag_ms = view.config.copy_lag_ms, lag_bytes = view.config.copy_lag_bytes;
  const Offset stable = view.local.last_stable;
  if (lag_ms == 0 || lag_bytes == 0 || (lag_ms < 0 && lag_bytes < 0) || from_ < forced_end_) {
    eligible_end_ = stable;
    eligible_bytes_ = bytes_;
    return {};
  }
  while (eligible_end_ < stable && eligible_bytes_ < 2 * kObjectBytesMax) {
    GNEISS_ASSIGN_OR_RETURN(const ReadView read, log.Read(eligible_end_, {256 << 10, stable}));
    if (read.batches.empty()) break;
    for (const SharedBytes& batch : read.batches) {
      GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(batch.view()));
      const TimestampMs time = header.max_timestamp;
      const auto through = eligible_bytes_ + static_cast<std::int64_t>(batch.size());
      const bool is_old = lag_ms > 0 && (time < 0 || std::abs(now - time) >= lag_ms);
      if (!is_old && !Reaches(bytes_ - through, lag_bytes)) return {};
      eligible_end_ = header.next_offset();
      eligible_bytes_ = through;
    }
  }
  return {};
}

void UploadBacklog::NoteUploaded(Offset end, std::int64_t bytes) {
  from_ = end;
  bytes_ -= bytes;
  eligible_bytes_ -= bytes;
  if (waiting_ && waiting_->end <= end) waiting_.reset();
}

std::chrono::milliseconds UploadBacklog::waited() const {
  if (!waiting_) return {};
  return std::chrono::floor<std::chrono::milliseconds>(clock_.Now() - waiting_->since);
}

bool UploadBacklog::HasWaited(std::chrono::milliseconds time) const {
  return waiting_ && (waiting_->is_from_before_start || from_ < forced_end_ || waited() >= time);
}

bool UploadBacklog::IsDue(const LogConfig& config, std::chrono::milliseconds interval,
                          std::int64_t uploaded) const {
  if (!waiting_ || config.tiering == Tiering::kNoUploads) return false;
  return eligible_bytes_ - uploaded >= ObjectBytesOf(config) || HasWaited(interval) ||
         waited().count() >= config.segment_ms ||
         (config.cleanup_delete && Reaches(waited().count(), config.retention_ms)) ||
         Reaches(waited().count(), config.local_retention_ms) ||
         Reaches(bytes() - uploaded, config.local_retention_bytes);
}

}  // namespace gneiss::engine::tier
