// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "server/tools/consumer/consumer_state.h"
#include "server/tools/metadata_client.h"

namespace gneiss::tools::consumer {

// CoordinatorClient sends requests to the group coordinator, and finds it again after an error.
// Returned errors are retriable; others are thrown as Failure. Threads: one.
class CoordinatorClient final : public client::Channel {
 public:
  explicit CoordinatorClient(ConsumerState& state) : state_(state), any_broker_(state.connector) {}

  Status Connect();
  Status Exchange(const client::Outgoing& request, const client::Decoder& decode) override;
  // For a request that waits for other members. It is abandoned when the consumer closes.
  template <class Response, class Request>
  Result<Response> CallAndWait(const Request& request) {
    GNEISS_RETURN_IF_ERROR(Connect());
    GNEISS_RETURN_IF_ERROR(DisconnectOnError(connection_->Send(request)));
    GNEISS_RETURN_IF_ERROR(DisconnectOnError(AwaitResponse()));
    return DisconnectOnError(connection_->Receive<Response>());
  }

  // Handles the error codes that mean the same in every response.
  Status CheckError(std::int16_t code, const std::optional<std::string>& message = std::nullopt);

 private:
  template <class T>
  Result<T> DisconnectOnError(Result<T> result) {
    if (result) return result;
    connection_.reset();
    ThrowIfUnsupported(result.error());
    return result;
  }
  Status AwaitResponse();

  ConsumerState& state_;
  MetadataClient any_broker_;
  ConnectionPtr connection_;
  bool warned_ = false;
};

}  // namespace gneiss::tools::consumer
