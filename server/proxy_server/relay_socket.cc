// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/relay_socket.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <utility>

#include <fcntl.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>
#include <unistd.h>

namespace gneiss::server::proxy {
namespace {

// Of a system call that moves bytes: 0 if it would block.
Result<std::size_t> Moved(ssize_t result) {
  if (result > 0) return static_cast<std::size_t>(result);
  if (result < 0 && (errno == EAGAIN || errno == EINTR)) return 0;
  return Fail(Errc::kShuttingDown, "closed");
}

}  // namespace

// Linux refuses the size to a user who has many pipes; copying is then faster.
SplicePipe::SplicePipe()
    : is_usable_(::pipe2(ends_.data(), O_NONBLOCK | O_CLOEXEC) == 0 &&
                 ::fcntl(ends_[0], F_SETPIPE_SZ, kBytes) > 0) {}

SplicePipe::~SplicePipe() {
  for (const int end : ends_) {
    if (end >= 0) ::close(end);
  }
}

RelaySocket::~RelaySocket() {
  if (is_borrowed_) descriptor_.release();
}

void RelaySocket::Accept(int fd, std::shared_ptr<const TlsContext> tls) {
  descriptor_.assign(fd);
  descriptor_.non_blocking(true);
  if (tls != nullptr) accepted_tls_ = std::make_unique<TlsStream>(std::move(tls), fd);
}

void RelaySocket::Borrow(BlockingClient& upstream) {
  descriptor_.assign(upstream.fd());
  is_borrowed_ = true;
  upstream_tls_ = upstream.channel();
  const int on = 1;
  ::setsockopt(fd(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

Result<std::size_t> RelaySocket::Read(std::span<std::byte> into) {
  if (is_plain()) return Moved(::recv(fd(), into.data(), into.size(), 0));
  std::size_t filled = 0;
  if (accepted_tls_ != nullptr) {
    Result<std::size_t> read = accepted_tls_->Read(into);
    if (!read && read.error().code != Errc::kWouldBlock) return read;
    filled = read.value_or(0);
  }
  while (upstream_tls_ != nullptr && filled < into.size()) {  // one TLS record each
    Result<std::size_t> read = Moved(upstream_tls_->Receive(into.subspan(filled)));
    if (!read && filled == 0) return read;
    if (read.value_or(0) == 0) break;
    filled += *read;
  }
  was_read_full_ = filled == into.size();
  return filled;
}

Result<std::size_t> RelaySocket::Send(std::span<const std::byte> bytes, bool has_more) {
  if (is_plain())
    return Moved(
        ::send(fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL | (has_more ? MSG_MORE : 0)));
  if (accepted_tls_ != nullptr) {
    GNEISS_RETURN_IF_ERROR(accepted_tls_->Encrypt(bytes));
    return bytes.size();
  }
  std::size_t sent = 0;
  while (sent < bytes.size()) {
    GNEISS_ASSIGN_OR_RETURN(const std::size_t count,
                            Moved(upstream_tls_->Send(bytes.subspan(sent))));
    if (count == 0) break;
    sent += count;
  }
  return sent;
}

Status RelaySocket::Write(const Output& out) {
  for (const auto& piece : out.pieces) {
    // The peer has no use for a part of a frame, so that need not leave at once.
    const bool has_more = !out.ends_frame || &piece != &out.pieces.back();
    GNEISS_ASSIGN_OR_RETURN(const std::size_t sent,
                            unsent_.empty() ? Send(piece, has_more) : Result<std::size_t>(0));
    unsent_ += AsText(piece.subspan(sent));
  }
  return accepted_tls_ != nullptr ? Flush() : Status();
}

Status RelaySocket::Flush() {
  if (accepted_tls_ != nullptr) {
    const Status flushed = accepted_tls_->Flush();
    return !flushed && flushed.error().code == Errc::kWouldBlock ? Status() : flushed;
  }
  if (unsent_.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(const std::size_t sent, Send(AsBytes(unsent_), /*has_more=*/false));
  unsent_.erase(0, sent);
  if (unsent_.empty()) unsent_.shrink_to_fit();
  return {};
}

std::size_t RelaySocket::unsent_bytes() const {
  return accepted_tls_ != nullptr ? accepted_tls_->unsent_bytes() : unsent_.size();
}

std::size_t RelaySocket::Room() {
  std::array<std::uint32_t, SK_MEMINFO_VARS> memory{};
  socklen_t size = sizeof memory;
  ::getsockopt(fd(), SOL_SOCKET, SO_MEMINFO, memory.data(), &size);
  return memory[SK_MEMINFO_SNDBUF] -
         std::min(memory[SK_MEMINFO_SNDBUF], memory[SK_MEMINFO_WMEM_QUEUED]);
}

Result<std::size_t> RelaySocket::SpliceTo(RelaySocket& to, SplicePipe& pipe, std::size_t bytes_max,
                                          std::size_t frame_left) {
  const ssize_t result =
      ::splice(fd(), nullptr, pipe.ends_[1], nullptr, bytes_max, SPLICE_F_NONBLOCK);
  if (result < 0 &&
      (errno == EINVAL || errno == ENOSYS || errno == EPERM)) {  // as in some sandboxes
    pipe.is_usable_ = false;
    return 0;
  }
  GNEISS_ASSIGN_OR_RETURN(const std::size_t read, Moved(result));
  if (read == 0) return 0;
  const unsigned flags = SPLICE_F_NONBLOCK | (read < frame_left ? SPLICE_F_MORE : 0);
  const std::size_t sent =
      Moved(::splice(pipe.ends_[0], nullptr, to.fd(), nullptr, read, flags)).value_or(0);
  if (sent == read) return read;
  // Flush meets an error again. If this throws, no other connection must get the rest.
  pipe.is_usable_ = false;
  to.unsent_.resize(read - sent);
  if (::read(pipe.ends_[0], to.unsent_.data(), read - sent) != std::ssize(to.unsent_)) {
    to.unsent_.clear();
    return Fail(Errc::kInternal, "cannot read from a pipe");
  }
  pipe.is_usable_ = true;
  return read;
}

void RelaySocket::EndOutput() {
  if (accepted_tls_ != nullptr) accepted_tls_->SayFarewell();
  ::shutdown(fd(), SHUT_WR);
}

void RelaySocket::Shutdown() {
  if (!is_open()) return;
  ::shutdown(fd(), SHUT_RDWR);
  descriptor_.cancel();
}

}  // namespace gneiss::server::proxy
