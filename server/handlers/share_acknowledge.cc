// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/share_acknowledge.h"

#include <utility>

#include "server/handlers/common/share_request.h"

namespace gneiss::server {

boost::asio::awaitable<ShareAcknowledgeHandler::Response> ShareAcknowledgeHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  ShareRequest share(ctx);
  ErrorCode error = share.Identify(request.group_id, request.member_id);
  if (error == ErrorCode::kNone) {
    error = request.share_session_epoch == kInitialShareEpoch
                ? ErrorCode::kInvalidShareSessionEpoch
                : share.UpdateSession({.epoch = request.share_session_epoch});
  }
  response.error_code = ToWire(error);
  if (error != ErrorCode::kNone) co_return response;

  share.TakeAcknowledgements(request.topics);
  ShareAcknowledgeResults results = co_await share.Acknowledge(request.is_renew_ack);
  response.acquisition_lock_timeout_ms = share.LockTimeoutMs();
  for (auto& [id, result] : results) {
    share.AddPartition(response, id, result.error).error_message = std::move(result.message);
  }
  co_return response;
}

}  // namespace gneiss::server
