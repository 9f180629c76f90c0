// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/segment_rewrite.h"

#include <glog/logging.h>

#include <algorithm>
#include <span>
#include <system_error>
#include <utility>
#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/format/lost_records.h"
#include "engine/segment/segment_scan.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

// Appends what was read of one segment to another.
class SegmentCopy {
 public:
  explicit SegmentCopy(Segment& target, BehindLoss behind_loss = BehindLoss::kKeep)
      : target_(target), behind_loss_(behind_loss), next_(target.begin()) {}

  Status Add(std::span<const SegmentBatch> block) {
    std::vector<Segment::Batch> batches;
    for (const SegmentBatch& batch : block) {
      const std::span<const std::byte> bytes = AsBytes(batch.bytes);
      GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(bytes));
      if (batch.base_offset > next_) {
        if (behind_loss_ == BehindLoss::kDrop) break;
        GNEISS_RETURN_IF_ERROR(Append(std::exchange(batches, {})));
        GNEISS_RETURN_IF_ERROR(AddLost(batch.base_offset, header.leader_epoch));
      }
      batches.push_back({.base_offset = batch.base_offset,
                         .last_offset = batch.last_offset,
                         .max_timestamp = header.max_timestamp,
                         .header = bytes.first(records::kHeaderBytes),
                         .records = bytes.subspan(records::kHeaderBytes)});
      next_ = batch.last_offset + 1;
    }
    return Append(batches);
  }

  Status AddLost(Offset end, LeaderEpoch epoch) {
    while (next_ < end) {
      constexpr std::int64_t kMost = std::int64_t{1} << 31;
      const Offset batch_end = std::min(end, next_ + kMost);
      const records::StampedHeader header = BatchOfLost(next_, batch_end, epoch);
      const Segment::Batch batch{.base_offset = next_,
                                 .last_offset = batch_end - 1,
                                 .max_timestamp = kNoTimestamp,
                                 .header = header.bytes(),
                                 .records = {}};
      GNEISS_RETURN_IF_ERROR(Append({&batch, 1}));
      next_ = batch_end;
    }
    return {};
  }

 private:
  Status Append(std::span<const Segment::Batch> batches) {
    return FromRocks(target_.Append(batches), "rewrite " + target_.file().Name());
  }

  Segment& target_;
  const BehindLoss behind_loss_;
  Offset next_;
};

Result<SegmentFile> RewriteIn(const std::shared_ptr<SegmentDirectory>& work,
                              SegmentDirectory& directory, const SegmentFile& file,
                              BehindLoss behind_loss) {
  GNEISS_ASSIGN_OR_RETURN(const auto copy, Segment::Create(work, file.family_id, file.begin));
  SegmentCopy writer(*copy, behind_loss);
  const std::filesystem::path path = directory.PathOf(file);
  GNEISS_ASSIGN_OR_RETURN(const SegmentScan scan, ScanSegment(path, file, [&](const auto& block) {
                            return writer.Add(block);
                          }));
  copy->Publish();
  GNEISS_RETURN_IF_ERROR(copy->Sync());
  for (const DamagedBytes& damage : scan.damage) {
    LOG(ERROR) << "a segment is damaged; what was written there is lost, what follows is "
               << (behind_loss == BehindLoss::kKeep ? "kept" : "fetched again")
               << " path=" << path.string() << " damage=\"" << DamageText(damage) << "\"";
  }
  if (!scan.damage.empty()) directory.KeepDamaged(file);
  GNEISS_RETURN_IF_ERROR(directory.TakeFrom(*work, copy->file()));
  if (file.sealed) directory.Remove(file);
  GNEISS_RETURN_IF_ERROR(directory.SyncNames());
  return copy->file();
}

}  // namespace

Result<SegmentFile> RewriteSegment(SegmentDirectory& directory, const SegmentFile& file,
                                   BehindLoss behind_loss) {
  GNEISS_ASSIGN_OR_RETURN(const std::shared_ptr<SegmentDirectory> work,
                          directory.OpenWorkplace(file.family_id));
  Result<SegmentFile> written = RewriteIn(work, directory, file, behind_loss);
  // Half a copy would take all the room that a full disk gets.
  std::error_code ignored;  // then the next start removes it
  if (!written) std::filesystem::remove_all(work->path(), ignored);
  return written;
}

Status RewriteOpenSegments(const std::filesystem::path& path,
                           const std::shared_ptr<rocksdb::FileSystem>& files) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto directory, SegmentDirectory::Open(path, files));
  for (const std::uint32_t family : directory->FamiliesLeft()) {
    for (const SegmentFile& file : directory->Left(family)) {
      if (file.sealed) continue;
      GNEISS_ASSIGN_OR_RETURN(
          const SegmentScan scan,
          ScanSegment(directory->PathOf(file), file, [](SegmentBlock) { return Status(); }));
      if (!scan.damage.empty()) continue;
      GNEISS_RETURN_IF_ERROR(RewriteSegment(*directory, file, BehindLoss::kKeep));
    }
  }
  return {};
}

Result<std::shared_ptr<Segment>> MakeSegmentOfLost(
    const std::shared_ptr<SegmentDirectory>& directory, std::uint32_t family_id, Offset begin,
    Offset end, LeaderEpoch epoch) {
  GNEISS_ASSIGN_OR_RETURN(auto segment, Segment::Create(directory, family_id, begin));
  GNEISS_RETURN_IF_ERROR(SegmentCopy(*segment).AddLost(end, epoch));
  segment->Publish();
  segment->Close();
  return segment;
}

}  // namespace gneiss::engine
