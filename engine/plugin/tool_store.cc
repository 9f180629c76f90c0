// SPDX-License-Identifier: Apache-2.0
#include "engine/plugin/tool_store.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include "engine/base/descriptor.h"
#include "engine/base/rocks_status.h"
#include "engine/format/format.h"
#include "engine/format/key_index_format.h"
#include "engine/rocks/log_filter.h"
#include "engine/rocks/rocks_options.h"
#include "engine/rocks/rocksdb_releases.h"
#include "engine/segment/journal_replay.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

constexpr int kOpenFilesMax = 256;  // leaves room for the directory handles of many families

// Commands of ldb that open a database read-only, or only read its files.
constexpr std::array<std::string_view, 18> kReading{"approxsize",
                                                    "checkconsistency",
                                                    "dump",
                                                    "dump_live_files",
                                                    "dump_wal",
                                                    "file_checksum_dump",
                                                    "get",
                                                    "get_entity",
                                                    "get_property",
                                                    "idump",
                                                    "list_column_families",
                                                    "list_file_range_deletes",
                                                    "list_live_files_metadata",
                                                    "manifest_dump",
                                                    "multi_get",
                                                    "multi_get_entity",
                                                    "scan",
                                                    "verify_checksum"};

bool IsDatabase(const fs::path& path) { return fs::exists(path / "CURRENT"); }

std::vector<std::string> FamiliesOf(const fs::path& database) {
  std::vector<std::string> names;
  const rocksdb::Status listed =
      rocksdb::DB::ListColumnFamilies(rocksdb::DBOptions(), database.string(), &names);
  return listed.ok() ? names : std::vector<std::string>();
}

}  // namespace

Result<fs::path> FindStore(const fs::path& path, std::string_view family) {
  if (IsDatabase(path) || !fs::exists(path / format::kFormatFile)) return path;
  std::error_code error;
  std::string names;
  for (const fs::directory_entry& entry : fs::directory_iterator(path, error)) {
    if (!IsDatabase(entry.path())) continue;
    names += " " + entry.path().filename().string();
    if (family.empty() || family == format::kStateFamily) continue;
    if (std::ranges::count(FamiliesOf(entry.path()), family) > 0) return entry.path();
  }
  if (family.empty() || family == format::kStateFamily) {
    return Fail(Errc::kNotFound,
                path.string() + " is a data directory; --db may name one of:" + names);
  }
  return Fail(Errc::kNotFound, "no column family " + std::string(family) + " in" + names);
}

Result<std::unique_ptr<StateReader>> StateReader::Open(const fs::path& store) {
  std::unique_ptr<StateReader> reader(new StateReader());
  rocksdb::ColumnFamilyOptions any = StateFamilyOptions();
  any.num_levels = kLevelsOfAnyDatabase;
  GNEISS_RETURN_IF_ERROR(
      FromRocks(rocksdb::DB::OpenForReadOnly(
                    rocksdb::DBOptions(), store.string(),
                    {{rocksdb::kDefaultColumnFamilyName, any}, {format::kStateFamily, any}},
                    &reader->handles_, OutDb(reader->db_)),
                "open " + store.string()));
  return reader;
}

StateReader::~StateReader() {
  for (rocksdb::ColumnFamilyHandle* handle : handles_) db_->DestroyColumnFamilyHandle(handle);
}

Status StateReader::Visit(const std::string& prefix, const Visitor& visit) const {
  const std::unique_ptr<rocksdb::Iterator> it(
      db_->NewIterator(rocksdb::ReadOptions(), handles_.back()));
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    GNEISS_RETURN_IF_ERROR(visit(ToText(it->key()), ToText(it->value())));
  }
  return FromRocks(it->status(), "read the state column family");
}

Result<format::PartitionRef> StateReader::FindPartition(std::string_view name) const {
  std::string value;
  const rocksdb::Status status =
      db_->Get(rocksdb::ReadOptions(), handles_.back(), format::BindingKey(name), &value);
  GNEISS_RETURN_IF_ERROR(FromRocks(status, "find the binding of " + std::string(name)));
  GNEISS_ASSIGN_OR_RETURN(const format::Binding binding, format::DecodeBinding(value));
  return binding.partition;
}

Result<format::PartitionRef> FindPartition(const fs::path& store, std::string_view name) {
  GNEISS_ASSIGN_OR_RETURN(const auto reader, StateReader::Open(store));
  return reader->FindPartition(name);
}

Status CheckCommand(const fs::path& database, std::string_view command) {
  if (command == "repair") {
    return Fail(Errc::kInvalidArgument,
                "RocksDB's repair drops the partitions that have no SST yet: use gneiss repair");
  }
  std::ifstream file(fs::absolute(database).lexically_normal() / ".." / format::kFormatFile);
  if (!file) return {};
  const std::string text{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  const Result<int> written = format::ParseFormatFile(text);
  if (!written || *written <= format::kDirectoryFormat) return {};
  if (std::ranges::find(kReading, command) != kReading.end()) return {};
  return Fail(Errc::kUnsupportedVersion,
              "the data directory has format " + std::to_string(*written) + ", this build knows " +
                  std::to_string(format::kDirectoryFormat) + ": it is read-only here");
}

bool AwaitsJournalReplay(const fs::path& store) {
  if (!HasJournal(store).value_or(false)) return false;  // listing the segments reports a failure
  const Descriptor file(store / "LOCK", O_RDONLY);
  struct flock lock{};
  lock.l_type = F_WRLCK;
  return !file.ok() || ::fcntl(file.get(), F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK;
}

ToolOptions OptionsFor(const fs::path& database, std::string_view command) {
  const std::vector<std::string> names = FamiliesOf(database);
  const bool store = std::ranges::count(names, format::kStateFamily) > 0;
  const StoreBudget budget{.open_files_max = kOpenFilesMax};
  rocksdb::ColumnFamilyOptions partition = PartitionFamilyOptions(budget);
  partition.compaction_filter_factory = std::make_shared<LogFilterFactory>();

  ToolOptions tool;
  tool.options = store ? rocksdb::Options(StoreDbOptions(budget), partition) : MetadataOptions();
  if ((database / "").parent_path().filename() == kKeyIndexDirectory)
    tool.options.num_levels = format::kKeyIndexLevels;
  tool.options.create_if_missing = false;
  tool.options.create_missing_column_families = false;
  for (const std::string& name : names) {
    const bool state = store && name == format::kStateFamily;
    tool.families.emplace_back(
        name, state ? StateFamilyOptions() : rocksdb::ColumnFamilyOptions(tool.options));
  }
  if (std::ranges::count(kReading, command) > 0) {  // another program may have used more levels
    tool.options.num_levels = kLevelsOfAnyDatabase;
    for (auto& family : tool.families) family.options.num_levels = kLevelsOfAnyDatabase;
  }
  return tool;
}

}  // namespace gneiss::engine
