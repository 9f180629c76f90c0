// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <filesystem>
#include <functional>

namespace gneiss::engine {

// Runs a write of `file` that does not go through `files`, so that a WriteTimer that `files` is or
// wraps sees it hang. Threads: any.
void RunTimedWrite(const rocksdb::FileSystem& files, const std::filesystem::path& file,
                   const std::function<void()>& write);

}  // namespace gneiss::engine
