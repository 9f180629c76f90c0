// SPDX-License-Identifier: Apache-2.0
#include "engine/files/store_directories.h"

#include <system_error>

#include "engine/files/list_directory.h"
#include "engine/format/format.h"

namespace gneiss::engine {

Result<std::vector<std::filesystem::path>> ListStores(const std::filesystem::path& data_dir) {
  GNEISS_ASSIGN_OR_RETURN(auto stores, ListDirectory(data_dir));
  std::erase_if(stores, [](const std::filesystem::path& entry) {
    if (!format::ParseStoreDirectory(entry.filename().string())) return true;
    // One of unknown type is listed, so that a copy or a repair reports it.
    std::error_code unreadable;
    return !std::filesystem::is_directory(entry, unreadable) && !unreadable;
  });
  return stores;
}

}  // namespace gneiss::engine
