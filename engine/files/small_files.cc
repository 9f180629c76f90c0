// SPDX-License-Identifier: Apache-2.0
#include "engine/files/small_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <system_error>

#include "engine/base/sync_directory.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {
namespace {

// Leaves the reason in errno.
bool WriteDurably(const std::filesystem::path& path, const std::string& text) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (file < 0) return false;
  const bool done = ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                    ::fsync(file) == 0;
  ::close(file);
  return done;
}

}  // namespace

Result<std::optional<std::string>> BeginningOf(const std::filesystem::path& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0 && errno == ENOENT) return std::nullopt;
  std::array<char, 512> text;
  const ssize_t size = file < 0 ? -1 : ::read(file, text.data(), text.size());
  const std::string reason = std::generic_category().message(errno);
  if (file >= 0) ::close(file);
  if (size < 0) return Fail(Errc::kStorage, path.string() + " is not readable: " + reason + ".");
  return std::string(text.data(), static_cast<std::size_t>(size));
}

Status ReplaceSmallFile(const std::filesystem::path& path, const std::string& text) {
  const std::string aside = path.string() + ".new";
  if (!WriteDurably(aside, text) || ::rename(aside.c_str(), path.c_str()) != 0) {
    const std::string reason = std::generic_category().message(errno);
    return Fail(Errc::kStorage, "The data directory " + path.parent_path().string() +
                                    " cannot be written to: " + reason + ".");
  }
  return SyncDirectory(path.parent_path());
}

std::string ChecksumLine(const std::string& text) {
  return "crc32c=" + std::to_string(Crc32c(AsBytes(text))) + "\n";
}

}  // namespace gneiss::engine
