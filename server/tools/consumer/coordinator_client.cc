// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/coordinator_client.h"

#include <poll.h>

#include "server/net/client/calls/find_coordinator.h"

namespace gneiss::tools::consumer {

Status CoordinatorClient::Connect() {
  if (connection_) return {};
  GNEISS_ASSIGN_OR_RETURN(auto* const broker, any_broker_.AnyBroker(state_.request_timeout));
  const auto found = DisconnectOnError(broker->Call(client::FindCoordinator{*state_.group_id}));
  // Learns the other brokers, in case that the bootstrap server fails later.
  if (found) (void)any_broker_.Fetch({}, state_.request_timeout);
  any_broker_.Disconnect();
  GNEISS_RETURN_IF_ERROR(found);
  GNEISS_RETURN_IF_ERROR(CheckError(found->error_code, found->error_message));
  Result<ConnectionPtr> connected = state_.connector.Connect(found->host, found->port);
  if (!connected && !warned_) state_.Warn("Group coordinator: " + connected.error().detail);
  warned_ = !connected;
  GNEISS_ASSIGN_OR_RETURN(connection_, std::move(connected));
  return {};
}

Status CoordinatorClient::Exchange(const client::Outgoing& request, const client::Decoder& decode) {
  GNEISS_RETURN_IF_ERROR(Connect());
  return DisconnectOnError(connection_->Exchange(request, decode));
}

Status CoordinatorClient::AwaitResponse() {
  constexpr int kCheckIntervalMs = 50;
  const steady_clock::time_point end =
      steady_clock::now() + state_.config.Millis("max.poll.interval.ms") + state_.request_timeout;
  while (steady_clock::now() < end) {
    pollfd socket{connection_->fd(), POLLIN, 0};
    if (::poll(&socket, 1, kCheckIntervalMs) > 0) return {};
    const MutexLock lock(state_.mutex);
    // A last commit needs the generation that the response brings.
    if (state_.is_closing() && !state_.HasUncommittedOffsets()) break;
  }
  return Fail(Errc::kTimedOut, "The rebalance has not completed");
}

Status CoordinatorClient::CheckError(std::int16_t code, const std::optional<std::string>& message) {
  using enum protocol::ErrorCode;
  const protocol::ErrorCode error = protocol::ErrorCodeFromWire(code);
  if (error == kNone) return {};
  if (error == kGroupAuthorizationFailed)
    throw Failure::Of(code, "Not authorized to access group: " + *state_.group_id);
  // A deleted topic must not hold up the commits of the others.
  if (!IsRetriable(error) || error == kUnknownTopicOrPartition) throw Failure::Of(code, message);
  if (error != kCoordinatorLoadInProgress && error != kUnstableOffsetCommit) connection_.reset();
  return Fail(Errc::kNotLeader, Failure::Of(code).message());
}

}  // namespace gneiss::tools::consumer
