// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <system_error>

#include "engine/format/format.h"
#include "engine/testing/comes_true.h"

namespace gneiss::engine::testing {

// Waits until the disk guard's thread has allocated the reserve. The file exists before that.
[[nodiscard]] inline bool AwaitReserve(const std::filesystem::path& data_dir,
                                       std::uintmax_t bytes) {
  std::error_code missing;
  return ComesTrue([&] {
    return std::filesystem::file_size(data_dir / format::kReserveFile, missing) == bytes;
  });
}

}  // namespace gneiss::engine::testing
