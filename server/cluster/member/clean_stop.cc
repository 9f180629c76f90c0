// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/clean_stop.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <string>
#include <system_error>

#include "engine/api/write_ahead_logs.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr const char* kFileName = ".clean-stop";

Status WriteFailed(const std::filesystem::path& path) {
  return Fail(Errc::kStorage, path.string() + ": " + std::strerror(errno));
}

Status Sync(const std::filesystem::path& path, int flags) {
  const int fd = ::open(path.c_str(), flags | O_CLOEXEC);
  if (fd < 0) return WriteFailed(path);
  const Status synced = ::fsync(fd) == 0 ? Status() : WriteFailed(path);
  ::close(fd);
  return synced;
}

Status Write(const std::filesystem::path& directory, std::int64_t epoch, const std::string& logs) {
  const std::filesystem::path path = directory / kFileName;
  std::ofstream file(path, std::ios::trunc);
  file << epoch << '\n' << logs << std::flush;
  if (!file) return WriteFailed(path);
  file.close();
  GNEISS_RETURN_IF_ERROR(Sync(path, O_RDONLY));
  return Sync(directory, O_RDONLY | O_DIRECTORY);
}

std::optional<std::int64_t> Read(const std::filesystem::path& directory) {
  std::ifstream file(directory / kFileName);
  std::string text;
  if (!std::getline(file, text)) return std::nullopt;
  const auto epoch = ParseNumber<std::int64_t>(text);
  const std::string logs(std::istreambuf_iterator<char>(file), {});
  if (!logs.empty() && logs != engine::ListWriteAheadLogs(directory)) return std::nullopt;
  return epoch && *epoch >= 0 ? epoch : std::nullopt;
}

}  // namespace

Status NoteCleanStop(std::span<const std::filesystem::path> log_dirs, std::int64_t broker_epoch) {
  for (const std::filesystem::path& directory : log_dirs) {
    GNEISS_RETURN_IF_ERROR(Write(directory, broker_epoch, engine::ListWriteAheadLogs(directory)));
  }
  return {};
}

std::optional<std::int64_t> TakeCleanStop(std::span<const std::filesystem::path> log_dirs) {
  std::optional<std::int64_t> proved;
  bool is_whole = !log_dirs.empty();
  for (const std::filesystem::path& directory : log_dirs) {
    const std::optional<std::int64_t> epoch = Read(directory);
    is_whole = is_whole && epoch && (!proved || *proved == *epoch);
    if (!proved) proved = epoch;
    std::error_code error;
    if (!std::filesystem::remove(directory / kFileName, error) && !error) continue;
    // One that stays would prove a later stop that was not clean.
    is_whole = is_whole && !error && Sync(directory, O_RDONLY | O_DIRECTORY);
  }
  return is_whole ? proved : std::nullopt;
}

std::optional<std::int64_t> ConfirmCleanStop(std::span<const std::filesystem::path> log_dirs,
                                             std::optional<std::int64_t> taken,
                                             std::span<const engine::StoreStats> stores) {
  // As an eligible leader replica, one in an offline store would be elected and serve nothing.
  const auto lacks_records = [](const engine::StoreStats& store) {
    return store.was_damaged ||
           (store.health == engine::StoreHealth::kOffline && store.partitions > 0);
  };
  if (!taken || std::ranges::any_of(stores, lacks_records)) return std::nullopt;
  if (!std::ranges::all_of(log_dirs, engine::AreSegmentsIntact)) return std::nullopt;
  for (const std::filesystem::path& directory : log_dirs) {
    const Status written = Write(directory, *taken, "");  // the logs of open stores change
    LOG_IF(WARNING, !written) << "the clean-shutdown marker is valid for this start only error="
                              << written.error().detail;
  }
  return taken;
}

}  // namespace gneiss::server
