// SPDX-License-Identifier: Apache-2.0
// What RocksPartitionLog does for tiered storage (engine/tier).
#include <algorithm>
#include <cstdint>
#include <future>
#include <utility>

#include "engine/api/log_gaps.h"
#include "engine/format/lost_records.h"
#include "engine/log/rocks_partition_log.h"

namespace gneiss::engine {
namespace {

std::unexpected<Error> NoRemoteLog() {
  return Fail(Errc::kStorage, "the records are in tiered storage, which is not enabled");
}

}  // namespace

void RocksPartitionLog::SetRemoteLog(std::shared_ptr<RemoteLog> remote) {
  const MutexLock lock(mutex_);
  remote_ = std::move(remote);
}

std::optional<RocksPartitionLog::TierView> RocksPartitionLog::GetTierView() const {
  const MutexLock lock(mutex_);
  if (family_ == nullptr || follows_ || !CheckOpen()) return std::nullopt;
  return TierView{.family = family_,
                  .config = config_,
                  .local = OffsetsLocked(),
                  .tier = state_.tier(),
                  .leader_epoch = role_epoch_,
                  .written_bytes = size_.written()};
}

bool RocksPartitionLog::UsesLocalRetention() const {
  return config_.tiering == Tiering::kOn || (state_.tier() && !state_.tier()->empty());
}

Status RocksPartitionLog::ChangeTier(const TierChange& change) {
  std::promise<Status> promise;
  std::future<Status> written = promise.get_future();
  {
    const MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(CheckOpen());
    Commit commit;
    GNEISS_ASSIGN_OR_RETURN(commit.admission, committer().Admit(0));
    commit.sync = true;
    commit.facts = state_.SetTier(change(state_.tier(), state_.log_start_fact()));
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
  const Offset end = from + std::min<std::int64_t>(bounds.log_start - from, INT32_MAX);
  ReadView lost{.batches = {}, .bytes = records::kHeaderBytes};
  lost.batches.push_back(SharedBytes::CopyOf(BatchOfLost(from, end, EpochAt(from)).bytes()));
  lost.aborted.emplace();
  return lost;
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
