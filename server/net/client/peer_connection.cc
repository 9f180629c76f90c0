// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/peer_connection.h"

#include <algorithm>
#include <cerrno>

#include <poll.h>
#include <sys/socket.h>

#include "protocol/base/text.h"
#include "protocol/error_codes.h"
#include "server/base/software_name.h"
#include "server/base/version.h"
#include "server/net/client/api_versions.h"

namespace gneiss::server {
namespace {

constexpr std::int16_t kApiVersionsWithIdentity = 5;
// So long a call waits before it is asked whether it is in vain, and between two times.
constexpr std::chrono::milliseconds kDoubtAfter{1000};
constexpr std::chrono::milliseconds kDoubtInterval{100};
constexpr std::chrono::milliseconds kQuickConnectMax{150};

// CREATE_TOPICS for a CreateTopicsRequest, which is what Java calls the API.
std::string KeyName(std::string_view request) {
  request.remove_suffix(std::string_view("Request").size());
  std::string name;
  for (const char c : request) {
    if (c >= 'A' && c <= 'Z' && !name.empty()) name += '_';
    name += c;
  }
  return UpperCase(name);
}

}  // namespace

Result<std::unique_ptr<PeerConnection>> PeerConnection::Open(const HostPort& address,
                                                             const PeerOptions& options) {
  const HostPort target = options.quick_connect_to.value_or(address);
  const auto connect_max = options.quick_connect_to ? kQuickConnectMax : options.timeout;
  GNEISS_ASSIGN_OR_RETURN(
      BlockingClient client,
      BlockingClient::Connect(target.host, target.port, connect_max, options.remote));
  return Handshake(std::move(client), address, options);
}

Result<std::unique_ptr<PeerConnection>> PeerConnection::Handshake(BlockingClient client,
                                                                  const HostPort& address,
                                                                  const PeerOptions& options) {
  client.set_timeout(options.timeout);
  client.set_host(address.host);
  client.set_client_id(options.client_id);
  std::unique_ptr<PeerConnection> connection(new PeerConnection(std::move(client), options));
  if (options.secure.begin) {
    GNEISS_RETURN_IF_ERROR(
        connection->LogIn([&] { return options.secure.begin(connection->client_, address.host); }));
  }
  protocol::ApiVersionsRequest request;
  request.client_software_name = kSoftwareName;
  request.client_software_version = kVersion;
  connection->versions_.api_keys = {
      {protocol::ApiVersionsRequest::kApiKey, 0, options.handshake_version}};
  GNEISS_ASSIGN_OR_RETURN(connection->versions_,
                          connection->Call<protocol::ApiVersionsResponse>(request));
  auto error = protocol::ErrorCodeFromWire(connection->versions_.error_code);
  if (!options.cluster_id.empty() && options.node_id >= BrokerId(0) &&
      connection->VersionOf<protocol::ApiVersionsRequest>().value_or(0) >=
          kApiVersionsWithIdentity) {
    request.cluster_id = options.cluster_id;
    request.node_id = options.node_id.value();
    GNEISS_ASSIGN_OR_RETURN(const auto checked,
                            connection->Call<protocol::ApiVersionsResponse>(request));
    error = protocol::ErrorCodeFromWire(checked.error_code);
  }
  if (error == protocol::ErrorCode::kRebootstrapRequired) {
    return Fail(Errc::kNotFound, HostAndPort(address.host, address.port) + " is not broker " +
                                     std::to_string(options.node_id.value()) + " of this cluster");
  }
  if (error != protocol::ErrorCode::kNone) {
    return Fail(Errc::kUnsupportedVersion,
                HostAndPort(address.host, address.port) +
                    " refuses ApiVersions: " + std::string(ToString(error)));
  }
  return connection;
}

// In the words of Java's client, which the tools print.
Result<std::int16_t> PeerConnection::ChooseVersion(const client::Api& api) const {
  const auto version =
      LatestUsableVersion(versions_.api_keys, api.key, api.version_min, api.version_max);
  if (version) return *version;
  std::string refusal = "The node does not support " + KeyName(api.request_name);
  if (const auto* const served = FindSupportedApi(versions_.api_keys, api.key)) {
    const auto range = [](std::int16_t first, std::int16_t last) {
      return "[" + std::to_string(first) + "," + std::to_string(last) + "].";
    };
    refusal += " with version in range " + range(api.version_min, api.version_max) +
               " The supported range is " + range(served->min_version, served->max_version);
  }
  return Fail(Errc::kUnsupportedVersion, std::move(refusal));
}

Status PeerConnection::LogIn(const std::function<Result<std::chrono::milliseconds>()>& exchange) {
  const TimePoint begin = Clock::System().Now();
  GNEISS_ASSIGN_OR_RETURN(const std::chrono::milliseconds renew_after, exchange());
  renew_at_ = renew_after.count() > 0 ? begin + renew_after : TimePoint::max();
  return {};
}

Status PeerConnection::RenewLogin() {
  if (status_ && in_flight_.empty() && is_login_due())
    status_ = LogIn([this] { return renew_login_(client_); });
  return status_;
}

Status PeerConnection::SendRequest(const client::Outgoing& request) {
  GNEISS_ASSIGN_OR_RETURN(const std::int16_t version, ChooseVersion(request.api));
  const bool is_handshake = request.api.key == protocol::ApiVersionsRequest::kApiKey;
  GNEISS_RETURN_IF_ERROR(is_handshake ? status_ : RenewLogin());
  GNEISS_ASSIGN_OR_RETURN(const std::string frame, client_.Encode(request, version));
  if (request.has_response)
    in_flight_.push_back({request.api, version, client_.last_sent_correlation_id()});
  status_ = client_.SendRaw(AsBytes(frame));
  return status_;
}

Status PeerConnection::ReceiveResponse(const client::Decoder& decode) {
  if (status_) status_ = ReadResponse(decode);
  return status_;
}

Status PeerConnection::ReadResponse(const client::Decoder& decode) {
  if (in_flight_.empty()) return Fail(Errc::kInvalidArgument, "no response is expected");
  const auto [api, version, correlation_id] = in_flight_.front();
  in_flight_.pop_front();
  if (is_in_vain_ && !HasBufferedInput()) GNEISS_RETURN_IF_ERROR(AwaitAnswer());
  GNEISS_ASSIGN_OR_RETURN(wire::Reader body,
                          client_.ReceiveBody(api.key, wire::FormOf(version, api.first_flexible)));
  GNEISS_RETURN_IF_ERROR(client_.CheckCorrelationId(correlation_id));
  GNEISS_RETURN_IF_ERROR(decode(body, version));
  return {};
}

// Whatever is wrong with the socket Receive will tell.
Status PeerConnection::AwaitAnswer() const {
  const TimePoint begin = Clock::System().Now();
  std::chrono::milliseconds wait = kDoubtAfter;
  while (true) {
    pollfd poll_fd{client_.fd(), POLLIN, 0};
    const int ready =
        ::poll(&poll_fd, 1, static_cast<int>(std::min(wait, client_.timeout()).count()));
    if (ready > 0 || (ready < 0 && errno != EINTR)) return {};
    const TimePoint now = Clock::System().Now();
    if (now - begin >= client_.timeout())
      return Fail(Errc::kTimedOut, "timed out waiting for a response");
    if (now - begin < kDoubtAfter) continue;
    if (is_in_vain_())
      return Fail(Errc::kTimedOut, "request abandoned: its response is no longer needed");
    wait = kDoubtInterval;
  }
}

bool PeerConnection::is_closed() const {
  pollfd poll_fd{client_.fd(), POLLRDHUP, 0};
  return ::poll(&poll_fd, 1, 0) > 0;
}

void PeerConnection::Interrupt() { ::shutdown(client_.fd(), SHUT_RDWR); }

}  // namespace gneiss::server
