// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/mirror_state.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>
#include "protocol/records/batch_builder.h"
#include "protocol/records/no_op_batch.h"

namespace gneiss::server {
namespace {

SharedBytes EmptyBatchBetween(Offset first, Offset last) {
  return SharedBytes::Own(records::BuildEmptiedBatch(
      {.base_offset = first, .last_offset_delta = static_cast<std::int32_t>(last - first)}));
}

}  // namespace

bool UpstreamHas(const MirrorBatch& local, std::span<const MirrorBatch> fetched,
                 bool is_compacted) {
  const auto found = std::ranges::find_if(fetched, [&local](const MirrorBatch& batch) {
    return batch.header.record_count > 0 && batch.header.last_offset() >= local.header.base_offset;
  });
  if (found == fetched.end() || found->header.base_offset > local.header.last_offset()) {
    return is_compacted;
  }
  return is_compacted ? IsSameBeforeCompaction(local, *found) : IsSameBatch(local, *found);
}

const MirrorBatch* MirrorState::BatchToVerify(const Log& log) const {
  if (step_ != Step::kVerify || !log.last_batch) return nullptr;
  return log.last_batch->header.last_offset() < upstream_start_ ? nullptr : &*log.last_batch;
}

Offset MirrorState::FetchOffset(const Log& log) const {
  const MirrorBatch* const batch = BatchToVerify(log);
  if (batch == nullptr) return log.end;
  return std::max({batch->header.base_offset, log.start, upstream_start_});
}

std::vector<SharedBytes> MirrorState::OnFetched(const Log& log, const Fetched& fetched,
                                                TimestampMs now) {
  if (divergence_) return {};
  const Offset fetch_offset = FetchOffset(log);
  if (step_ == Step::kProbeEnd) {
    step_ = Step::kVerify;
  } else if (step_ == Step::kVerify) {
    Verify(log, fetched);
  }
  upstream_end_ = fetched.high_watermark;
  if (!is_verified()) return {};
  was_beyond_end_ = false;
  upstream_start_ = std::min(fetched.log_start, fetch_offset);
  return Copy(log, fetched, now);
}

void MirrorState::Verify(const Log& log, const Fetched& fetched) {
  const MirrorBatch* const batch = BatchToVerify(log);
  if (batch == nullptr) {
    step_ = Step::kCopy;
  } else if (!fetched.batches.empty() &&
             !UpstreamHas(*batch, fetched.batches, log.delete_retention_ms.has_value())) {
    divergence_ = Divergence::kOtherRecords;
  } else if (fetched.high_watermark < log.end) {
    step_ = Step::kProbeEnd;
  } else {
    // Other partitions may have filled the response.
    step_ = fetched.batches.empty() ? Step::kVerify : Step::kCopy;
  }
}

std::vector<SharedBytes> MirrorState::Copy(const Log& log, const Fetched& fetched,
                                           TimestampMs now) {
  DCHECK(is_verified());
  const bool is_empty = log.start == log.end;
  const bool refuses_gaps = !is_empty && MayHaveMissedTombstones(log, now);
  std::vector<SharedBytes> appended;
  Offset end = log.end;
  for (const auto& [header, bytes] : fetched.batches) {
    if (header.next_offset() <= end) continue;
    // Upstream's log may start within a batch, and its empty batches may have been merged.
    const bool overlaps = header.base_offset < end && !is_empty;
    if (overlaps && header.record_count > 0) divergence_ = Divergence::kOtherRecords;
    if (refuses_gaps && records::LacksRecordsFrom(end, header)) {
      divergence_ = Divergence::kMissedTombstones;
    }
    if (divergence_) return {};
    appended.push_back(overlaps ? EmptyBatchBetween(end, header.last_offset()) : bytes);
    end = header.next_offset();
  }
  const bool is_at_end = end >= fetched.high_watermark;
  is_first_pass_ =
      !is_at_end && !refuses_gaps && (is_first_pass_ || is_empty || caught_up_at_ == kNoTimestamp);
  is_caught_up_ = is_at_end || is_first_pass_;
  if (is_caught_up_) caught_up_at_ = now;
  return appended;
}

bool MirrorState::MayHaveMissedTombstones(const Log& log, TimestampMs now) const {
  constexpr std::int64_t kFetchMsMax = 60'000;  // a fetch that waits at the end misses nothing
  if (!log.delete_retention_ms || caught_up_at_ == kNoTimestamp) return false;
  return now - caught_up_at_ - (is_caught_up_ ? kFetchMsMax : 0) > *log.delete_retention_ms;
}

bool MirrorState::OnOutOfRange(const Log& log, Offset upstream_start) {
  if (divergence_) return false;
  const Offset fetch_offset = FetchOffset(log);
  RequireVerification();
  upstream_start_ = upstream_start;
  if (upstream_start > fetch_offset && !was_beyond_end_) return upstream_start > log.end;
  // Once is no proof: some Kafka versions return this error while they roll a segment.
  if (std::exchange(was_beyond_end_, true)) divergence_ = Divergence::kTruncated;
  return false;
}

void MirrorState::RequireVerification() {
  step_ = Step::kVerify;
  upstream_start_ = kNoOffset;
  is_caught_up_ = false;
}

void MirrorState::RestoreCaughtUpAt(TimestampMs time) {
  caught_up_at_ = std::max(caught_up_at_, time);
}

}  // namespace gneiss::server
