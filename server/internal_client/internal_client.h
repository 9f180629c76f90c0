// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/internal_client/request_sender.h"

namespace gneiss::server {

// InternalClient is a blocking Kafka client inside the broker. Its requests go through the real
// handlers, so ACLs and quotas apply to its identity as they do to a connected client.
//
// Kafka's error codes are in the response. Errors of the call: kResourceExhausted while the client
// is throttled, kShuttingDown, kUnsupportedVersion, and those of PeerCalls.
// Threads: any but an event loop. Cheap to copy; the sender outlives all copies.
class InternalClient {
 public:
  InternalClient(RequestSender& sender, ClientIdentity identity)
      : sender_(&sender), identity_(std::move(identity)) {}

  // To this broker, in the highest version up to `version_max` that it serves.
  template <class Response, class Request>
  Result<Response> Call(const Request& request,
                        std::int16_t version_max = Request::kMaxVersion) const {
    return CallBroker<Response>(sender_->self(), request, version_max);
  }

  // To any broker of the cluster, including this one.
  template <class Response, class Request>
  Result<Response> CallBroker(BrokerId to, const Request& request,
                              std::int16_t version_max = Request::kMaxVersion) const {
    const RequestToSend outgoing{.api_key = Request::kApiKey,
                                 .version_max = version_max,
                                 .encode = [&request](wire::Writer& out, std::int16_t version) {
                                   return request.Encode(out, version);
                                 }};
    GNEISS_ASSIGN_OR_RETURN(ResponseBody body, sender_->Send(identity_, to, outgoing));
    Result<Response> response = Response::Decode(body.reader, body.version);
    if constexpr (requires { response->throttle_time_ms; }) {
      if (response && response->throttle_time_ms > 0) {
        sender_->Throttle(identity_, std::chrono::milliseconds(response->throttle_time_ms));
      }
    }
    return response;
  }

 private:
  RequestSender* sender_;
  ClientIdentity identity_;
};

}  // namespace gneiss::server
