// SPDX-License-Identifier: Apache-2.0
#include "engine/log/rocks_partition_log.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "engine/api/commit_burst.h"
#include "engine/api/log_gaps.h"
#include "engine/api/sync_header.h"
#include "engine/database/batch_cursor.h"
#include "engine/database/direct_reader.h"
#include "engine/database/partition_reader.h"
#include "engine/format/lost_records.h"
#include "engine/log/earlier_epochs.h"
#include "engine/log/time_lookup.h"
#include "engine/log/truncation.h"
#include "engine/state/holes.h"
#include "engine/state/read_fact.h"
#include "protocol/base/disk_wait.h"
#include "protocol/records/control_record.h"
#include "protocol/records/record_iterator.h"

namespace gneiss::engine {
namespace {

// A batch that only stands for a gap has borders that other copies need not have, and a follower
// takes no batch that begins before its end.
void BeginGapAt(Offset from, BatchList& batches) {
  const SharedBytes batch = batches.front();
  if (batch.size() != records::kHeaderBytes) return;
  const Result<records::BatchHeader> gap = records::BatchHeader::Parse(batch.view());
  if (!gap || gap->has_producer_id() || gap->base_offset >= from) return;
  const records::StampedHeader rest = BatchOfLost(from, gap->next_offset(), gap->leader_epoch);
  const BatchList stored = std::exchange(batches, {});
  batches.push_back(SharedBytes::CopyOf(rest.bytes()));
  for (std::size_t i = 1; i < stored.size(); ++i) batches.AddFrom(stored, i);
}

}  // namespace

RocksPartitionLog::RocksPartitionLog(Options options, const LogConfig& config)
    : ReplicaLog({.tp = std::move(options.tp),
                  .topic_id = options.topic_id,
                  .ended_at = options.ended_at,
                  .high_watermark = options.high_watermark,
                  .replication = options.replication,
                  .clock = options.clock},
                 config),
      attention_(std::move(options.attention)),
      place_{std::move(options.place)} {}

namespace {

// A kill may have come between a write and its fsync. The producer's retry is acknowledged without
// another write, and so is what a follower has.
Status SyncRecoveredSegments(const Family& family, const TopicPartition& tp,
                             const LogConfig& config) {
  const auto segments = family.segments().segments();
  constexpr std::int64_t kNever = std::numeric_limits<std::int32_t>::max();
  const bool syncs = config.syncs_appends ||
                     std::min(config.flush_messages, config.flush_ms) < kNever ||
                     tp.topic == kTopicWithSyncHeader;
  if (segments == nullptr || !syncs) return {};
  for (const auto& segment : *segments) GNEISS_RETURN_IF_ERROR(segment->Sync());
  return {};
}

}  // namespace

Result<std::shared_ptr<RocksPartitionLog>> RocksPartitionLog::Open(Options options,
                                                                   const LogConfig& config) {
  const std::shared_ptr<Store> store_of_log = options.place.store;
  const bool is_new = options.place.is_new;
  const RecoveryOptions recovery = options.recovery;
  std::shared_ptr<RocksPartitionLog> log(new RocksPartitionLog(std::move(options), config));
  Store& store = *store_of_log;
  // The metadata has it now, whether or not its state can be read.
  store.clones().End(log->ref_, store.committer());
  {
    MutexLock lock(log->mutex_);
    if (is_new) {
      // One of its name whose owner is not known is that of a deleted topic.
      log->family_ = store.FindFamily(log->ref_);
    } else {
      GNEISS_ASSIGN_OR_RETURN(log->family_, store.ClaimFamily(log->options_.tp, log->ref_));
    }
    std::shared_ptr<ProducerCache> replayed;
    if (log->family_ != nullptr) {
      log->FitSegments();
      // A mirrored log ends at its first lost batch, as a follower's does: the rest is fetched
      // again.
      const Replication copies = config.is_mirrored ? Replication::kReplicated : log->replication_;
      GNEISS_ASSIGN_OR_RETURN(replayed, store.RecoverSegments(log->ref_, log->family_, copies));
      GNEISS_RETURN_IF_ERROR(SyncRecoveredSegments(*log->family_, log->options_.tp, config));
    }
    GNEISS_RETURN_IF_ERROR(log->LoadAndRecover(recovery, replayed.get()));
    log->health_.records_lost_at_end = config.is_mirrored ? 0 : log->state_.lost_at_end();
    log->end_at_open_ = log->log_end_;
    log->FillGap();
    log->WriteEventsFact();
    store.Register(log);  // here, or the end of a full disk could be missed
  }
  Truncation::GoOn(log);
  return log;
}

Status RocksPartitionLog::LoadAndRecover(const RecoveryOptions& options, ProducerCache* replayed) {
  LogRecovery recovery({.store = *place_.store,
                        .tp = options_.tp,
                        .ref = ref_,
                        .family = family_,
                        .config = config_,
                        .replication = replication_,
                        .options = options,
                        .now = options_.clock->WallMs()});
  GNEISS_RETURN_IF_ERROR(recovery.RestoreBackup());
  GNEISS_RETURN_IF_ERROR(ReadBackLocked(replayed));
  if (family_ != nullptr) {
    GNEISS_ASSIGN_OR_RETURN(
        const auto marks,
        ReadFact(place_.store->state(), format::ReplicaMarksKey(ref_), format::DecodeReplicaMarks));
    health_.marks = marks.value_or(0);
  }
  if (state_.lacks_start())
    GNEISS_RETURN_IF_ERROR(NoteHole(place_.store->state(), ref_, state_.log_start()));
  GNEISS_ASSIGN_OR_RETURN(const bool has_changed, recovery.Run(state_));
  health_.was_outdated = recovery.is_outdated();
  health_.had_losses = recovery.has_lost_records();
  return has_changed || state_.lacks_start() ? Reload() : Status();
}

format::StateBackup RocksPartitionLog::BackUpState() const {
  const MutexLock lock(mutex_);
  return {.log_start = state_.log_start_fact(),
          .tier = state_.tier(),
          .earlier_epochs = state_.earlier_epochs().value_or(format::EarlierEpochs()),
          .synced_end = synced_end_};
}

Status RocksPartitionLog::ReadBackLocked(ProducerCache* replayed) {
  const auto gaps =
      config_.cleanup_compact ? PartitionState::Gaps::kCompacted : PartitionState::Gaps::kLost;
  Result<PartitionState> loaded = PartitionState::Load(
      place_.store->state(), family_.get(), ref_, gaps, options_.ended_at, replication_, replayed);
  damaged_ = !loaded;
  DiscardKeysLocked();
  if (!loaded) return std::unexpected(std::move(loaded.error()));
  Restore(std::move(*loaded));
  if (family_ != nullptr) family_->rules()->DropBelow(state_.log_start());
  keep_from_ = std::min(keep_from_, log_end_);
  recent_times_ = RecentTimes(log_end_);
  return {};
}

// Where records were lost at the end stands a batch without records, as log compaction leaves them:
// readers step over it. Without it one that reads up to the end would wait there for the next
// record, and after a kill the next start would take what lies behind the gap for lost. If a full
// disk does not take it, ReadBack comes here again before anything else is written.
void RocksPartitionLog::FillGap() {
  const Offset from = state_.found_end(), to = state_.next_offset();
  if (family_ == nullptr || from == to || gap_is_being_filled_) return;
  if (replication_ == Replication::kReplicated) return;              // the leader has them
  if (to - from > std::numeric_limits<std::int32_t>::max()) return;  // no batch is that long
  Commit commit;
  commit.batch = Commit::Batch{.family = family_,
                               .key = format::EncodeBatchKey(to - 1),
                               .header = BatchOfLost(from, to, state_.epochs().latest()),
                               .records = {}};
  commit.admission = committer().AdmitAlways();
  gap_is_being_filled_ = true;
  commit.done = [self = Shared()](const Status&) {
    MutexLock lock(self->mutex_);
    self->gap_is_being_filled_ = false;
  };
  Enqueue(std::move(commit));
}

void RocksPartitionLog::ReadBack(const Store& store) {
  {
    MutexLock lock(mutex_);
    if (dropped_ || closed_) return;
    if (moving_.next_store != nullptr) {
      moving_.lost_while_held = true;
      return;
    }
    if (&store != place_.store.get()) return;  // the partition has moved
    moving_.noted_facts.reset();               // some of them were lost
    if (Status status = Resume(); !status) {
      LOG(ERROR) << "partition is offline partition=" << options_.tp
                 << " error=" << status.error().detail;
    } else {
      FillGap();
      WriteEventsFact();
    }
  }
  PublishOffsets();
}

int RocksPartitionLog::log_dir_index() const {
  MutexLock lock(mutex_);
  return static_cast<int>(place_.directory);
}

std::weak_ptr<Store> RocksPartitionLog::store() const {
  MutexLock lock(mutex_);
  return place_.store;
}

void RocksPartitionLog::SetConfig(const LogConfig& config) {
  {
    MutexLock lock(mutex_);
    if (config == config_) return;
    if (config.key_use != config_.key_use) DiscardKeysLocked();
    const bool had_event_config = std::exchange(config_, config).has_event_config;
    if (!had_event_config) WriteEventsFact();
    ForgetEarlierTier();
    if (family_ != nullptr) FitSegments();
  }
  AskForAttention(AttentionList::Look::kRetention);
}

void RocksPartitionLog::FitSegments() {
  family_->segments().SetOwner(ref_);
  // A truncation or a shutdown may have to wait until a file is compressed.
  constexpr std::int64_t kCompressedAtOnce = std::int64_t{32} << 20;
  family_->segments().SetBytesMax(config_.compression_lag_ms
                                      ? std::min(config_.segment_bytes, kCompressedAtOnce)
                                      : config_.segment_bytes);
  family_->segments().SetRetentionStep(RetentionStepOf(LocalConfig()));
}

Status RocksPartitionLog::CheckThere() const {
  if (dropped_) return Fail(Errc::kNotFound, "the partition was deleted");
  if (closed_) return Fail(Errc::kShuttingDown, "the engine is closed");
  if (damaged_) return Fail(Errc::kStorage, "the partition's state could not be read back");
  if (moving_.misplaced)
    return Fail(Errc::kStorage, "the partition is offline until the next start");
  return {};
}

// ---- Read ----

Result<RocksPartitionLog::ReadBounds> RocksPartitionLog::BoundsForRead() const {
  MutexLock lock(mutex_);
  if (dropped_) return Fail(Errc::kNotFound, "the partition was deleted");
  if (closed_) return Fail(Errc::kShuttingDown, "the engine is closed");
  const auto& earlier = state_.earlier_epochs();
  return ReadBounds{.family = family_,
                    .log_start = state_.log_start(),
                    .log_end = log_end_,
                    .written_end = std::max(log_end_, unsynced_end_),
                    .earlier = earlier.value_or(format::EarlierEpochs()),
                    .truncations = CompletedTruncations(),
                    .tier = state_.tier(),
                    .remote = remote_};
}

std::optional<std::uint64_t> RocksPartitionLog::CompletedTruncations() const {
  if (is_being_cut_ || state_.has_cut_files()) return std::nullopt;
  return cuts_;
}

Result<ReadView> RocksPartitionLog::Read(Offset from, const ReadLimits& limits) const {
  GNEISS_ASSIGN_OR_RETURN(const ReadBounds bounds, BoundsForRead());
  if (bounds.IsRemote(from)) return ReadRemote(bounds, from, limits);
  const Offset end = limits.is_for_follower ? bounds.written_end : bounds.log_end;
  if (from < bounds.log_start || from > end) {
    return Fail(Errc::kOutOfRange, options_.tp.ToString() +
                                       " offset=" + std::to_string(from.value()) +
                                       " log_start=" + std::to_string(bounds.log_start.value()) +
                                       " log_end=" + std::to_string(bounds.log_end.value()));
  }
  ReadLimits bounded = limits;
  bounded.upper_bound = std::min(limits.upper_bound, end);
  if (bounds.family == nullptr || from >= bounded.upper_bound) return ReadView{};
  Result<ReadView> local = ReadStored(bounds, from, bounded);
  // Files that local retention has dropped meanwhile would look like a gap.
  if (bounds.remote != nullptr && from < offsets().local_start) return Read(from, limits);
  if (bounds.IsUploaded(from) && LacksRecords(local, from, bounds.tier->end))
    return ReadRemote(bounds, from, limits);
  GNEISS_ASSIGN_OR_RETURN(ReadView view, std::move(local));
  if (!view.batches.empty()) BeginGapAt(from, view.batches);
  if (from < bounds.earlier.end) RestampEarlierBatches(view, bounds.earlier);
  return view;
}

Result<ReadView> ReadGap(const PartitionLog& log, Offset from, const ReadLimits& limits) {
  GNEISS_ASSIGN_OR_RETURN(
      const ReadView next,
      log.Read(from, {.bytes_max = 1, .upper_bound = log.offsets().log_end, .tier = limits.tier}));
  ReadView gap;
  if (next.batches.empty()) return gap;
  GNEISS_ASSIGN_OR_RETURN(const auto header,
                          records::BatchHeader::Parse(next.batches.front().view()));
  if (header.base_offset < limits.upper_bound) return gap;
  const Offset last = limits.upper_bound - 1;
  gap.batches.push_back(
      SharedBytes::CopyOf(BatchOfLost(last, last + 1, log.EpochAt(last)).bytes()));
  gap.bytes = records::kHeaderBytes;
  return gap;
}

Result<ReadView> RocksPartitionLog::ReadStored(const ReadBounds& bounds, Offset from,
                                               const ReadLimits& limits) const {
  if (limits.tier == ReadTier::kMemory) {
    if (auto view = ReadDirectly(bounds.family, from, limits)) return std::move(*view);
    return Fail(Errc::kWouldBlock, "not in memory");
  }
  const DiskWait wait;
  if (auto view = bounds.truncations ? ReadDirectly(bounds.family, from, limits) : std::nullopt) {
    const MutexLock lock(mutex_);
    if (CompletedTruncations() == bounds.truncations) return std::move(*view);
  }
  Result<FoundBatches> found = ReadBatches(bounds.family, from, limits);
  if (!found) {
    read_failures_.Report(options_.tp, from, found.error());
    return std::unexpected(std::move(found.error()));
  }
  if (found->failure) read_failures_.Report(options_.tp, found->end, *found->failure);
  return std::move(found->view);
}

RocksPartitionLog::FoundTime RocksPartitionLog::LookUpTime(
    Offset upper_bound, FoundTime (*ask)(TimeLookup&, TimestampMs), TimestampMs target) const {
  GNEISS_ASSIGN_OR_RETURN(const ReadBounds bounds, BoundsForRead());
  if (bounds.family == nullptr) return std::nullopt;
  RecentTimes recent;
  std::uint64_t cuts = 0;
  Offset files_are_right_below = kEndless;
  {
    MutexLock lock(mutex_);
    recent = recent_times_;
    cuts = cuts_;
    if (state_.has_cut_files()) files_are_right_below = state_.cut()->end;
  }
  Result<TimeLookup> lookup =
      TimeLookup::Begin(bounds.family, std::move(recent), bounds.log_start,
                        std::min(upper_bound, bounds.log_end), files_are_right_below);
  FoundTime found = lookup ? ask(*lookup, target) : std::unexpected(lookup.error());
  if (!found) read_failures_.Report(options_.tp, kNoOffset, found.error());
  if (found && *found && (*found)->offset < bounds.earlier.end) {
    (*found)->leader_epoch = LeaderEpoch(0);
  }
  if (!lookup) return found;
  MutexLock lock(mutex_);
  lookup_cost_ += lookup->cost();
  if (cuts != cuts_ || state_.has_cut_files()) return found;
  recent_times_.Extend(lookup->recent());
  recent_times_.Forget(lookup->files_end());
  return found;
}

Result<std::optional<TimestampOffset>> RocksPartitionLog::FindTimestamp(TimestampMs target,
                                                                        Offset upper_bound) const {
  const auto first = [](TimeLookup& lookup, TimestampMs at) { return lookup.FirstAtOrAfter(at); };
  return PreferRemote({.to = upper_bound, .target = target},
                      LookUpTime(upper_bound, first, target));
}

Result<std::optional<TimestampOffset>> RocksPartitionLog::FindMaxTimestamp(
    Offset upper_bound) const {
  const auto greatest = [](TimeLookup& lookup, TimestampMs) { return lookup.Greatest(); };
  return PreferRemote({.to = upper_bound, .wants_greatest = true},
                      LookUpTime(upper_bound, greatest, kNoTimestamp));
}

TimeLookup::Cost RocksPartitionLog::lookup_cost() const {
  MutexLock lock(mutex_);
  return lookup_cost_;
}

// The count reads files, so it is made without the mutex.
std::int64_t RocksPartitionLog::size_bytes() const {
  std::shared_ptr<const Family> family;
  Offset from, to;
  std::int64_t written = 0;
  std::uint64_t cuts = 0;
  {
    MutexLock lock(mutex_);
    if (family_ == nullptr || dropped_) return 0;
    if (const std::optional<std::int64_t> known = size_.bytes()) return *known;
    family = family_;
    from = state_.log_start();
    to = log_end_;
    written = size_.written();
    cuts = cuts_;
  }
  const std::int64_t counted = BytesBetween(family, from, to);
  MutexLock lock(mutex_);
  if (from == state_.log_start() && cuts == cuts_ && !state_.has_cut_files()) {
    size_.Counted(counted, written);
  }
  return counted - written + size_.written();
}

void RocksPartitionLog::AskForAttention(AttentionList::Look look) const {
  if (attention_ == nullptr) return;
  for (AttentionList& list : *attention_) list.Add(ref_, look);
}

void RocksPartitionLog::StartTruncation(const TruncationAim& aim, FetchedDone done) {
  Truncation::Begin(Shared(), aim, std::move(done));
}

void RocksPartitionLog::Drop() {
  std::shared_ptr<Store> store;
  {
    MutexLock lock(mutex_);
    if (closed_ || std::exchange(dropped_, true)) return;
    family_.reset();
    // Erased before its family is there it would be forgotten, and then made: FamilyMade does it.
    // So does the end of a hold, which knows where the partition has come to lie.
    if (!family_requested_ && moving_.next_store == nullptr) store = place_.store;
  }
  EndWaits(Fail(Errc::kNotFound, "the partition was deleted"));
  if (store != nullptr) store->Erase(ref_);
}

void RocksPartitionLog::Close() {
  {
    MutexLock lock(mutex_);
    closed_ = true;
    family_.reset();
  }
  EndWaits(Fail(Errc::kShuttingDown, "the engine is closed"));
}

bool RocksPartitionLog::WriteCheckpoint(std::move_only_function<void(const Status&)> done) {
  MutexLock lock(mutex_);
  if (!CheckOpen() || family_ == nullptr) return false;
  Commit commit;
  commit.facts = {CheckpointFact(), state_.ArrivalsFact()};
  return EnqueueAwaited(std::move(commit), done).has_value();
}

}  // namespace gneiss::engine
