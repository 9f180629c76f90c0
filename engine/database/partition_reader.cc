// SPDX-License-Identifier: Apache-2.0
#include "engine/database/partition_reader.h"

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/database/batch_cursor.h"
#include "engine/format/format.h"
#include "engine/rocks/batch_properties.h"
#include "protocol/base/disk_wait.h"

namespace gneiss::engine {
namespace {

// As the MANIFEST tells it: reads no file.
Result<Offset> EndOfFiles(const Family& family) {
  rocksdb::ColumnFamilyMetaData listing;
  family.db().GetColumnFamilyMetaData(family.handle(), &listing);
  Offset end(0);
  for (const rocksdb::LevelMetaData& level : listing.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      GNEISS_ASSIGN_OR_RETURN(const Offset last, format::DecodeBatchKey(file.largestkey));
      end = std::max(end, last + 1);
    }
  }
  return end;
}

// A damaged file of level 0 may hide all others, since an iterator asks each of that level whatever
// it looks for. RocksDB moves them down without reading them, as soon as there is one then.
void MoveDown(const Family& family) {
  const rocksdb::Status moving =
      family.db().SetOptions(family.handle(), {{"level0_file_num_compaction_trigger", "1"}});
  LOG_IF(WARNING, !moving.ok()) << "damage may hide intact records family=" << family.name()
                                << " error=" << moving.ToString();
}

}  // namespace

Result<FoundBatches> ReadBatches(std::shared_ptr<const Family> family, Offset from,
                                 const ReadLimits& limits) {
  const auto cursor = BatchCursor::Open(std::move(family), ReadTier::kAll, Pinning::kKeep);
  GNEISS_RETURN_IF_ERROR(cursor->Seek(from));
  FoundBatches found{.view = {}, .end = from, .failure = {}};
  ReadView& view = found.view;
  ReadProgress progress;
  while (cursor->valid() && cursor->base_offset() < limits.upper_bound) {
    const std::size_t size = cursor->bytes().size();
    const bool forced = limits.at_least_one_batch && view.batches.empty();
    if (view.bytes + size > limits.bytes_max && !forced) break;
    view.batches.push_back(cursor->Share());
    view.bytes += size;
    progress.Update(view.bytes);
    found.end = cursor->last_offset() + 1;
    if (view.bytes >= std::min(limits.bytes_max, limits.memory_max))
      break;  // spares a step that may cost a block
    if (Status next = cursor->Next(); !next) {
      found.failure = std::move(next.error());
      break;
    }
  }
  return found;
}

Result<Offset> EndWithoutReading(const Family& family) {
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  const std::unique_ptr<rocksdb::Iterator> it(family.db().NewIterator(options, family.handle()));
  it->SeekToLast();
  if (!it->Valid()) return EndOfFiles(family);
  GNEISS_ASSIGN_OR_RETURN(const Offset last, format::DecodeBatchKey(ToText(it->key())));
  return last + 1;
}

Result<Offset> EndInRocks(const Family& family) {
  const std::unique_ptr<rocksdb::Iterator> it(
      family.db().NewIterator(rocksdb::ReadOptions(), family.handle()));
  it->SeekToLast();
  if (it->status().IsCorruption()) {  // the last file; what is in memory lies behind it
    MoveDown(family);
    return EndWithoutReading(family);
  }
  GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "find the end of " + family.name()));
  if (!it->Valid()) return Offset(0);
  GNEISS_ASSIGN_OR_RETURN(const Offset last, format::DecodeBatchKey(ToText(it->key())));
  return last + 1;
}

std::int64_t CountBytes(std::shared_ptr<const Family> family, Offset from, Offset to,
                        ReadTier tier) {
  std::int64_t bytes = 0;
  const auto cursor = BatchCursor::Open(std::move(family), tier, Pinning::kPass);
  for (Status at = cursor->Seek(from); at && cursor->valid() && cursor->base_offset() < to;
       at = cursor->Next()) {
    bytes += static_cast<std::int64_t>(cursor->bytes().size());
  }
  return bytes;
}

std::int64_t BytesBetween(const std::shared_ptr<const Family>& family, Offset from, Offset to) {
  std::int64_t bytes = 0;
  Offset memory_start = to;  // the memtables' first offset; files count below it only
  // The memtables first: what is flushed meanwhile is then in both, not in neither.
  const auto cursor = BatchCursor::Open(family, ReadTier::kMemory, Pinning::kPass);
  for (Status at = cursor->Seek(from); at && cursor->valid() && cursor->base_offset() < to;
       at = cursor->Next()) {
    memory_start = std::min(memory_start, cursor->base_offset());
    bytes += static_cast<std::int64_t>(cursor->bytes().size());
  }
  rocksdb::TablePropertiesCollection tables;
  if (!family->db().GetPropertiesOfAllTables(family->handle(), &tables).ok()) return bytes;
  std::set<Offset> ends;  // a damaged file and its replacement count once
  for (const auto& [name, table] : tables) {
    const auto batches = ReadBatchProperties(*table);
    if (!batches || batches->max_offset < from || batches->min_offset >= memory_start) continue;
    if (!ends.insert(batches->max_offset).second) continue;
    const bool whole = batches->min_offset >= from && batches->max_offset < memory_start;
    // Not whole: the log start lies in it, or it was merged with what was just in memory.
    bytes += whole ? batches->bytes
                   : CountBytes(family, std::max(from, batches->min_offset),
                                std::min(memory_start, batches->max_offset + 1), ReadTier::kAll);
  }
  return bytes;
}

}  // namespace gneiss::engine
