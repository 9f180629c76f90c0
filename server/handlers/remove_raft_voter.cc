// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/remove_raft_voter.h"

#include <string>
#include <utility>

#include "protocol/error_codes.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/unauthorized.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

boost::asio::awaitable<RemoveRaftVoterHandler::Response> RemoveRaftVoterHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kAlter)) {
    co_return UnauthorizedForCluster<Response>();
  }
  auto of_quorum = co_await ctx.server().controller().RemoveRaftVoter(FromClient(ctx), request);
  if (of_quorum) co_return std::move(*of_quorum);
  using protocol::ErrorCode;
  Response response;
  const auto refuse = [&response](ErrorCode code, std::string message) {
    response.error_code = ToWire(code);
    response.error_message = std::move(message);
  };
  if (request.cluster_id && *request.cluster_id != ctx.broker().cluster_id()) {
    refuse(ErrorCode::kInconsistentClusterId, "The cluster id does not match.");
  } else if (request.voter_id < 0 || request.voter_directory_id.IsZero()) {
    refuse(ErrorCode::kInvalidRequest, "The voter is not described in full.");
  } else {
    refuse(ErrorCode::kUnsupportedVersion,
           "No voter can be removed from a quorum whose kraft.version is 0.");
  }
  co_return response;
}

}  // namespace gneiss::server
