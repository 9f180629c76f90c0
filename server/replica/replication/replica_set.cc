// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/replica_set.h"
#include "server/base/burst_log.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {

std::shared_ptr<ReplicaSet> ReplicaSet::Create(Options options, const PartitionImage& image,
                                               std::int32_t min_insync_replicas, TimePoint now) {
  std::shared_ptr<ReplicaSet> set(
      new ReplicaSet(std::move(options), image, min_insync_replicas, now));
  const MutexLock lock(set->mutex_);
  set->Tell();
  return set;
}

ReplicaSet::ReplicaSet(Options options, const PartitionImage& image,
                       std::int32_t min_insync_replicas, TimePoint now)
    : options_(std::move(options)),
      leader_epoch_(image.leader_epoch),
      epoch_start_(options_.log->offsets().log_end),
      state_(options_.terms, image, min_insync_replicas, epoch_start_, now) {}

void ReplicaSet::Changed(const PartitionImage& image, std::int32_t min_insync_replicas,
                         TimePoint now) {
  const MutexLock lock(mutex_);
  state_.Changed(image, min_insync_replicas, now);
  told_ = kNoOffset;  // the log may have been told of its role again
  Tell();
}

void ReplicaSet::Close() {
  const MutexLock lock(mutex_);
  closed_ = true;
}

bool ReplicaSet::is_closed() const {
  const MutexLock lock(mutex_);
  return closed_;
}

void ReplicaSet::Resign() {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(closed_, true)) return;
  }
  static_cast<void>(options_.log->BecomeFollower(leader_epoch_));  // an error: the log is gone
}

ErrorCode ReplicaSet::OnFetch(const Fetcher& who, const Position& at, TimePoint now) {
  const Offset log_end = options_.log->offsets().written_end();
  const MutexLock lock(mutex_);
  if (closed_) return ErrorCode::kFencedLeaderEpoch;
  const ErrorCode error = state_.OnFetch(who, at, log_end, now);
  if (error != ErrorCode::kNone) return error;
  if (state_.MayJoin(who.id) && options_.log->HoldAt(leader_epoch_, at.end)) {
    CHECK_GE(at.end, epoch_start_) << "a replica joins the ISR without all earlier epochs";
    state_.Join(who.id);
    CHECK_LE(state_.replicated_to(), at.end) << "the high watermark may pass a joining replica";
    told_ = kNoOffset;  // the log has another bound
  }
  Tell();
  return error;
}

void ReplicaSet::MaybeShrinkIsr(TimePoint now) {
  const Offset log_end = options_.log->offsets().written_end();
  const MutexLock lock(mutex_);
  state_.MaybeShrinkIsr(log_end, now);
  if (const IsrProposal* proposal = state_.proposal();
      proposal != nullptr && !proposed_ && !closed_) {
    for (const BrokerId id : state_.isr()) {
      if (std::ranges::count(proposal->isr, id, &IsrProposal::Member::id) > 0) continue;
      LOG_BURST(INFO, "shrinking ISR: a follower lags by more than replica.lag.time.max.ms")
          << " partition=" << options_.tp << " follower=" << id << " log_end=" << log_end;
    }
  }
  Tell();
}

bool ReplicaSet::IsInSync(BrokerId id) const {
  const MutexLock lock(mutex_);
  return !closed_ && state_.IsInSync(id);
}

bool ReplicaSet::Fetches(BrokerId id, TimePoint now) const {
  const MutexLock lock(mutex_);
  return state_.Fetches(id, now);
}

bool ReplicaSet::OnIdleFetch(BrokerId id, TimePoint now) {
  const Offset log_end = options_.log->offsets().written_end();
  const MutexLock lock(mutex_);
  state_.OnIdleFetch(id, log_end, now);
  return !closed_ && state_.IsInSync(id);
}

std::chrono::milliseconds ReplicaSet::PauseOf(BrokerId id, TimePoint now) const {
  if (!is_throttled_ || options_.throttle == nullptr) return {};
  const std::chrono::milliseconds pause = options_.throttle->Pause(now);
  return pause.count() == 0 || IsInSync(id) ? std::chrono::milliseconds(0) : pause;
}

void ReplicaSet::CountSent(std::size_t bytes, TimePoint now) const {
  if (is_throttled_ && options_.throttle != nullptr) options_.throttle->Count(bytes, now);
}

std::optional<IsrProposal> ReplicaSet::proposal() const {
  const MutexLock lock(mutex_);
  const IsrProposal* const proposal = closed_ ? nullptr : state_.proposal();
  return proposal != nullptr ? std::optional(*proposal) : std::nullopt;
}

int ReplicaSet::OnAlterPartitionResponse(const IsrProposal& asked, const IsrAnswer& answer,
                                         TimePoint now) {
  const MutexLock lock(mutex_);
  const std::size_t before = state_.isr().size();
  state_.OnAlterPartitionResponse(asked, answer, now);
  Tell();
  return static_cast<int>(state_.isr().size()) - static_cast<int>(before);
}

std::vector<BrokerId> ReplicaSet::Electable() const {
  const MutexLock lock(mutex_);
  return state_.Electable();
}

std::vector<BrokerId> ReplicaSet::HoldersOf(Offset offset) const {
  const MutexLock lock(mutex_);
  return state_.HoldersOf(offset);
}

Offset ReplicaSet::low_watermark() const {
  const Offset own = options_.log->offsets().log_start;
  const MutexLock lock(mutex_);
  return state_.low_watermark(own);
}

void ReplicaSet::Tell() {
  if (closed_) return;
  in_sync_.store(state_.isr().size(), std::memory_order_relaxed);
  min_in_sync_.store(static_cast<std::size_t>(state_.min_in_sync()), std::memory_order_relaxed);
  replicas_.store(state_.replicas(), std::memory_order_relaxed);
  if (const Offset bound = state_.replicated_to(); bound != told_) {
    told_ = bound;
    options_.log->ReplicatedTo(leader_epoch_, bound);
  }
  const bool has_proposal = state_.proposal() != nullptr;
  if (has_proposal && !proposed_) options_.propose(shared_from_this());
  proposed_ = has_proposal;
}

ReplicaSet::Fetcher FetcherIn(const MetadataImage& image, BrokerId id, std::int64_t broker_epoch) {
  ReplicaSet::Fetcher fetcher{.id = id, .broker_epoch = broker_epoch};
  if (const auto broker = image.brokers().find(id); broker != image.brokers().end()) {
    fetcher.registered_epoch = broker->second.epoch;
    fetcher.may_join = !broker->second.fenced && !broker->second.in_controlled_shutdown;
  }
  return fetcher;
}

}  // namespace gneiss::server
