// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the handlers for the offsets of share groups have in common.

#include <string>

#include "server/coordinator/group/share/share_group_api.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/unauthorized.h"

namespace gneiss::server {

template <class Element>
void SetShareStateError(const ShareStateError& failure, Element& element) {
  element.error_code = ToWire(failure.error);
  if (!failure.message.empty()) element.error_message = failure.message;
}

inline ShareStateError ShareAuthorizationError(ErrorCode code) {
  return {code, UnauthorizedText(code)};
}

inline ShareStateError CheckShareOffsetsAccess(const RequestContext& ctx, AclOperation operation,
                                               const std::string& group) {
  if (!HasShareGroups(ctx)) return {ErrorCode::kUnsupportedVersion, "share.version is 0."};
  if (AccessOf(ctx).MayGroup(operation, group)) return {};
  return ShareAuthorizationError(ErrorCode::kGroupAuthorizationFailed);
}

// The id of a topic whose offsets the client may change; otherwise zero, and the reason.
struct ShareOffsetsTopic {
  Uuid id{};
  ShareStateError refusal{};
};
inline ShareOffsetsTopic FindShareOffsetsTopic(const RequestContext& ctx, const std::string& name) {
  if (!AccessOf(ctx).MayTopic(AclOperation::kRead, name)) {
    return {.refusal = ShareAuthorizationError(ErrorCode::kTopicAuthorizationFailed)};
  }
  if (const auto topic = ctx.broker().metadata().image()->FindTopic(name)) return {.id = topic->id};
  return {.refusal = {ErrorCode::kUnknownTopicOrPartition, "The topic does not exist."}};
}

template <class Response>
Response ShareOffsetsErrorResponse(const ShareOffsetsResult& result) {
  Response response;
  response.error_code = ToWire(result.error);
  response.error_message = result.error_message;
  return response;
}

}  // namespace gneiss::server
