// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/peer_connection.h"

#include <algorithm>
#include <cerrno>

#include <poll.h>
#include <sys/socket.h>

#include "protocol/error_codes.h"
#include "server/base/software_name.h"
#include "server/base/version.h"
#include "server/net/client/api_versions.h"

namespace gneiss::server {
namespace {

// Every node of a cluster that has a KRaft quorum serves it.
constexpr std::int16_t kApiVersionsVersion = 3;
constexpr std::int16_t kRemoteApiVersionsVersion = 2;
constexpr std::int16_t kApiVersionsWithIdentity = 5;
// So long a call waits before it is asked whether it is in vain, and between two times.
constexpr std::chrono::milliseconds kDoubtAfter{1000};
constexpr std::chrono::milliseconds kDoubtInterval{100};
constexpr std::chrono::milliseconds kQuickConnectMax{150};

}  // namespace

Result<std::unique_ptr<PeerConnection>> PeerConnection::Open(const HostPort& address,
                                                             const PeerOptions& options) {
  const HostPort target = options.quick_connect_to.value_or(address);
  const auto connect_max = options.quick_connect_to ? kQuickConnectMax : options.timeout;
  GNEISS_ASSIGN_OR_RETURN(
      BlockingClient client,
      BlockingClient::Connect(target.host, target.port, connect_max, options.remote));
  client.set_timeout(options.timeout);
  client.set_client_id(options.client_id);
  std::chrono::milliseconds renew_after{0};
  if (options.secure.begin) {
    GNEISS_ASSIGN_OR_RETURN(renew_after, options.secure.begin(client, address.host));
  }
  std::unique_ptr<PeerConnection> connection(new PeerConnection(std::move(client), options));
  connection->NoteLogin(renew_after);
  protocol::ApiVersionsRequest request;
  request.client_software_name = kSoftwareName;
  request.client_software_version = kVersion;
  const auto version = options.remote != nullptr ? kRemoteApiVersionsVersion : kApiVersionsVersion;
  GNEISS_ASSIGN_OR_RETURN(connection->versions_,
                          connection->Exchange<protocol::ApiVersionsResponse>(request, version));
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

Result<std::int16_t> PeerConnection::ChooseVersion(std::int16_t api_key, std::string_view name,
                                                   std::int16_t min, std::int16_t max) const {
  const auto version = LatestUsableVersion(versions_.api_keys, api_key, min, max);
  if (version) return *version;
  return Fail(Errc::kUnsupportedVersion,
              "the node supports no usable version of " + std::string(name));
}

void PeerConnection::NoteLogin(std::chrono::milliseconds renew_after) {
  renew_at_ = renew_after.count() > 0 ? Clock::System().Now() + renew_after : TimePoint::max();
}

Status PeerConnection::RenewLogin() {
  if (!is_login_due()) return {};
  GNEISS_ASSIGN_OR_RETURN(const std::chrono::milliseconds renew_after, renew_login_(client_));
  NoteLogin(renew_after);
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
