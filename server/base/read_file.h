// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "protocol/base/result.h"

namespace gneiss::server {

// The content of a file or pipe. Errors: kNotFound if it cannot be read; the detail is the path.
Result<std::string> ReadFileBytes(const std::string& path);

}  // namespace gneiss::server
