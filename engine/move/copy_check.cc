// SPDX-License-Identifier: Apache-2.0
#include "engine/move/copy_check.h"

#include <string>

#include "engine/database/batch_cursor.h"
#include "engine/format/format.h"
#include "engine/housekeeping/device_check.h"
#include "protocol/base/crc32c.h"

namespace gneiss::engine {

void CopyCheck::Add(const FoundBatches& copied) {
  for (const SharedBytes& batch : copied.view.batches) crc_ = Crc32c(batch.view(), crc_);
  end_ = copied.end;
}

Status CopyCheck::ReadBack(const std::shared_ptr<const Family>& copy) {
  if (checked_end_ == end_) return {};
  std::uint32_t crc = 0;
  const auto cursor = BatchCursor::Open(copy, ReadTier::kAll, Pinning::kPass);
  GNEISS_RETURN_IF_ERROR(cursor->Seek(checked_end_));
  while (cursor->valid() && cursor->base_offset() < end_) {
    crc = Crc32c(cursor->bytes(), crc);
    GNEISS_RETURN_IF_ERROR(cursor->Next());
  }
  if (crc != crc_) {
    return Fail(Errc::kCorrupt, "the future replica differs from its source between the offsets " +
                                    std::to_string(checked_end_.value()) + " and " +
                                    std::to_string(end_.value()));
  }
  const auto fail = [](Offset, const Error& error) -> Status { return std::unexpected(error); };
  const DeviceCheck check{*copy, checked_end_, end_, fail};
  GNEISS_RETURN_IF_ERROR(check.Run());
  checked_end_ = end_;
  crc_ = 0;
  return {};
}

Status CopyCheck::FindEachFile(const Family& source, const std::shared_ptr<const Family>& copy,
                               Offset from, Offset to) {
  rocksdb::ColumnFamilyMetaData listing;
  source.db().GetColumnFamilyMetaData(source.handle(), &listing);
  const auto cursor = BatchCursor::Open(copy, ReadTier::kAll, Pinning::kPass);
  for (const rocksdb::LevelMetaData& level : listing.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      const Result<Offset> last = format::DecodeBatchKey(file.largestkey);
      if (!last || *last < from || *last >= to) continue;
      GNEISS_RETURN_IF_ERROR(cursor->Seek(*last));
      if (cursor->valid() && cursor->last_offset() == *last) continue;
      return Fail(Errc::kCorrupt, "the future replica lacks offset " +
                                      std::to_string(last->value()) + ", which is in " +
                                      file.db_path + file.name);
    }
  }
  return {};
}

}  // namespace gneiss::engine
