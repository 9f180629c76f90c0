// SPDX-License-Identifier: Apache-2.0
#include "engine/files/failed_sync.h"

#include <glog/logging.h>

#include <fstream>
#include <system_error>

namespace gneiss::engine {
namespace {

std::filesystem::path MarkIn(const std::filesystem::path& database) {
  return database / "FAILED_FSYNC";
}

}  // namespace

void NoteFailedSync(const std::filesystem::path& database) {
  std::ofstream mark(MarkIn(database));
  mark << "Some of the files here are in memory only. The next start writes them anew.\n";
  if (mark.flush()) return;
  LOG(ERROR) << "cannot record a failed fsync: restart the machine, not only the broker path="
             << database.string();
}

bool HasFailedSync(const std::filesystem::path& database) {
  std::error_code error;
  return std::filesystem::exists(MarkIn(database), error);
}

void ForgetFailedSync(const std::filesystem::path& database) {
  std::error_code error;  // then the next start does it all again
  std::filesystem::remove(MarkIn(database), error);
}

}  // namespace gneiss::engine
