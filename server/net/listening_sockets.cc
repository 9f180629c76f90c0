// SPDX-License-Identifier: Apache-2.0
#include "server/net/listening_sockets.h"

#include <algorithm>
#include <utility>

#include <boost/asio/ip/v6_only.hpp>

#include "server/net/port_offer.h"

namespace gneiss::server {
namespace {

using asio::ip::tcp;
using boost::system::error_code;

// Loopback has no congestion, yet BBR paces it with a timer for each packet: that halves the rate
// of a fetch. Every kernel has Reno. Accepted sockets inherit it; if it is refused, the default
// stays.
void AvoidPacing(tcp::acceptor& acceptor) {
  constexpr std::string_view kReno = "reno";
  ::setsockopt(acceptor.native_handle(), IPPROTO_TCP, TCP_CONGESTION, kReno.data(), kReno.size());
}

error_code ListenOrClaim(tcp::acceptor& acceptor, int backlog) {
  error_code error;
  acceptor.listen(backlog, error);
  if (error == asio::error::address_in_use && ClaimOfferedPort(acceptor.local_endpoint()))
    acceptor.listen(backlog, error);
  return error;
}

error_code Bind(tcp::acceptor& acceptor, const tcp::endpoint& endpoint,
                const ListeningOptions& options) {
  error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error && endpoint.address().is_v6()) {
    acceptor.set_option(asio::ip::v6_only(!endpoint.address().is_unspecified()), error);
  }
  if (!error && options.receive_buffer_bytes) {  // must be known before the handshake
    acceptor.set_option(tcp::acceptor::receive_buffer_size(*options.receive_buffer_bytes), error);
  }
  if (!error && options.shares_port) SetPortSharing(acceptor.native_handle(), true);
  if (!error && endpoint.address().is_loopback()) AvoidPacing(acceptor);
  if (!error) acceptor.bind(endpoint, error);
  if (error == asio::error::address_in_use && ClaimOfferedPort(endpoint))
    acceptor.bind(endpoint, error);
  if (!error && !options.binds_only) error = ListenOrClaim(acceptor, options.backlog);
  return error;
}

Error WhyNot(const error_code& error) {
  if (error == asio::error::address_in_use) {
    return {Errc::kAlreadyExists, "the port is in use; is another broker running?"};
  }
  return {Errc::kStorage, error.message()};
}

bool IsNotHere(const error_code& error) {
  return error == boost::system::errc::address_not_available ||
         error == boost::system::errc::address_family_not_supported;
}

}  // namespace

Result<std::vector<tcp::endpoint>> EndpointsOf(asio::io_context& loop, const std::string& host,
                                               std::uint16_t port) {
  error_code error;
  if (host.empty()) {
    // A kernel without IPv6 has no such socket to give.
    tcp::socket probe(loop);
    probe.open(tcp::v6(), error);
    return std::vector{tcp::endpoint(error ? tcp::v4() : tcp::v6(), port)};
  }
  tcp::resolver resolver(loop);
  const auto found = resolver.resolve(
      host, std::to_string(port), tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error) return Fail(Errc::kInvalidArgument, "the host is not known: " + error.message());
  std::vector<tcp::endpoint> endpoints;
  for (const auto& entry : found) {
    if (std::ranges::find(endpoints, entry.endpoint()) == endpoints.end()) {
      endpoints.push_back(entry.endpoint());
    }
  }
  return endpoints;
}

Result<ListeningSockets> ListenOn(asio::io_context& loop, std::vector<tcp::endpoint> endpoints,
                                  const ListeningOptions& options) {
  ListeningSockets sockets;
  error_code not_here;
  for (tcp::endpoint& endpoint : endpoints) {
    if (!sockets.empty()) endpoint.port(sockets.front()->local_endpoint().port());
    auto socket = std::make_unique<tcp::acceptor>(loop);
    const error_code error = Bind(*socket, endpoint, options);
    if (IsNotHere(error)) {
      not_here = error;
      continue;
    }
    if (error) return std::unexpected(WhyNot(error));
    sockets.push_back(std::move(socket));
  }
  if (sockets.empty()) return Fail(Errc::kStorage, not_here.message());
  return sockets;
}

Status Listen(const ListeningSockets& sockets, int backlog) {
  for (const std::unique_ptr<tcp::acceptor>& socket : sockets) {
    const error_code error = ListenOrClaim(*socket, backlog);
    if (error) return std::unexpected(WhyNot(error));
  }
  return {};
}

bool AreReachable(const ListeningSockets& sockets) {
  return std::ranges::any_of(sockets, [](const std::unique_ptr<tcp::acceptor>& socket) {
    error_code error;
    const tcp::endpoint endpoint = socket->local_endpoint(error);
    return !error && !endpoint.address().is_loopback();
  });
}

// Where it cannot be had, the bind that needs it says so.
void SetPortSharing(int socket, bool may) {
  const int value = may ? 1 : 0;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEPORT, &value, sizeof(value));
}

}  // namespace gneiss::server
