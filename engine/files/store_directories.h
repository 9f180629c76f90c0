// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <system_error>
#include <vector>

namespace gneiss::engine {

// The directories "store-00", "store-01" and so on of a data directory, sorted by name, whatever
// they hold. After an error: those that were found before it.
std::vector<std::filesystem::path> ListStores(const std::filesystem::path& data_dir,
                                              std::error_code& error);
// For callers to whom an unreadable directory has no stores.
std::vector<std::filesystem::path> ListStores(const std::filesystem::path& data_dir);

}  // namespace gneiss::engine
