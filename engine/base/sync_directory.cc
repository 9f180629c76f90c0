// SPDX-License-Identifier: Apache-2.0
#include "engine/base/sync_directory.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace gneiss::engine {

Status SyncDirectory(const std::filesystem::path& path) {
  const int directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const int error = directory >= 0 && ::fsync(directory) == 0 ? 0 : errno;
  if (directory >= 0) ::close(directory);
  if (error == 0) return {};
  return Fail(Errc::kStorage,
              "The directory " + path.string() +
                  " cannot be synced: " + std::generic_category().message(error) + ".",
              error);
}

}  // namespace gneiss::engine
