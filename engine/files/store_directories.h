// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::engine {

// The directories "store-00", "store-01" and so on of a data directory, sorted by name, whatever
// they hold. Errors: kStorage, also if the data directory is missing.
Result<std::vector<std::filesystem::path>> ListStores(const std::filesystem::path& data_dir);

}  // namespace gneiss::engine
