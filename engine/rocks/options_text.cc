// SPDX-License-Identifier: Apache-2.0
#include "engine/rocks/options_text.h"

#include <rocksdb/convenience.h>
#include <rocksdb/table.h>

#include <algorithm>
#include <array>
#include <span>
#include <sstream>
#include <string_view>

#include "engine/base/rocks_status.h"
#include "engine/rocks/rocksdb_releases.h"

namespace gneiss::engine {
namespace {

// What a tool needs to open a store and to write as we do. Each is in all releases from 7.8 on, so
// that the oldest ldb reads what the newest build has written.
constexpr auto kDbOptionNames = std::to_array<std::string_view>(
    {"advise_random_on_open", "allow_concurrent_memtable_write", "allow_mmap_reads",
     "avoid_flush_during_recovery", "avoid_flush_during_shutdown", "max_file_opening_threads",
     "max_open_files", "max_total_wal_size", "skip_stats_update_on_db_open",
     "stats_dump_period_sec", "stats_persist_period_sec", "wal_recovery_mode"});
constexpr auto kFamilyOptionNames = std::to_array<std::string_view>(
    {"arena_block_size", "bottommost_compression", "compaction_filter_factory", "comparator",
     "compression", "level0_file_num_compaction_trigger", "level0_slowdown_writes_trigger",
     "level0_stop_writes_trigger", "level_compaction_dynamic_level_bytes",
     "max_write_buffer_number", "num_levels", "periodic_compaction_seconds",
     "table_properties_collectors", "target_file_size_base", "ttl", "write_buffer_size"});
constexpr auto kTableOptionNames = std::to_array<std::string_view>(
    {"block_size", "cache_index_and_filter_blocks", "checksum", "enable_index_compression",
     "format_version", "index_shortening", "index_type", "verify_compression"});

// Those of the lines NAME=VALUE that have one of the names.
std::string SelectOptions(const std::string& lines, std::span<const std::string_view> names) {
  std::string selected;
  std::istringstream stream(lines);
  for (std::string line; std::getline(stream, line);) {
    if (std::ranges::count(names, line.substr(0, line.find('='))) > 0) {
      selected += "  " + line + "\n";
    }
  }
  return selected;
}

std::string Section(const std::string& title, const std::string& body) {
  return "[" + title + "]\n" + body + "\n";
}

}  // namespace

Result<std::string> OptionsText(const rocksdb::DBOptions& options,
                                const std::vector<FamilyKind>& kinds) {
  rocksdb::ConfigOptions config;
  config.delimiter = "\n";
  const std::string version = std::to_string(kRocksDbMajor) + "." + std::to_string(kRocksDbMinor) +
                              "." + std::to_string(kRocksDbPatch);
  std::string text =
      Section("Version", "  rocksdb_version=" + version + "\n  options_file_version=1.1\n");
  std::string all;
  GNEISS_RETURN_IF_ERROR(FromRocks(rocksdb::GetStringFromDBOptions(config, options, &all),
                                   "print the options of a database"));
  text += Section("DBOptions", SelectOptions(all, kDbOptionNames));
  for (const FamilyKind& kind : kinds) {
    all.clear();
    GNEISS_RETURN_IF_ERROR(
        FromRocks(rocksdb::GetStringFromColumnFamilyOptions(config, kind.options, &all),
                  "print the options of a column family"));
    const std::string family = SelectOptions(all, kFamilyOptionNames);
    all.clear();
    GNEISS_RETURN_IF_ERROR(FromRocks(kind.options.table_factory->GetOptionString(config, &all),
                                     "print the options of tables"));
    const std::string table = SelectOptions(all, kTableOptionNames);
    const std::string table_name = kind.options.table_factory->Name();
    for (const std::string& name : kind.names) {
      text += Section("CFOptions \"" + name + "\"", family);
      text += Section("TableOptions/" + table_name + " \"" + name + "\"", table);
    }
  }
  return text;
}

}  // namespace gneiss::engine
