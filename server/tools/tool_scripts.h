// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

namespace gneiss::tools {

// --make-links: writes a shell script for each tool into `dir`, with and without ".sh". Kafka's
// tools are scripts, so callers put `bash` or `sh` before them. Other files of those names stay.
// Returns the exit code.
int WriteToolScripts(const std::filesystem::path& dir);

}  // namespace gneiss::tools
