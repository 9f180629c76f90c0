// SPDX-License-Identifier: Apache-2.0
#include "engine/files/table_mappings.h"

#include <algorithm>
#include <array>

#include "engine/base/rocks_status.h"
#include "engine/files/numbered_files.h"
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

// Linux allows a process 65 530 mappings. RocksDB may have 30 000, and segments 15 000.
constexpr std::size_t kMappedTablesMax = 12'000;
constexpr std::size_t kMemoryPerMappedTable = std::size_t{256} << 10;
constexpr std::size_t kMappedBytesPerMemory = 8;
constexpr std::size_t kSmallTablesBytesMax = std::size_t{3} << 30;

// A page table covers 2 MB, and is freed only with all that is mapped there.
std::size_t SmallBytesOf(const TableMappings::Table& table) {
  constexpr std::size_t kSmallTableBytes = std::size_t{4} << 20;
  return table.mapping->size() < kSmallTableBytes ? table.mapping->size() : 0;
}

// The footer is read through `files`, so that a table that they refuse is not served.
std::optional<TableMappings::Table> MapTable(rocksdb::FileSystem& files, const std::string& path) {
  const auto mapping = FileMapping::OpenWhole(path);
  if (!mapping || (*mapping)->size() < sst::kFooterBytes) return std::nullopt;
  const std::size_t size = (*mapping)->size();
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  std::array<char, sst::kFooterBytes> buffer;
  rocksdb::Slice text;
  if (!files.NewRandomAccessFile(path, rocksdb::FileOptions(), &file, nullptr).ok() ||
      !file->Read(size - buffer.size(), buffer.size(), rocksdb::IOOptions(), &text, buffer.data(),
                  nullptr)
           .ok()) {
    return std::nullopt;
  }
  const auto footer = sst::ReadFooter(ToText(text), size);
  if (!footer || !footer->has_checksums) return std::nullopt;
  return TableMappings::Table{.mapping = *mapping, .index = footer->index};
}

}  // namespace

TableMappings& TableMappings::OfProcess() {
  static const std::size_t memory = ProcessMemory::Own().limit();
  static auto& mappings =
      *new TableMappings({.tables = std::min(kMappedTablesMax, memory / kMemoryPerMappedTable),
                          .bytes = std::min(kSmallTablesBytesMax, memory * kMappedBytesPerMemory)});
  return mappings;
}

TableMappings::Key TableMappings::KeyOf(const rocksdb::FileSystem& files, std::uint64_t number) {
  return {reinterpret_cast<std::uintptr_t>(&files), number};
}

std::optional<TableMappings::Table> TableMappings::Get(rocksdb::FileSystem& files,
                                                       const std::string& directory,
                                                       std::uint64_t number) {
  const Key key = KeyOf(files, number);
  if (std::optional<Table> known = Find(key)) {
    // Not mapped again: each lost page fails all responses that are being sent from the mapping.
    if (known->mapping->lost()) return std::nullopt;
    return known;
  }
  const std::string path = TablePath(directory, number);
  std::optional<Table> table = MapTable(files, path);
  if (!table) return std::nullopt;
  Insert(key, *table);
  // It may have been deleted, and forgotten, before it was inserted.
  if (!files.FileExists(path, rocksdb::IOOptions(), nullptr).ok()) Forget(files, number);
  return table;
}

std::optional<TableMappings::Table> TableMappings::Get(rocksdb::FileSystem& files,
                                                       const std::string& directory,
                                                       std::uint64_t number, Hint& hint) {
  const std::uint64_t evictions = evictions_;
  if (const MutexLock lock(hint.mutex_); hint.evictions_ == evictions) {
    Table known{.mapping = hint.mapping_.lock(), .index = hint.index_};
    if (known.mapping != nullptr && !known.mapping->lost()) return known;
  }
  std::optional<Table> table = Get(files, directory, number);
  if (!table) return table;
  const MutexLock lock(hint.mutex_);
  hint.evictions_ = evictions;
  hint.mapping_ = table->mapping;
  hint.index_ = table->index;
  return table;
}

std::optional<TableMappings::Table> TableMappings::Find(const Key& key) {
  const MutexLock lock(mutex_);
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return std::nullopt;
  entries_.splice(entries_.end(), entries_, found->second);
  return found->second->second;
}

void TableMappings::Insert(const Key& key, const Table& table) {
  Entries evicted;
  const MutexLock lock(mutex_);
  if (by_key_.contains(key)) return;
  by_key_.emplace(key, entries_.emplace(entries_.end(), key, table));
  bytes_ += SmallBytesOf(table);
  while (entries_.size() > limits_.tables || bytes_ > limits_.bytes) {
    Evict(entries_.begin(), evicted);
  }
}

void TableMappings::Forget(const rocksdb::FileSystem& files, std::uint64_t number) {
  ForgetRange(KeyOf(files, number), KeyOf(files, number));
}

void TableMappings::ForgetAll(const rocksdb::FileSystem& files) {
  ForgetRange(KeyOf(files, 0), KeyOf(files, UINT64_MAX));
}

void TableMappings::ForgetRange(const Key& first, const Key& last) {
  Entries evicted;
  const MutexLock lock(mutex_);
  for (auto it = by_key_.lower_bound(first); it != by_key_.end() && it->first <= last;) {
    Evict((it++)->second, evicted);
  }
}

void TableMappings::Evict(Entries::iterator entry, Entries& evicted) {
  ++evictions_;
  bytes_ -= SmallBytesOf(entry->second);
  by_key_.erase(entry->first);
  evicted.splice(evicted.end(), entries_, entry);
}

}  // namespace gneiss::engine
