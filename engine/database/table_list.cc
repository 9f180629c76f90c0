// SPDX-License-Identifier: Apache-2.0
#include "engine/database/table_list.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/format/format.h"

namespace gneiss::engine {
namespace {

// Nothing if they have entries that an iterator does not show: tombstones, as `ldb delete` leaves
// them, may cover batches in SSTs.
std::optional<Offset> FirstKeyInMemtables(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  std::uint64_t active = 0, immutable = 0;
  db.GetIntProperty(family, rocksdb::DB::Properties::kNumEntriesActiveMemTable, &active);
  db.GetIntProperty(family, rocksdb::DB::Properties::kNumEntriesImmMemTables, &immutable);
  if (active + immutable == 0) return Offset(std::numeric_limits<std::int64_t>::max());
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  const std::unique_ptr<rocksdb::Iterator> it(db.NewIterator(options, family));
  it->SeekToFirst();
  if (!it->Valid()) return std::nullopt;
  const Result<Offset> first = format::DecodeBatchKey(ToText(it->key()));
  for (std::uint64_t seen = 1; seen < active + immutable && it->Valid(); ++seen) it->Next();
  return first && it->Valid() ? std::optional(*first) : std::nullopt;
}

std::shared_ptr<const TableList::Tables> ListDisjointTables(rocksdb::DB& db,
                                                            rocksdb::ColumnFamilyHandle* family) {
  // The memtables first: what is flushed meanwhile is then seen twice, and not missed.
  const std::optional<Offset> in_memtables = FirstKeyInMemtables(db, family);
  if (!in_memtables) return nullptr;
  rocksdb::ColumnFamilyMetaData listing;
  db.GetColumnFamilyMetaData(family, &listing);
  TableList::Tables tables;
  tables.reserve(listing.file_count);
  for (const rocksdb::LevelMetaData& level : listing.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      const Result<Offset> first = format::DecodeBatchKey(file.smallestkey);
      const Result<Offset> last = format::DecodeBatchKey(file.largestkey);
      if (!first || !last || *last >= *in_memtables) return nullptr;
      tables.push_back(
          {.first_key = *first, .last_key = *last, .number = file.file_number, .bytes = file.size});
    }
  }
  std::ranges::sort(tables, {}, &TableList::Table::first_key);
  const auto overlap = [](const auto& a, const auto& b) { return a.last_key >= b.first_key; };
  if (std::ranges::adjacent_find(tables, overlap) != tables.end()) return nullptr;
  struct WithHints {
    TableList::Tables tables;
    std::vector<TableMappings::Hint> hints;
  };
  std::vector<TableMappings::Hint> hints(tables.size());
  for (std::size_t i = 0; i < tables.size(); ++i) tables[i].hint = &hints[i];
  const auto both = std::make_shared<WithHints>(WithHints{std::move(tables), std::move(hints)});
  return {both, &both->tables};
}

}  // namespace

std::shared_ptr<const TableList::Tables> TableList::Current(
    rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) const {
  std::uint64_t version = 0;
  if (!db.GetIntProperty(family, rocksdb::DB::Properties::kCurrentSuperVersionNumber, &version)) {
    return nullptr;
  }
  const MutexLock lock(mutex_);
  if (version > super_version_) {
    tables_ = ListDisjointTables(db, family);
    super_version_ = version;
  }
  return tables_;
}

}  // namespace gneiss::engine
