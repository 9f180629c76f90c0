// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/partition_uploader.h"

#include <glog/logging.h>

#include "engine/api/await_log.h"
#include "engine/api/log_gaps.h"
#include "engine/api/producer_list.h"

namespace gneiss::engine::tier {
namespace {

constexpr std::int64_t kSmallObjectBytes = 1 << 20;

}  // namespace

Result<std::int64_t> PartitionUploader::Extend(const UploadBacklog& backlog,
                                               std::chrono::milliseconds interval) {
  std::int64_t uploaded = 0;
  while (uploaded < kObjectBytesMax && backlog.IsDue(view_.config, interval, uploaded)) {
    GNEISS_ASSIGN_OR_RETURN(const bool has_batch, HasBatchBefore(backlog.eligible_end()));
    if (!has_batch) break;
    if (uploaded == 0) {
      GNEISS_RETURN_IF_ERROR(Prepare(next_.end()));
      GNEISS_RETURN_IF_ERROR(before_upload_());
    }
    GNEISS_ASSIGN_OR_RETURN(const auto bytes, AddObject(backlog.eligible_end(),
                                                        uploaded == 0 && ReplacesLast(backlog)));
    uploaded += bytes;
  }
  if (uploaded > 0) GNEISS_RETURN_IF_ERROR(Commit());
  return uploaded;
}

// Compaction beyond `clean_end_max` may have removed a tombstone whose value is uploaded. A power
// cut must not take back a record that is uploaded, nor the marker that decides it.
Status PartitionUploader::Prepare(Offset clean_end_max) {
  if (view_.config.cleanup_compact &&
      (!FamilyClaim::Try(view_.family) || log_.offsets().clean_end > clean_end_max))
    return Fail(Errc::kWouldBlock, "its files are being rewritten");
  GNEISS_RETURN_IF_ERROR(AwaitLog([this](auto done) { log_.Sync(std::move(done)); }));
  return LoadProducers();
}

Status PartitionUploader::ReplaceAll() {
  const Offset stable = view_.local.last_stable;
  if (stable < next_.end()) return Fail(Errc::kWouldBlock, "the high watermark is behind");
  GNEISS_RETURN_IF_ERROR(Prepare(stable));
  GNEISS_RETURN_IF_ERROR(before_upload_());
  next_.Clear(view_.local.log_start);
  next_.clean_end = log_.offsets().clean_end;
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const bool has_batch, HasBatchBefore(stable));
    if (!has_batch) break;
    GNEISS_RETURN_IF_ERROR(AddObject(stable, false));
  }
  GNEISS_ASSIGN_OR_RETURN(const bool has_loss, log_.HasLossMarker());
  if (!has_loss) return Commit();
  for (const RemoteObject& object : bucket_.manifest()->objects) {
    if (object.is_lost()) continue;  // the commit keeps these
    GNEISS_RETURN_IF_ERROR(bucket_.MarkReplaced(object));
    next_.dropped.push_back({object, now_, true});
  }
  GNEISS_RETURN_IF_ERROR(Commit());
  LOG(WARNING) << "tiered storage: the log has lost records; during the delete delay, gneiss "
                  "backup undo --replaced returns its earlier backup partition="
               << log_.topic_partition();
  return log_.RemoveLossMarker();
}

Result<bool> PartitionUploader::Repair() {
  std::vector<RemoteObject>& objects = next_.objects;
  const Offset local_start = view_.local.log_start;
  const auto lost = std::ranges::find_if(objects, [&](const RemoteObject& one) {
    const bool is_local = one.is_placeholder()
                              ? one.end > local_start
                              : std::max(one.begin, next_.log_start) >= local_start;
    if (!one.is_lost() || !is_local || one.end > view_.local.last_stable) return false;
    // A restore or damage may have left a gap there, and the upload would hide the loss.
    const bool may_be_compacted = view_.config.cleanup_compact && one.state == ObjectState::kLost;
    return may_be_compacted ||
           HasAllRecords(log_, std::max(one.begin, local_start), one.end).value_or(false);
  });
  if (lost == objects.end()) return false;
  const std::vector<RemoteObject> later(lost + 1, objects.end());
  const Offset end = lost->end;
  objects.erase(lost, objects.end());
  if (next_.end() < local_start)
    objects.push_back(RemoteObject::Placeholder(next_.end(), local_start, now_));
  GNEISS_RETURN_IF_ERROR(Prepare(next_.end()));
  GNEISS_RETURN_IF_ERROR(AddObject(end, false));
  if (next_.end() > end) return Fail(Errc::kStorage, "a lost object ends within a local batch");
  if (next_.end() < end) objects.push_back(RemoteObject::Placeholder(next_.end(), end, now_));
  objects.insert(objects.end(), later.begin(), later.end());
  GNEISS_RETURN_IF_ERROR(Commit());
  return true;
}

Status PartitionUploader::AddUnstable() {
  const Offset end = view_.local.high_watermark;
  open_.emplace();
  for (const ActiveProducer& producer : TransactionsOpenAt(log_, end))
    open_->push_back({producer.producer_id, producer.current_txn_start_offset, end});
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const bool has_batch, HasBatchBefore(end));
    if (!has_batch) return {};
    GNEISS_RETURN_IF_ERROR(AddObject(end, false));
  }
}

Result<bool> PartitionUploader::HasBatchBefore(Offset end) const {
  GNEISS_ASSIGN_OR_RETURN(const ReadView read,
                          log_.Read(next_.end(), {.bytes_max = 1, .upper_bound = end}));
  return !read.batches.empty();
}

Status PartitionUploader::LoadProducers() {
  if (next_.is_backup) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto tail, bucket_.ReadLastTail(next_.objects));
  if (!tail) return {};  // a producer is known again from its next batch
  GNEISS_ASSIGN_OR_RETURN(producers_, format::DecodeProducers(tail->producers));
  return {};
}

// A slow partition would otherwise get an object for each upload interval. Retention expires only
// whole objects, so one spans a small part of it.
bool PartitionUploader::ReplacesLast(const UploadBacklog& backlog) const {
  constexpr std::int64_t kObjectsPerRetention = 8;
  if (next_.objects.empty()) return false;
  const RemoteObject& last = next_.objects.back();
  const LogConfig& config = view_.config;
  const auto fits = [](std::int64_t value, std::int64_t retention) {
    return retention < 0 || value < retention / kObjectsPerRetention;
  };
  const std::int64_t span = now_ - last.begun_at, bytes = last.batch_bytes + backlog.bytes();
  return last.begin >= std::max(view_.local.log_start, log_.offsets().clean_end) &&
         !last.is_lost() && last.batch_bytes < std::min(kSmallObjectBytes, ObjectBytesOf(config)) &&
         span < config.segment_ms && fits(span, config.retention_ms) &&
         fits(bytes, config.retention_bytes) && fits(bytes, config.local_retention_bytes) &&
         HasAllRecords(log_, last.begin, last.end).value_or(false);  // damage may have taken some
}

Result<std::int64_t> PartitionUploader::AddObject(Offset bound, bool replaces_last) {
  ObjectWriter::Plan plan{
      .object = {.begin = next_.end(),
                 .end = bound,
                 .nonce = Uuid::Random(),
                 .begun_at = now_,
                 .uploaded_at = now_,
                 .is_unstable = open_.has_value()},
      .batch_bytes_max = ObjectBytesOf(view_.config),
      .producers = std::move(producers_),
      .producers_at = next_.is_backup ? bound : next_.end(),  // a download derives them
      .idle_since = now_ - view_.config.producer_id_expiration_ms,
      .open = open_.value_or(std::vector<AbortedTransaction>())};
  std::int64_t repeated = 0;
  if (replaces_last) {
    plan.object.begin = next_.objects.back().begin;
    plan.object.begun_at = next_.objects.back().begun_at;
    repeated = next_.objects.back().batch_bytes;
    next_.objects.pop_back();
  }
  std::optional<ObjectWriter> writer;
  GNEISS_RETURN_IF_ERROR(bucket_.Put(plan.object, [&] {
    writer.emplace(log_, plan);
    return [&writer] { return writer->Next(); };
  }));
  producers_ = writer->Producers();
  return std::max<std::int64_t>(next_.objects.emplace_back(writer->object()).batch_bytes - repeated,
                                1);
}

Status PartitionUploader::Commit() {
  for (const format::EpochStart& start : log_.EpochStarts()) {
    const bool is_new = next_.epochs.empty() || start.epoch > next_.epochs.back().epoch;
    if (is_new && start.start_offset < next_.end()) next_.epochs.push_back(start);
  }
  const View now = log_.GetTierView();
  if (!now.leads || now.leader_epoch != view_.leader_epoch || now.family != view_.family ||
      now.config.cleanup_compact != view_.config.cleanup_compact) {
    return Fail(Errc::kWouldBlock, "the partition has changed during its upload");
  }
  return bucket_.Commit(std::move(next_));
}

}  // namespace gneiss::engine::tier
