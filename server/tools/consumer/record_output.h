// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace gneiss::tools::consumer {

// Writes formatted records to stdout. `ends` has the end of each in `text`. Returns how many were
// written whole: fewer than all after an error or a stop signal. A signal never splits a record.
std::size_t WriteRecords(std::string_view text, std::span<const std::size_t> ends);

}  // namespace gneiss::tools::consumer
