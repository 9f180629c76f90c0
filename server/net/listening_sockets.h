// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/socket.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "protocol/base/result.h"

namespace gneiss::server {

namespace asio = boost::asio;

// SOMAXCONN, which is 128 in the headers of older systems. The kernel applies its own limit.
inline constexpr int kListenBacklog = 4096;

struct ListeningOptions {
  int backlog = kListenBacklog;
  std::optional<int> receive_buffer_bytes{};  // none: the kernel tunes it
  bool shares_port = false;                   // with sockets that let it (SetPortSharing)
  bool binds_only = false;                    // who connects is refused until Listen
};

using ListeningSockets = std::vector<std::unique_ptr<asio::ip::tcp::acceptor>>;

// The addresses of a host; no host is every interface, by IPv4 and IPv6. Errors are the end of a
// sentence, here and below.
Result<std::vector<asio::ip::tcp::endpoint>> EndpointsOf(asio::io_context& loop,
                                                         const std::string& host,
                                                         std::uint16_t port);

// A socket for each of the endpoints that this machine has, all with one port, also when the system
// picks it. Not all need be here: localhost is ::1, too, in containers without IPv6.
Result<ListeningSockets> ListenOn(asio::io_context& loop,
                                  std::vector<asio::ip::tcp::endpoint> endpoints,
                                  const ListeningOptions& options);

// For sockets that were bound only. An error: somebody else has bound and listens meanwhile.
Status Listen(const ListeningSockets& sockets, int backlog);

// Whether other machines can reach one of them.
bool AreReachable(const ListeningSockets& sockets);

// Whether other sockets of this process may bind the same port.
void SetPortSharing(int socket, bool may);

}  // namespace gneiss::server
