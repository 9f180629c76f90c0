// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/mirrored_partition.h"

#include <algorithm>
#include <utility>

#include "server/upstream/client/upstream_client.h"
#include "server/upstream/mirror/cache_space.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

constexpr std::chrono::milliseconds kStoppedMirrorRetry{10'000};
constexpr std::chrono::milliseconds kLocalWorkPoll{50};

Result<std::optional<MirrorBatch>> ReadLastBatch(const engine::PartitionLog& log, Offset start,
                                                 Offset end) {
  constexpr int kEmptyBatchesMax = 1'000;
  for (int i = 0; i < kEmptyBatchesMax && end > start; ++i) {
    GNEISS_ASSIGN_OR_RETURN(const engine::ReadView view,
                            log.Read(end - 1, {.bytes_max = 1, .upper_bound = end}));
    if (view.batches.empty()) break;
    const SharedBytes bytes = view.batches.front();
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(bytes.view()));
    if (header.record_count > 0) return MirrorBatch{header, bytes};
    end = header.base_offset;
  }
  return std::nullopt;
}

MirrorStop StopFor(Divergence divergence) {
  if (divergence == Divergence::kMissedTombstones) return MirrorStop::kMissedTombstones;
  return divergence == Divergence::kTruncated ? MirrorStop::kTruncated : MirrorStop::kDiverged;
}

}  // namespace

MirroredPartition::MirroredPartition(UpstreamClient& client, CacheSpace& space,
                                     const Partition& partition, ReplaceCacheFn replace,
                                     std::function<void()> store_checkpoint)
    : client_(client),
      space_(space),
      is_cache_(!partition.config->link.IsMirror()),
      opened_with_(partition.log->offsets()),
      report_(client.metrics(), partition, std::move(replace)),
      store_checkpoint_(std::move(store_checkpoint)),
      source_(partition.config->link.source) {}

std::uint64_t MirroredPartition::Reassign() {
  const std::uint64_t number = ++assignment_;
  report_.SetVerified(false);
  return number;
}

MirrorCheckpoint MirroredPartition::checkpoint() const {
  const MutexLock lock(mutex_);
  const CopyStatus status = report_.status();
  const bool was_filled = opened_with_.log_end > Offset(0) || status.upstream_end > Offset(0);
  return {state_.caught_up_at(),
          is_cache_ ? std::nullopt : state_.divergence(),
          {.upstream_start = is_cache_ ? std::max(status.upstream_start, Offset(0)) : Offset(0),
           .is_behind = status.is_behind && was_filled,
           .is_upstream_empty = !status.is_behind && !was_filled}};
}

CopyGaps MirroredPartition::stored_gaps() const {
  const MutexLock lock(mutex_);
  return stored_gaps_;
}

void MirroredPartition::set_stored_gaps(CopyGaps gaps) {
  const MutexLock lock(mutex_);
  stored_gaps_ = gaps;
}

void MirroredPartition::Restore(const MirrorCheckpoint& checkpoint) {
  const MutexLock lock(mutex_);
  stored_gaps_ = checkpoint.gaps;
  is_restored_ = true;
  if (opened_with_.log_end == Offset(0)) {  // it has not waited, and may know better by now
    if (stored_gaps_.is_upstream_empty && admitted_ == 0) report_.SetBehind(false);
    return;
  }
  state_.RestoreCaughtUpAt(checkpoint.caught_up_at);
  if (checkpoint.divergence) state_.RestoreDivergence(*checkpoint.divergence);
  report_.SetUpstreamStart(is_cache_ ? stored_gaps_.upstream_start : opened_with_.log_start);
  report_.SetBehind(stored_gaps_.is_behind);
  Publish();
}

bool MirroredPartition::Admit(const MirrorAssignment& as) {
  if (as.number != assignment_ || state_.divergence()) return false;
  if (std::exchange(admitted_, as.number) != as.number) {
    Retry();
    retry_at_ = {};
  }
  return true;
}

MirrorNeed MirroredPartition::Next(const MirrorAssignment& as, TimePoint now) {
  const MutexLock lock(mutex_);
  if (is_cache_ && !DiscardCache(as)) return {.until = now + kLocalWorkPoll};
  if (!Admit(as)) return {};
  // Writes in flight are those of an earlier fetcher.
  if (AwaitsCheckpoint() || writes_in_flight_ > 0) return {.until = now + kLocalWorkPoll};
  if (const auto error = TakeWriteError()) HandleFailure(*error);
  if (now < retry_at_) return {.until = retry_at_};
  if (is_out_of_range_) return {.kind = MirrorNeed::Kind::kLogStart};
  if (state_.is_verified() && !is_paused_) stale_at_ = TimePoint::max();
  if (const auto need = is_cache_ ? NextOfCache(*as.partition, now) : std::nullopt) return *need;
  const auto log = ReadLog(*as.partition);
  if (!log) return {.until = retry_at_};
  // Only here is it known that the last response was written, too.
  if (state_.is_verified() && !is_paused_) {
    backoff_.Reset();
    report_.SetProgress(log->end, state_.upstream_end(), now);
  }
  fetch_offset_ = state_.FetchOffset(*log);
  return {.kind = MirrorNeed::Kind::kFetch,
          .fetch_offset = fetch_offset_,
          .is_verified = state_.is_verified()};
}

std::optional<MirrorState::Log> MirroredPartition::ReadLog(const Partition& partition) {
  const engine::LogOffsets offsets = partition.log->offsets();
  MirrorState::Log log{.start = offsets.log_start, .end = offsets.log_end};
  if (partition.config->cleanup_compact) {
    log.delete_retention_ms = partition.config->delete_retention_ms;
  }
  if (state_.is_verified()) return log;
  auto last = ReadLastBatch(*partition.log, log.start, log.end);
  if (!last) {
    Retry(MirrorStop::kStorageError, last.error().detail);
    return std::nullopt;
  }
  log.last_batch = std::move(*last);
  return log;
}

void MirroredPartition::ReportNews(const Fetched& fetched, Offset copied_end) {
  const Offset end = std::max(Offset(fetched.high_watermark), kNoOffset);
  report_.SetUpstreamEnd(Offset(fetched.last_stable_offset), end);
  if (copied_end < end) report_.SetBehind(true);
}

bool MirroredPartition::OnFetched(const MirrorAssignment& as, const Fetched* fetched,
                                  const Writes& writes) {
  const MutexLock lock(mutex_);
  if (!Admit(as) || (fetched == nullptr && !state_.is_verified())) return false;
  if (fetched != nullptr && fetched->error_code != 0) {
    HandleError(*as.partition, protocol::ErrorCodeFromWire(fetched->error_code));
    return true;
  }
  const bool has_records = fetched != nullptr && fetched->records;
  const auto batches =
      SplitUpstreamBatches(has_records ? fetched->records->Contiguous() : SharedBytes());
  if (!batches) {
    if (fetched != nullptr) ReportNews(*fetched, fetch_offset_);
    HandleFailure(batches.error());
    return false;
  }
  const auto log = ReadLog(*as.partition);
  if (!log || state_.FetchOffset(*log) != fetch_offset_) return false;  // compacted meanwhile
  MirrorState::Fetched news{state_.upstream_start(), state_.upstream_end(), *batches};
  if (fetched != nullptr) {
    news.log_start = Offset(fetched->log_start_offset);
    news.high_watermark = std::max(Offset(fetched->high_watermark), kNoOffset);
  }
  const bool was_verified = state_.is_verified();
  std::vector<SharedBytes> appended = state_.OnFetched(*log, news, Clock::System().WallMs());
  if (fetched != nullptr && state_.is_verified()) {  // before a consumer can reach the new end
    ReportNews(*fetched, appended.empty() ? log->end : batches->back().header.next_offset());
    report_.SetUpstreamStart(state_.upstream_start());
  }
  is_paused_ = false;
  fetched_at_ = Clock::System().Now();
  if (!was_verified || !state_.is_verified()) Publish();
  if (!state_.is_verified()) {
    if (news.high_watermark < log->end) BackOff();
    return false;
  }
  if (!was_verified && log->delete_retention_ms) store_checkpoint_();
  FollowLogStart(as, writes);
  if (appended.empty()) return !was_verified;
  if (is_cache_) {
    std::int64_t bytes = 0;
    for (const SharedBytes& batch : appended) bytes += std::ssize(batch);
    demand_.OnAppend(bytes);
    space_.OnAppend(bytes);
  }
  as.partition->log->AppendMirrored(as.partition->leader_epoch, std::move(appended),
                                    BeginWrite(as, writes));
  return true;
}

void MirroredPartition::FollowLogStart(const MirrorAssignment& as, const Writes& writes) {
  engine::PartitionLog& log = *as.partition->log;
  const engine::LogOffsets offsets = log.offsets();
  Offset start = std::min(state_.upstream_start(), offsets.high_watermark);
  const auto retention = CacheRetentionOf(*as.partition);
  const Clock& clock = Clock::System();
  if (retention && clock.Now() >= retention_due_) {
    retention_due_ = clock.Now() + client_.config().refresh_interval;
    const TimestampMs oldest = std::max<TimestampMs>(clock.WallMs() - retention->count(), 0);
    if (const auto found = log.FindTimestamp(oldest, offsets.last_stable)) {
      start = std::max(
          start, found->value_or(engine::TimestampOffset{.offset = offsets.last_stable}).offset);
    }
  }
  if (start <= offsets.log_start) return;
  // A failure is retried with a later response.
  log.AdvanceLogStart(start,
                      [done = BeginWrite(as, writes)](const Result<Offset>&) mutable { done({}); });
}

void MirroredPartition::OnStartOffset(const MirrorAssignment& as, Offset start,
                                      const Writes& writes) {
  const MutexLock lock(mutex_);
  if (!Admit(as)) return;
  const auto log = ReadLog(*as.partition);
  if (!log) return;
  is_out_of_range_ = false;
  if (!state_.OnOutOfRange(*log, start)) {
    BackOff();
    return Publish();
  }
  report_.SetBehind(true);
  auto done = [this, end = is_paused_ ? Offset(0) : log->end, start,
               write = BeginWrite(as, writes)](Status status) mutable {
    if (status && end > Offset(0)) report_.AddDropped(end, start);
    write(std::move(status));
  };
  as.partition->log->TruncateFullyAndStartAt(as.partition->leader_epoch, start, std::move(done));
}

void MirroredPartition::OnError(const MirrorAssignment& as, ErrorCode error) {
  const MutexLock lock(mutex_);
  if (Admit(as)) HandleError(*as.partition, error);
}

void MirroredPartition::OnNewConnection(const MirrorAssignment& as) {
  const MutexLock lock(mutex_);
  if (!Admit(as)) return;
  Retry();
  retry_at_ = {};
}

void MirroredPartition::HandleError(const Partition& partition, ErrorCode error) {
  if (error == ErrorCode::kOffsetOutOfRange && !is_out_of_range_) {
    is_out_of_range_ = true;
    report_.SetVerified(false);
  } else if (error == ErrorCode::kTopicAuthorizationFailed) {
    Retry(MirrorStop::kNotAuthorized);
  } else if (error == ErrorCode::kCorruptMessage || error == ErrorCode::kUnsupportedVersion ||
             error == ErrorCode::kUnsupportedCompressionType) {
    Retry(MirrorStop::kInvalidBatch, std::string(ToString(error)));
  } else {
    client_.RequestRefresh(partition.tp.topic);
    Retry();
  }
}

void MirroredPartition::HandleFailure(const Error& error) {
  switch (error.code) {
    case Errc::kNotLeader:
    case Errc::kNotFound:
    case Errc::kShuttingDown:
    case Errc::kResourceExhausted:
      return Retry();
    case Errc::kStorage:
    case Errc::kDiskFull:
      return Retry(MirrorStop::kStorageError, error.detail);
    case Errc::kUnsupportedVersion:
      return Retry(MirrorStop::kOldFormat);
    default:
      return Retry(MirrorStop::kInvalidBatch, error.detail);
  }
}

void MirroredPartition::Retry(std::optional<MirrorStop> stop, const std::string& detail) {
  state_.RequireVerification();
  is_out_of_range_ = false;
  Publish();
  if (!stop) return BackOff();
  report_.Stop(*stop, detail);
  retry_at_ = Clock::System().Now() + kStoppedMirrorRetry;
}

void MirroredPartition::BackOff() { retry_at_ = Clock::System().Now() + backoff_.Next(); }

void MirroredPartition::Publish() {
  has_diverged_ = state_.divergence().has_value();
  // Not before: a cache that cannot move back finds the same truncation again and again.
  if (state_.is_verified()) are_groups_rewound_ = false;
  if (const auto divergence = state_.divergence()) {
    report_.Stop(StopFor(*divergence));
    store_checkpoint_();
  }
  report_.SetVerified(state_.is_verified());
  if (admitted_ != assignment_) report_.SetVerified(false);  // Reassign does not take the mutex
}

engine::PartitionLog::FetchedDone MirroredPartition::BeginWrite(const MirrorAssignment& as,
                                                                const Writes& writes) {
  ++writes_in_flight_;
  return [self = as.mirrored, held = writes](Status status) mutable {
    if (!status) {
      const MutexLock lock(self->write_mutex_);
      self->write_error_ = std::move(status.error());
    }
    --self->writes_in_flight_;
    held.reset();
  };
}

std::optional<Error> MirroredPartition::TakeWriteError() {
  const MutexLock lock(write_mutex_);
  return std::exchange(write_error_, std::nullopt);
}

}  // namespace gneiss::server
