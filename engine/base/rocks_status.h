// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/io_status.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <span>
#include <string>
#include <string_view>
#include <system_error>

#include "protocol/base/result.h"

namespace gneiss::engine {

// The code that a RocksDB status means to the layers above; kDiskFull for all that MayPass.
Errc CodeOf(const rocksdb::Status& status);

// RocksDB's Status never leaves the engine: this adds what we were doing ("append to orders-0").
Status FromRocks(const rocksdb::Status& status, std::string_view doing);
// The same for a failed call of std::filesystem: kStorage.
std::unexpected<Error> FromSystem(std::error_code error, const std::string& doing);
// The way back, for code that RocksDB calls, or that answers as it does.
rocksdb::IOStatus ToRocks(const Error& error);

// Whether the same may be possible again in a while, without anybody opening the store anew: there
// was no room, no inode, no quota or no descriptor (engine/files/passing_errors.h).
bool MayPass(const rocksdb::Status& status);
// Errors that RocksDB knows by their text only.
bool LacksQuota(const rocksdb::Status& status);
bool LacksDescriptors(const rocksdb::Status& status);
// Whether something failed for want of blocks, inodes or quota, whatever its code is.
bool IsFullDisk(const Error& error);

// Borrowed views of the same bytes.
inline rocksdb::Slice ToSlice(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
inline std::span<const std::byte> ToBytes(const rocksdb::Slice& slice) {
  return {reinterpret_cast<const std::byte*>(slice.data()), slice.size()};
}
inline std::string_view ToText(const rocksdb::Slice& slice) { return {slice.data(), slice.size()}; }

}  // namespace gneiss::engine
