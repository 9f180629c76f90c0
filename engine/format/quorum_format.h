// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/big_endian.h"

// ON DISK: the keys of quorum/. Its values are defined in server/cluster/raft/raft_codec.h.
namespace gneiss::engine::format {

inline constexpr std::string_view kQuorumSnapshotDataKey = "d";
inline constexpr std::string_view kQuorumHardStateKey = "h";
inline constexpr std::string_view kQuorumIdentityKey = "i";
inline constexpr char kQuorumEntryPrefix = 'e';
inline constexpr char kQuorumSnapshotPrefix = 's';

inline std::string QuorumKey(char prefix, std::uint64_t index) {
  std::string key(1 + sizeof index, prefix);
  StoreBigEndian(key.data() + 1, index);
  return key;
}

inline std::optional<std::uint64_t> QuorumKeyIndex(char prefix, std::string_view key) {
  if (key.size() != 1 + sizeof(std::uint64_t) || key.front() != prefix) return std::nullopt;
  return LoadBigEndian<std::uint64_t>(key.data() + 1);
}

}  // namespace gneiss::engine::format
