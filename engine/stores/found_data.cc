// SPDX-License-Identifier: Apache-2.0
#include "engine/stores/found_data.h"

#include <glog/logging.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "engine/api/membership.h"
#include "engine/api/quorum_store.h"
#include "engine/files/current_file.h"
#include "engine/files/list_directory.h"
#include "engine/files/numbered_files.h"
#include "engine/files/store_directories.h"
#include "engine/format/format.h"
#include "engine/metadata/rocks_metadata_log.h"
#include "engine/segment/segment_scan.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

// What is in a log directory of Apache Kafka and never in one of ours; one of them is enough.
constexpr std::string_view kFilesOfKafka[] = {"meta.properties", "__cluster_metadata-0",
                                              "recovery-point-offset-checkpoint",
                                              "replication-offset-checkpoint"};
constexpr char kCurrentFile[] = "CURRENT";  // a RocksDB is there once this is

// One directory, as it is before the start.
struct Contents {
  fs::path path{};
  std::set<std::string> names{};
  std::error_code unreadable{};
  bool has_metadata = false;
  bool has_stores = false;
  bool needs_metadata = true;  // to tell whose its stores are

  bool IsOurs() const {
    return has_metadata || has_stores || names.contains(format::kFormatFile) ||
           names.contains(std::string(kQuorumDirectory));
  }
};

bool IsDataDirectory(const fs::path& path) {
  std::ifstream file(path / format::kFormatFile);
  std::array<char, 256> text;
  file.read(text.data(), text.size());  // a directory of that name just fails
  return format::ParseFormatFile({text.data(), static_cast<std::size_t>(file.gcount())})
      .has_value();
}

bool IsSamePlace(const fs::path& a, const fs::path& b) {
  std::error_code ignored;
  return a == b || fs::equivalent(a, b, ignored);
}

// What is not there yet holds nothing.
Contents List(const fs::path& path) {
  Contents contents{.path = path};
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    contents.names.insert(it->path().filename());
  }
  if (error != std::errc::no_such_file_or_directory) contents.unreadable = error;
  return contents;
}

// RocksDB would begin a new database there, and delete the files of the old one.
Status CheckMetadata(const fs::path& metadata) {
  if (HoldsDatabase(metadata)) return {};
  GNEISS_ASSIGN_OR_RETURN(const bool has_data, HasTablesOrWals(metadata));
  if (!has_data) return {};
  return Fail(Errc::kCorrupt, "The metadata in " + metadata.string() + " has lost its file " +
                                  kCurrentFile + ": restore it, or start on a snapshot.");
}

// A log that was cut to nothing, or zeroed, does not.
bool HoldsRecords(const fs::path& log) {
  std::ifstream file(log, std::ios::binary);
  if (!file) return true;  // nobody knows
  std::array<char, 64> text{};
  file.read(text.data(), text.size());
  return std::ranges::any_of(text, [](char byte) { return byte != 0; });
}

Result<bool> WasWrittenTo(const fs::path& database) {
  GNEISS_ASSIGN_OR_RETURN(const auto files, ListDirectory(database));
  return std::ranges::any_of(files, [](const fs::path& file) {
    return file.extension() == ".sst" || (file.extension() == ".log" && HoldsRecords(file));
  });
}

// Before there can be a partition, the first start has written to the metadata.
Status CheckNotEmptied(const fs::path& metadata, const std::vector<Contents>& directories) {
  GNEISS_ASSIGN_OR_RETURN(const bool has_metadata, WasWrittenTo(metadata));
  if (has_metadata) return {};
  for (const Contents& directory : directories) {
    if (!directory.needs_metadata) continue;
    GNEISS_ASSIGN_OR_RETURN(const auto stores, EmptyIfMissing(ListStores(directory.path)));
    for (const fs::path& store : stores) {
      GNEISS_ASSIGN_OR_RETURN(const bool has_records, WasWrittenTo(store));
      GNEISS_ASSIGN_OR_RETURN(const auto segments, ListSegments(store));
      if (!has_records && segments.empty()) continue;
      return Fail(Errc::kCorrupt, "The metadata in " + metadata.string() +
                                      " has lost all of its records, and " + store.string() +
                                      " has some: restore its files, or start on a snapshot.");
    }
  }
  return {};
}

// A path that leads to data of somebody else, or beside ours by one folder.
Status CheckNotForeign(const Contents& directory) {
  const std::string path = directory.path.string();
  for (const std::string_view name : kFilesOfKafka) {
    if (!directory.names.contains(std::string(name))) continue;
    return Fail(Errc::kInvalidArgument,
                path + " is a log directory of Apache Kafka (it has " + std::string(name) +
                    "), whose files are not read here: name another one, which may be new, by "
                    "--data_dir or log.dirs.");
  }
  if (directory.names.contains(kCurrentFile)) {
    return Fail(Errc::kInvalidArgument,
                path +
                    " is a single database and not a data directory: if it is one of its "
                    "stores, name the directory above.");
  }
  for (const std::string& name : directory.names) {
    if (!IsDataDirectory(directory.path / name)) continue;
    return Fail(Errc::kInvalidArgument, path + " is not a data directory, but " +
                                            (directory.path / name).string() +
                                            " in it is one: name that, or an empty one.");
  }
  return {};
}

Result<Contents> LookInto(const fs::path& path) {
  Contents contents = List(path);
  if (contents.names.contains(format::kMetadataDirectory)) {
    const fs::path metadata = path / format::kMetadataDirectory;
    GNEISS_RETURN_IF_ERROR(CheckMetadata(metadata));
    contents.has_metadata = HoldsDatabase(metadata);
  }
  contents.has_stores = std::ranges::any_of(contents.names, [&](const std::string& name) {
    return format::ParseStoreDirectory(name) && HoldsDatabase(path / name);
  });
  if (!contents.IsOurs()) GNEISS_RETURN_IF_ERROR(CheckNotForeign(contents));
  return contents;
}

std::string ListOf(const std::vector<Contents>& directories) {
  std::string text;
  for (const Contents& directory : directories) {
    text += (text.empty() ? "" : ", ") + directory.path.string();
  }
  return text;
}

// There is no metadata anywhere. That is right only if there is nothing else either.
Status CheckNothingIsLost(const std::vector<Contents>& directories) {
  const auto unreadable = std::ranges::find_if(
      directories, [](const Contents& directory) { return bool(directory.unreadable); });
  if (unreadable != directories.end()) {
    return Fail(Errc::kStorage, "The data directory " + unreadable->path.string() +
                                    " is not readable: " + unreadable->unreadable.message() + ".");
  }
  const auto with_stores = std::ranges::find_if(
      directories, [](const Contents& one) { return one.has_stores && one.needs_metadata; });
  if (with_stores == directories.end()) return {};
  return Fail(Errc::kStorage,
              "The data directory " + with_stores->path.string() +
                  " belongs to a cluster whose metadata is not there (looked in " +
                  ListOf(directories) +
                  "): is a disk not mounted, or a directory missing in log.dirs? A new cluster "
                  "begins in empty directories only.");
}

// Which directory has the metadata, or is to have it. The first of `directories` is where it is by
// the settings.
Result<const Contents*> ChooseMetadata(const std::vector<Contents>& directories, bool is_given) {
  std::vector<Contents> with_metadata;
  std::ranges::copy_if(directories, std::back_inserter(with_metadata), &Contents::has_metadata);
  if (with_metadata.empty()) {
    GNEISS_RETURN_IF_ERROR(CheckNothingIsLost(directories));
    return &directories.front();
  }
  if (directories.front().has_metadata) {
    with_metadata.erase(with_metadata.begin());
    LOG_IF(WARNING, !with_metadata.empty())
        << "metadata of another cluster is not used data_dir=" << ListOf(with_metadata)
        << " used=" << directories.front().path.string();
    return &directories.front();
  }
  if (is_given) {
    return Fail(Errc::kInvalidArgument, "metadata.log.dir=" + directories.front().path.string() +
                                            " has no metadata, but there is some in " +
                                            ListOf(with_metadata) +
                                            ": name that directory, or remove the setting.");
  }
  if (with_metadata.size() > 1) {
    return Fail(Errc::kInvalidArgument, "There is metadata of several clusters, in " +
                                            ListOf(with_metadata) +
                                            ": select one with metadata.log.dir.");
  }
  return &*std::ranges::find_if(directories, &Contents::has_metadata);
}

// RocksDB writes the file IDENTITY once, when it makes a database.
TimestampMs BegunMs(const fs::path& database) {
  struct stat identity{};
  if (::stat((database / "IDENTITY").c_str(), &identity) != 0) return kNoTimestamp;
  return TimestampMs{identity.st_mtim.tv_sec} * 1000;
}

}  // namespace

Result<FoundData> FindData(const std::vector<fs::path>& data_dirs,
                           const std::optional<fs::path>& metadata_dir, MetadataOwner owner) {
  const auto has_metadata_by_settings = [&](const fs::path& path) {
    return metadata_dir && IsSamePlace(path, *metadata_dir);
  };
  FoundData found;
  std::vector<Contents> directories;
  for (const fs::path& path : data_dirs) {
    GNEISS_ASSIGN_OR_RETURN(Contents contents, LookInto(path));
    contents.needs_metadata = owner == MetadataOwner::kThisBroker || !HasOwner(path);
    if (!contents.IsOurs() && !contents.unreadable) found.new_dirs.push_back(path);
    directories.insert(has_metadata_by_settings(path) ? directories.begin() : directories.end(),
                       std::move(contents));
  }
  if (metadata_dir && std::ranges::none_of(data_dirs, has_metadata_by_settings)) {
    GNEISS_ASSIGN_OR_RETURN(Contents contents, LookInto(*metadata_dir));
    directories.insert(directories.begin(), std::move(contents));
  }
  if (directories.empty()) return Fail(Errc::kInvalidArgument, "No data directory is given.");
  GNEISS_ASSIGN_OR_RETURN(const Contents* const chosen,
                          ChooseMetadata(directories, metadata_dir.has_value()));
  found.metadata_dir = chosen->path;
  found.is_new = !chosen->has_metadata && std::ranges::none_of(directories, &Contents::has_stores);
  if (!chosen->has_metadata) return found;
  const fs::path metadata = chosen->path / format::kMetadataDirectory;
  GNEISS_RETURN_IF_ERROR(CheckNotEmptied(metadata, directories));
  found.begun_ms = BegunMs(metadata);
  return found;
}

Result<std::unique_ptr<MetadataLog>> OpenFoundMetadata(const FoundData& found) {
  const fs::path path = found.metadata_dir / format::kMetadataDirectory;
  if (!HoldsDatabase(path)) return std::unique_ptr<MetadataLog>();
  GNEISS_ASSIGN_OR_RETURN(std::unique_ptr<MetadataLog> log, RocksMetadataLog::Open(path));
  return log;
}

std::uint64_t StoredBytes(const std::vector<fs::path>& data_dirs) {
  std::uint64_t bytes = 0;
  for (const fs::path& directory : data_dirs) {
    for (const fs::path& store : ListStores(directory).value_or(std::vector<fs::path>())) {
      std::error_code error;
      for (fs::recursive_directory_iterator it(store, error), end; !error && it != end;
           it.increment(error)) {
        std::error_code gone;  // deleted meanwhile, or a directory
        const std::uintmax_t size = it->is_regular_file(gone) ? it->file_size(gone) : 0;
        if (!gone) bytes += size;
      }
    }
  }
  return bytes;
}

}  // namespace gneiss::engine
