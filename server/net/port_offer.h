// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>

#include <boost/asio/ip/tcp.hpp>

#include "protocol/base/worker.h"

namespace gneiss::server {

// PortOffer lets another Gneiss process of the same user take a port that this one can do without.
// It is an abstract Unix socket: like a port, that belongs to a network namespace and ends with its
// process. If it cannot be opened, the port is not offered. Threads: the owner's.
class PortOffer {
 public:
  // Stops listening if that frees `wanted`. Runs on the offer's thread.
  using Release = std::function<void(const boost::asio::ip::tcp::endpoint& wanted)>;
  // Runs there every few seconds after a claim, until it returns that it has the port again.
  using Reopen = std::function<bool()>;

  // To be made before the port is bound: a process does not claim a port that it offers.
  explicit PortOffer(std::uint16_t port);
  ~PortOffer();

  void Start(Release release, Reopen reopen);  // claims wait until then

 private:
  const int socket_;
  bool is_open_ = false;
  Worker worker_{"port-offer"};
};

// Asks those who offer this port to release it, and waits for them. False if there are none.
bool ClaimOfferedPort(const boost::asio::ip::tcp::endpoint& wanted);

}  // namespace gneiss::server
