// SPDX-License-Identifier: Apache-2.0
#include "engine/base/rocks_status.h"

#include <cerrno>
#include <string>
#include <system_error>

namespace gneiss::engine {
namespace {

// The text of an error ends with that of its number.
bool Tells(const rocksdb::Status& status, int number) {
  return status.IsIOError() && status.ToString().ends_with(std::generic_category().message(number));
}

// RocksDB keeps no errno, and wraps one status in the text of another (PassingErrors).
int OsErrorOf(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  for (const int number : {EMFILE, ENFILE, EDQUOT, ENOSPC}) {
    if (text.contains(": " + std::generic_category().message(number))) return number;
  }
  return 0;
}

}  // namespace

Errc CodeOf(const rocksdb::Status& status) {
  switch (status.code()) {
    case rocksdb::Status::kNotFound:
      return Errc::kNotFound;
    case rocksdb::Status::kCorruption:
      return Errc::kCorrupt;
    case rocksdb::Status::kInvalidArgument:
      return Errc::kInvalidArgument;
    case rocksdb::Status::kIncomplete:
      return Errc::kWouldBlock;
    case rocksdb::Status::kShutdownInProgress:
      return Errc::kShuttingDown;
    default:
      return MayPass(status) ? Errc::kDiskFull : Errc::kStorage;
  }
}

Status FromRocks(const rocksdb::Status& status, std::string_view doing) {
  if (status.ok()) return {};
  return Fail(CodeOf(status), std::string(doing) + ": " + status.ToString(), OsErrorOf(status));
}

std::unexpected<Error> FromSystem(std::error_code error, const std::string& doing) {
  return Fail(Errc::kStorage, doing + ": " + error.message(), error.value());
}

rocksdb::IOStatus ToRocks(const Error& error) {
  return error.code == Errc::kDiskFull ? rocksdb::IOStatus::NoSpace(error.detail)
                                       : rocksdb::IOStatus::IOError(error.detail);
}

// RocksDB calls an error hard, and not fatal, when it was told that one may try again: that is how
// it hears of a write-ahead log that could not be made.
bool MayPass(const rocksdb::Status& status) {
  return status.IsNoSpace() ||
         (status.IsIOError() && status.severity() == rocksdb::Status::kHardError);
}

bool LacksQuota(const rocksdb::Status& status) { return Tells(status, EDQUOT); }

bool LacksDescriptors(const rocksdb::Status& status) {
  return Tells(status, EMFILE) || Tells(status, ENFILE);
}

bool IsFullDisk(const Error& error) { return error.os_error == ENOSPC || error.os_error == EDQUOT; }

}  // namespace gneiss::engine
