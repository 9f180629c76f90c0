// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::engine {

// Fails unless `data_dirs` have the store of each partition that the metadata store places. Writes
// nothing. Errors are sentences for an operator. REQUIRES: no broker runs on the directories.
Status CheckNoStoreIsMissing(const std::vector<std::filesystem::path>& data_dirs,
                             const std::filesystem::path& metadata_dir);

}  // namespace gneiss::engine
