// SPDX-License-Identifier: Apache-2.0
// How a RelayConnection injects faults.
#include <utility>

#include "protocol/frame.h"
#include "server/proxy_server/error_responses.h"
#include "server/proxy_server/relay_connection.h"

namespace gneiss::server::proxy {

// It is asked again for a request that it has held back, and the rules must count that only once.
bool RelayConnection::HoldsForFault(const RequestHead& request) {
  Injection& injection = *injection_;
  if (std::exchange(injection.passes_next, false)) return false;
  if (!injection.pending && request.api.key == ApiKey::kFetch)
    injection.pending = std::exchange(injection.of_next_fetch, std::nullopt);
  if (!injection.pending) injection.pending = services_.faults->Match(request);
  return injection.pending.has_value();
}

asio::awaitable<Status> RelayConnection::InjectFault() {
  using enum Fault::Action;
  const Fault fault = *injection_->pending;
  if (fault.action == kDropResponse) {
    injection_->drops_after = fault.delay;
  } else {
    co_await Pause(fault.delay);
  }
  injection_->pending.reset();
  if (fault.action == kDelay || fault.action == kDropResponse) {
    injection_->passes_next = true;
    session_.set_next_fault(fault.name());
    co_return Status();
  }
  LoggedRequest outcome;
  outcome.fault = fault.name();
  outcome.latency = fault.delay;
  if (fault.action == kClose) {
    session_.LogUnrelayed(AsBytes(requests_.carried), std::move(outcome));
    // Earlier requests without acks still have to arrive.
    co_return Fail(Errc::kShuttingDown, "closed");
  }
  const std::string request = TakeRequest();
  GNEISS_CO_ASSIGN_OR_RETURN(
      ErrorResponse response,
      RespondWithError(AsBytes(request).subspan(protocol::kFrameSizeBytes), fault.error));
  if (response.error != fault.error)
    injection_->of_next_fetch = {.action = kError, .error = fault.error};
  outcome.AddError(ToWire(response.error));
  outcome.response_bytes = response.frame.size();
  session_.LogUnrelayed(AsBytes(request), std::move(outcome));
  co_return co_await Send(std::move(response.frame));
}

// No later response could be sent in its place, so the connection has to end.
asio::awaitable<Status> RelayConnection::DropResponse() {
  co_await Pause(*injection_->drops_after);
  Close(CloseReason::kPeer);
  co_return Status();
}

}  // namespace gneiss::server::proxy
