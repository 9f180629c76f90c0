// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>

namespace gneiss::engine {

class Store;

// Where a partition lies while the engine is open; on disk that is a format::Placement.
struct Place {
  std::size_t directory = 0;  // into EngineOptions::data_dirs
  std::shared_ptr<Store> store;
  bool is_new = false;  // the partition has had no place before, and so no family
};

}  // namespace gneiss::engine
