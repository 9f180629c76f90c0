// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/messages/describe_groups.h"
#include "server/net/dispatch/request_context.h"

// The handlers' part in a GroupActivity: they know the connection and its principal.
namespace gneiss::server {

// Each after a request that has succeeded. `is_new` as in GroupActivity::NoteJoin.
void NoteMemberJoined(const RequestContext& ctx, const std::string& group,
                      const std::string& member_id, bool is_new,
                      const std::vector<std::string>& topics);
void NoteMemberLeft(const RequestContext& ctx, const std::string& group, std::string_view member_id,
                    std::string_view reason);
void NoteHeartbeat(const RequestContext& ctx, const std::string& group,
                   const std::string& member_id, std::int32_t member_epoch,
                   const std::optional<std::vector<std::string>>& topics);

// Names only topics that the caller may describe, and denials only if it may describe ACLs.
void DescribeGroupActivity(const RequestContext& ctx,
                           const protocol::DescribeGroupsRequest& request,
                           protocol::DescribeGroupsResponse& response);

}  // namespace gneiss::server
