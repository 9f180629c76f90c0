// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "protocol/base/result.h"

// The files of a line or three beside the databases of a data directory.
namespace gneiss::engine {

// Its first 256 bytes; nothing if there is no such file. One that cannot be read is an error.
Result<std::optional<std::string>> BeginningOf(const std::filesystem::path& path);

// Atomic and durable. Errors: kStorage.
Status ReplaceSmallFile(const std::filesystem::path& path, const std::string& text);

// The line that follows `text` in a file with a checksum.
std::string ChecksumLine(const std::string& text);

}  // namespace gneiss::engine
