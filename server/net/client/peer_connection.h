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

#include <deque>
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/messages/api_versions.h"
#include "server/base/host_port.h"
#include "server/net/client/blocking_client.h"
#include "server/net/client/channel.h"

namespace gneiss::server {

// What the listener of the other side wants of a connection; without `begin` nothing. Both return
// after what time the login has to be renewed, 0: never.
struct SecureConnection {
  // Begins TLS and logs in.
  std::function<Result<std::chrono::milliseconds>(BlockingClient&, const std::string& host)>
      begin{};
  std::function<Result<std::chrono::milliseconds>(BlockingClient&)> renew_login{};
  // The first half of `begin`. `renew_login` then logs in, without an ApiVersions request.
  std::function<Status(BlockingClient&, const std::string& host)> begin_tls{};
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
  // Set for a broker of another cluster.
  const RemoteOptions* remote = nullptr;
  // Of the ApiVersions request. Every node with a KRaft quorum serves 3, and every broker 0.
  std::int16_t handshake_version = 3;
};

// PeerConnection is the connection of every Kafka client here: of brokers, controllers, upstream
// and the tools. It negotiates versions, checks correlation ids, and re-authenticates (KIP-368).
//
// Errors: kUnsupportedVersion when the other side does not serve a call, kTimedOut when one is in
// vain, else those of BlockingClient. Once sending or receiving has failed, every later call fails.
// Threads: one at a time, but for Interrupt.
class PeerConnection final : public client::PipelinedChannel {
 public:
  static Result<std::unique_ptr<PeerConnection>> Open(const HostPort& address,
                                                      const PeerOptions& options);
  // The second half of Open, on a connected socket.
  static Result<std::unique_ptr<PeerConnection>> Handshake(BlockingClient client,
                                                           const HostPort& address,
                                                           const PeerOptions& options);

  Result<std::int16_t> ChooseVersion(const client::Api& api) const;
  template <class Request>
  Result<std::int16_t> VersionOf(std::int16_t version_max = client::kAnyVersion) const {
    return ChooseVersion(client::Api::Of<Request>(version_max));
  }

  Status SendRequest(const client::Outgoing& request) override;
  Status ReceiveResponse(const client::Decoder& decode) override;
  std::size_t in_flight() const { return in_flight_.size(); }
  bool has_failed() const { return !status_; }
  // Whether to receive all responses before the next Send, which then re-authenticates.
  bool must_drain() const { return !in_flight_.empty() && is_login_due(); }
  // Does that now, if it is due and no request is in flight.
  Status RenewLogin();
  bool HasBufferedInput() const { return client_.HasBufferedInput(); }

  // How long each following call waits for progress.
  void set_timeout(std::chrono::milliseconds timeout) { client_.set_timeout(timeout); }
  std::chrono::milliseconds timeout() const { return client_.timeout(); }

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
  struct InFlight {
    client::Api api;
    std::int16_t version;
    std::int32_t correlation_id;
  };

  PeerConnection(BlockingClient client, const PeerOptions& options)
      : client_(std::move(client)),
        renew_login_(options.secure.renew_login),
        is_in_vain_(options.is_in_vain) {}

  bool is_login_due() const { return Clock::System().Now() >= renew_at_; }
  Status LogIn(const std::function<Result<std::chrono::milliseconds>()>& exchange);
  Status ReadResponse(const client::Decoder& decode);
  Status AwaitAnswer() const;  // its first bytes

  BlockingClient client_;
  const std::function<Result<std::chrono::milliseconds>(BlockingClient&)> renew_login_;
  const std::function<bool()> is_in_vain_;
  TimePoint renew_at_ = TimePoint::max();
  protocol::ApiVersionsResponse versions_;
  std::deque<InFlight> in_flight_;
  Status status_;
};

}  // namespace gneiss::server
