// SPDX-License-Identifier: Apache-2.0
#include "engine/files/store_directories.h"

#include <algorithm>

#include "engine/format/format.h"

namespace gneiss::engine {

std::vector<std::filesystem::path> ListStores(const std::filesystem::path& data_dir,
                                              std::error_code& error) {
  std::vector<std::filesystem::path> stores;
  for (std::filesystem::directory_iterator it(data_dir, error), end; !error && it != end;
       it.increment(error)) {
    if (!format::ParseStoreDirectory(it->path().filename().string())) continue;
    std::error_code unreadable;  // it is listed, so that a copy or a repair reports it
    if (it->is_directory(unreadable) || unreadable) stores.push_back(it->path());
  }
  std::ranges::sort(stores);
  return stores;
}

std::vector<std::filesystem::path> ListStores(const std::filesystem::path& data_dir) {
  std::error_code ignored;
  return ListStores(data_dir, ignored);
}

}  // namespace gneiss::engine
