// SPDX-License-Identifier: Apache-2.0
// What RocksPartitionLog does for tiered storage (engine/tier).
#include <algorithm>
#include <cstdint>
#include <future>
#include <utility>

#include "engine/api/await_log.h"
#include "engine/api/log_gaps.h"
#include "engine/api/remote_tier.h"
#include "engine/format/lost_records.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/state/read_fact.h"

namespace gneiss::engine {
namespace {

std::unexpected<Error> NoRemoteLog() {
  return Fail(Errc::kStorage, "the records are in tiered storage, which is not enabled");
}

}  // namespace

ReadView ViewOfLost(Offset from, Offset end, LeaderEpoch epoch) {
  end = from + std::clamp<std::int64_t>(end - from, 1, INT32_MAX);
  ReadView lost{.batches = {}, .bytes = records::kHeaderBytes};
  lost.batches.push_back(SharedBytes::CopyOf(BatchOfLost(from, end, epoch).bytes()));
  lost.aborted.emplace();
  return lost;
}

void RefuseAppendsUntil(PartitionLog& log, std::optional<TimePoint> end) {
  dynamic_cast<ReplicaLog&>(log).RefuseAppendsUntil(end);
}

void RocksPartitionLog::SetRemoteLog(std::shared_ptr<RemoteLog> remote) {
  const MutexLock lock(mutex_);
  remote_ = std::move(remote);
}

RocksPartitionLog::TierView RocksPartitionLog::GetTierView() const {
  const MutexLock lock(mutex_);
  const bool waits = follows_ && tier_waits_.need_epoch == role_epoch_;
  return {.is_open = CheckOpen().has_value(),
          .family = family_,
          .config = config_,
          .local = OffsetsLocked(),
          .tier = state_.tier(),
          .leads = !follows_,
          .leader_epoch = role_epoch_,
          .need = waits ? tier_waits_.need : TierNeed::kNone,
          .cuts = cuts_,
          .end_at_open = end_at_open_,
          .written_bytes = size_.written(),
          .arrivals = state_.arrivals()};
}

std::vector<format::EpochStart> RocksPartitionLog::EpochStarts() const {
  const MutexLock lock(mutex_);
  return state_.epochs().Starts();
}

void RocksPartitionLog::AdoptTier(LeaderEpoch as) {
  const MutexLock lock(mutex_);
  NeedTier(TierNeed::kAdoption, as);
}

bool RocksPartitionLog::CheckAgainstTier(LeaderEpoch as) {
  const MutexLock lock(mutex_);
  if (tier_waits_.checked_epoch == as) return true;
  NeedTier(TierNeed::kCheck, as);
  return false;
}

void RocksPartitionLog::NeedTier(TierNeed need, LeaderEpoch as) {
  if (as < tier_waits_.need_epoch) return;
  tier_waits_.need = need;
  tier_waits_.need_epoch = as;
  if (remote_ != nullptr) remote_->WakeTask();
}

void RocksPartitionLog::EndTierNeed(const TierView& served) {
  const MutexLock lock(mutex_);
  if (tier_waits_.need_epoch != served.leader_epoch) return;
  if (served.need == TierNeed::kCheck) tier_waits_.checked_epoch = served.leader_epoch;
  tier_waits_.need = TierNeed::kNone;
}

void RocksPartitionLog::HoldRetention(std::optional<Offset> from) {
  const MutexLock lock(mutex_);
  tier_waits_.retention_held_from = from;
}

// For half of the time at most, or a follower without access to the bucket would fill this disk.
void RocksPartitionLog::HoldLocalStart() {
  constexpr std::chrono::seconds kHold{10};
  const TimePoint now = options_.clock->Now();
  const MutexLock lock(mutex_);
  if (now >= tier_waits_.local_start_held_until + kHold)
    tier_waits_.local_start_held_until = now + kHold;
}

Status RocksPartitionLog::AppendRecovered(LeaderEpoch as, std::vector<SharedBytes> batches) {
  return AwaitLog(
      [&](auto done) { AppendAll(FetchedFrom::kLeader, as, std::move(batches), std::move(done)); });
}

Result<bool> RocksPartitionLog::HasLossMarker() const {
  const MutexLock lock(mutex_);
  GNEISS_RETURN_IF_ERROR(CheckOpen());
  if (family_ == nullptr || !config_.cleanup_compact) return false;
  GNEISS_ASSIGN_OR_RETURN(
      const auto marker,
      ReadFact(place_.store->state(), format::LossMarkerKey(family_->name()), format::DecodeHole));
  return marker.has_value();
}

Status RocksPartitionLog::RemoveLossMarker() {
  {
    const MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(CheckOpen());
    if (family_ == nullptr) return {};
    EnqueueUnawaited({{format::LossMarkerKey(family_->name()), std::nullopt}});
  }
  return AwaitLog([this](auto done) { Sync(std::move(done)); });
}

bool RocksPartitionLog::UsesLocalRetention() const {
  return config_.tiering == Tiering::kOn || (state_.tier() && !state_.tier()->empty());
}

Status RocksPartitionLog::RaiseTieredEnd(const format::Tier& uploaded, std::uint64_t cuts) {
  std::promise<Status> promise;
  std::future<Status> written = promise.get_future();
  {
    const MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(CheckOpen());
    if (cuts != cuts_ || uploaded.epoch < config_.tier_epoch)
      return Fail(Errc::kWouldBlock, "the log has changed meanwhile");
    format::Tier tier =
        state_.tier().value_or(format::Tier{state_.log_start_fact(), Offset(0), uploaded.epoch});
    // Only local retention passes uploaded records, so damage has taken the entry. They must not
    // expire.
    if (!state_.tier() && !uploaded.empty() && uploaded.end >= state_.log_start() &&
        tier.log_start.reason != LogStartReason::kDeleteRecords)
      tier.log_start.offset = std::min(tier.log_start.offset, uploaded.log_start.offset);
    tier.end = std::max({tier.end, uploaded.end, tier.log_start.offset});
    Commit commit;
    GNEISS_ASSIGN_OR_RETURN(commit.admission, committer().Admit(0));
    commit.sync = commit.syncs_segments = true;
    commit.facts = state_.SetTier(tier);
    commit.done = [promise = std::move(promise)](const Status& status) mutable {
      promise.set_value(status);
    };
    Enqueue(std::move(commit));
  }
  GNEISS_RETURN_IF_ERROR(written.get());
  AskForAttention(AttentionList::Look::kRetention);
  return {};
}

Result<ReadView> RocksPartitionLog::ReadRemote(const ReadBounds& bounds, Offset from,
                                               ReadLimits limits) const {
  if (from >= limits.upper_bound) return ReadView{};
  if (from < bounds.tier->end) {
    if (bounds.remote == nullptr) return NoRemoteLog();
    limits.upper_bound = std::min(limits.upper_bound, bounds.tier->end);
    if (from < bounds.log_start)
      limits.upper_bound = std::min(limits.upper_bound, bounds.log_start);
    return bounds.remote->Read(from, limits);
  }
  // Damage has taken these before their upload, which the start has reported.
  return ViewOfLost(from, bounds.log_start, EpochAt(from));
}

bool RocksPartitionLog::LacksRecords(const Result<ReadView>& local, Offset from, Offset end) {
  if (!local) return local.error().code == Errc::kCorrupt || local.error().code == Errc::kStorage;
  for (const SharedBytes& batch : local->batches) {
    if (from >= end) break;
    const auto header = records::BatchHeader::Parse(batch.view());
    if (!header || header->base_offset > from || IsGapBatch(*header)) return true;
    from = header->next_offset();
  }
  return false;
}

bool RocksPartitionLog::WatchRemote(Offset from, const std::function<void()>& wake) const {
  const Result<ReadBounds> bounds = BoundsForRead();
  return bounds && bounds->IsUploaded(from) && bounds->remote->Watch(from, wake);
}

std::optional<TimestampMs> RocksPartitionLog::RemoteTimestampNear(Offset offset) const {
  const Result<ReadBounds> bounds = BoundsForRead();
  return bounds && bounds->IsUploaded(offset) ? bounds->remote->TimestampNear(offset)
                                              : std::nullopt;
}

std::optional<std::uint64_t> RocksPartitionLog::RemoteBytes() const {
  const Result<ReadBounds> bounds = BoundsForRead();
  if (bounds && (!bounds->tier || bounds->tier->empty())) return 0;
  return bounds && bounds->remote != nullptr ? bounds->remote->StoredBytes() : std::nullopt;
}

// After the local lookup: what local retention has removed meanwhile is then searched here.
RocksPartitionLog::FoundTime RocksPartitionLog::PreferRemote(RemoteLog::TimeQuery query,
                                                             FoundTime local) const {
  GNEISS_ASSIGN_OR_RETURN(const ReadBounds bounds, BoundsForRead());
  if (!local || !bounds.tier) return local;
  query.from = bounds.tier->log_start.offset;
  query.to = std::min({query.to, bounds.log_start, bounds.tier->end});
  if (query.from >= query.to) return local;
  if (bounds.remote == nullptr) return NoRemoteLog();
  if (query.wants_greatest && *local) query.target = (*local)->timestamp;
  GNEISS_ASSIGN_OR_RETURN(const auto remote, bounds.remote->Find(query));
  return remote ? remote : *local;
}

}  // namespace gneiss::engine
