// SPDX-License-Identifier: Apache-2.0
#include "server/commands/throw_away_copy.h"

#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <utility>

#include <glog/logging.h>
#include <unistd.h>

#include "engine/snapshot/directory_copy.h"
#include "server/commands/stop_request.h"
#include "server/seed/seed_marker.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

constexpr char kCopyPrefix[] = "gneiss-run-";

fs::path ScratchFor(const fs::path& original, const std::string& wanted, std::error_code& error) {
  if (!wanted.empty()) return fs::absolute(wanted, error);
  const fs::path beside = original.parent_path();
  return ::access(beside.c_str(), W_OK) == 0 ? beside : fs::temp_directory_path(error);
}

}  // namespace

Result<std::unique_ptr<ThrowAwayCopy>> ThrowAwayCopy::Make(const std::string& from,
                                                           const std::string& scratch_dir) {
  std::error_code error;
  const fs::path original = fs::canonical(from, error);
  if (error) return Fail(Errc::kNotFound, "--from=" + from + ": " + error.message());
  if (fs::is_directory(original, error) && ::access(original.c_str(), R_OK | X_OK) != 0) {
    return Fail(Errc::kStorage,
                "--from=" + from + ": this user cannot read it; run chmod -R a+rX on the snapshot");
  }
  GNEISS_RETURN_IF_ERROR(seed::SeedMarker::CheckAbsent({original}));
  const fs::path scratch = ScratchFor(original, scratch_dir, error);
  if (error) return Fail(Errc::kNotFound, "no scratch directory for the copy: " + error.message());
  const StopRequest stop;
  std::string root = scratch / (std::string(kCopyPrefix) + "XXXXXX");
  if (::mkdtemp(root.data()) == nullptr) {
    return Fail(Errc::kStorage, "cannot make a directory in " + scratch.string() + ": " +
                                    std::generic_category().message(errno));
  }
  std::unique_ptr<ThrowAwayCopy> copy(new ThrowAwayCopy(root));
  GNEISS_ASSIGN_OR_RETURN(
      const engine::SnapshotReport report,
      engine::CopyDataDirectories({.data_dirs = engine::WithSnapshotDataDirs({original}),
                                   .metadata_dir = original,
                                   .durability = engine::FileTransfer::Durability::kNone,
                                   .is_interrupted = &StopRequest::IsMade,
                                   .needs_all_stores = false},
                                  copy->data_dir()));
  LOG(INFO) << "running on a throw-away copy from=" << original.string()
            << " data_dir=" << copy->data_dir().string()
            << " linked_bytes=" << report.files.linked_bytes
            << " copied_bytes=" << report.files.copied_bytes;
  return copy;
}

std::optional<fs::path> ThrowAwayCopy::FindNewest(const std::string& from,
                                                  const std::string& scratch_dir) {
  std::error_code error;
  const fs::path scratch = ScratchFor(fs::canonical(from, error), scratch_dir, error);
  std::optional<fs::path> newest;
  fs::file_time_type newest_time = fs::file_time_type::min();
  for (fs::directory_iterator it(scratch, error), end; !error && it != end; it.increment(error)) {
    if (!it->path().filename().string().starts_with(kCopyPrefix)) continue;
    const fs::file_time_type time = it->last_write_time(error);
    if (time <= newest_time) continue;
    newest = it->path() / "data";
    newest_time = time;
  }
  return newest;
}

ThrowAwayCopy::~ThrowAwayCopy() {
  std::error_code error;
  fs::remove_all(root_, error);
  LOG_IF(WARNING, error) << "cannot remove path=" << root_.string() << " error=" << error.message();
}

}  // namespace gneiss::server
