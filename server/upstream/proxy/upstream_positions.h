// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/error_codes.h"
#include "protocol/messages/offset_fetch.h"

namespace gneiss::server {

class ProblemLog;

inline constexpr std::int16_t kLastOffsetFetchWithOneGroup = 7;

struct UpstreamPosition {
  Offset offset = kNoOffset;
  std::string metadata{};
  bool is_unstable = false;  // an open transaction may change it
};

// The committed offsets of a group in the upstream cluster.
struct UpstreamPositions {
  bool must_retry = false;  // its coordinator is moving or loading
  std::map<TopicPartition, UpstreamPosition> partitions{};
};

protocol::OffsetFetchRequest RequestAllPositions(const std::string& group);
// A group that does not exist or may not be described has none; the latter is logged.
UpstreamPositions ReadUpstreamPositions(const std::string& group,
                                        protocol::OffsetFetchResponse response,
                                        ProblemLog& problems);

}  // namespace gneiss::server
