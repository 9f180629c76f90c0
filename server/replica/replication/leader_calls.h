// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/error_codes.h"
#include "server/config/replica_fetch_settings.h"
#include "server/net/client/peer_connection.h"
#include "server/replica/replication/follower_state.h"
#include "server/replica/replication/link_session.h"

namespace gneiss::server {

// What a follower says of itself in each request.
struct FetchTerms {
  BrokerId own_id{-1};
  std::int64_t broker_epoch = -1;  // of its registration
  std::chrono::milliseconds wait{0};
  ReplicaFetchSettings settings{};
};

struct LeaderAnswers {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;  // about the session
  std::int32_t session_id = 0;
  std::vector<std::pair<PartitionKey, LeaderAnswer>> partitions = {};
  std::size_t bytes = 0;                 // of all records
  std::weak_ptr<const void> frame = {};  // what they are slices of
};

// The two ways to ask a leader. Both block. Errors: those of PeerConnection; kCorrupt when an
// answer is none to this request, after which the connection is of no more use.

// Kafka's Fetch, which every broker serves.
Result<LeaderAnswers> CallFetch(PeerConnection& leader, const FetchTerms& terms,
                                const LinkSession::Request& request);

// FetchWriteBatches, which brokers of ours serve. `session` is that of the request.
Result<LeaderAnswers> CallFetchWriteBatches(PeerConnection& leader, const FetchTerms& terms,
                                            const LinkSession::Request& request,
                                            const LinkSession& session);

}  // namespace gneiss::server
