// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "server/base/loops/live_tasks.h"
#include "server/base/loops/loop_event.h"
#include "server/base/loops/storage_pool.h"
#include "server/net/listener.h"
#include "server/proxy_server/node_listeners.h"
#include "server/proxy_server/relay_session.h"
#include "server/proxy_server/relay_socket.h"
#include "server/proxy_server/upstream_nodes.h"
#include "server/security/sasl_session.h"

namespace gneiss::server::proxy {

class RelayConnection;

// What the connections of one event loop share, so that an idle one needs no buffer.
struct RelayLoop {
  explicit RelayLoop(std::string name) : base(std::move(name), CountedApis()) {}

  LoopWithConnections base;  // for its loop and its metrics
  std::unordered_set<RelayConnection*> connections;
  bool is_closing = false;
  std::vector<std::byte> input = std::vector<std::byte>(std::size_t{64} << 10);
  Output output;
  SplicePipe pipe;
  LoopCounter buffered_bytes;  // that connections hold between two calls
};

// What all connections share. Outlives them.
struct RelayServices {
  const ProxyConfig& config;
  UpstreamNodes& nodes;
  LiveTasks& tasks;
  ComplaintLog& complaints;
  StoragePool& handshakes;
  ConnectionLimits limits;
  ScramAccounts accounts;
  std::chrono::milliseconds failed_login_delay;
  RequestLog* log = nullptr;
};

// RelayConnection joins one client connection to one upstream connection, which it opens at the
// first valid request. Each direction reads only when all that it has read
// before is written. It neither retries nor times out a request. Threads: its loop.
class RelayConnection : public std::enable_shared_from_this<RelayConnection> {
 public:
  // Without `node`, the TLS server name chooses the broker, or else any will do.
  RelayConnection(AcceptedConnection accepted, NodeListeners& listeners,
                  std::optional<BrokerId> node, RelayLoop& loop, const RelayServices& services);

  void Start();
  // Takes no further request, and closes after the last response.
  void Drain();
  void Close(CloseReason reason);

 private:
  struct Direction {
    RelaySocket& from;
    RelaySocket& to;
    FrameStream& frames;
    std::string carried{};        // input that could not be consumed yet
    bool expects_header = false;  // of many record bytes, which are better not read
    bool is_running = false;
  };
  // What has to happen before the next request.
  enum class Interlude : std::uint8_t { kRespond, kConnect, kReauthenticate, kConfirm, kDrain };

  // relay_connection.cc: moving bytes.
  template <class Step>
  auto Guarded(Step step);
  void Continue(Direction& direction, Result<Need> need);
  void OnReadable(Direction& direction);
  void HoldRequests(asio::awaitable<Status> until);
  static asio::awaitable<void> ResumeRequests(std::shared_ptr<RelayConnection> self,
                                              asio::awaitable<Status> until);
  bool is_blocked() const;
  Result<Need> Move(Direction& direction);
  Result<Need> Relay(Direction& direction, Input arrived);
  void CountBuffers();
  void End(Direction& direction, const Error& error);
  void WatchIdleTime();

  // relay_admission.cc: authentication on both sides, and connecting.
  asio::awaitable<Status> HandshakeTls();
  Status CheckCertificate(const TlsStream& tls) const;
  Result<bool> Admit(ApiKey key, std::int16_t version, std::size_t bytes);
  Result<Need> OnRequests(Input& in);
  asio::awaitable<Status> Await(Need need);
  asio::awaitable<Status> RespondItself();
  asio::awaitable<Status> UseUpstream();
  HostPort Advertise(BrokerId node, const HostPort& address);

  const RelayServices& services_;
  const LiveTasks::Scope alive_{services_.tasks};
  RelayLoop& loop_;
  NodeListeners& listeners_;
  const std::string listener_name_;
  const std::string advertised_host_;
  const std::function<void()> on_closed_;
  std::optional<BrokerId> node_;

  UpstreamLink link_;
  RelaySocket client_;
  RelaySocket upstream_;
  RelaySession session_;
  std::unique_ptr<SaslSession> sasl_;  // if the proxy authenticates the client
  Direction requests_{client_, upstream_, session_.requests()};
  Direction responses_{upstream_, client_, session_.responses()};

  Interlude interlude_ = Interlude::kConnect;
  bool is_link_in_use_ = false;  // by another thread
  bool is_freshly_authenticated_ = false;
  bool are_responses_parked_ = false;  // until the link is back
  bool are_requests_held_ = false;
  bool is_draining_ = false;
  int early_requests_ = 0;  // before the client has authenticated
  LoopEvent responded_;
  std::size_t buffered_bytes_ = 0;
  TimePoint active_at_ = Clock::System().Now();
  asio::steady_timer idle_timer_;
  std::optional<CloseReason> ending_;  // one direction has ended
  bool is_closed_ = false;
};

}  // namespace gneiss::server::proxy
