// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/coordinator_client.h"

#include <poll.h>

#include "protocol/messages/find_coordinator.h"

namespace gneiss::tools::consumer {

Result<BrokerConnection*> CoordinatorClient::Connect() {
  constexpr std::int16_t kLastVersionWithOneKey = 3;
  if (connection_) return &*connection_;
  protocol::FindCoordinatorRequest request;
  request.key = *state_.group_id;
  GNEISS_ASSIGN_OR_RETURN(BrokerConnection * broker, any_broker_.AnyBroker(state_.request_timeout));
  const auto found =
      broker->Call<protocol::FindCoordinatorResponse>(request, kLastVersionWithOneKey);
  // Learns the other brokers, in case that the bootstrap server fails later.
  if (found) (void)any_broker_.Fetch(std::vector<std::string>(), false, state_.request_timeout);
  any_broker_.Disconnect();
  GNEISS_RETURN_IF_ERROR(found);
  GNEISS_RETURN_IF_ERROR(CheckError(found->error_code, found->error_message));
  Result<BrokerConnection> connected = state_.connector.Connect(found->host, found->port);
  if (!connected && !warned_) state_.Warn("Group coordinator: " + connected.error().detail);
  warned_ = !connected;
  GNEISS_ASSIGN_OR_RETURN(connection_, std::move(connected));
  return &*connection_;
}

Status CoordinatorClient::AwaitResponse() {
  constexpr int kCheckIntervalMs = 50;
  const steady_clock::time_point end =
      steady_clock::now() + state_.config.Millis("max.poll.interval.ms") + state_.request_timeout;
  while (steady_clock::now() < end) {
    pollfd socket{connection_->client().fd(), POLLIN, 0};
    if (::poll(&socket, 1, kCheckIntervalMs) > 0) return {};
    const MutexLock lock(state_.mutex);
    // A last commit needs the generation that the response brings.
    if (state_.closing && !state_.HasUncommittedOffsets()) break;
  }
  return Fail(Errc::kTimedOut, "The rebalance has not completed");
}

Status CoordinatorClient::CheckError(std::int16_t code, const std::optional<std::string>& message) {
  using enum protocol::ErrorCode;
  switch (protocol::ErrorCodeFromWire(code)) {
    case kNone:
      return {};
    case kNotCoordinator:
    case kCoordinatorNotAvailable:
    case kRequestTimedOut:
      connection_.reset();
      [[fallthrough]];
    case kCoordinatorLoadInProgress:
    case kUnstableOffsetCommit:
      return Fail(Errc::kNotLeader, Failure::Of(code).message());
    case kGroupAuthorizationFailed:
      throw Failure::Of(code, "Not authorized to access group: " + *state_.group_id);
    default:
      throw Failure::Of(code, message);
  }
}

}  // namespace gneiss::tools::consumer
