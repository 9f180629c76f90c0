// SPDX-License-Identifier: Apache-2.0
#include "server/tools/files.h"

#include "server/base/read_file.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

std::string ReadFile(const std::string& path) { return ValueOrThrow(server::ReadFileBytes(path)); }

}  // namespace gneiss::tools
