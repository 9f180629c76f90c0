// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/base/address_range.h"
#include "server/base/loops/event_loop.h"
#include "server/base/loops/work_queue.h"
#include "server/config/broker_config.h"
#include "server/net/connection.h"
#include "server/net/connection_counts.h"
#include "server/net/connection_set.h"
#include "server/net/listening_sockets.h"
#include "server/security/listener_security.h"

namespace gneiss::server {

// A loop, the connections that live on it, and what it counts.
struct LoopWithConnections {
  LoopWithConnections(std::string name, std::span<const ServedApi> apis)
      : metrics(apis), loop(std::move(name)) {}

  std::atomic<std::int64_t> assigned = 0;  // open connections, also those not yet started
  LoopMetrics metrics;
  EventLoop loop;
  ConnectionSet connections;
};

struct ListenerOptions {
  ListenerConfig listen;
  // None: a client is told its connection's local address; so it is in the place of an empty host,
  // and the port of this listener in the place of 0.
  std::optional<Endpoint> advertised;
  std::string host_gateway{};  // of BrokerConfig
  int backlog = 0;
  std::optional<int> send_buffer_bytes;  // none: the kernel tunes it
  std::optional<int> receive_buffer_bytes;
  ListenerSecurity security{};
  // Reads it again, when its files or settings have changed. May block. None: it does not change.
  std::function<ListenerSecurity(ListenerSecurity old)> renew_security{};
  bool shares_port = false;   // with listeners that let it (Listener::LetSharePort)
  bool binds_only = false;    // who connects is refused until Listen
  bool warns_if_open = true;  // to anyone
  std::vector<AddressRange> trusted_proxies{};  // these peers begin with a PROXY protocol header
};

// A connection that is within the limits, and counted until `on_closed` is called.
struct AcceptedConnection {
  asio::ip::tcp::socket socket;
  ConnectionInfo info;
  std::string peer;  // host:port
  ListenerSecurity security;
  std::uint64_t listener;  // its number
  std::function<void()> on_closed;
};

// What a listener needs of its server. The functions run on the first loop.
struct ListenerServices {
  Clock& clock;
  LiveTasks& tasks;
  ComplaintLog& complaints;
  WorkQueue& security_files;
  std::function<ClientQuotas&()> quotas{};  // may be none
  std::function<void(AcceptedConnection, LoopWithConnections&)> serve;
};

// Listener accepts the connections of one configured listener and spreads them over the loops.
//
// A host name listens on each of its addresses, no host on every interface by IPv4 and IPv6.
// Threads: Close the first loop, on which the rest of it runs; the public functions any, one at a
// time. Kept alive by whoever has to close it, and by what it does.
class Listener : public std::enable_shared_from_this<Listener> {
 public:
  // Binds. An error is a sentence that names the address. The references and loops must outlive
  // the listener.
  static Result<std::shared_ptr<Listener>> Open(ListenerOptions options,
                                                std::vector<LoopWithConnections*> loops,
                                                ConnectionCounts& counts,
                                                ListenerServices services);

  // For one that was bound only. An error is a sentence that names the address.
  Status Listen();
  // Whether other machines can connect without authentication. REQUIRES: not yet started.
  bool IsOpenToAnyone() const;
  void Start();
  // No connection is accepted once this has returned; the sockets stay until Close.
  void StopAccepting();
  // The same, and closes the sockets. REQUIRES: on the first loop.
  void Close();

  // Settings have changed: they hold from the next connection on, and soon for the open ones.
  void RereadSecurity();
  // Takes over changed settings and files now. Blocks; from any thread at any time.
  void RefreshSecurity() EXCLUDES(renewal_mutex_, security_mutex_);
  // Of the next connection. From any thread at any time.
  ListenerSecurity security() const EXCLUDES(security_mutex_);

  // Whether another listener of this process may bind the same port for a moment: the one that is
  // to take its place. REQUIRES: not closed.
  void LetSharePort(bool may);

  // Whether this is what `config` asks for. A port counts as configured and as it came out.
  bool Is(const ListenerConfig& config) const;
  // REQUIRES: it is an address of this machine; not during Close.
  bool ListensOn(const asio::ip::tcp::endpoint& address) const;
  ListenerConfig config() const;                    // with the real port
  std::uint64_t number() const { return number_; }  // no other listener of the process has it
  std::uint16_t port() const { return port_; }      // the real one, if 0 was configured
  std::string Uri() const;                          // "PLAINTEXT://127.0.0.1:9092"

 private:
  using Acceptor = asio::ip::tcp::acceptor;

  Listener(ListenerOptions options, std::vector<LoopWithConnections*> loops,
           ConnectionCounts& counts, ListenerServices services);

  Status Bind();
  std::unexpected<Error> Refusal(const Error& error) const;
  static asio::awaitable<void> AcceptLoop(std::shared_ptr<Listener> self, Acceptor& acceptor);
  asio::awaitable<void> AcceptOne(Acceptor& acceptor);
  // Returns when the limits on connections let one more in, which the kernel has accepted, or when
  // the listener is stopped. The rest waits in the kernel's queue.
  asio::awaitable<void> AwaitRoom();
  // Takes over what has changed. What cannot be read is passed over, with a line in the log.
  asio::awaitable<void> RenewSecurity();
  // Renews without new connections, so that the open ones learn of a revocation.
  static asio::awaitable<void> WatchSecurity(std::shared_ptr<Listener> self);
  static asio::awaitable<void> CheckFiles(std::shared_ptr<Listener> self,
                                          std::shared_ptr<asio::steady_timer> waiter);
  void Welcome(asio::ip::tcp::socket socket, LoopWithConnections& target);
  static asio::awaitable<void> ReadProxyHeader(std::shared_ptr<Listener> self,
                                               asio::ip::tcp::socket socket,
                                               LoopWithConnections& target,
                                               asio::ip::tcp::endpoint peer,
                                               asio::ip::tcp::endpoint local);
  void CountAndLetIn(asio::ip::tcp::socket socket, LoopWithConnections& target,
                     const asio::ip::tcp::endpoint& peer, const asio::ip::tcp::endpoint& local);
  // One that is counted already.
  void LetIn(asio::ip::tcp::socket socket, LoopWithConnections& target,
             const asio::ip::tcp::endpoint& peer, const asio::ip::tcp::endpoint& local,
             const std::string& ip);
  static asio::awaitable<void> CloseLater(std::shared_ptr<Listener> self,
                                          asio::ip::tcp::socket socket, std::string ip,
                                          std::chrono::milliseconds pause);
  void SetOptions(asio::ip::tcp::socket& socket) const;
  ConnectionInfo Describe(const asio::ip::tcp::endpoint& peer,
                          const asio::ip::tcp::endpoint& local) const;

  const std::uint64_t number_;
  const ListenerOptions options_;
  const std::vector<LoopWithConnections*> loops_;
  ConnectionCounts& counts_;
  const ListenerServices services_;
  ListeningSockets acceptors_;
  std::uint16_t port_ = 0;
  std::size_t next_loop_ = number_ - 1;  // so that listeners begin at different loops
  std::atomic<bool> stopped_ = false;
  // At first too: settings and providers' files may have changed since it was bound.
  std::atomic<std::uint64_t> rereads_requested_ = 1;
  std::atomic<std::uint64_t> rereads_applied_ = 0;
  Mutex renewal_mutex_;  // held while files are read, so never by a loop
  mutable Mutex security_mutex_;
  ListenerSecurity security_ GUARDED_BY(security_mutex_);
  TimePoint security_checked_{};                   // when its files were last looked at
  std::weak_ptr<const void> file_check_;           // expired unless one is under way
  std::optional<asio::steady_timer> watch_timer_;  // from the first connection on
};

}  // namespace gneiss::server
