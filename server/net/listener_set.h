// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/net/listener.h"

namespace gneiss::server {

// ListenerSet is everything that a broker listens on. It may change while the broker runs: what is
// new is bound before the change is written down, so that one that cannot work is refused, and
// accepts connections from then on.
// Threads: any.
class ListenerSet {
 public:
  using Listeners = std::vector<std::shared_ptr<Listener>>;

  struct Parts {
    std::vector<LoopWithConnections*> loops;
    ConnectionCounts& counts;
    const ConnectionServices& services;
    std::function<Result<ListenerOptions>(const ListenerConfig&, const ConfigMap&)> options;
    // Who connects is refused until Listen: he goes to another broker, and does not wait for one
    // that starts.
    bool binds_only_at_first = false;
  };
  explicit ListenerSet(Parts parts)
      : parts_(std::move(parts)), binds_only_(parts_.binds_only_at_first) {}

  // Binds what of `wanted` is not open yet, for Become to take. What it has not taken when the
  // result is dropped is closed. An error is a sentence that names the address; nothing is bound.
  // `settings` go to Parts::options.
  Result<Listeners> Bind(const std::vector<ListenerConfig>& wanted, const ConfigMap& settings = {});

  // Listens on `wanted` and closes the rest; connections that came by it may finish what they are
  // at. What cannot be bound is left out with a line in the log, and if that is all, nothing
  // changes: a broker must stay within reach.
  void Become(const std::vector<ListenerConfig>& wanted, const ConfigMap& settings = {});

  // Closes one of open(), even the last. Its port is free when this returns.
  void Remove(const std::shared_ptr<Listener>& listener);

  // Settings of TLS and logins have changed.
  void RereadSecurity();

  // Whoever connects waits from now on. An error is a sentence that names the address.
  Status Listen();
  // Accepts connections from now on.
  void Start();
  // Closes all listeners, for good. Connections stay.
  void Close();

  Listeners open() const;

 private:
  std::shared_ptr<Listener> Find(const ListenerConfig& config) const REQUIRES(mutex_);
  Result<std::shared_ptr<Listener>> Open(const ListenerConfig& config,
                                         const std::vector<ListenerConfig>& wanted,
                                         const ConfigMap& settings) REQUIRES(mutex_);
  void Retire(const std::shared_ptr<Listener>& listener) REQUIRES(mutex_);

  const Parts parts_;
  mutable Mutex mutex_;
  Listeners open_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<Listener>> bound_ GUARDED_BY(mutex_);  // by Bind, not taken yet
  bool binds_only_ GUARDED_BY(mutex_);
  bool started_ GUARDED_BY(mutex_) = false;
  bool closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
