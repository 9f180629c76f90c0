// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::engine {

// A stretch of a file that cannot be read.
struct DamagedBytes {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
  bool at_end = true;  // of a log: nothing that can be read comes behind it
};
std::string DamageText(const DamagedBytes& damage);
// Whether the stretch has zeros up to the end of a page, as one has that a power cut left
// unwritten.
bool MayBeUnwritten(const std::filesystem::path& file, const DamagedBytes& damage);

// Reads one WAL file of RocksDB past its damage: calls `record` for each whole record whose
// checksum is right, in order, and goes on at the next one behind each that is not. A
// record that the file ends in the middle of is what a crash leaves, not damage. Errors: kStorage
// when the file cannot be opened, and whatever `record` returns. `intact_end` is set to the end of
// the last intact fragment.
Result<std::vector<DamagedBytes>> ScanWal(const std::filesystem::path& file,
                                          const std::function<Status(std::string_view)>& record,
                                          std::uint64_t* intact_end = nullptr);

}  // namespace gneiss::engine
