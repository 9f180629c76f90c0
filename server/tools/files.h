// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace gneiss::tools {

// The content of a file that an option names; throws Failure if it cannot be read.
std::string ReadFile(const std::string& path);

// True once the reader of a pipe has closed it, as `head` does.
bool IsOutputClosed();

}  // namespace gneiss::tools
