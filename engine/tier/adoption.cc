// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/adoption.h"

#include <algorithm>

#include "engine/api/await_log.h"
#include "engine/api/log_gaps.h"
#include "engine/api/producer_list.h"
#include "engine/files/data_blocks.h"
#include "engine/log/truncation.h"
#include "protocol/records/control_record.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine::tier {
namespace {

constexpr std::uint64_t kBackupGetBytes = 2 << 20;

// Whether the record before `end` is the same in both, or gone from one of them.
bool AgreeBefore(const RocksPartitionLog& log, const Manifest& manifest, Offset end) {
  return end <= std::max(manifest.log_start, log.offsets().log_start) ||
         log.EpochAt(end - 1) == manifest.EpochAt(end - 1);
}

// On a full disk a truncation waits until the engine closes.
Status Restart(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
               Truncation::Aim aim) {
  const Manifest& manifest = *bucket.manifest();
  const Offset end = log->offsets().log_end;
  aim.has_diverged = !AgreeBefore(*log, manifest, std::min(end, manifest.end()));
  return AwaitLog([&](auto done) { Truncation::Begin(log, aim, std::move(done)); },
                  [&] { return bucket.is_interrupted(); });
}

Status AppendBlocks(RocksPartitionLog& log, const SharedBytes& bytes,
                    std::span<const ObjectTail::Block> blocks, LeaderEpoch as) {
  const Offset from = log.offsets().log_end;
  std::vector<SharedBytes> batches;
  for (const ObjectTail::Block& block : blocks) {
    const SharedBytes one = bytes.Slice(block.at - blocks.front().at, block.bytes);
    GNEISS_RETURN_IF_ERROR(VerifyBlock(one.text(), block));
    for (sst::DataBlockReader reader(one.view()); reader.NextBatch();) {
      const auto at = static_cast<std::size_t>(reader.batch().data() - one.data());
      if (reader.last_offset() >= from) batches.push_back(one.Slice(at, reader.batch().size()));
    }
  }
  return log.AppendRecovered(as, std::move(batches));
}

Status Download(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
                LeaderEpoch as) {
  const Manifest& manifest = *bucket.manifest();
  const auto view = log->GetTierView();
  const Offset end = view.local.log_end;
  // A compacted log may have missed tombstones.
  const bool resumes = end >= manifest.log_start && end == log->offsets().log_end &&
                       end < manifest.end() &&
                       (end == view.local.log_start ||
                        (!view.config.cleanup_compact && AgreeBefore(*log, manifest, end)));
  const Offset from = resumes ? end : manifest.log_start;
  if (!resumes) {
    GNEISS_RETURN_IF_ERROR(
        Restart(log, bucket, {Truncation::Kind::kRestart, manifest.log_start, as}));
  }
  for (const RemoteObject& object : manifest.From(from)) {
    GNEISS_ASSIGN_OR_RETURN(const ObjectTail tail, bucket.ReadTail(object));
    for (auto rest = tail.From(from); !rest.empty();) {
      ObjectStore::Range range{.at = rest.front().at};
      std::size_t count = 0;
      while (count < rest.size() && range.bytes < kBackupGetBytes)
        range.bytes += rest[count++].bytes;
      GNEISS_ASSIGN_OR_RETURN(std::string bytes, bucket.Read(object, range));
      GNEISS_RETURN_IF_ERROR(
          AppendBlocks(*log, SharedBytes::Own(std::move(bytes)), rest.first(count), as));
      rest = rest.subspan(count);
    }
  }
  return {};
}

// All of them had ended before the upload, and the last object lists those that were aborted.
Status EndTransactions(RocksPartitionLog& log, const PartitionBucket& bucket, LeaderEpoch as) {
  const Manifest& manifest = *bucket.manifest();
  std::vector<ActiveProducer> open = CachedProducers(log);
  std::erase_if(open, [&](const ActiveProducer& one) {
    const Offset first = one.current_txn_start_offset;
    return first == kNoOffset || first >= manifest.end();
  });
  if (open.empty() || manifest.objects.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto tail, bucket.ReadLastTail());
  Offset next = log.GetTierView().local.log_end;
  std::vector<SharedBytes> markers;
  for (const ActiveProducer& producer : open) {
    const auto is_it = [&](const AbortedTransaction& txn) {
      return txn.producer_id == producer.producer_id && txn.last_offset >= manifest.end();
    };
    const bool aborts = !tail || std::ranges::any_of(tail->aborted, is_it);
    std::string batch = records::BuildMarkerBatch(
        {.type = aborts ? records::ControlType::kAbort : records::ControlType::kCommit,
         .coordinator_epoch = std::max(0, producer.coordinator_epoch)},
        producer.producer_id, producer.producer_epoch, Clock::System().WallMs());
    records::StampedHeader header(AsBytes(batch));
    header.SetBaseOffset(next);
    header.SetLeaderEpoch(as);
    batch.replace(0, records::kHeaderBytes, AsText(header.bytes()));
    markers.push_back(SharedBytes::Own(std::move(batch)));
    ++next;
  }
  return log.AppendRecovered(as, std::move(markers));
}

}  // namespace

bool Covers(const RocksPartitionLog& log, const Manifest& manifest) {
  return manifest.end() <= log.GetTierView().local.log_end &&
         AgreeBefore(log, manifest, manifest.end());
}

// Where compaction has removed a record, a new replica does not know its leader epoch.
Result<bool> HasLostBackup(const RocksPartitionLog& log, const Manifest& backup) {
  const RetentionStatus start = log.retention_status();
  if (start.reason == LogStartReason::kMissing && start.log_start > backup.end()) return true;
  if (Covers(log, backup)) return false;
  if (log.offsets().log_end < backup.end()) return true;
  GNEISS_ASSIGN_OR_RETURN(const ReadView last, log.Read(backup.end() - 1, {1, backup.end()}));
  if (last.batches.empty()) return false;
  GNEISS_ASSIGN_OR_RETURN(const auto header,
                          records::BatchHeader::Parse(last.batches.front().view()));
  return !IsGapBatch(header);
}

Status Adopt(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
             LeaderEpoch as) {
  const Manifest& manifest = *bucket.manifest();
  const auto adopted = std::make_shared<Truncation::Adopted>();
  const auto view = log->GetTierView();
  // DeleteRecords may not have reached the manifest yet.
  const Offset own_start = view.tier ? view.tier->log_start.offset : Offset(0);
  adopted->tier = {{std::clamp(own_start, manifest.log_start, manifest.end())},
                   manifest.end(),
                   manifest.tier_epoch};
  adopted->epochs = manifest.epochs;
  adopted->cuts = view.cuts;
  GNEISS_ASSIGN_OR_RETURN(const auto tail, bucket.ReadLastTail());
  if (tail) {
    GNEISS_ASSIGN_OR_RETURN(adopted->producers, format::DecodeProducers(tail->producers));
  }
  return Restart(log, bucket, {Truncation::Kind::kRestart, manifest.end(), as, adopted});
}

Status CatchUpToLead(const std::shared_ptr<RocksPartitionLog>& log, const PartitionBucket& bucket,
                     LeaderEpoch as) {
  const Manifest& manifest = *bucket.manifest();
  if (!Covers(*log, manifest))
    GNEISS_RETURN_IF_ERROR(manifest.is_backup ? Download(log, bucket, as) : Adopt(log, bucket, as));
  GNEISS_RETURN_IF_ERROR(EndTransactions(*log, bucket, as));
  log->ReplicatedTo(as, std::max(manifest.end(), log->GetTierView().local.high_watermark));
  return AwaitLog([&](auto done) { log->Sync(std::move(done)); });
}

}  // namespace gneiss::engine::tier
