// SPDX-License-Identifier: Apache-2.0
#include "server/net/port_offer.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <boost/asio/local/stream_protocol.hpp>
#include "server/net/listening_sockets.h"

namespace gneiss::server {
namespace {

constexpr int kOffersPerPortMax = 16;  // processes may have one port on different addresses
constexpr int kPortClaimTimeoutMs = 5000;

// Other releases use this name too. A claim is a sockaddr, and the response is the end of stream.
boost::asio::local::stream_protocol::endpoint PortOfferName(std::uint16_t port, int slot) {
  return {'\0' + ("gneiss-port-" + std::to_string(port) + "-" + std::to_string(slot))};
}

ucred PortOfferPeer(int socket) {
  ucred peer{.pid = 0, .uid = static_cast<uid_t>(-1), .gid = 0};
  socklen_t size = sizeof peer;
  ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size);
  return peer;
}

bool AwaitPortOfferPeer(int socket) {
  pollfd readable{.fd = socket, .events = POLLIN, .revents = 0};
  return ::poll(&readable, 1, kPortClaimTimeoutMs) == 1;
}

}  // namespace

PortOffer::PortOffer(std::uint16_t port)
    : socket_(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0)) {
  for (int slot = 0; port != 0 && !is_open_ && slot < kOffersPerPortMax; ++slot) {
    const auto name = PortOfferName(port, slot);
    is_open_ = ::bind(socket_, name.data(), static_cast<socklen_t>(name.size())) == 0 &&
               ::listen(socket_, kListenBacklog) == 0;
  }
}

PortOffer::~PortOffer() {
  ::shutdown(socket_, SHUT_RDWR);  // ends accept4
  worker_.Stop();
  if (socket_ >= 0) ::close(socket_);
}

void PortOffer::Start(Release release, Reopen reopen) {
  if (!is_open_) return;
  worker_.Start([this, on_claim = std::move(release), try_reopen = std::move(reopen)] {
    bool is_released = false;
    do {
      // The timeout gives the other process time to bind.
      while (is_released && !AwaitPortOfferPeer(socket_)) is_released = !try_reopen();
      const int claim = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC);
      if (claim < 0) continue;
      boost::asio::ip::tcp::endpoint wanted;
      if (PortOfferPeer(claim).uid == ::geteuid() && AwaitPortOfferPeer(claim) &&
          ::recv(claim, wanted.data(), wanted.capacity(), 0) > 0) {
        on_claim(wanted);
        is_released = true;
      }
      ::close(claim);
    } while (worker_.Sleep(std::chrono::milliseconds(10)));  // accept4 may keep failing
  });
}

bool ClaimOfferedPort(const boost::asio::ip::tcp::endpoint& wanted) {
  std::vector<int> offers;
  for (int slot = 0; slot < kOffersPerPortMax; ++slot) {
    const int offer = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (offer < 0) break;
    const auto name = PortOfferName(wanted.port(), slot);
    if (::connect(offer, name.data(), static_cast<socklen_t>(name.size())) == 0 &&
        PortOfferPeer(offer).uid == ::geteuid()) {
      offers.push_back(offer);
    } else {
      ::close(offer);
    }
  }
  const bool is_own =
      std::ranges::any_of(offers, [](int offer) { return PortOfferPeer(offer).pid == ::getpid(); });
  for (const int offer : offers) {
    if (!is_own && ::send(offer, wanted.data(), wanted.size(), MSG_NOSIGNAL) > 0)
      AwaitPortOfferPeer(offer);
    ::close(offer);
  }
  return !is_own && !offers.empty();
}

}  // namespace gneiss::server
