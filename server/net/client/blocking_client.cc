// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/blocking_client.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "server/net/client/interrupter.h"
#include "server/net/client/route.h"
#include "server/net/client/stall_timer.h"

namespace gneiss::server {
namespace {

using Deadline = std::chrono::steady_clock::time_point;

Deadline After(std::chrono::milliseconds timeout) {
  return std::chrono::steady_clock::now() + timeout;
}

std::unexpected<Error> Failed(const std::string& what) {
  const int error = errno;
  return Fail(Errc::kStorage, what + ": " + std::strerror(error), error);
}

// Waits until the socket is ready for `events`.
Status Await(int fd, short events, Deadline deadline) {
  while (true) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
        deadline - std::chrono::steady_clock::now());
    if (left.count() < 0) return Fail(Errc::kTimedOut, "timed out waiting for a response");
    pollfd poll_fd{fd, events, 0};
    const auto wait = std::min<std::chrono::milliseconds>(left, std::chrono::hours(1));
    const int ready = ::poll(&poll_fd, 1, static_cast<int>(wait.count()) + 1);
    if (ready > 0) return {};
    if (ready < 0 && errno != EINTR) return Failed("poll");
  }
}

using ResolvedAddresses = std::shared_ptr<const addrinfo>;

Result<ResolvedAddresses> LookUpHost(const std::string& host, std::uint16_t port, int flags = 0) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (error != 0) return Fail(Errc::kNotFound, host + ": " + ::gai_strerror(error));
  return ResolvedAddresses(found, &::freeaddrinfo);
}

// One lookup serves all connections that wait for it, of which a proxy has thousands.
struct SharedLookup {
  static std::shared_ptr<SharedLookup> Of(const std::string& address) {
    constexpr std::chrono::seconds kJoinableFor{1};
    static auto& mutex = *new Mutex;
    static auto& recent = *new std::map<std::string, std::shared_ptr<SharedLookup>>;
    const MutexLock lock(mutex);
    std::erase_if(recent, [oldest = After(-kJoinableFor)](const auto& entry) {
      return entry.second.use_count() == 1 || entry.second->began < oldest;
    });
    return recent.try_emplace(address, std::make_shared<SharedLookup>()).first->second;
  }

  const Deadline began = After({});
  std::once_flag once;
  Result<ResolvedAddresses> found;
};

Result<ResolvedAddresses> ResolveHost(const std::string& host, std::uint16_t port,
                                      std::chrono::milliseconds timeout,
                                      const RemoteOptions* remote) {
  if (remote == nullptr) return LookUpHost(host, port);
  if (auto numeric = LookUpHost(host, port, AI_NUMERICHOST)) return numeric;
  const auto lookup = SharedLookup::Of(HostAndPort(host, port));
  const auto look_up = [=] {
    std::call_once(lookup->once, [&] { lookup->found = LookUpHost(host, port); });
  };
  const Status ran = remote->interrupter.Run(look_up, timeout);
  if (!ran) return Fail(ran.error().code, "DNS lookup: " + ran.error().detail);
  return lookup->found;
}

void CloseSocket(int fd, const RemoteOptions* remote) {
  if (remote != nullptr) remote->interrupter.SetSocket(-1);
  ::close(fd);
}

Result<int> ConnectTo(const addrinfo& address, Deadline deadline, const RemoteOptions* remote) {
  const int fd = ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return Failed("socket");
  Status connected;
  if (::connect(fd, address.ai_addr, address.ai_addrlen) != 0) connected = Failed("connect");
  if (remote != nullptr)
    remote->interrupter.SetSocket(fd);  // shutdown has no effect before connect
  if (!connected && connected.error().os_error == EINPROGRESS) {
    connected = Await(fd, POLLOUT, deadline);
    int error = 0;
    socklen_t size = sizeof error;
    if (connected && ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error != 0) {
      errno = error;
      connected = Failed("connect");
    }
  }
  if (!connected) {
    CloseSocket(fd, remote);
    return std::unexpected(connected.error());
  }
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

Result<int> ConnectToHost(const HostPort& peer, std::chrono::milliseconds timeout,
                          const RemoteOptions* remote) {
  GNEISS_ASSIGN_OR_RETURN(const ResolvedAddresses found,
                          ResolveHost(peer.host, peer.port, timeout, remote));
  Result<int> fd = Fail(Errc::kNotFound, peer.host + " has no address");
  for (const addrinfo* address = found.get(); address != nullptr && !fd;
       address = address->ai_next) {
    fd = ConnectTo(*address, After(timeout), remote);
  }
  return fd;
}

}  // namespace

Result<BlockingClient> BlockingClient::Connect(const std::string& host, std::uint16_t port,
                                               std::chrono::milliseconds timeout,
                                               const RemoteOptions* remote) {
  const Route direct;
  const Route& route = remote != nullptr && remote->route != nullptr ? *remote->route : direct;
  const HostPort target = route.TargetOf({host, port});
  const HostPort peer = route.tunnel ? route.tunnel->address : target;
  const auto failed = [&](Error error) {
    const std::string via = route.tunnel ? "tunnel " : "mapped to ";
    if (peer != HostPort{host, port})
      error.detail.insert(0, via + HostAndPort(peer.host, peer.port) + ": ");
    return std::unexpected(std::move(error));
  };
  const Result<int> fd = ConnectToHost(peer, timeout, remote);
  if (!fd) return failed(fd.error());
  BlockingClient client(*fd, timeout, remote);
  client.host_ = host;
  const Status opened = route.tunnel ? OpenTunnel(client, *route.tunnel, target) : Status();
  if (!opened) return failed(opened.error());
  return client;
}

BlockingClient::BlockingClient(BlockingClient&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)),
      host_(std::move(other.host_)),
      remote_(other.remote_),
      channel_(std::move(other.channel_)),
      timeout_(other.timeout_),
      client_id_(std::move(other.client_id_)),
      sent_correlation_id_(other.sent_correlation_id_),
      last_correlation_id_(other.last_correlation_id_) {}

BlockingClient& BlockingClient::operator=(BlockingClient&& other) noexcept {
  std::swap(fd_, other.fd_);
  std::swap(host_, other.host_);
  std::swap(remote_, other.remote_);
  std::swap(channel_, other.channel_);
  timeout_ = other.timeout_;
  std::swap(client_id_, other.client_id_);
  sent_correlation_id_ = other.sent_correlation_id_;
  last_correlation_id_ = other.last_correlation_id_;
  return *this;
}

BlockingClient::~BlockingClient() {
  if (fd_ >= 0) CloseSocket(fd_, remote_);
}

std::optional<HostPort> BlockingClient::PeerAddress() const {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  char host[NI_MAXHOST];
  char port[NI_MAXSERV];
  if (::getpeername(fd_, address, &size) != 0 ||
      ::getnameinfo(address, size, host, sizeof host, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return std::nullopt;
  }
  return HostPort{host, static_cast<std::uint16_t>(std::stoi(port))};
}

Result<std::string> BlockingClient::Encode(const client::Outgoing& request, std::int16_t version) {
  sent_correlation_id_ = sent_correlation_id_ % INT32_MAX + 1;
  wire::Writer out;
  out.WriteInt32(0);  // the size, filled in below
  out.WriteInt16(request.api.key);
  out.WriteInt16(version);
  out.WriteInt32(sent_correlation_id_);
  out.WriteString(wire::Form::kClassic, request.client_id.value_or(client_id_));
  if (version >= request.api.first_flexible) out.WriteUnsignedVarint(0);
  GNEISS_RETURN_IF_ERROR(request.encode(out, version));
  GNEISS_RETURN_IF_ERROR(out.status());
  std::string bytes = out.TakeString();
  StoreBigEndian(bytes.data(), static_cast<std::int32_t>(bytes.size() - sizeof(std::int32_t)));
  return bytes;
}

Result<wire::Reader> BlockingClient::ReceiveBody(std::int16_t api_key, wire::Form form) {
  GNEISS_ASSIGN_OR_RETURN(SharedBytes frame, ReceiveFrame());
  wire::Reader in(std::move(frame));
  last_correlation_id_ = in.ReadInt32();
  if (protocol::ResponseHeaderVersionOf(api_key, form) == protocol::ResponseHeaderVersion::kV1)
    in.SkipTags();
  return in;
}

Status BlockingClient::CheckCorrelationId(std::int32_t expected) const {
  if (last_correlation_id_ == expected) return {};
  return Fail(Errc::kMalformed, "a response has the wrong correlation id");
}

Status BlockingClient::AwaitSocket(short events, Deadline deadline) const {
  if (remote_ == nullptr) return Await(fd_, events, deadline);
  for (StallTimer timer(fd_, timeout_);;) {
    Status ready = Await(fd_, events, timer.next_check());
    if (ready || ready.error().code != Errc::kTimedOut || timer.HasExpired()) return ready;
  }
}

Status BlockingClient::SendRaw(std::span<const std::byte> bytes) {
  const Deadline deadline = After(timeout_);
  while (!bytes.empty()) {
    const ssize_t sent =
        channel_ ? channel_->Send(bytes) : ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent >= 0) {
      if (remote_ != nullptr) remote_->bytes.sent += static_cast<std::size_t>(sent);
      bytes = bytes.subspan(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      GNEISS_RETURN_IF_ERROR(AwaitSocket(POLLOUT, deadline));
    } else if (errno == EPIPE || errno == ECONNRESET) {
      return Fail(Errc::kShuttingDown, "the peer closed the connection", ECONNRESET);
    } else if (errno != EINTR) {
      return Failed("send");
    }
  }
  return {};
}

Result<std::size_t> BlockingClient::ReceiveSome(std::span<std::byte> into, Deadline deadline) {
  while (true) {
    const ssize_t received =
        channel_ ? channel_->Receive(into) : ::recv(fd_, into.data(), into.size(), 0);
    if (received > 0) return static_cast<std::size_t>(received);
    if (received == 0 || errno == ECONNRESET) {
      return Fail(Errc::kShuttingDown, "the peer closed the connection", ECONNRESET);
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK) {
      GNEISS_RETURN_IF_ERROR(AwaitSocket(POLLIN, deadline));
    } else if (errno != EINTR) {
      return Failed("recv");
    }
  }
}

Status BlockingClient::ReceiveExactly(std::span<std::byte> into) {
  constexpr std::size_t kProgressBytes = std::size_t{64} << 10;  // a trickle is no progress
  Deadline deadline = After(timeout_);
  for (std::size_t progress = 0; !into.empty();) {
    GNEISS_ASSIGN_OR_RETURN(const std::size_t received, ReceiveSome(into, deadline));
    if (remote_ != nullptr) remote_->bytes.received += received;
    into = into.subspan(received);
    progress += received;
    if (progress < kProgressBytes) continue;
    progress = 0;
    deadline = After(timeout_);
  }
  return {};
}

Result<SharedBytes> BlockingClient::ReceiveFrame() {
  std::byte prefix[sizeof(std::int32_t)];
  GNEISS_RETURN_IF_ERROR(ReceiveExactly(prefix));
  const auto size = LoadBigEndian<std::int32_t>(prefix);
  if (size < static_cast<std::int32_t>(sizeof(std::int32_t)) ||
      (remote_ != nullptr && size > kRemoteResponseBytesMax)) {
    return Fail(Errc::kMalformed, "a response of " + std::to_string(size) + " bytes");
  }
  // All that brokers are asked for has room in the first piece. The size alone may be any number.
  constexpr std::size_t kPieceMax = std::size_t{64} << 20;
  std::string frame;
  for (auto left = static_cast<std::size_t>(size); left > 0;) {
    const std::size_t begin = frame.size(), piece = std::min(left, kPieceMax);
    frame.resize_and_overwrite(begin + piece, [&](char*, std::size_t) { return begin + piece; });
    GNEISS_RETURN_IF_ERROR(ReceiveExactly(std::as_writable_bytes(std::span(frame)).subspan(begin)));
    left -= piece;
  }
  return SharedBytes::Own(std::move(frame));
}

Status BlockingClient::WaitUntilClosed() {
  std::vector<std::byte> dropped(std::size_t{64} << 10);
  while (true) {
    const Result<std::size_t> received = ReceiveSome(dropped, After(timeout_));
    if (received) continue;
    if (received.error().code == Errc::kShuttingDown) return {};
    return std::unexpected(received.error());
  }
}

}  // namespace gneiss::server
