// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/fetch_upstream.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "server/base/isolation_level.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_wakeup.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/replica/partitions/view_charge.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/unlinked_cache.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {
namespace {

constexpr std::int16_t kFirstFetchThatRetriesUnavailable = 11;  // KIP-392

FetchedPartition FailedCopyFetch(ErrorCode error) {
  FetchedPartition answer;
  answer.error = error;
  return answer;
}

// For a fetch that cannot ask upstream, which may still have what the cache has evicted.
ErrorCode ErrorOfUnlinkedCache(const RequestContext& ctx, const FetchItem& item) {
  const Partition& cache = *item.partition;
  if (Upstream* const upstream = ctx.broker().upstream()) {
    if (!cache.leads) return ErrorCode::kNotLeaderOrFollower;
    if (upstream->copies().StatusOf(cache).is_denied) return ErrorCode::kTopicAuthorizationFailed;
  }
  const engine::LogOffsets log = cache.log->offsets();
  const Offset from = item.target->fetch_offset;
  if (from >= log.log_start && from < log.high_watermark) return item.error;
  const bool is_behind =
      IsUnlinkedCache(ctx.broker(), cache) && StatusOfUnlinkedCache(ctx.broker(), cache).is_behind;
  if (from >= log.log_start && !is_behind) return item.error;
  return ctx.version() < kFirstFetchThatRetriesUnavailable ? ErrorCode::kNotLeaderOrFollower
                                                           : UpstreamRecords::kUnavailable;
}

}  // namespace

CopyFetch::CopyFetch(RequestContext& ctx, const FetchLimits& limits)
    : ctx_(ctx),
      limits_(limits),
      isolation_level_(limits.bound == FetchBound::kLastStableOffset ? kReadCommitted
                                                                     : kReadUncommitted),
      copies_(MayAskUpstream(ctx) ? &ctx.broker().upstream()->copies() : nullptr) {}

boost::asio::awaitable<void> CopyFetch::Prepare(std::span<FetchItem> items) {
  const bool is_first = states_.empty();
  states_.resize(items.size());
  for (std::size_t i = 0; i < items.size(); ++i) Route(items[i], states_[i]);
  if (is_first && copies_ != nullptr) co_await ListUnknownEnds(items);
  // An offset beyond the local end is out of range only if upstream has just said so.
  for (std::size_t i = 0; i < items.size(); ++i) {
    const Offset end = states_[i].listed_end;
    items[i].may_be_ahead =
        IsCopy(items[i]) && (end == kNoOffset || items[i].target->fetch_offset <= end);
  }
}

void CopyFetch::Route(FetchItem& item, State& state) const {
  state.is_linked = state.is_miss = false;
  if (!IsCopy(item)) return;
  const Partition& copy = *item.partition;
  const LeaderEpoch epoch = std::max(item.target->current_leader_epoch, kNoLeaderEpoch);
  const Offset from = item.target->fetch_offset;
  if (from < Offset(0) || CheckLeaderEpoch(copy, epoch) != ErrorCode::kNone) return;
  const bool is_cache = !copy.config->link.IsMirror();
  const bool is_consumer = limits_.bound != FetchBound::kLogEnd;
  if (copies_ == nullptr) {
    if (is_cache && is_consumer) item.error = ErrorOfUnlinkedCache(ctx_, item);
    return;
  }
  if (!copy.leads) {
    if (is_cache && is_consumer) item.error = ErrorCode::kNotLeaderOrFollower;
    return;
  }
  const CopyStatus status = copies_->StatusOf(copy);
  if (status.is_behind) item.preferred_replica = BrokerId(-1);  // a follower does not know that
  if (is_cache && status.is_denied) {
    item.error = ErrorCode::kTopicAuthorizationFailed;
    return;
  }
  state.is_linked = is_consumer && !status.is_detached;
  state.is_miss = is_cache && !copies_->NoteRead(copy, from, isolation_level_) && is_consumer;
  if (state.is_miss) item.error = UpstreamRecords::kUnavailable;
}

boost::asio::awaitable<void> CopyFetch::ListUnknownEnds(std::span<const FetchItem> items) {
  const bool is_connected = ctx_.broker().upstream()->client().is_connected();
  std::vector<UpstreamOffsetQuery> queries;
  bool has_records = false;
  for (std::size_t i = 0; i < items.size(); ++i) {
    const FetchItem& item = items[i];
    if (item.error != ErrorCode::kNone) continue;
    const Offset from = item.target->fetch_offset;
    const engine::LogOffsets log = item.partition->log->offsets();
    const Offset end = isolation_level_ == kReadCommitted ? log.last_stable : log.high_watermark;
    has_records = has_records || from < end;
    if (!states_[i].is_linked || from < end) continue;
    const CopyStatus status = copies_->StatusOf(*item.partition);
    const bool is_stale = status.is_behind || (is_connected && !status.is_verified);
    if (from > status.upstream_end || (is_stale && from >= status.upstream_stable)) {
      queries.push_back({.partition = item.partition});
    }
  }
  // Records that are here do not wait for an upstream that is down.
  if (queries.empty() || (has_records && !is_connected)) co_return;
  const UpstreamOffsets ends =
      co_await ListUpstreamOffsets(ctx_, std::move(queries), kReadUncommitted);
  for (std::size_t i = 0; i < items.size(); ++i) {
    const auto end = states_[i].is_linked ? ends.find(items[i].partition->tp) : ends.end();
    if (end == ends.end() || end->second.must_retry) continue;
    states_[i].listed_end = std::max(end->second.offset, kNoOffset);
  }
}

boost::asio::awaitable<bool> CopyFetch::ReadMisses(std::span<const FetchItem> items,
                                                   std::span<FetchedPartition> answers) {
  std::vector<std::size_t> pending;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < items.size(); ++i) {
    bytes += answers[i].view.bytes;
    // The offset may have been evicted since Prepare.
    if (states_[i].is_linked && answers[i].error == ErrorCode::kOffsetOutOfRange &&
        !items[i].partition->config->link.IsMirror()) {
      states_[i].is_miss = true;
      answers[i].error = UpstreamRecords::kUnavailable;
    }
    if (states_[i].is_miss) pending.push_back(i);
  }
  if (pending.empty()) co_return false;
  // Records that are ready wait briefly, or a busy partition would starve the misses.
  constexpr std::chrono::milliseconds kWaitBesideRecords{200};
  const std::size_t local_bytes = bytes;
  const TimePoint start = Clock::System().Now();
  const auto wakeup = std::make_shared<RequestWakeup>();
  while (true) {
    const std::vector<std::size_t> asked = std::exchange(pending, {});
    std::vector<CacheMiss> misses;
    for (const std::size_t i : asked)
      misses.push_back({items[i].partition, items[i].target->fetch_offset});
    const auto reads = copies_->Read(misses, isolation_level_, wakeup->Notifier());
    bool has_news = false;
    for (std::size_t k = 0; k < asked.size(); ++k) {
      if (reads[k] == nullptr) {
        pending.push_back(asked[k]);
        continue;
      }
      FetchedPartition& answer = answers[asked[k]];
      answer = AnswerFrom(*reads[k], *items[asked[k]].target, bytes);
      // The batches would keep all of upstream's response alive.
      if (ChargeView(limits_.account, *items[asked[k]].partition->log, bytes == local_bytes,
                     answer.view))
        answer.view.batches.Compact();
      bytes += answer.view.bytes;
      has_news = has_news || answer.error == ErrorCode::kOffsetOutOfRange;
    }
    if (has_news || pending.empty()) co_return has_news || bytes > 0;
    if (bytes > local_bytes || (bytes > 0 && !ctx_.broker().upstream()->client().is_connected()))
      co_return true;
    const TimePoint deadline = bytes > 0 ? start + kWaitBesideRecords : start + kUpstreamLookupWait;
    if (!co_await wakeup->Wait(ctx_, deadline)) co_return true;
  }
}

TimePoint CopyFetch::NextPoll() const {
  constexpr std::chrono::milliseconds kMissPoll{200}, kHitPoll{1'000};  // a hit can become a miss
  return ctx_.broker().clock().Now() +
         (std::ranges::any_of(states_, &State::is_miss) ? kMissPoll : kHitPoll);
}

FetchedPartition CopyFetch::AnswerFrom(const UpstreamRecords& read, const FetchTarget& target,
                                       std::size_t response_bytes) const {
  if (read.error != ErrorCode::kNone) return FailedCopyFetch(read.error);
  FetchedPartition answer;
  answer.high_watermark = read.high_watermark;
  answer.last_stable_offset = read.last_stable;
  answer.log_start_offset = read.log_start;
  const std::size_t bytes_max =
      std::min(static_cast<std::size_t>(std::max(target.partition_max_bytes, 0)),
               limits_.bytes_max - std::min(response_bytes, limits_.bytes_max));
  std::map<ProducerId, Offset> skipped_markers;
  for (const auto& [header, bytes] : read.batches) {
    if (header.last_offset() < target.fetch_offset) {
      if (header.is_control()) skipped_markers[header.producer_id] = header.base_offset;
      continue;
    }
    // Misses are answered last, so their first batch may exceed the partition's limit.
    const bool is_first =
        answer.view.bytes == 0 &&
        (response_bytes == 0 || response_bytes + bytes.size() <= limits_.bytes_max);
    if (!is_first && answer.view.bytes + bytes.size() > bytes_max) break;
    answer.view.batches.push_back(bytes);
    answer.view.bytes += bytes.size();
  }
  answer.readable_bytes = answer.view.bytes;
  if (isolation_level_ != kReadCommitted) return answer;
  // A consumer that is not sent the abort marker would drop the producer's later transactions.
  std::erase_if(answer.aborted.emplace(read.aborted), [&](const engine::AbortedTransaction& one) {
    const auto marker = skipped_markers.find(one.producer_id);
    return marker != skipped_markers.end() && one.first_offset <= marker->second;
  });
  return answer;
}

void CopyFetch::Finish(std::span<const FetchItem> items,
                       std::span<FetchedPartition> answers) const {
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (!states_[i].is_linked) continue;
    FinishOne(items[i], states_[i], answers[i]);
    if (answers[i].error == UpstreamRecords::kUnavailable &&
        ctx_.version() < kFirstFetchThatRetriesUnavailable) {
      answers[i].error = ErrorCode::kNotLeaderOrFollower;
    }
  }
}

void CopyFetch::FinishOne(const FetchItem& item, const State& state,
                          FetchedPartition& answer) const {
  if (answer.error != (state.is_miss ? UpstreamRecords::kUnavailable : ErrorCode::kNone)) return;
  const CopyStatus status = copies_->StatusOf(*item.partition);
  const Offset from = item.target->fetch_offset;
  if (state.is_miss) {
    if (from >= status.upstream_stable) return;
    if (from < status.upstream_start) {
      answer = FailedCopyFetch(ErrorCode::kOffsetOutOfRange);
      return;
    }
    answer = AnswerFrom({.error = ErrorCode::kNone}, *item.target,
                        0);  // after an error clients back off
  }
  answer.diverging_epoch.reset();  // local leader epochs say nothing about upstream's log
  if (status.is_partial) answer.log_start_offset = status.upstream_start;
  const Offset end = std::max(status.upstream_end, state.listed_end);
  // Where the copy has not seen that end, any record that it lacks may be stable.
  const Offset stable = end > status.upstream_end ? std::min(from, end - 1) + 1 : kNoOffset;
  if (end > answer.high_watermark) {
    answer.high_watermark = end;
    answer.last_stable_offset =
        std::max({answer.last_stable_offset, status.upstream_stable, stable});
  }
  if (!answer.view.batches.empty() || !status.is_behind) return;
  const Offset readable_end =
      isolation_level_ == kReadCommitted ? answer.last_stable_offset : answer.high_watermark;
  if (status.is_denied) {
    answer = FailedCopyFetch(ErrorCode::kTopicAuthorizationFailed);
  } else if (from >= readable_end && state.listed_end == kNoOffset) {
    answer = FailedCopyFetch(UpstreamRecords::kUnavailable);
  }
}

}  // namespace gneiss::server
