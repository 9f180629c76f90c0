// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "engine/api/partition_log.h"
#include "engine/store/disk_guard.h"

// Which appends go on while the disk is low on space. Retention of a forwarded topic waits for its
// cursor, a committed offset, so refusing that would keep the disk full for good.
namespace gneiss::engine {

inline constexpr std::string_view kCursorTopic = "__consumer_offsets";

// Only the broker's own commits ask for an fsync.
inline Headroom HeadroomOfLeader(const TopicPartition& tp, const AppendTerms& terms) {
  return terms.sync && tp.topic == kCursorTopic ? Headroom::kAll : Headroom::kNone;
}

// To reach a cursor, a follower has to take all commits before it.
inline Headroom HeadroomOfFollower(const TopicPartition& tp) {
  return tp.topic == kCursorTopic ? Headroom::kHalf : Headroom::kNone;
}

}  // namespace gneiss::engine
