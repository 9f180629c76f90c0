// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/error_codes.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_fetch.h"
#include "server/coordinator/group/offsets/offset_store.h"
#include "server/coordinator/group/protocol/group_api.h"
#include "server/upstream/offsets/offsets_client.h"

// Requests to the group coordinator on another broker. A Gneiss broker responds in the order of the
// request; any other response is kMalformed.
namespace gneiss::server {

using FoundOffsets = std::vector<std::optional<CommittedOffset>>;

// A coordinator's error code, as OffsetsClient reports it.
Status CoordinatorStatus(protocol::ErrorCode error);

protocol::OffsetFetchRequest MakeCursorFetch(std::span<const CursorKey> keys);
Result<FoundOffsets> ParseCursorFetch(const protocol::OffsetFetchResponse& response,
                                      std::span<const CursorKey> keys);

protocol::OffsetCommitRequest MakeOffsetCommit(const std::string& group,
                                               const CommitRequest& commit);
Result<std::vector<protocol::ErrorCode>> ParseOffsetCommit(
    const protocol::OffsetCommitResponse& response, std::span<const CommitItem> items);

}  // namespace gneiss::server
