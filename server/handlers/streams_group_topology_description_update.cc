// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/streams_group_topology_description_update.h"

#include "server/base/error_mapping.h"
#include "server/handlers/common/group_version.h"
#include "server/handlers/common/unauthorized.h"

namespace gneiss::server {

boost::asio::awaitable<StreamsGroupTopologyDescriptionUpdateHandler::Response>
StreamsGroupTopologyDescriptionUpdateHandler::Handle(RequestContext& ctx, Request request) {
  if (HasStreamsProtocol(ctx) && !AccessOf(ctx).MayGroup(AclOperation::kRead, request.group_id)) {
    co_return Unauthorized<Response>(ErrorCode::kGroupAuthorizationFailed);
  }
  Response response;
  response.error_code = ToWire(ErrorCode::kUnsupportedVersion);
  response.error_message = "This broker does not store topology descriptions.";
  co_return response;
}

}  // namespace gneiss::server
