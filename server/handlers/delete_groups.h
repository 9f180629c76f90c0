// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/delete_groups.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// DeleteGroups (key 42), versions 0-3.
//   Deletes groups without members, and their offsets. A group that is named twice is answered
//   once. v2 flexible, v3 a message for errors that say too little by themselves, of which there
//   are none here.
struct DeleteGroupsHandler {
  static constexpr ApiKey kKey = ApiKey::kDeleteGroups;
  static constexpr VersionRange kVersions{0, 3};
  using Request = protocol::DeleteGroupsRequest;
  using Response = protocol::DeleteGroupsResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
};

}  // namespace gneiss::server
