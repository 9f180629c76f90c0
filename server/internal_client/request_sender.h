// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/base/host_port.h"
#include "server/base/principal.h"
#include "server/net/client/channel.h"

namespace gneiss::server {

class Broker;
class LiveTasks;
class LocalRequests;
class PeerCalls;

// Whom the handlers see as the client.
struct ClientIdentity {
  std::string client_id;
  Principal principal{};
  std::string host = "127.0.0.1";  // an IP address, for ACLs
  // The broker's own work: on this broker it passes every ACL check and is not throttled. Other
  // nodes see the broker's principal.
  bool is_broker = false;
};

// RequestSender carries the requests of InternalClients. Those for this broker run on an event loop
// of its own, so they delay no connection. Threads: any but an event loop.
class RequestSender {
 public:
  // The first three outlive it. Without `peers` only this broker can be reached. `address` is what
  // a standalone broker reports as its own.
  RequestSender(Broker& broker, LiveTasks& tasks, PeerCalls* peers, HostPort address);
  // REQUIRES: no call is in progress, and no handler still runs after a timeout or a Stop.
  ~RequestSender();

  BrokerId self() const;
  Status Send(const ClientIdentity& client, BrokerId to, client::Outgoing request,
              const client::Decoder& decode) EXCLUDES(mutex_);
  // Fails the calls in progress and all later ones. Stops `peers` too.
  void Stop();

 private:
  Status SendRemotely(const ClientIdentity& client, BrokerId to, const client::Outgoing& request,
                      const client::Decoder& decode) EXCLUDES(mutex_);
  // Holds back the principal's next requests, as a muted connection would.
  void Throttle(const ClientIdentity& client, std::chrono::milliseconds time) EXCLUDES(mutex_);
  Status AwaitThrottle(const ClientIdentity& client) EXCLUDES(mutex_);

  Broker& broker_;
  PeerCalls* const peers_;
  const std::unique_ptr<LocalRequests> local_;
  Mutex mutex_;
  std::map<Principal, TimePoint> throttled_until_ GUARDED_BY(mutex_);
  std::map<BrokerId, TimePoint> retry_at_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
