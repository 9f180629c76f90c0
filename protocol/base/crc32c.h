// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace gneiss {

// CRC-32C (Castagnoli) by instruction, through ISA-L. `crc` is the value so far: 0 to begin with.
std::uint32_t Crc32c(std::span<const std::byte> bytes, std::uint32_t crc = 0);

// The same for bytes that are probably not in the CPU's cache. It prefetches what follows them.
std::uint32_t Crc32cOfUncached(std::span<const std::byte> bytes);

// That of two runs of bytes, one behind the other, from the value of each. Costs as much as 10 KB.
std::uint32_t Crc32cOfBoth(std::uint32_t first, std::uint32_t second, std::size_t second_bytes);

}  // namespace gneiss
