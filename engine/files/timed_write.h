// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>

namespace gneiss::engine {

// Runs a write that bypasses RocksDB's file system, so that the WriteTimer of the file's directory,
// if there is one, sees it hang. Threads: any.
void RunTimedWrite(const std::filesystem::path& file, const std::function<void()>& write);

}  // namespace gneiss::engine
