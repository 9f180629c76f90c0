// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/tiered_partition.h"

#include <glog/logging.h>

#include <algorithm>
#include <future>
#include <set>
#include <utility>
#include <vector>

#include "engine/database/partition_reader.h"
#include "engine/housekeeping/retention_plan.h"

namespace gneiss::engine::tier {
namespace {

using TierFact = std::optional<format::Tier>;

constexpr std::int64_t kObjectBytesMax = std::int64_t{64} << 20;

std::int64_t ObjectBytesOf(const LogConfig& config) {
  return std::min(config.segment_bytes, kObjectBytesMax);
}

Offset UntieredStart(const RocksPartitionLog::TierView& view) {
  return view.tier ? view.tier->end : view.local.log_start;
}

Result<bool> HasBatchIn(const PartitionLog& log, Offset from, Offset to) {
  GNEISS_ASSIGN_OR_RETURN(const ReadView view, log.Read(from, {.bytes_max = 1, .upper_bound = to}));
  return !view.batches.empty();
}

// Waits for a call of the log that takes a completion.
template <class T, class Call>
Result<T> AwaitLog(const Call& call) {
  std::promise<Result<T>> promise;
  std::future<Result<T>> result = promise.get_future();
  call([promise = std::move(promise)](Result<T> done) mutable {
    promise.set_value(std::move(done));
  });
  return result.get();
}

}  // namespace

TieredPartition::TieredPartition(Services services, std::shared_ptr<RocksPartitionLog> log)
    : services_(std::move(services)),
      log_(std::move(log)),
      prefix_(PartitionPrefix(log_->topic_partition(), log_->topic_id())),
      reader_(std::make_shared<RemoteReader>(services_.store, services_.cache, prefix_)) {
  log_->SetRemoteLog(reader_);
}

RemoteUsage TieredPartition::usage() const {
  RemoteUsage usage{.lag_bytes = static_cast<std::uint64_t>(std::max(untiered_bytes_, 0L))};
  if (manifest_ == nullptr) return usage;
  usage.objects = manifest_->objects.size();
  for (const RemoteObject& object : manifest_->objects)
    usage.bytes += std::uint64_t{object.tail_at} + object.tail_bytes;
  return usage;
}

Result<bool> TieredPartition::Run(TimestampMs now) {
  const std::optional<View> view = log_->GetTierView();
  if (!view) return false;
  Result<bool> ran = Fail(Errc::kResourceExhausted, "out of memory");
  try {
    ran = RunOn(*view, now);
  } catch (const std::bad_alloc&) {  // as any other failure
  }
  if (!ran) is_claimed_ = false;
  return ran;
}

Result<bool> TieredPartition::RunOn(const View& view, TimestampMs now) {
  if (view.config.tiering == Tiering::kOff) {
    if (view.tier) GNEISS_RETURN_IF_ERROR(Disable(view));
    return false;
  }
  CountUntiered(view);
  if (services_.owner.is_detached()) {
    GNEISS_RETURN_IF_ERROR(FollowOwner(view));
    return false;
  }
  if (!is_claimed_ || !view.tier) {
    GNEISS_RETURN_IF_ERROR(Claim(view));
    GNEISS_RETURN_IF_ERROR(RecordTieredEnd());
    return Run(now);
  }
  GNEISS_RETURN_IF_ERROR(Expire(view, now));
  return Upload(view, now);
}

// Counting reads the log, so it is repeated only when something else than an upload moves the
// start.
void TieredPartition::CountUntiered(const View& view) {
  const Offset from = UntieredStart(view);
  untiered_bytes_ += view.written_bytes - std::exchange(counted_at_, view.written_bytes);
  if (std::exchange(counted_from_, from) != from || from == view.local.log_end) {
    untiered_bytes_ =
        from < view.local.log_end ? BytesBetween(view.family, from, view.local.log_end) : 0;
  }
  if (waiting_ && waiting_->end <= from) waiting_.reset();
  if (!waiting_ && from < view.local.last_stable)
    waiting_ = {view.local.last_stable, services_.clock.Now()};
}

// A detached broker no longer has what the owner has expired.
Status TieredPartition::FollowOwner(const View& view) {
  if (!view.tier || view.tier->empty()) return {};
  if (reader_->TakeMissing() || manifest_ == nullptr) {
    GNEISS_ASSIGN_OR_RETURN(const auto stored,
                            services_.store->Get(ManifestKey(prefix_), std::nullopt));
    GNEISS_ASSIGN_OR_RETURN(Manifest manifest, DecodeManifest(stored.bytes));
    SetManifest(std::move(manifest));
  }
  const Offset start = std::min(manifest_->log_start, view.local.log_start);
  if (start > view.tier->log_start.offset)
    GNEISS_RETURN_IF_ERROR(MoveLogStart(start, LogStartReason::kMissing));
  return {};
}

// The first step needs no bucket. The state entry stays until the objects are gone.
Status TieredPartition::Disable(const View& view) {
  if (!view.tier->empty()) {
    GNEISS_RETURN_IF_ERROR(log_->ChangeTier([](const TierFact&, const format::LogStart& local) {
      return format::Tier{local, local.offset};
    }));
  }
  if (services_.owner.is_paused()) return {};
  if (!services_.owner.is_detached()) GNEISS_RETURN_IF_ERROR(Claim(view));
  is_claimed_ = false;
  return log_->ChangeTier([](const TierFact&, const format::LogStart&) { return std::nullopt; });
}

// ---- The manifest ----

// LIST comes before the write: an earlier writer can then no longer commit what is deleted here.
Status TieredPartition::Claim(const View& view) {
  GNEISS_RETURN_IF_ERROR(services_.owner.Verify());
  ObjectStore& store = *services_.store;
  const std::string key = ManifestKey(prefix_);
  const auto stored = store.Get(key, std::nullopt);
  if (!stored && stored.error().code != Errc::kNotFound) return std::unexpected(stored.error());
  Manifest manifest{.owner = services_.owner.id()};
  if (stored) {
    Result<Manifest> decoded = DecodeManifest(stored->bytes);
    if (!decoded && view.config.tiering != Tiering::kOff) return std::unexpected(decoded.error());
    if (decoded) manifest = std::move(*decoded);
  }
  if (manifest.owner != services_.owner.id() || manifest.leader_epoch > view.leader_epoch)
    return Fail(Errc::kStorage, "another broker has claimed " + key);
  if (view.config.tiering == Tiering::kOff) {
    manifest.objects.clear();
  } else {
    GNEISS_RETURN_IF_ERROR(CheckHistory(manifest, view));
  }
  if (manifest.objects.empty()) manifest.log_start = view.local.log_start;
  manifest.leader_epoch = view.leader_epoch;
  etag_ = stored ? stored->etag : "";
  GNEISS_ASSIGN_OR_RETURN(const auto listed, store.List(prefix_));
  GNEISS_RETURN_IF_ERROR(WriteManifest(std::move(manifest)));
  std::set<std::string> named{key};
  for (const RemoteObject& object : manifest_->objects) named.insert(ObjectKey(prefix_, object));
  for (const std::string& found : listed) {
    if (!named.contains(found)) GNEISS_RETURN_IF_ERROR(store.Delete(found));
  }
  is_claimed_ = true;
  return {};
}

Status TieredPartition::CheckHistory(const Manifest& manifest, const View& view) const {
  if (view.tier && !view.tier->empty() &&
      (manifest.objects.empty() || manifest.end() < view.tier->end)) {
    return Fail(Errc::kStorage, ManifestKey(prefix_) +
                                    " is missing or outdated: put it back, or "
                                    "disable tiering to give up its records");
  }
  if (manifest.objects.empty() || manifest.end() <= UntieredStart(view)) return {};
  if (manifest.end() <= view.local.last_stable &&
      log_->EpochAt(manifest.end() - 1) == manifest.objects.back().last_epoch) {
    return {};
  }
  return Fail(Errc::kStorage, ManifestKey(prefix_) + " has records that the local log does not");
}

Status TieredPartition::WriteManifest(Manifest manifest) {
  manifest.nonce = Uuid::Random();
  GNEISS_ASSIGN_OR_RETURN(
      etag_, services_.store->PutIf(ManifestKey(prefix_), EncodeManifest(manifest), etag_));
  SetManifest(std::move(manifest));
  return {};
}

void TieredPartition::SetManifest(Manifest manifest) {
  manifest_ = std::make_shared<const Manifest>(std::move(manifest));
  reader_->SetManifest(manifest_);
}

Status TieredPartition::RecordTieredEnd() {
  return log_->ChangeTier([this](TierFact tier, const format::LogStart& local) {
    if (manifest_->objects.empty()) return format::Tier{local, local.offset};
    // The entry precedes the first upload, so damage has taken it. The history must not expire.
    if (!tier) tier = {{std::min(manifest_->log_start, local.offset)}, Offset(0)};
    tier->end = std::max(tier->end, manifest_->end());
    return *tier;
  });
}

// ---- Retention ----

Result<Offset> TieredPartition::MoveLogStart(Offset to, LogStartReason reason) {
  return AwaitLog<Offset>([&](auto done) {
    log_->MoveLogStart({.from = kNoOffset, .to = to, .reason = reason}, std::move(done));
  });
}

Status TieredPartition::Expire(const View& view, TimestampMs now) {
  const Offset log_start = view.tier->log_start.offset;
  std::vector<LogPart> parts;
  std::int64_t bytes = untiered_bytes_;
  for (const RemoteObject& object : manifest_->From(log_start)) {
    const bool has_times = object.max_timestamp >= 0;
    parts.push_back({.max_offset = object.end - 1,
                     .newest = has_times ? object.max_timestamp : object.uploaded_at,
                     .bytes = object.batch_bytes});
    bytes += object.batch_bytes;
  }
  const RetentionAnswer answer = DecideRetention({.parts = parts,
                                                  .visible_bytes = bytes,
                                                  .log_start = log_start,
                                                  .high_watermark = view.local.high_watermark,
                                                  .now = now},
                                                 view.config);
  if (answer.log_start <= manifest_->log_start) return {};
  // Also after DeleteRecords, whose write may not be durable yet.
  GNEISS_ASSIGN_OR_RETURN(const Offset durable, MoveLogStart(answer.log_start, answer.reason));
  LOG_IF(INFO, answer.parts > 0) << "tiered storage: objects have expired partition="
                                 << log_->topic_partition() << " log_start=" << durable
                                 << " reason=" << ToText(answer.reason);
  return DeleteBelow(durable);
}

Status TieredPartition::DeleteBelow(Offset log_start) {
  const std::shared_ptr<const Manifest> before = manifest_;
  Manifest after = *before;
  after.log_start = log_start;
  const std::size_t expired =
      std::erase_if(after.objects, [&](const RemoteObject& one) { return one.end <= log_start; });
  GNEISS_RETURN_IF_ERROR(WriteManifest(std::move(after)));
  for (const RemoteObject& object : std::span(before->objects).first(expired))
    GNEISS_RETURN_IF_ERROR(services_.store->Delete(ObjectKey(prefix_, object)));
  return {};
}

// ---- Uploads ----

bool TieredPartition::IsUploadDue(const View& view, std::int64_t untiered_bytes) const {
  const LogConfig& config = view.config;
  if (config.tiering != Tiering::kOn || !waiting_) return false;
  const auto waited =
      std::chrono::floor<std::chrono::milliseconds>(services_.clock.Now() - waiting_->since);
  const auto reaches = [](std::int64_t value, std::int64_t limit) {
    return limit >= 0 && value >= limit;
  };
  return untiered_bytes >= ObjectBytesOf(config) || waited >= services_.upload_interval ||
         waited.count() >= config.segment_ms ||
         reaches(waited.count(), config.local_retention_ms) ||
         reaches(untiered_bytes, config.local_retention_bytes);
}

// Small objects share a write of the manifest. Only a full one calls for another turn at once: a
// busy partition always has something new.
Result<bool> TieredPartition::Upload(const View& view, TimestampMs now) {
  if (!IsUploadDue(view, untiered_bytes_) || manifest_->end() != view.tier->end) return false;
  // A power cut must not take back a record that is uploaded, nor the marker that decides it.
  GNEISS_RETURN_IF_ERROR(AwaitLog<void>([this](auto done) { log_->Sync(std::move(done)); }));
  const Offset stable = view.local.last_stable;
  Manifest manifest = *manifest_;
  std::int64_t uploaded = 0;
  while (uploaded < kObjectBytesMax && IsUploadDue(view, untiered_bytes_ - uploaded)) {
    GNEISS_ASSIGN_OR_RETURN(const bool has_batch, HasBatchIn(*log_, manifest.end(), stable));
    if (!has_batch) break;
    const RemoteObject plan{
        .begin = manifest.end(), .end = stable, .nonce = Uuid::Random(), .uploaded_at = now};
    GNEISS_ASSIGN_OR_RETURN(const RemoteObject object, PutObject(plan, ObjectBytesOf(view.config)));
    manifest.objects.push_back(object);
    uploaded += object.batch_bytes;
  }
  if (uploaded == 0) return false;
  GNEISS_RETURN_IF_ERROR(WriteManifest(std::move(manifest)));
  GNEISS_RETURN_IF_ERROR(RecordTieredEnd());
  untiered_bytes_ -= uploaded;
  counted_from_ = manifest_->end();
  return uploaded >= kObjectBytesMax;
}

Result<RemoteObject> TieredPartition::PutObject(const RemoteObject& plan,
                                                std::int64_t batch_bytes_max) {
  std::optional<ObjectWriter> writer;
  GNEISS_RETURN_IF_ERROR(services_.store->Put(ObjectKey(prefix_, plan), [&] {
    writer.emplace(*log_, plan, batch_bytes_max);
    return [&writer] { return writer->Next(); };
  }));
  return writer->object();
}

}  // namespace gneiss::engine::tier
