// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "protocol/base/result.h"

namespace gneiss::server {

// If root runs this process, it becomes the user who owns the data in `directory`: the broker could
// not open files that root has created. Fails if that user cannot reach the directory.
Status BecomeOwnerOf(const std::filesystem::path& directory);

}  // namespace gneiss::server
