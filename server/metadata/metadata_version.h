// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

// The levels of metadata.version that matter to a controller.

namespace gneiss::server {

inline constexpr std::int16_t kMetadataVersionMin = 7;  // 3.3-IV3

// The first level with each capability.
inline constexpr std::int16_t kZkMigrationSince = 8;                // 3.4-IV0
inline constexpr std::int16_t kScramSince = 11;                     // 3.5-IV2
inline constexpr std::int16_t kIsrShrinkKeepsEpochSince = 12;       // 3.6-IV0
inline constexpr std::int16_t kMetadataTransactionsSince = 13;      // 3.6-IV1
inline constexpr std::int16_t kDelegationTokensSince = 14;          // 3.6-IV2
inline constexpr std::int16_t kControllerRegistrationSince = 15;    // 3.7-IV0
inline constexpr std::int16_t kDirectoryAssignmentSince = 17;       // 3.7-IV2
inline constexpr std::int16_t kElrRecordsSince = 23;                // 4.0-IV1
inline constexpr std::int16_t kCordonedLogDirsSince = 30;           // 4.3-IV0
inline constexpr std::int16_t kCidrAclsSince = 32;                  // 4.4-IV1
inline constexpr std::int16_t kControllerUnregistrationSince = 33;  // 4.4-IV2

// Whether the lower level `to` can express all records of the level `from`.
inline bool IsLosslessDowngrade(std::int16_t from, std::int16_t to) {
  constexpr std::array kNewRecords{kZkMigrationSince,
                                   kScramSince,
                                   kMetadataTransactionsSince,
                                   kDelegationTokensSince,
                                   kControllerRegistrationSince,
                                   kDirectoryAssignmentSince,
                                   kElrRecordsSince,
                                   kCordonedLogDirsSince,
                                   kCidrAclsSince,
                                   kControllerUnregistrationSince};
  return std::ranges::none_of(kNewRecords,
                              [&](std::int16_t level) { return to < level && level <= from; });
}

}  // namespace gneiss::server
