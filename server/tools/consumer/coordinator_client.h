// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "server/tools/consumer/consumer_state.h"
#include "server/tools/metadata_client.h"

namespace gneiss::tools::consumer {

// CoordinatorClient sends requests to the group coordinator, and finds it again after an error.
// Returned errors are retriable; others are thrown as Failure. Threads: one.
class CoordinatorClient {
 public:
  explicit CoordinatorClient(ConsumerState& state) : state_(state), any_broker_(state.connector) {}

  Result<BrokerConnection*> Connect();

  template <class Response, class Request>
  Result<Response> Call(const Request& request, std::int16_t version_max = Request::kMaxVersion) {
    GNEISS_RETURN_IF_ERROR(Connect());
    return DisconnectOnError(connection_->Call<Response>(request, version_max));
  }

  // For a request that waits for other members. It is abandoned when the consumer closes.
  template <class Response, class Request>
  Result<Response> CallAndWait(const Request& request) {
    GNEISS_RETURN_IF_ERROR(Connect());
    const std::int16_t version = connection_->VersionOf<Request>();
    GNEISS_RETURN_IF_ERROR(DisconnectOnError(connection_->ReauthenticateIfDue()));
    GNEISS_RETURN_IF_ERROR(DisconnectOnError(connection_->client().Send(request, version)));
    GNEISS_RETURN_IF_ERROR(DisconnectOnError(AwaitResponse()));
    return DisconnectOnError(connection_->client().Receive<Response>(version));
  }

  // Handles the error codes that mean the same in every response.
  Status CheckError(std::int16_t code, const std::optional<std::string>& message = std::nullopt);

 private:
  template <class T>
  Result<T> DisconnectOnError(Result<T> result) {
    if (!result) connection_.reset();
    return result;
  }
  Status AwaitResponse();

  ConsumerState& state_;
  MetadataClient any_broker_;
  std::optional<BrokerConnection> connection_;
  bool warned_ = false;
};

}  // namespace gneiss::tools::consumer
