// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <vector>

#include "engine/stores/found_data.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// Before FindData at a start: repairs what is damaged in these directories outside of the stores.
// FORMAT and DIRECTORY_ID are replaced. A metadata store that only caches the controllers' metadata
// is set aside, and another one is repaired if that loses nothing. Directories that are in use or
// not ours are left alone. Errors: kCorrupt, as a sentence for an operator.
Status RepairDataDirectories(const std::vector<std::filesystem::path>& directories,
                             MetadataOwner owner);

}  // namespace gneiss::engine
