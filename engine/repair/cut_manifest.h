// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "protocol/base/result.h"

namespace gneiss::engine {

// Whether a store's MANIFEST was cut short, and something is there of which it alone has told.
// RocksDB takes what is left for all that there is:
// - it deletes the other files, though nothing else may have their records;
// - it passes over what its log holds of other families, and gives their ids to new ones.
// Errors: kStorage.
Result<bool> HasCutManifest(const std::filesystem::path& store);

}  // namespace gneiss::engine
