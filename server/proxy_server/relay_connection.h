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
#include "server/base/loops/work_queues.h"
#include "server/net/listener.h"
#include "server/proxy_server/fault_rules.h"
#include "server/proxy_server/node_listeners.h"
#include "server/proxy_server/relay_session.h"
#include "server/proxy_server/relay_socket.h"
#include "server/proxy_server/upstream_nodes.h"
#include "server/security/login_watch.h"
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
  WorkQueue& logins;
  ConnectionLimits limits;
  ScramAccounts accounts;
  std::chrono::milliseconds failed_login_delay;
  RequestLog* log = nullptr;
  FaultRules* faults = nullptr;
};

// RelayConnection joins one client connection to one upstream connection, which it opens at the
// first valid request. The client's handshake completes only when that is verified. Each direction
// reads only when all that it has read before is written. It neither retries nor times out a
// request. Threads: its loop.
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
    bool is_held = false;    // by a coroutine
    bool is_parked = false;  // until the link is back
  };
  struct Injection {
    std::optional<Fault> pending;  // of the request that is held back
    std::optional<Fault> of_next_fetch;
    std::optional<std::chrono::milliseconds> drops_after;  // the next response
    bool passes_next = false;                              // that request has had its fault
  };
  // What has to happen before the next request.
  enum class Interlude : std::uint8_t {
    kRespond,
    kConnect,
    kReauthenticate,
    kConfirm,
    kFault,
    kDrain
  };

  // relay_connection.cc: moving bytes.
  template <class Step>
  auto Guarded(Step step);
  void Continue(Direction& direction, Result<Need> need);
  void OnReadable(Direction& direction);
  void Hold(Direction& direction, asio::awaitable<Status> until);
  static asio::awaitable<void> ResumeAfter(std::shared_ptr<RelayConnection> self,
                                           Direction& direction, asio::awaitable<Status> until);
  bool is_blocked() const;
  Result<Need> Move(Direction& direction);
  Result<Need> Relay(Direction& direction, Input arrived);
  void CountBuffers();
  void End(Direction& direction, const Error& error);
  void WatchIdleTime();
  void WatchForFirstResponse();
  void WatchForDeparture();
  void CloseIfClientHasLeft();
  // True: the client's credentials are revoked or have expired, and it is closed.
  bool CloseIfRevoked();

  // relay_admission.cc: authentication on both sides, and connecting.
  asio::awaitable<Status> HandshakeTls();
  Status CheckCertificate(const TlsStream& tls);
  void ChooseAdvertisedHost(const TlsStream& tls);
  Status CheckAuthentication(const RequestHead& request);
  Result<bool> Admit(const RequestHead& request);
  Result<Need> OnRequests(Input& in);
  Result<Need> OnResponses(Input& in);
  asio::awaitable<Status> Await(Need need);
  asio::awaitable<Status> RespondItself();
  asio::awaitable<Status> ConfirmAndSend();
  asio::awaitable<Status> UseUpstream(Interlude purpose);
  std::string TakeRequest();
  asio::awaitable<Status> Send(std::string frame);
  asio::awaitable<void> Pause(std::chrono::milliseconds time);
  HostPort Advertise(BrokerId node, const HostPort& address);

  // relay_faults.cc.
  bool HoldsForFault(const RequestHead& request);
  asio::awaitable<Status> InjectFault();
  asio::awaitable<Status> DropResponse();
  bool drops_response() const {
    return injection_ != nullptr && injection_->drops_after && !injection_->passes_next;
  }

  const RelayServices& services_;
  const LiveTasks::Scope alive_{services_.tasks};
  RelayLoop& loop_;
  NodeListeners& listeners_;
  const std::string listener_name_;
  std::string advertised_host_;
  const std::function<void()> on_closed_;

  UpstreamLink link_{services_.config};
  RelaySocket client_;
  RelaySocket upstream_;
  RelaySession session_;
  std::unique_ptr<SaslSession> sasl_;  // if the proxy authenticates the client
  std::unique_ptr<LoginWatch> login_;  // if it does, or the listener has TLS
  Direction requests_{client_, upstream_, session_.requests()};
  Direction responses_{upstream_, client_, session_.responses()};

  Interlude interlude_ = Interlude::kConnect;
  bool is_link_in_use_ = false;  // by another thread
  bool is_freshly_authenticated_ = false;
  bool is_verified_ = false;              // the link, as far as this loop knows
  std::string withheld_;                  // the last SASL response, until then
  std::unique_ptr<Injection> injection_;  // null without --faults
  bool is_draining_ = false;
  int early_requests_ = 0;  // before the client has authenticated
  LoopEvent responded_;
  std::size_t buffered_bytes_ = 0;
  TimePoint active_at_ = Clock::System().Now();
  asio::steady_timer idle_timer_;
  asio::steady_timer pause_timer_{idle_timer_.get_executor()};
  std::optional<CloseReason> ending_;  // one direction has ended
  bool is_closed_ = false;
};

}  // namespace gneiss::server::proxy
