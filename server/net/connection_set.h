// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/net/connection.h"

namespace gneiss::server {

// The open connections of one loop, so that a stop can close them.
// Threads: its loop only, except StartSweeping, which comes before the loop runs.
class ConnectionSet {
 public:
  // From now on it closes connections whose credentials are revoked and, when request memory is
  // short, those that hold it for too long.
  void StartSweeping(asio::io_context& loop, const ConnectionServices& services);
  // Starts the connection and keeps it until it is closed; `on_closed` runs then. `listener` is the
  // number of the one that it came by.
  void Start(std::shared_ptr<Connection> connection, std::uint64_t listener,
             std::function<void()> on_closed);
  // Lets those that came by a listener that is gone finish what they are at, and closes them.
  void Retire(std::uint64_t listener);
  // Closes all, and from now on each new one as soon as it comes.
  void CloseAll();

 private:
  static asio::awaitable<void> Sweep(ConnectionSet* self, const ConnectionServices& services);
  void CloseRevoked();
  // The connection that has been reading one frame for the longest time, `at_least`; or null.
  std::shared_ptr<Connection> SlowestFrame(std::chrono::milliseconds at_least) const;

  std::unordered_map<std::shared_ptr<Connection>, std::uint64_t> open_;  // and their listeners
  bool closing_ = false;
  std::optional<asio::steady_timer> sweep_timer_;
};

}  // namespace gneiss::server
