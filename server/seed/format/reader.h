// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "server/seed/format/seed.h"

namespace gneiss::seed {

// Reads a file or pipe, or the seed files of a directory in the order of their names.
Result<Seed> ReadSeed(const std::filesystem::path& path);

// Adds one file, given as its bytes.
Status AddSeedFile(const std::string& name, std::string_view bytes, Seed& seed);

}  // namespace gneiss::seed
