// SPDX-License-Identifier: Apache-2.0
#include "server/seed/seed_marker.h"

#include <algorithm>
#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/file.h>
#include <unistd.h>

#include "engine/api/key_index.h"
#include "engine/base/sync_directory.h"
#include "engine/files/small_files.h"
#include "engine/files/store_directories.h"
#include "engine/stores/data_directory.h"
#include "engine/stores/found_data.h"
#include "server/base/read_file.h"

namespace gneiss::seed {
namespace {

namespace fs = std::filesystem;

// It lists the directory ids, so that a directory added to log.dirs later is never discarded.
constexpr char kSeedMarkerFile[] = "SEEDING";

using Claims = std::vector<std::unique_ptr<engine::DataDirectory>>;

Result<Claims> ClaimAll(const Directories& directories) {
  Claims claims;
  for (const fs::path& directory : directories) {
    std::error_code ignored;
    const auto is_same = [&](const auto& claim) {
      return fs::equivalent(claim->path(), directory, ignored);
    };
    if (std::ranges::any_of(claims, is_same)) continue;
    GNEISS_ASSIGN_OR_RETURN(claims.emplace_back(), engine::DataDirectory::Claim(directory));
  }
  return claims;
}

bool HasMarker(const fs::path& directory) {
  std::error_code ignored;
  return fs::exists(directory / kSeedMarkerFile, ignored);
}

Status RemoveDurably(const fs::path& path) {
  std::error_code error;
  fs::remove_all(path, error);
  if (error) return Fail(Errc::kStorage, "cannot remove " + path.string() + ": " + error.message());
  return engine::SyncDirectory(path.parent_path());
}

}  // namespace

Result<std::unique_ptr<SeedMarker>> SeedMarker::Lock(const fs::path& directory) {
  const fs::path path = directory / kSeedMarkerFile;
  const int file = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  if (file < 0) {
    return Fail(Errc::kStorage,
                "cannot open " + path.string() + ": " + std::generic_category().message(errno));
  }
  std::unique_ptr<SeedMarker> marker(new SeedMarker(path, file));
  if (::flock(file, LOCK_EX | LOCK_NB) != 0) {
    return Fail(Errc::kAlreadyExists,
                "The data directory " + directory.string() + " is being seeded by another broker.");
  }
  return marker;
}

Result<std::unique_ptr<SeedMarker>> SeedMarker::Create(const Directories& directories) {
  GNEISS_ASSIGN_OR_RETURN(const Claims claims, ClaimAll(directories));
  // Another broker may have been here since the caller looked.
  GNEISS_RETURN_IF_ERROR(CheckAbsent(directories));
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, engine::FindData(directories, {}));
  if (!found.is_new) return Fail(Errc::kAlreadyExists, "The data directory is no longer new.");
  std::string ids;
  for (const auto& claim : claims) ids += engine::format::DirectoryIdText(claim->id());
  GNEISS_RETURN_IF_ERROR(engine::ReplaceSmallFile(directories.front() / kSeedMarkerFile, ids));
  GNEISS_ASSIGN_OR_RETURN(std::unique_ptr<SeedMarker> marker, Lock(directories.front()));
  marker->uncommitted_ = directories;
  return marker;
}

Status SeedMarker::DiscardUnfinished(const Directories& directories) {
  const auto marked = std::ranges::find_if(directories, HasMarker);
  if (marked == directories.end()) return {};
  GNEISS_ASSIGN_OR_RETURN(const std::unique_ptr<SeedMarker> marker, Lock(*marked));
  LOG(WARNING) << "seed: discarding the data of an interrupted seed data_dir=" << marked->string();
  marker->uncommitted_ = directories;
  return marker->Discard();
}

Status SeedMarker::CheckAbsent(const Directories& directories) {
  const auto marked = std::ranges::find_if(directories, HasMarker);
  if (marked == directories.end()) return {};
  return Fail(Errc::kInvalidArgument,
              "The seed of " + marked->string() +
                  " is incomplete: wait for its broker, or start that again.");
}

SeedMarker::~SeedMarker() {
  const Status discarded = uncommitted_.empty() ? Status() : Discard();
  LOG_IF(WARNING, !discarded) << "seed: the next startup discards the incomplete data error="
                              << discarded.error().detail;
  ::close(file_);
}

Status SeedMarker::Commit() {
  uncommitted_.clear();
  return RemoveDurably(path_);
}

Status SeedMarker::Discard() {
  GNEISS_ASSIGN_OR_RETURN(const Claims claims, ClaimAll(std::exchange(uncommitted_, {})));
  GNEISS_ASSIGN_OR_RETURN(const std::string ids, server::ReadFileBytes(path_));
  for (const auto& claim : claims) {
    if (!ids.contains(engine::format::DirectoryIdText(claim->id()))) continue;
    GNEISS_ASSIGN_OR_RETURN(Directories parts, engine::ListStores(claim->path()));
    parts.push_back(claim->path() / engine::format::kMetadataDirectory);
    parts.push_back(claim->path() / engine::format::kReserveFile);
    parts.push_back(claim->path() / engine::kKeyIndexDirectory);
    for (const fs::path& part : parts) GNEISS_RETURN_IF_ERROR(RemoveDurably(part));
  }
  return RemoveDurably(path_);
}

}  // namespace gneiss::seed
