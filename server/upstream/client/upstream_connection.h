// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/net/client/input_waiter.h"
#include "server/net/client/interrupter.h"
#include "server/net/client/peer_connection.h"
#include "server/net/client/stall_timer.h"
#include "server/upstream/client/upstream_brokers.h"

namespace gneiss::server {

class UpstreamClient;

inline constexpr std::chrono::milliseconds kUpstreamTimeout{30'000};

// UpstreamConnection keeps a PeerConnection to one upstream broker: it opens one on demand, checks
// the cluster id, backs off and logs problems. When that connection fails, the responses in flight
// are lost. UpstreamClient::Stop interrupts it.
// Threads: one at a time, but for Wake and Interrupt.
class UpstreamConnection final : public client::PipelinedChannel {
 public:
  // Does not block. `client` outlives the connection.
  UpstreamConnection(UpstreamClient& client, BrokerId broker);
  ~UpstreamConnection() override;
  UpstreamConnection(const UpstreamConnection&) = delete;
  UpstreamConnection& operator=(const UpstreamConnection&) = delete;

  // Connects unless it is open; replaces an idle connection that upstream has closed. Fails at once
  // before retry_at(). After an error here, no request was sent.
  Status Connect() { return Connect(/*is_optional=*/false); }
  // For a caller that can use another connection: a refusal makes no others back off.
  Status TryConnect() { return Connect(/*is_optional=*/true); }
  void Close();
  bool is_open() const { return peer_ != nullptr; }
  TimePoint retry_at() const;  // the end of the broker's reconnect back-off
  std::uint64_t generation() const { return generation_; }  // rises with each new TCP connection
  // Of the last TCP connection.
  const HostPort& address() const { return address_; }
  const std::string& cluster_id() const { return cluster_id_; }

  // Counts from the last byte that moved.
  void set_timeout(std::chrono::milliseconds timeout);

  // Connects, and returns the version that Call and Send would use.
  template <class Request>
  Result<std::int16_t> VersionOf(std::int16_t version_max = Request::kMaxVersion) {
    GNEISS_RETURN_IF_ERROR(Connect());
    return peer_->VersionOf<Request>(version_max);
  }

  // Upstream may close the connection because of the next request's size. The other connections
  // then do not back off.
  void ExpectRefusal() { expects_refusal_ = true; }
  Status SendRequest(const client::Outgoing& request) override;  // connects
  Status ReceiveResponse(const client::Decoder& decode) override;
  std::size_t in_flight() const { return is_open() ? peer_->in_flight() : 0; }
  // Whether to receive all responses before the next Send, which then re-authenticates (KIP-368).
  bool must_drain() const { return is_open() && peer_->must_drain(); }

  enum class Event : std::uint8_t {
    kResponse,  // call Receive: a response has begun, or has failed or timed out
    kWoken,
    kDeadline,
    kInterrupted,
  };
  // Also works while the connection is closed or idle.
  Event Wait(TimePoint deadline = TimePoint::max());
  void Wake() { waiter_.Wake(); }  // ends the current Wait, or else the next one
  void Interrupt();                // the current operation and all later ones fail

 private:
  Status Connect(bool is_optional);
  bool IsReusable() const;
  Status Open(const HostPort& address);
  bool IsBrokersFault(const Error& error) const;
  Status CloseWith(const Error& error);

  UpstreamClient& client_;
  const BrokerId broker_;
  InputWaiter waiter_;
  Interrupter interrupter_;
  const RemoteOptions remote_;
  std::chrono::milliseconds timeout_ = kUpstreamTimeout;
  std::unique_ptr<PeerConnection> peer_;
  HostPort address_;
  std::string cluster_id_;
  TimePoint used_at_;
  std::uint64_t generation_ = 0;
  std::optional<StallTimer> response_timer_;  // while Wait waits for the next response
  bool has_timed_out_ = false;
  bool expects_refusal_ = false;  // until nothing is in flight
};

}  // namespace gneiss::server
