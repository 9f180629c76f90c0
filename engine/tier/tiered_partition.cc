// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/tiered_partition.h"

#include <algorithm>

#include <glog/logging.h>
#include <ranges>

#include "engine/api/await_log.h"
#include "engine/api/log_gaps.h"
#include "engine/housekeeping/retention_plan.h"
#include "engine/tier/adoption.h"
#include "engine/tier/manifest_check.h"
#include "engine/tier/unstable_objects.h"

namespace gneiss::engine::tier {
namespace {

using TierNeed = RocksPartitionLog::TierNeed;

// Sweeps what a deposed leader has put after the last claim, and could not delete itself.
constexpr int kUploadsPerClaim = 256;

Result<bool> NothingMore(const Status& status) {
  GNEISS_RETURN_IF_ERROR(status);
  return false;
}

std::unexpected<Error> Unattached() {
  return Fail(Errc::kStorage, "the catalog was not reached yet");
}

std::unexpected<Error> Diverged() {
  return Fail(Errc::kStorage,
              "the backup has records that the log has lost: begin anew by setting the topic's "
              "gneiss.remote.backup to false and back, then get them with gneiss backup undo");
}

}  // namespace

RemoteRole RemoteRoleOf(const RocksPartitionLog& log, const RocksPartitionLog::TierView& view) {
  const bool is_tiered = view.tier || view.config.tiering != Tiering::kOff;
  return {{log.topic_id(), view.tier ? view.tier->epoch : view.config.tier_epoch},
          is_tiered ? RemoteUse::kTiered : RemoteUse::kBackup};
}

TieredPartition::TieredPartition(Services services, std::shared_ptr<RocksPartitionLog> log,
                                 RemoteRole role)
    : services_(std::move(services)),
      log_(std::move(log)),
      role_(role),
      bucket_(*services_.store, PartitionPrefix(log_->topic_partition(), role.topic)),
      reader_(std::make_shared<RemoteReader>(services_.store, services_.cache, bucket_.prefix(),
                                             services_.wake)),
      backlog_(services_.clock) {
  if (!is_backup()) log_->SetRemoteLog(reader_);
}

bool TieredPartition::IsUrgent() const {
  return reader_->has_missed() || log_->GetTierView().need != TierNeed::kNone;
}

Result<bool> TieredPartition::Run(TimestampMs now) {
  return Turn(now, [&] { return RunOn(log_->GetTierView(), now); });
}

Result<bool> TieredPartition::Turn(TimestampMs now, const std::function<Result<bool>()>& work) {
  bucket_.SetRules({now, policy_.delete_delay,
                    std::min(now, services_.clock.GuardedMs(policy_.delete_delay.count()))});
  const Offset high_watermark = log_->offsets().high_watermark;
  Result<bool> ran = Fail(Errc::kResourceExhausted, "out of memory");
  try {
    ran = work();
    std::ignore = bucket_.DeleteUncommitted();  // or the next turn does
  } catch (const std::bad_alloc&) {             // as any other failure
  }
  if (bucket_.has_manifest()) reader_->SetManifest(bucket_.manifest());
  const View view = log_->GetTierView();
  if (!ran) {
    claimed_in_.reset();
    source_.reset();
    const Errc code = ran.error().code;
    const bool was_overtaken = code == Errc::kWouldBlock || code == Errc::kOutOfRange ||
                               code == Errc::kRemotePending || code == Errc::kNotLeader;
    if (was_overtaken || !view.is_open) ran = false;
  }
  if (claimed_in_ && is_backup()) uploaded_end_ = std::max(uploaded_end_, manifest().end());
  problem_ = ran ? "" : ran.error().detail;
  if (ran && manifest().end() >= high_watermark) complete_at_ = now;
  // Neither an outage nor a hanging transaction may fill the disk.
  const bool is_blocked = view.local.last_stable < view.local.high_watermark &&
                          manifest().end() >= view.local.last_stable;
  const bool holds = is_backup() && view.leads && !is_blocked && ran && policy_.is_listed &&
                     services_.owner.is_attached() &&
                     (bucket_.has_manifest() || view.family == nullptr);
  log_->HoldRetention(holds ? std::optional(manifest().end()) : std::nullopt);
  return ran;
}

Result<bool> TieredPartition::RunOn(const View& view, TimestampMs now) {
  const bool has_missed = reader_->TakeMissing();
  if (!view.is_open || RemoteRoleOf(*log_, view) != role_) return false;
  if (view.need == TierNeed::kCheck) return Recover(view);
  if (view.need == TierNeed::kAdoption) return NothingMore(AdoptAsFollower(view));
  if (!policy_.is_listed) return false;
  if (view.family == nullptr) return NothingMore(CheckUnwritten(view));
  const Offset from =
      view.tier ? view.tier->end
                : std::max(view.local.log_start, is_backup() ? manifest().end() : Offset(0));
  const bool writes = view.leads && !services_.owner.is_detached();
  if (has_missed || !writes || services_.clock.Now() >= check_due_ ||
      manifest().owner != services_.owner.owner())
    claimed_in_.reset();
  if (is_backup() && !writes) return false;
  if (!is_backup() || bucket_.has_manifest())
    GNEISS_RETURN_IF_ERROR(backlog_.Update(*log_, view, from, now));
  if (!writes) {
    const bool lacks_tier = view.tier && !view.tier->empty() && manifest().end() < view.tier->end;
    if (has_missed || lacks_tier) GNEISS_RETURN_IF_ERROR(Load());
    return NothingMore(services_.owner.is_detached() ? FollowOwner(view) : FollowLeader(view));
  }
  if (claimed_in_ != view.leader_epoch) {
    GNEISS_RETURN_IF_ERROR(Claim(view));
    if (!is_backup()) GNEISS_RETURN_IF_ERROR(RecordTieredEnd());
    return RunOn(log_->GetTierView(), now);
  }
  return Lead(view, now);
}

// ---- The manifest ----

Status TieredPartition::Load() {
  claimed_in_.reset();
  GNEISS_RETURN_IF_ERROR(bucket_.Load());
  if (bucket_.has_manifest()) reader_->SetManifest(bucket_.manifest());
  return {};
}

// The catalog is read last: without it a missing manifest may be that of an unmounted volume.
Status TieredPartition::Claim(const View& view) {
  BucketOwner& owner = services_.owner;
  if (!owner.is_attached()) return Unattached();
  claimed_in_.reset();
  const Offset known_end = view.tier && !view.tier->empty() ? view.tier->end : Offset(0);
  GNEISS_ASSIGN_OR_RETURN(const bool is_rebuilt, LoadAndCheck(bucket_, role_.use, known_end));
  GNEISS_RETURN_IF_ERROR(owner.Verify());
  if (!owner.Lists(role_.topic, role_.use))
    return Fail(Errc::kWouldBlock, "the catalog does not list the topic yet");
  const std::string key = ManifestKey(bucket_.prefix());
  // An empty log adopts a tier. A backup is claimed only once its log is being written.
  const bool is_taken_back = bucket_.has_manifest() &&
                             (is_backup() || view.local.log_end > Offset(0)) &&
                             manifest().owner.generation < owner.owner().generation;
  if (is_taken_back) GNEISS_RETURN_IF_ERROR(RevertTakeover(bucket_, *log_));
  if (is_taken_back || is_rebuilt) PadToLog(bucket_, *log_);
  LOG_IF(WARNING, is_rebuilt) << "tiered storage: rebuilding a lost or outdated manifest key="
                              << key;
  Manifest next = manifest();
  if (is_backup() && bucket_.has_manifest() && !next.is_backup && !is_taken_back)
    return Fail(Errc::kStorage, key + " is tiered: set remote.storage.enable=true");
  if (!is_backup()) {
    GNEISS_RETURN_IF_ERROR(CheckHasTier(view));
    if (next.is_diverged || (view.leads && !Covers(*log_, next)))
      return Fail(Errc::kStorage, key + " has records that the local log does not");
    // A backup becomes the tier, unless it has records that compaction has removed since.
    if (next.is_backup && view.local.clean_end > view.local.log_start) next.Clear(Offset(0));
    if (next.is_backup) next.DropBelow(std::max(next.log_start, view.local.log_start));
  }
  if (next.objects.empty())
    next.Clear(std::max(is_backup() ? Offset(0) : next.log_start, log_->offsets().log_start));
  next.is_backup = is_backup();
  next.tier_epoch = role_.topic.epoch;
  GNEISS_RETURN_IF_ERROR(bucket_.Claim(std::move(next), owner.owner(), view.leader_epoch));
  claimed_in_ = view.leader_epoch;
  uploaded_end_ = std::min(uploaded_end_, view.local.last_stable);
  if (manifest().end() < uploaded_end_) {
    LOG(WARNING) << "tiered storage: uploading the lost end of a backup again key=" << key;
    backlog_.Force(uploaded_end_);
    complete_at_ = kNoTimestamp;
  }
  checked_at_ = bucket_.now();
  check_due_ = services_.clock.Now() + services_.check_interval;
  return {};
}

Status TieredPartition::CheckHasTier(const View& view) const {
  if (!view.tier || view.tier->empty()) return {};
  if (!manifest().is_backup && manifest().end() >= view.tier->end) return {};
  return Fail(Errc::kStorage, ManifestKey(bucket_.prefix()) +
                                  " is missing or outdated: run gneiss backup verify on its owner");
}

// A replica's high watermark may be behind the manifest, so it vouches only for what is stable.
Status TieredPartition::RecordTieredEnd() {
  const View view = log_->GetTierView();
  // A follower's ends at a hole, but who is to lead serves that from the bucket.
  const LogOffsets own = view.need == TierNeed::kCheck ? view.local : log_->offsets();
  const Offset end = std::min(manifest().end(), own.last_stable);
  if (view.tier && end <= view.tier->end) return {};
  const bool has_local = end > std::max(manifest().log_start, view.local.log_start);
  if (has_local && log_->EpochAt(end - 1) != manifest().EpochAt(end - 1))
    return Fail(Errc::kStorage, ManifestKey(bucket_.prefix()) + " has another history");
  reader_->SetManifest(bucket_.manifest());
  return log_->RaiseTieredEnd({{manifest().log_start}, end, role_.topic.epoch}, view.cuts);
}

// ---- A replica that does not write ----

Result<bool> TieredPartition::Import(const View& view) {
  const UndoSource& source = *policy_.source;
  if (!source_) {
    GNEISS_ASSIGN_OR_RETURN(const StoredCatalog stored,
                            ReadCatalog(*services_.store, "the bucket"));
    const auto& topics = stored.catalog.content.topics;
    if (!topics.contains(source.topic) || topics.at(source.topic).name != source.name)
      return Fail(Errc::kStorage, "the catalog does not list the topic's gneiss.remote.source");
    const TopicPartition tp{source.name, log_->topic_partition().partition};
    source_.emplace(*services_.store, PartitionPrefix(tp, source.topic));
    GNEISS_RETURN_IF_ERROR(LoadAndCheck(*source_, RemoteUse::kBackup));
    if (source.kind == UndoSource::Kind::kCurrent)
      GNEISS_RETURN_IF_ERROR(AddUnstableObjects(*source_));
  }
  return ImportStep(log_, *source_, source, view.leader_epoch, import_gaps_);
}

Result<bool> TieredPartition::Recover(const View& view) {
  if (policy_.source != nullptr) {
    GNEISS_ASSIGN_OR_RETURN(const bool has_more, Import(view));
    if (has_more) return true;
    import_end_ = log_->offsets().log_end;
    source_.reset();
  }
  if (!is_backup() && !services_.owner.is_detached()) {
    GNEISS_RETURN_IF_ERROR(Claim(view));
    reader_->SetManifest(bucket_.manifest());
    LOG_IF(WARNING, !Covers(*log_, manifest()))
        << "tiered storage: the new leader lacks tiered records and adopts them partition="
        << log_->topic_partition() << " tiered_end=" << manifest().end();
    GNEISS_RETURN_IF_ERROR(CatchUpToLead(log_, bucket_, view.leader_epoch, import_gaps_));
    if (view.family != nullptr) GNEISS_RETURN_IF_ERROR(RecordTieredEnd());
  }
  log_->EndTierNeed(view);
  services_.on_checked();
  return false;
}

Status TieredPartition::AdoptAsFollower(const View& view) {
  if (is_backup()) {  // tiering was disabled meanwhile
    log_->EndTierNeed(view);
    return {};
  }
  GNEISS_RETURN_IF_ERROR(Load());
  if (manifest().owner != services_.owner.owner() || manifest().is_backup) {
    return Fail(Errc::kStorage, ManifestKey(bucket_.prefix()) +
                                    " is missing or another's: check gneiss.remote.url");
  }
  if (manifest().end() > log_->offsets().log_end)
    GNEISS_RETURN_IF_ERROR(Adopt(log_, bucket_, view.leader_epoch));
  log_->EndTierNeed(view);
  return {};
}

// A copy no longer has what its owner has expired. A former owner may take the bucket back.
Status TieredPartition::FollowOwner(const View& view) {
  GNEISS_RETURN_IF_ERROR(CheckHasTier(view));
  if (manifest().owner != services_.owner.owner()) return {};
  const Offset start = std::min(manifest().log_start, view.local.log_start);
  if (view.tier && start > view.tier->log_start.offset)
    GNEISS_RETURN_IF_ERROR(MoveLogStart(start, LogStartReason::kMissing));
  return {};
}

Status TieredPartition::FollowLeader(const View& view) {
  const bool has_expired = view.tier && view.tier->log_start.offset > manifest().log_start;
  if (has_expired || backlog_.IsDue(view.config, services_.upload_interval))
    GNEISS_RETURN_IF_ERROR(Load());
  GNEISS_RETURN_IF_ERROR(CheckHasTier(view));
  if (manifest().owner != services_.owner.owner() || manifest().is_backup) return {};
  return RecordTieredEnd();
}

// ---- The leader ----

Result<bool> TieredPartition::Lead(const View& view, TimestampMs now) {
  GNEISS_RETURN_IF_ERROR(bucket_.PurgeDropped());
  GNEISS_ASSIGN_OR_RETURN(const bool has_more, is_backup() ? BackUp(view, now) : Tier(view, now));
  if (!manifest().HasLost()) return has_more;
  GNEISS_ASSIGN_OR_RETURN(const bool has_repaired, Uploader(view).Repair());
  if (has_repaired) ++repaired_;
  LOG_IF(WARNING, has_repaired) << "tiered storage: uploaded a lost object again partition="
                                << log_->topic_partition();
  return has_more || has_repaired;
}

// What records a result is uploaded after that result: an application's offsets after its output,
// and a timer's tombstone after the delivered record.
PartitionUploader TieredPartition::Uploader(const View& view) {
  return {*log_, view, bucket_, [this, &view]() -> Status {
            if (!policy_.delay_target.empty() && !is_final_upload_)
              return services_.upload_topic(policy_.delay_target);
            if (!policy_.has_group_offsets) return {};
            GNEISS_RETURN_IF_ERROR(producers_.Update(*log_, view, manifest().end()));
            const auto ids = std::views::keys(producers_.ends());
            return ids.empty() ? Status() : services_.upload_transactions({ids.begin(), ids.end()});
          }};
}

Result<bool> TieredPartition::Tier(const View& view, TimestampMs now) {
  if (!view.tier || view.tier->end < manifest().end()) return NothingMore(RecordTieredEnd());
  GNEISS_RETURN_IF_ERROR(Expire(view, now));
  if (manifest().end() != view.tier->end) return false;
  GNEISS_ASSIGN_OR_RETURN(const bool has_more, Extend(view));
  GNEISS_RETURN_IF_ERROR(RecordTieredEnd());
  return has_more;
}

// The manifest records it, since compaction and retention would later hide it.
Status TieredPartition::CheckNotDiverged() {
  if (!manifest().is_diverged) {
    GNEISS_ASSIGN_OR_RETURN(const bool has_lost, HasLostBackup(*log_, manifest()));
    if (!has_lost) return {};
    Manifest next = manifest();
    next.is_diverged = true;
    GNEISS_RETURN_IF_ERROR(bucket_.Commit(std::move(next)));
  }
  return Diverged();
}

// A log that was never written gets no manifest. It may have one because its disk was replaced.
Status TieredPartition::CheckUnwritten(const View& view) {
  if (!is_backup() || !view.leads || services_.owner.is_detached()) return {};
  if (checked_unwritten_in_ == view.leader_epoch) return {};
  if (!services_.owner.is_attached()) return Unattached();
  PartitionBucket found(*services_.store, bucket_.prefix());
  Status loaded = found.Load();
  if (!loaded && !IsLoss(loaded)) return loaded;
  if (!loaded) GNEISS_RETURN_IF_ERROR(LoadAndCheck(found, role_.use));
  const bool is_own = !loaded || found.manifest()->owner == services_.owner.owner();
  if (is_own && !found.manifest()->From(view.local.log_end).empty()) {
    bucket_.Assume(*found.manifest());
    return Diverged();
  }
  checked_unwritten_in_ = view.leader_epoch;
  return {};
}

Result<bool> TieredPartition::BackUp(const View& view, TimestampMs now) {
  const LogOffsets& local = view.local;
  GNEISS_RETURN_IF_ERROR(CheckNotDiverged());
  if (local.log_start > manifest().log_start &&
      log_->retention_status().reason != LogStartReason::kMissing)
    GNEISS_RETURN_IF_ERROR(DeleteBelow(local.log_start, LogStartReason::kDeleteRecords));
  const auto& objects = manifest().objects;
  const bool is_compacted = local.clean_end > local.log_start;
  const auto lost = is_compacted ? std::ranges::count_if(objects, &RemoteObject::is_lost) : 0;
  const bool has_erased =
      is_compacted && local.clean_end > manifest().clean_end && !objects.empty() &&
      std::abs(now - objects.front().begun_at) >= services_.upload_interval.count();
  // At once, since the next leader would not know of the loss.
  GNEISS_ASSIGN_OR_RETURN(const bool has_loss, log_->HasLossMarker());
  if (lost == 0 && !has_erased && !has_loss) {
    const Offset end = manifest().end();
    bool is_compacted_beyond = local.clean_end > end;
    if (!is_compacted_beyond && view.config.cleanup_compact && !objects.empty() &&
        manifest().EpochAt(end) != view.leader_epoch &&
        backlog_.IsDue(view.config, services_.upload_interval)) {
      // A replica does not know how far the log was compacted that it has copied.
      GNEISS_ASSIGN_OR_RETURN(const bool has_all, HasAllRecords(*log_, end, local.last_stable));
      is_compacted_beyond = !has_all;
    }
    if (!is_compacted_beyond && Covers(*log_, manifest())) return Extend(view);
    if (!backlog_.HasWaited(services_.upload_interval)) return false;
  }
  GNEISS_RETURN_IF_ERROR(Uploader(view).ReplaceAll());
  repaired_ += static_cast<std::uint64_t>(lost);
  return false;
}

// Only a full turn calls for another at once: a busy partition always has something new.
Result<bool> TieredPartition::Extend(const View& view) {
  if (!backlog_.IsDue(view.config, services_.upload_interval)) return false;
  GNEISS_ASSIGN_OR_RETURN(const auto bytes,
                          Uploader(view).Extend(backlog_, services_.upload_interval));
  backlog_.NoteUploaded(manifest().end(), bytes);
  if (bytes > 0 && ++uploads_ % kUploadsPerClaim == 0) claimed_in_.reset();
  return bytes >= kObjectBytesMax;
}

Status TieredPartition::Expire(const View& view, TimestampMs now) {
  const Offset own_start = view.tier->log_start.offset;
  const Offset log_start = std::max(own_start, manifest().log_start);
  std::vector<LogPart> parts;
  std::int64_t bytes = backlog_.bytes();
  for (const RemoteObject& object : manifest().From(log_start)) {
    const TimestampMs newest =
        object.max_timestamp >= 0 ? object.max_timestamp : object.uploaded_at;
    parts.push_back(
        {.max_offset = object.end - 1,
         .newest = view.arrivals.AgeFrom(object.begin, object.end, newest, object.uploaded_at),
         .bytes = object.batch_bytes});
    bytes += object.batch_bytes;
  }
  now = std::min(now, services_.clock.GuardedMs(view.config.retention_ms));
  const RetentionAnswer answer = DecideRetention({.parts = parts,
                                                  .visible_bytes = bytes,
                                                  .log_start = log_start,
                                                  .high_watermark = view.local.high_watermark,
                                                  .now = now},
                                                 view.config);
  if (answer.log_start == std::min(own_start, manifest().log_start)) return {};
  LOG_IF(INFO, answer.parts > 0) << "tiered storage: objects have expired partition="
                                 << log_->topic_partition() << " log_start=" << answer.log_start
                                 << " reason=" << ToText(answer.reason);
  return DeleteBelow(answer.log_start, answer.reason);
}

// The log start is written also after DeleteRecords, whose write may not be durable yet.
Status TieredPartition::DeleteBelow(Offset log_start, LogStartReason reason) {
  GNEISS_ASSIGN_OR_RETURN(const Offset durable, MoveLogStart(log_start, reason));
  if (durable <= manifest().log_start) return {};
  Manifest next = manifest();
  next.DropBelow(durable);
  return bucket_.Commit(std::move(next));
}

Result<Offset> TieredPartition::MoveLogStart(Offset to, LogStartReason reason) {
  return AwaitLog<Offset>([&](auto done) {
    log_->MoveLogStart({.from = kNoOffset, .to = to, .reason = reason}, std::move(done));
  });
}

}  // namespace gneiss::engine::tier
