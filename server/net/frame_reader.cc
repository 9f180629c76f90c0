// SPDX-License-Identifier: Apache-2.0
#include "server/net/frame_reader.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>
#include <string>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/base/big_endian.h"
#include "protocol/frame.h"
#include "server/base/loops/client_presence.h"
#include "server/net/foreign_protocol.h"

namespace gneiss::server {

using protocol::kFrameSizeBytes;

// The bytes of one large frame while it arrives and as long as a slice of it lives. malloc, because
// realloc moves large blocks by page tables instead of copying.
class FrameReader::FrameBuffer {
 public:
  FrameBuffer(std::size_t size, std::shared_ptr<MemoryBudget> budget)
      : size_(size), charge_(std::move(budget)) {}
  FrameBuffer(const FrameBuffer&) = delete;
  FrameBuffer& operator=(const FrameBuffer&) = delete;
  ~FrameBuffer() { std::free(data_); }

  MemoryBudget& budget() const { return charge_.budget(); }
  int expected_log_dir() const { return expected_log_dir_; }
  void set_expected_log_dir(int index) { expected_log_dir_ = index; }
  WriteBacklogs::LogDirs AddLogDir(int index) { return log_dirs_ |= WriteBacklogs::BitOf(index); }

  bool complete() const { return filled_ == size_; }
  std::span<const std::byte> bytes() const { return {data_, filled_}; }
  // Room that is charged and allocated.
  std::span<std::byte> room() const {
    return {data_ + filled_, std::min(charge_.bytes(), size_) - filled_};
  }
  void Fill(std::size_t count) { filled_ += count; }
  std::size_t charged() const { return charge_.bytes(); }
  std::size_t uncharged() const { return size_ - charge_.bytes(); }
  bool TryOverdraw(TimePoint waits_since) {
    return charge_.TryOverdrawTo(size_, waits_since) && TryGrow();
  }

  // Doubles the room; false when the budget is used up.
  bool TryGrow() {
    const std::size_t charge =
        std::min(size_, std::max(limits::kFrameChargeStep, charge_.bytes() * 2));
    if (!charge_.TryGrowTo(charge, expected_log_dir_)) return false;
    const std::size_t capacity = std::max(charge, std::min(size_, limits::kFrameWholeBytesMax));
    if (capacity > capacity_) {
      void* grown = std::realloc(data_, capacity);
      if (grown == nullptr) throw std::bad_alloc();
      data_ = static_cast<std::byte*>(grown);
      capacity_ = capacity;
    }
    return true;
  }

 private:
  const std::size_t size_;
  Reservation charge_;
  int expected_log_dir_ = WriteBacklogs::kUnknown;
  WriteBacklogs::LogDirs log_dirs_ = 0;
  std::byte* data_ = nullptr;
  std::size_t capacity_ = 0;
  std::size_t filled_ = 0;
};

FrameReader::FrameReader(asio::ip::tcp::socket& socket, TlsStream* tls, std::size_t frame_bytes_max,
                         std::shared_ptr<MemoryBudget> budget)
    : socket_(socket),
      tls_(tls),
      frame_bytes_max_(frame_bytes_max),
      budget_(std::move(budget)),
      last_read_(std::chrono::steady_clock::now()) {}

std::span<std::byte> FrameReader::IdleBuffer() {
  if (tls_ != nullptr || begin_ != end_) return {};
  begin_ = end_ = 0;
  return read_ahead_;
}

void FrameReader::NoteRead(std::size_t count) {
  end_ += count;
  last_read_ = std::chrono::steady_clock::now();
}

std::optional<SharedBytes> FrameReader::TakeBuffered() {
  const std::span<const std::byte> unread = read_ahead();
  if (unread.size() < kFrameSizeBytes) return std::nullopt;
  const Result<std::size_t> size = CheckSize(unread.first<kFrameSizeBytes>());
  if (!size || *size > unread.size() - kFrameSizeBytes) return std::nullopt;
  begin_ += kFrameSizeBytes + *size;
  return SharedBytes::CopyOf(unread.subspan(kFrameSizeBytes, *size));
}

asio::awaitable<Result<SharedBytes>> FrameReader::Next() {
  while (read_ahead().size() < kFrameSizeBytes) GNEISS_CO_RETURN_IF_ERROR(co_await FillReadAhead());
  GNEISS_CO_ASSIGN_OR_RETURN(const std::size_t size,
                             CheckSize(read_ahead().first<kFrameSizeBytes>()));
  begin_ += kFrameSizeBytes;
  if (size > read_ahead_.size() - kFrameSizeBytes) co_return co_await ReadLarge(size);
  while (read_ahead().size() < size) GNEISS_CO_RETURN_IF_ERROR(co_await FillReadAhead());
  SharedBytes frame = SharedBytes::CopyOf(read_ahead().first(size));
  begin_ += size;
  co_return frame;
}

Result<std::size_t> FrameReader::CheckSize(std::span<const std::byte, 4> prefix) const {
  Result<std::size_t> size = protocol::ParseFrameSize(prefix, frame_bytes_max_);
  if (!size && allows_empty_ && LoadBigEndian<std::int32_t>(prefix.data()) == 0) return 0;
  const std::string_view guess = size ? std::string_view() : GuessProtocol(prefix);
  if (guess.empty()) return size;
  return Fail(Errc::kMalformed, "the peer speaks " + std::string(guess) +
                                    ", but this port expects Kafka's protocol in plain text");
}

asio::awaitable<Status> FrameReader::FillReadAhead() {
  if (begin_ > 0) {
    std::memmove(read_ahead_.data(), read_ahead_.data() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
  }
  GNEISS_CO_ASSIGN_OR_RETURN(const std::size_t count,
                             co_await ReadSome(std::span(read_ahead_).subspan(end_)));
  end_ += count;
  co_return Status();
}

asio::awaitable<Result<SharedBytes>> FrameReader::ReadLarge(std::size_t size) {
  auto frame = std::make_shared<FrameBuffer>(size, budget_);
  while (read_ahead().size() < sizeof(std::int16_t))
    GNEISS_CO_RETURN_IF_ERROR(co_await FillReadAhead());
  if (LoadBigEndian<std::int16_t>(read_ahead().data()) ==
      std::to_underlying(protocol::ApiKey::kProduce)) {
    if (MustAwaitLogDir(*frame)) GNEISS_CO_RETURN_IF_ERROR(co_await AwaitLogDir(*frame));
    last_produce_ = frame;
  }
  frame_began_ = std::chrono::steady_clock::now();
  while (!frame->complete()) {
    if (frame->room().empty()) GNEISS_CO_RETURN_IF_ERROR(co_await MakeRoom(*frame));
    std::span<std::byte> room = frame->room();
    room = room.first(std::min(room.size(), limits::kBytesPerLoopTurn));
    if (!read_ahead().empty()) {  // all of it belongs to this frame, which is larger
      const std::size_t count = std::min(room.size(), read_ahead().size());
      std::memcpy(room.data(), read_ahead().data(), count);
      begin_ += count;
      frame->Fill(count);
      continue;
    }
    GNEISS_CO_ASSIGN_OR_RETURN(const std::size_t count, co_await ReadSome(room));
    frame->Fill(count);
  }
  frame_began_.reset();
  last_buffer_ = frame;
  const std::span<const std::byte> bytes = frame->bytes();
  co_return SharedBytes(std::move(frame), bytes);
}

std::optional<std::shared_ptr<const void>> FrameReader::HoldForLogDir(
    const std::shared_ptr<FrameBuffer>& frame, int index) {
  struct Hold {
    Hold(std::shared_ptr<FrameBuffer> held, int dir)
        : buffer(std::move(held)), entry(buffer->budget().backlogs(), dir, buffer->charged()) {}
    std::shared_ptr<FrameBuffer> buffer;  // keeps the budget alive
    WriteBacklogs::Entry entry;
  };
  MemoryBudget& budget = frame->budget();
  if (index >= budget.backlogs().count()) return nullptr;
  if (budget.backlogs().IsOverfull(index, budget.limit())) return std::nullopt;
  last_log_dirs_ = frame->AddLogDir(index);
  return std::make_shared<Hold>(frame, index);
}

bool FrameReader::MustAwaitLogDir(FrameBuffer& frame) const {
  const WriteBacklogs& backlogs = frame.budget().backlogs();
  if (backlogs.count() == 0) return false;
  const bool is_pipelined = !last_produce_.expired();
  frame.set_expected_log_dir(backlogs.Expect(last_log_dirs_, is_pipelined));
  // A producer of little does not wait for its share with those of much, unless the disk is
  // stalled.
  return backlogs.HasShare(frame.expected_log_dir(), is_pipelined, frame.budget().limit()) &&
         (is_pipelined || frame.uncharged() > MemoryBudget::kSmallBytes ||
          backlogs.AgeOf(frame.expected_log_dir()) >= WriteBacklogs::kStalled);
}

asio::awaitable<Status> FrameReader::AwaitLogDir(FrameBuffer& frame) {
  WriteBacklogs& backlogs = frame.budget().backlogs();
  const int dir = frame.expected_log_dir();
  const TimePoint began = Clock::System().Now();
  const WaitList::Wait wait(backlogs.waiting(dir), Clock::System());
  while (MustAwaitLogDir(frame)) {
    const TimePoint::duration waited = std::min(Clock::System().Now() - began, backlogs.AgeOf(dir));
    if (waited > limits::kMemoryWaitMax)
      co_return Fail(Errc::kResourceExhausted,
                     "its log directory does not write the earlier requests");
    asio::steady_timer timer(
        socket_.get_executor(),
        std::chrono::milliseconds(2) +
            (std::min<TimePoint::duration>(backlogs.AgeOf(dir), WriteBacklogs::kHung) / 64));
    co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
    // Only a reset counts: a client that has closed in order may have sent this with acks=0.
    if (ClientPresence(socket_.native_handle()).HasLeft(limits::kMemoryPollInterval))
      co_return Fail(Errc::kShuttingDown, "closed");
  }
  co_return Status();
}

// Waits by looking again: a used-up budget is an emergency, and a queue of waiters would have to be
// woken from whichever thread lets go of a frame.
asio::awaitable<Status> FrameReader::MakeRoom(FrameBuffer& frame) {
  if (frame.TryGrow()) co_return Status();
  const std::size_t held = frame.charged();
  MemoryBudget& budget = frame.budget();
  const WaitList::Wait wait(budget.waits(), Clock::System());
  budget.BeginWait(held);
  // The time in which it may not send does not count against the peer.
  const TimePoint began = std::chrono::steady_clock::now();
  const TimePoint::duration spent = began - *std::exchange(frame_began_, std::nullopt);
  const auto try_again = [&frame, began] { return frame.TryGrow() || frame.TryOverdraw(began); };
  bool grown = try_again();
  while (!grown && socket_.is_open() &&
         !budget.IsHopeless(frame.uncharged(), began, limits::kMemoryWaitMax)) {
    asio::steady_timer timer(socket_.get_executor(), limits::kMemoryPollInterval);
    co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
    grown = try_again();
  }
  frame_began_ = std::chrono::steady_clock::now() - spent;
  budget.EndWait(held);
  if (grown) co_return Status();
  if (!socket_.is_open()) co_return Fail(Errc::kShuttingDown, "closed");
  co_return Fail(Errc::kResourceExhausted,
                 "no memory for its request in time (queued.max.request.bytes)");
}

asio::awaitable<Result<std::size_t>> FrameReader::ReadByTls(std::span<std::byte> into) {
  while (socket_.is_open()) {
    Result<std::size_t> count = tls_->Read(into);
    if (count) {
      last_read_ = std::chrono::steady_clock::now();
      // There may be more, without an end: others of the loop have their turn, as after any read.
      if (*count == into.size()) {
        co_await asio::post(socket_.get_executor(), asio::use_awaitable);
      }
      co_return count;
    }
    if (count.error().code != Errc::kWouldBlock) co_return count;
    co_await socket_.async_wait(asio::ip::tcp::socket::wait_read,
                                asio::as_tuple(asio::use_awaitable));
  }
  co_return Fail(Errc::kShuttingDown, "closed");
}

asio::awaitable<Result<std::size_t>> FrameReader::ReadSome(std::span<std::byte> into) {
  if (tls_ != nullptr) co_return co_await ReadByTls(into);
  const asio::mutable_buffer buffer(into.data(), into.size());
  const auto [error, count] =
      co_await socket_.async_read_some(buffer, asio::as_tuple(asio::use_awaitable));
  if (error) co_return Fail(Errc::kShuttingDown, error.message());
  last_read_ = std::chrono::steady_clock::now();
  co_return count;
}

}  // namespace gneiss::server
