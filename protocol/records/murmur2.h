// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gneiss::records {

inline std::uint32_t LittleEndianWord(std::string_view bytes) {
  std::uint32_t word = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    word |= std::uint32_t{static_cast<std::uint8_t>(bytes[i])} << (8 * i);
  }
  return word;
}

// MurmurHash2 with Kafka's seed, without the sign bit. Modulo the partition count, it is the
// partition that the Java client chooses for a key.
inline std::uint32_t Murmur2(std::string_view key) {
  constexpr std::uint32_t kFactor = 0x5bd1e995;
  std::uint32_t hash = 0x9747b28cU ^ static_cast<std::uint32_t>(key.size());
  for (; key.size() >= 4; key.remove_prefix(4)) {
    const std::uint32_t word = LittleEndianWord(key.substr(0, 4)) * kFactor;
    hash = (hash * kFactor) ^ ((word ^ (word >> 24)) * kFactor);
  }
  if (!key.empty()) hash = (hash ^ LittleEndianWord(key)) * kFactor;
  hash = (hash ^ (hash >> 13)) * kFactor;
  return (hash ^ (hash >> 15)) & 0x7fffffffU;
}

}  // namespace gneiss::records
