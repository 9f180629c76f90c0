// SPDX-License-Identifier: Apache-2.0
#pragma once

// The requests and results of share groups (KIP-932), independent of their wire format.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/coordinator/group/protocol/consumer_group_api.h"

namespace gneiss::server {

inline constexpr std::string_view kShareGroupType = "share";  // also the protocol type

// A field without a value is unchanged.
struct ShareHeartbeatRequest {
  std::string member_id;
  std::int32_t member_epoch = kJoinEpoch;
  std::string client_id{};
  std::string client_host{};
  std::optional<std::string> rack_id{};
  std::optional<std::vector<std::string>> topic_names{};
};

// Share groups report a subset of what consumer groups do.
using ShareHeartbeatResult = ConsumerHeartbeatResult;
using ShareGroupDescription = ConsumerGroupDescription;

struct ShareTopic {
  std::string name;
  std::set<std::int32_t> partitions;

  bool operator==(const ShareTopic&) const = default;
};
using ShareTopics = std::map<Uuid, ShareTopic>;

// The partitions for which the share coordinator has state.
struct ShareGroupPartitions {
  ErrorCode error = ErrorCode::kNone;
  ShareTopics topics{};
};

using TopicIdAndPartition = std::pair<Uuid, std::int32_t>;
using ShareStartOffsets = std::map<TopicIdAndPartition, std::int64_t>;
// To be resolved with share.auto.offset.reset, at the latest by the partition's leader.
inline constexpr std::int64_t kStartOffsetByResetPolicy = -1;

struct ShareStateError {
  ErrorCode error = ErrorCode::kNone;
  std::string message{};
};
using ShareStateErrors = std::map<TopicIdAndPartition, ShareStateError>;

// The error of the topic's first failed partition, or null.
inline const ShareStateError* FirstErrorOf(const ShareStateErrors& errors, const Uuid& topic) {
  const auto first = errors.lower_bound({topic, 0});
  return first != errors.end() && first->first.first == topic ? &first->second : nullptr;
}

// The result of altering or deleting a group's offsets.
struct ShareOffsetsResult {
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> error_message{};
  ShareStateErrors failed{};
};

}  // namespace gneiss::server
