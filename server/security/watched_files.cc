// SPDX-License-Identifier: Apache-2.0
#include "server/security/watched_files.h"

#include <sys/stat.h>

#include <cstdint>
#include <fstream>
#include <system_error>

namespace gneiss::server {
namespace {

// Renewed files take the place of the old ones, or are written over.
std::string StateOf(const std::filesystem::path& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return "";
  std::string state;
  for (const auto part : {static_cast<std::int64_t>(file.st_ino), file.st_size, file.st_mtim.tv_sec,
                          file.st_mtim.tv_nsec, file.st_ctim.tv_sec, file.st_ctim.tv_nsec}) {
    state += std::to_string(part) + " ";
  }
  return state;
}

}  // namespace

void WatchedFiles::Watch(const std::filesystem::path& path) {
  files_.push_back({path, StateOf(path)});
}

// A client can name the path. A pipe would block, and devices and the files of /proc, whose size is
// 0, may never end.
Result<std::string> WatchedFiles::Read(const std::filesystem::path& path) {
  constexpr std::uintmax_t kBytesMax = 8 << 20;
  Watch(path);
  std::error_code error;
  if (std::filesystem::is_other(path, error)) {
    return Fail(Errc::kNotFound, "it is not a regular file");
  }
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  if (!error && size > kBytesMax) return Fail(Errc::kNotFound, "the file is larger than 8 MiB");
  std::string bytes(error ? 0 : size, '\0');
  if (error || !std::ifstream(path, std::ios::binary).read(bytes.data(), std::ssize(bytes))) {
    return Fail(Errc::kNotFound, "the file cannot be read");
  }
  return bytes;
}

bool WatchedFiles::HaveChanged() const {
  for (const File& file : files_) {
    const std::string state = StateOf(file.path);
    if (!state.empty() && state != file.state) return true;
  }
  return false;
}

}  // namespace gneiss::server
