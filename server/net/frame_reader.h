// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "server/base/limits.h"
#include "server/net/memory_budget.h"
#include "server/security/tls_stream.h"

namespace gneiss::server {

namespace asio = boost::asio;

// FrameReader cuts a connection's bytes into request frames.
//
// A frame that fits the read-ahead buffer costs one read, one allocation and no budget. A larger
// one is read straight into its own buffer, charged to the budget as it arrives: what a peer
// announces costs nothing until it sends it.
// Threads: its connection's loop only.
class FrameReader {
 public:
  // `frame_bytes_max` is socket.request.max.bytes. `tls` is null for plain text. Socket and TLS
  // must outlive the reader.
  FrameReader(asio::ip::tcp::socket& socket, TlsStream* tls, std::size_t frame_bytes_max,
              std::shared_ptr<MemoryBudget> budget);

  // The next frame, without its size prefix. Errors: kShuttingDown when the peer or the broker has
  // closed the socket, kMalformed for a size that no request has, kResourceExhausted when the
  // budget had no room for too long.
  asio::awaitable<Result<SharedBytes>> Next();

  // The usual small frame needs no coroutine: the caller reads the socket into IdleBuffer(), unless
  // that is empty, reports it by NoteRead, and calls Next only if TakeBuffered has no frame.
  std::span<std::byte> IdleBuffer();
  void NoteRead(std::size_t count);
  std::optional<SharedBytes> TakeBuffered();

  class FrameBuffer;
  // Of the frame that was returned last, once. Expired if that was not charged.
  std::weak_ptr<FrameBuffer> TakeBuffer() { return std::move(last_buffer_); }
  // See RequestContext::HoldForLogDir. Any thread.
  std::optional<std::shared_ptr<const void>> HoldForLogDir(
      const std::shared_ptr<FrameBuffer>& frame, int index);

  // These hold from the next frame on.
  void set_budget(const std::shared_ptr<MemoryBudget>& budget) { budget_ = budget; }
  void set_frame_bytes_max(std::size_t bytes) { frame_bytes_max_ = bytes; }
  void set_allows_empty(bool allows) { allows_empty_ = allows; }  // a bare SASL token may be

  // When the peer last sent anything.
  TimePoint last_read() const { return last_read_; }
  // When the large frame began that is not complete yet, if there is one and it waits for the peer.
  std::optional<TimePoint> frame_began() const { return frame_began_; }

 private:
  std::span<const std::byte> read_ahead() const {
    return std::span(read_ahead_).subspan(begin_, end_ - begin_);
  }
  Result<std::size_t> CheckSize(std::span<const std::byte, 4> prefix) const;
  asio::awaitable<Status> FillReadAhead();
  asio::awaitable<Result<SharedBytes>> ReadLarge(std::size_t size);
  bool MustAwaitLogDir(FrameBuffer& frame) const;
  asio::awaitable<Status> AwaitLogDir(FrameBuffer& frame);
  asio::awaitable<Status> MakeRoom(FrameBuffer& frame);
  asio::awaitable<Result<std::size_t>> ReadSome(std::span<std::byte> into);
  asio::awaitable<Result<std::size_t>> ReadByTls(std::span<std::byte> into);

  asio::ip::tcp::socket& socket_;
  TlsStream* const tls_;
  std::size_t frame_bytes_max_;
  bool allows_empty_ = false;
  std::shared_ptr<MemoryBudget> budget_;
  std::weak_ptr<FrameBuffer> last_buffer_, last_produce_;
  std::atomic<WriteBacklogs::LogDirs> last_log_dirs_ = 0;
  TimePoint last_read_;
  std::optional<TimePoint> frame_began_;
  std::array<std::byte, limits::kReadAheadBytes> read_ahead_;  // [begin_, end_) is unread
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

}  // namespace gneiss::server
