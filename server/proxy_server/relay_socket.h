// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include "protocol/base/result.h"
#include "server/net/client/blocking_client.h"
#include "server/proxy_server/frame_stream.h"
#include "server/security/tls_stream.h"

namespace gneiss::server::proxy {

// The kernel buffer through which splice(2) moves bytes between sockets. It is empty between calls,
// so the connections of a loop share one.
class SplicePipe {
 public:
  static constexpr std::size_t kBytes = std::size_t{256} << 10;

  SplicePipe();
  ~SplicePipe();
  SplicePipe(const SplicePipe&) = delete;
  SplicePipe& operator=(const SplicePipe&) = delete;

  bool is_usable() const { return is_usable_; }

 private:
  friend class RelaySocket;
  std::array<int, 2> ends_{-1, -1};
  bool is_usable_ = false;
};

// RelaySocket is one side of a relayed connection, with or without TLS. No call blocks, and it has
// a buffer only while its peer does not take what is written. Errors: kShuttingDown when the
// connection has ended; those of TlsStream. Threads: its loop.
class RelaySocket {
 public:
  using Descriptor =
      boost::asio::posix::basic_stream_descriptor<boost::asio::io_context::executor_type>;

  explicit RelaySocket(boost::asio::io_context& loop) : descriptor_(loop) {}
  ~RelaySocket();

  // Takes over a client's socket. With `tls`, the caller drives the handshake.
  void Accept(int fd, std::shared_ptr<const TlsContext> tls);
  // `upstream` keeps its socket, and outlives this.
  void Borrow(BlockingClient& upstream);

  bool is_open() const { return descriptor_.is_open(); }
  bool is_plain() const { return accepted_tls_ == nullptr && upstream_tls_ == nullptr; }
  TlsStream* accepted_tls() const { return accepted_tls_.get(); }
  Descriptor& descriptor() { return descriptor_; }

  // 0: nothing has arrived.
  Result<std::size_t> Read(std::span<std::byte> into);
  // Whether TLS may have input that polling the socket does not show.
  bool may_have_input() const { return was_read_full_ && !is_plain(); }

  // What the peer does not take at once stays here: Flush when the socket is writable.
  Status Write(const Output& out);
  Status Flush();
  std::size_t unsent_bytes() const;
  // Roughly how many bytes the kernel would take now.
  std::size_t Room();

  // Moves up to `bytes_max` of the `frame_left` bytes that a frame still has. 0: nothing has
  // arrived. REQUIRES: both are plain, and `to` has nothing unsent.
  Result<std::size_t> SpliceTo(RelaySocket& to, SplicePipe& pipe, std::size_t bytes_max,
                               std::size_t frame_left);

  // The peer reads the end after what was written.
  void EndOutput();
  // Also ends the waits. The descriptor stays open for other threads that may be using it.
  void Shutdown();

 private:
  int fd() { return descriptor_.native_handle(); }
  // Returns how many bytes were taken.
  Result<std::size_t> Send(std::span<const std::byte> bytes, bool has_more);

  Descriptor descriptor_;
  std::unique_ptr<TlsStream> accepted_tls_;
  BlockingClient::Channel* upstream_tls_ = nullptr;
  bool is_borrowed_ = false;
  bool was_read_full_ = true;
  std::string unsent_;
};

}  // namespace gneiss::server::proxy
