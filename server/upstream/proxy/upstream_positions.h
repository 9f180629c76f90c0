// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/error_codes.h"
#include "server/net/client/calls/offset_fetch.h"

namespace gneiss::server {

class ProblemLog;

// Whether a client has to retry its lookup because an upstream leader or coordinator is changing.
// After other errors it is served from local data.
bool IsFailingOver(protocol::ErrorCode error);

struct UpstreamPosition {
  Offset offset = kNoOffset;
  std::string metadata{};
  bool is_unstable = false;  // an open transaction may change it
};

// The committed offsets of a group in the upstream cluster.
struct UpstreamPositions {
  bool must_retry = false;  // its coordinator is moving or loading
  std::map<TopicPartition, UpstreamPosition> partitions{};
  bool is_denied = false;
};

// A group that does not exist or may not be described has none; the latter is logged.
UpstreamPositions ReadUpstreamPositions(const std::string& group,
                                        client::OffsetFetch::Reply response, ProblemLog& problems);

}  // namespace gneiss::server
