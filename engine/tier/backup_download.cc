// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/backup_download.h"

#include <algorithm>
#include <set>
#include <string>

#include "engine/api/log_gaps.h"
#include "engine/api/producer_list.h"
#include "engine/log/inherited_producers.h"
#include "protocol/records/control_record.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine::tier {
namespace {

SharedBytes PlacedMarker(std::string batch, Offset base_offset, LeaderEpoch epoch) {
  records::StampedHeader header(AsBytes(batch));
  header.SetBaseOffset(base_offset);
  header.SetLeaderEpoch(epoch);
  batch.replace(0, records::kHeaderBytes, AsText(header.bytes()));
  return SharedBytes::Own(std::move(batch));
}

}  // namespace

Result<bool> BackupDownload::Step() {
  const Offset from = log_end();
  if (from >= plan_.range.end) {
    GNEISS_RETURN_IF_ERROR(EndTransactions(plan_.range.end, std::nullopt));
    return false;
  }
  for (const RemoteObject& object : plan_.objects) {
    if (object.end <= from) continue;
    if (object.begin >= plan_.range.end) break;
    GNEISS_ASSIGN_OR_RETURN(const auto tail, bucket_.ReadLastTail({&object, 1}));
    if (!tail) continue;
    GNEISS_RETURN_IF_ERROR(bucket_.ReadBlocks(object, tail->From(from),
                                              std::bind_front(&BackupDownload::AppendBlock, this)));
    return true;
  }
  GNEISS_RETURN_IF_ERROR(SkipTo(plan_.range.end));
  return true;
}

Status BackupDownload::AppendBlock(const ObjectTail::Block& block,
                                   std::vector<SharedBytes> batches) {
  const Offset end = std::min(block.end, plan_.range.end);
  if (batches.empty()) return SkipTo(end);
  // An object that begins at a log start may begin within a batch.
  GNEISS_ASSIGN_OR_RETURN(const auto first, records::BatchHeader::Parse(batches.front().view()));
  GNEISS_RETURN_IF_ERROR(SkipTo(std::min({block.begin, first.base_offset, end})));
  const Offset from = log_end();
  Offset next = from;
  std::set<ProducerId> unrenamed;  // 0.5.0 has begun the import within their transactions
  if (plan_.is_import) {
    for (const ActiveProducer& producer : TransactionsOpenAt(log_, log_end()))
      unrenamed.insert(producer.producer_id);
  }
  for (SharedBytes& batch : std::exchange(batches, {})) {
    GNEISS_ASSIGN_OR_RETURN(const auto view, records::RecordBatchView::Parse(batch.view()));
    const records::BatchHeader& header = view.header();
    if (header.next_offset() <= from || header.base_offset >= end) continue;
    next = header.next_offset();
    if (IsGapBatch(header) && header.base_offset < from) {  // another replica has uploaded it
      batches.push_back(ViewOfLost(from, next, EpochOfGap(next - 1)).batches.front());
      continue;
    }
    if (plan_.is_import) {
      const ProducerId id = header.producer_id;
      const bool keeps_id = header.is_control() ? unrenamed.erase(id) > 0 : unrenamed.contains(id);
      batch = RestampedBatch(view, plan_.as, keeps_id ? id : InheritedProducerId(id));
    }
    batches.push_back(std::move(batch));
  }
  if (next < end) batches.push_back(ViewOfLost(next, end, plan_.as).batches.front());  // compacted
  return log_.AppendRecovered(plan_.as, std::move(batches));
}

LeaderEpoch BackupDownload::EpochOfGap(Offset offset) const {
  if (plan_.is_import) return plan_.as;
  const Manifest& manifest = *bucket_.manifest();
  const LeaderEpoch stored =
      offset < manifest.log_start ? kNoLeaderEpoch : manifest.EpochAt(offset);
  return std::max({stored, log_.EpochAt(log_end() - 1), LeaderEpoch(0)});
}

Status BackupDownload::SkipTo(Offset end) {
  const Offset begin = log_end();
  if (begin >= end) return {};
  if (end > plan_.refuses_gaps_from) return RefuseGap({begin, end});
  AddGap(gaps_, {begin, end});
  GNEISS_RETURN_IF_ERROR(EndTransactions(begin, end));
  while (log_end() < end) {
    const ReadView gap = ViewOfLost(log_end(), end, EpochOfGap(end - 1));
    GNEISS_RETURN_IF_ERROR(log_.AppendRecovered(plan_.as, {gap.batches.front()}));
  }
  return {};
}

Status RefuseGap(BackupRange gap) {
  return Fail(Errc::kCorrupt, "the bucket lacks the offsets " + std::to_string(gap.begin.value()) +
                                  "-" + std::to_string(gap.end.value() - 1));
}

// All had ended before their upload, and the object with their last records lists those that were
// aborted. In a gap these come first, as it has room for the markers that it has lost. Without a
// marker there, the producer's next one would decide.
Status BackupDownload::EndTransactions(Offset at, std::optional<Offset> gap_end) {
  std::vector<ActiveProducer> open = TransactionsOpenAt(log_, at);
  if (open.empty()) return {};
  const auto above = std::ranges::lower_bound(plan_.objects, at, {}, &RemoteObject::begin);
  GNEISS_ASSIGN_OR_RETURN(const auto tail, bucket_.ReadLastTail({plan_.objects.begin(), above}));
  const auto aborted_at = [&](const ActiveProducer& producer) {
    if (!tail) return at;
    for (const AbortedTransaction& txn : tail->aborted) {
      const bool is_own =
          txn.producer_id == producer.producer_id ||
          (plan_.is_import && InheritedProducerId(txn.producer_id) == producer.producer_id);
      if (is_own && txn.first_offset < at && txn.last_offset >= at) return txn.last_offset;
    }
    return kNoOffset;
  };
  if (gap_end) std::erase_if(open, [&](const auto& one) { return aborted_at(one) >= *gap_end; });
  std::ranges::sort(open, std::greater(), aborted_at);
  Offset next = log_end();
  std::vector<SharedBytes> markers;
  for (const ActiveProducer& producer : open) {
    const bool commits = aborted_at(producer) == kNoOffset;
    if (next == gap_end) break;
    std::string batch = records::BuildMarkerBatch(
        {.type = commits ? records::ControlType::kCommit : records::ControlType::kAbort,
         .coordinator_epoch = std::max(0, producer.coordinator_epoch)},
        producer.producer_id, producer.producer_epoch, Clock::System().WallMs());
    markers.push_back(PlacedMarker(std::move(batch), next, gap_end ? EpochOfGap(next) : plan_.as));
    ++next;
  }
  return log_.AppendRecovered(plan_.as, std::move(markers));
}

}  // namespace gneiss::engine::tier
