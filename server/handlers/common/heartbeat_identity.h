// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string_view>

#include "server/coordinator/group/protocol/consumer_group_api.h"

namespace gneiss::server {

// Empty after Java's trim, which removes spaces and control characters.
inline bool IsBlankId(std::string_view text) {
  return std::ranges::all_of(text, [](char byte) { return byte >= 0 && byte <= ' '; });
}

// The checks that the heartbeats of consumer groups and streams groups share. Null: they pass.
template <class Request>
const char* WhyInvalidIdentity(const Request& request) {
  if (IsBlankId(request.group_id)) return "GroupId can't be empty.";
  if (request.instance_id && IsBlankId(*request.instance_id)) return "InstanceId can't be empty.";
  if (request.rack_id && IsBlankId(*request.rack_id)) return "RackId can't be empty.";
  if (request.member_epoch < kStaticLeaveEpoch) return "MemberEpoch is invalid.";
  if (request.member_epoch == kStaticLeaveEpoch && !request.instance_id) {
    return "InstanceId can't be null.";
  }
  return nullptr;
}

}  // namespace gneiss::server
