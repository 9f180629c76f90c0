// SPDX-License-Identifier: Apache-2.0
#include "engine/housekeeping/file_check.h"

#include <glog/logging.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <filesystem>
#include <memory>

#include "engine/database/file_cut.h"
#include "engine/files/device_file.h"
#include "engine/files/unreadable_table.h"
#include "engine/format/format.h"

namespace gneiss::engine {
namespace {

rocksdb::Status CheckFile(const std::string& path, FileCheck check) {
  if (check == FileCheck::kWhole) {
    if (const Status compared = DeviceFile(path).CompareWithCache(); IsCorrupt(compared))
      return rocksdb::Status::Corruption(compared.error().detail);
  }
  rocksdb::SstFileReader reader{rocksdb::Options()};
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  if (rocksdb::Status opened = OpenTable(path, reader); !opened.ok()) return opened;
  if (check == FileCheck::kWhole) return reader.VerifyChecksum(options);
  const std::unique_ptr<rocksdb::Iterator> it(reader.NewIterator(options));
  it->SeekToFirst();
  return it->status();
}

// Else it was rewritten meanwhile, and is nobody's any more.
bool IsInUse(const Family& family, const std::string& name) {
  rocksdb::ColumnFamilyMetaData listing;
  family.db().GetColumnFamilyMetaData(family.handle(), &listing);
  return std::ranges::any_of(listing.levels, [&](const rocksdb::LevelMetaData& level) {
    return std::ranges::any_of(level.files, [&](const rocksdb::SstFileMetaData& file) {
      return std::filesystem::path(file.name).filename() == name;
    });
  });
}

}  // namespace

std::vector<std::string> FindDamaged(const Family& family, std::span<const LogFile> files,
                                     FileCheck check) {
  std::vector<std::string> damaged;
  for (const LogFile& file : files) {
    if (file.damaged) continue;  // that is known
    const std::filesystem::path path = std::filesystem::path(family.db().GetName()) / file.name;
    const rocksdb::Status status = CheckFile(path, check);
    if (status.ok() || !IsInUse(family, file.name)) continue;
    LOG(ERROR) << "a file is damaged family=" << family.name() << " path=" << path.string()
               << " error=" << status.ToString();
    damaged.push_back(file.name);
  }
  return damaged;
}

rocksdb::Status DropUnread(const Family& family, const LogFile& file) {
  const format::BatchKey first = format::EncodeBatchKey(file.min_offset);
  const format::BatchKey last = format::EncodeBatchKey(file.max_offset);
  return DropFiles(family, {first.data(), first.size()}, {last.data(), last.size()});
}

}  // namespace gneiss::engine
