// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/messages/api_versions.h"
#include "server/base/host_port.h"
#include "server/net/client/blocking_client.h"

namespace gneiss::server {

// What the listener of the other side wants of a connection; without `begin` nothing. Both return
// after what time the login has to be renewed, 0: never.
struct SecureConnection {
  // Begins TLS and logs in.
  std::function<Result<std::chrono::milliseconds>(BlockingClient&, const std::string& host)>
      begin{};
  std::function<Result<std::chrono::milliseconds>(BlockingClient&)> renew_login{};
};

struct PeerOptions {
  std::string client_id = "gneiss";           // as the other side's logs and metrics show it
  std::chrono::milliseconds timeout{30'000};  // of connecting, and of each wait within a call
  SecureConnection secure{};
  // Asked again and again while an answer takes longer than a second. True ends the call: the other
  // side will not answer, or has nothing to say any more.
  std::function<bool()> is_in_vain{};
  // The broker that is meant, if both are set. One that serves ApiVersions 5 (Kafka 4.4) refuses
  // the connection if it is another (KIP-1242).
  std::string cluster_id{};
  BrokerId node_id{-1};
  // For a node that has probably died: its last numeric address, which is given only a moment to
  // accept. A dead container refuses nothing, and its name may take seconds not to resolve.
  std::optional<HostPort> quick_connect_to{};
  // Set for a broker of another cluster, which may be as old as Kafka 2.1.
  const RemoteOptions* remote = nullptr;
};

// PeerConnection is a connection to another node of the cluster: one call at a time, each in the
// highest version that both sides know. A login that is to end is renewed before the next call.
//
// Those who use it have threads of their own that do nothing else, so calls block.
// Errors: kUnsupportedVersion when the other side does not serve a call, kTimedOut when one is in
// vain, else those of BlockingClient; after any of these the connection is of no more use.
// Threads: one at a time, but for Interrupt.
class PeerConnection {
 public:
  static Result<std::unique_ptr<PeerConnection>> Open(const HostPort& address,
                                                      const PeerOptions& options);

  template <class Request>
  Result<std::int16_t> VersionOf(std::int16_t version_max = Request::kMaxVersion) const {
    return ChooseVersion(Request::kApiKey, Request::kName, Request::kMinVersion, version_max);
  }

  template <class Response, class Request>
  Result<Response> Call(const Request& request, std::int16_t version_max = Request::kMaxVersion) {
    GNEISS_ASSIGN_OR_RETURN(const std::int16_t version, VersionOf<Request>(version_max));
    GNEISS_RETURN_IF_ERROR(RenewLogin());
    return Exchange<Response>(request, version);
  }

  // For pipelining. RenewLogin does nothing unless it is due, and then no request may be in flight.
  BlockingClient& client() { return client_; }
  bool is_login_due() const { return Clock::System().Now() >= renew_at_; }
  Status RenewLogin();

  // How long each following call waits for progress.
  void set_timeout(std::chrono::milliseconds timeout) { client_.set_timeout(timeout); }

  // Whether the other side has closed it meanwhile, as servers do with idle connections: a call
  // would be lost. Between calls only.
  bool is_closed() const;
  int fd() const { return client_.fd(); }  // to wait for that by poll

  // The call under way ends soon with an error, and so does every later one. Any thread, as long as
  // the connection lives.
  void Interrupt();

  std::optional<HostPort> PeerAddress() const { return client_.PeerAddress(); }

  // What the other side said of itself.
  const protocol::ApiVersionsResponse& versions() const { return versions_; }

 private:
  PeerConnection(BlockingClient client, const PeerOptions& options)
      : client_(std::move(client)),
        renew_login_(options.secure.renew_login),
        is_in_vain_(options.is_in_vain) {}

  template <class Response, class Request>
  Result<Response> Exchange(const Request& request, std::int16_t version) {
    GNEISS_RETURN_IF_ERROR(client_.Send(request, version));
    if (is_in_vain_) GNEISS_RETURN_IF_ERROR(AwaitAnswer());
    return client_.Receive<Response>(version);
  }
  Status AwaitAnswer() const;  // its first bytes
  Result<std::int16_t> ChooseVersion(std::int16_t api_key, std::string_view name, std::int16_t min,
                                     std::int16_t max) const;
  void NoteLogin(std::chrono::milliseconds renew_after);

  BlockingClient client_;
  const std::function<Result<std::chrono::milliseconds>(BlockingClient&)> renew_login_;
  const std::function<bool()> is_in_vain_;
  TimePoint renew_at_ = TimePoint::max();
  protocol::ApiVersionsResponse versions_;
};

}  // namespace gneiss::server
