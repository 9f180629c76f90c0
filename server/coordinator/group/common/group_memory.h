// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "server/coordinator/group/common/group_table.h"

// How groups count against the coordinators' memory limit. Threads: under the shard's mutex.
namespace gneiss::server {

// Estimates: an element of a map or set, and a member with its timers and indexes.
inline constexpr std::size_t kGroupNodeBytes = 80;
inline constexpr std::size_t kGroupMemberBytes = 800;

std::size_t HeapBytes(const MemberIdentity& identity);
std::size_t HeapBytes(const std::vector<GroupProtocol>& protocols);
std::size_t HeapBytes(const TopicNames& names);
std::size_t HeapBytes(const PartitionsByTopic& partitions);

// Updates the group's charges after a change.
void MeasureGroup(GroupEntry& group);

// About what these will be charged once they are restored. Offsets are charged already.
std::size_t ReplayedBytes(const ReplayedGroups& groups);

// False if the join would add a group or a member beyond the limit.
bool AdmitJoin(const GroupTable& groups, const std::string& name, const MemberIdentity& member);

template <class T>
T StateLimitError() {
  T result = ErrorResult<T>(ErrorCode::kGroupMaxSizeReached);
  result.error_message = kStateLimitMessage;
  return result;
}

}  // namespace gneiss::server
