// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <zlib.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

// The hashes of librdkafka's partitioners. Java's is records::Murmur2.
namespace gneiss::tools {

inline std::uint32_t Crc32(std::string_view key) {
  return static_cast<std::uint32_t>(
      ::crc32_z(0, reinterpret_cast<const Bytef*>(key.data()), key.size()));
}

// The absolute value of FNV-1a as a signed number.
inline std::uint32_t Fnv1a(std::string_view key) {
  std::uint32_t hash = 0x811c9dc5;
  for (const char c : key) hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x01000193U;
  return std::min(hash, 0U - hash);
}

}  // namespace gneiss::tools
