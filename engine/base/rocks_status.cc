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
  return Fail(CodeOf(status), std::string(doing) + ": " + status.ToString());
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

// By its text: RocksDB hears of a log that cannot be made as of any other error (PassingErrors).
bool IsFullDisk(const Error& error) {
  const auto tells = [&](int number) {
    return error.detail.contains(std::generic_category().message(number));
  };
  return (tells(ENOSPC) || tells(EDQUOT)) && !LacksDescriptors(ToRocks(error));
}

}  // namespace gneiss::engine
