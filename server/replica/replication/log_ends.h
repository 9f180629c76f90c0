// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/error_codes.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// Where a leader's log starts and ends, or why the leader does not say.
struct LogEnds {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  Offset log_start = kNoOffset;
  Offset log_end = kNoOffset;
};

struct LogEndsWanted {
  TopicPartition tp;
  LeaderEpoch leader_epoch;
};

// Asks for them by ListOffsets: a follower that is outside its leader's log is told no more than
// that. Blocks. Errors: those of PeerConnection.
Result<std::map<TopicPartition, LogEnds>> AskForLogEnds(PeerConnection& leader, BrokerId own_id,
                                                        const std::vector<LogEndsWanted>& wanted);

}  // namespace gneiss::server
