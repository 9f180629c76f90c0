// SPDX-License-Identifier: Apache-2.0
#include "server/net/fragment_writer.h"

#include <fcntl.h>
#include <linux/sock_diag.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <span>

#include "server/base/limits.h"

namespace gneiss::server {
namespace {

// The kernel takes longer for an iovec of this size than we for a copy.
constexpr std::size_t kGatheredSliceMax = 512;
// Still in the CPU's cache when the kernel copies it. Four TCP segments of loopback: 256 KiB
// measured a seventh slower there.
constexpr std::size_t kGatherBufferBytes = std::size_t{4} * 65'483;
// Splicing costs two system calls for a fragment, and pinning pages for each slice.
constexpr std::size_t kSplicedFragmentMin = std::size_t{64} << 10;
constexpr std::size_t kSplicedSliceMin = std::size_t{8} << 10;
// So much is offered without asking whether the socket has space for it.
constexpr std::size_t kOfferedBytesMin = std::size_t{32} << 10;

std::span<std::byte> GatherBuffer() {
  thread_local const auto buffer = std::make_unique_for_overwrite<std::byte[]>(kGatherBufferBytes);
  return {buffer.get(), kGatherBufferBytes};
}

Result<std::size_t> SentBytes(ssize_t sent) {
  if (sent >= 0) return static_cast<std::size_t>(sent);
  if (errno == EINTR) return 0;
  if (errno == EAGAIN || errno == EWOULDBLOCK) return Fail(Errc::kWouldBlock, "");
  if (errno == EFAULT) return LostPagesError();
  return Fail(Errc::kShuttingDown, std::strerror(errno));
}

// What is gathered or spliced beyond the free space of the send buffer has to be done again.
std::size_t BytesToOffer(int socket, std::size_t bytes) {
  if (bytes <= kOfferedBytesMin) return bytes;
  std::array<std::uint32_t, SK_MEMINFO_VARS> memory{};
  socklen_t size = sizeof memory;
  if (::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, memory.data(), &size) != 0) {
    return kGatherBufferBytes;
  }
  const std::uint32_t capacity = memory[SK_MEMINFO_SNDBUF];
  const std::size_t free = capacity - std::min(capacity, memory[SK_MEMINFO_WMEM_QUEUED]);
  return std::clamp(free, kOfferedBytesMin, limits::kBytesPerLoopTurn);
}

// The iovecs of one system call.
class WriteVector {
 public:
  // Slices up to `gathered_max` are copied into the thread's buffer.
  WriteVector(std::size_t bytes_max, std::size_t gathered_max)
      : bytes_max_(bytes_max), gathered_max_(gathered_max) {}

  // False when the vector is full; it may have taken a part.
  bool Add(const Fragment& fragment) {
    return fragment.ForEachSlice([this](Fragment::Slice slice) { return Add(slice); });
  }

  std::span<iovec> parts() { return std::span(parts_).first(count_); }
  std::size_t bytes() const { return bytes_; }

 private:
  bool Add(Fragment::Slice slice) {
    std::size_t size = std::min(slice.size(), bytes_max_ - bytes_);
    const std::byte* from = slice.data();
    if (slice.size() <= gathered_max_) {
      size = std::min(size, buffer_.size());
      from = static_cast<std::byte*>(std::memcpy(buffer_.data(), from, size));
      buffer_ = buffer_.subspan(size);
    }
    if (size == 0) return slice.empty();
    if (from == end_) {
      parts_[count_ - 1].iov_len += size;
    } else {
      if (count_ == parts_.size()) return false;
      parts_[count_++] = {const_cast<std::byte*>(from), size};  // the kernel only reads it
    }
    end_ = from + size;
    bytes_ += size;
    return size == slice.size();
  }

  const std::size_t bytes_max_;
  const std::size_t gathered_max_;
  std::span<std::byte> buffer_ = GatherBuffer();  // what is left of it
  std::array<iovec, IOV_MAX> parts_;
  std::size_t count_ = 0;
  const std::byte* end_ = nullptr;  // of the last part
  std::size_t bytes_ = 0;
};

// The pipe through which a thread splices. It is empty between calls, so connections share it.
class SplicePipe {
 public:
  SplicePipe() = default;
  ~SplicePipe() { Close(); }
  SplicePipe(const SplicePipe&) = delete;
  SplicePipe& operator=(const SplicePipe&) = delete;

  // Memory other than a file's is never spliced: it may be reused before the peer has read it.
  bool Suits(const Fragment& fragment) const {
    return !is_refused_ && fragment.is_mapped() && fragment.size() >= kSplicedFragmentMin &&
           fragment.size() / (fragment.tail().size() + 1) >= kSplicedSliceMin;
  }

  // Nothing if the bytes have to be sent in another way.
  std::optional<Result<std::size_t>> Send(int socket, const Fragment& fragment,
                                          std::size_t bytes_max, std::size_t output_bytes) {
    if (ends_[0] < 0 && !Open()) return std::nullopt;
    WriteVector vector(bytes_max, 0);
    vector.Add(fragment);
    const ssize_t taken =
        ::vmsplice(ends_[1], vector.parts().data(), vector.parts().size(), SPLICE_F_NONBLOCK);
    if (taken < 0 && NoteRefusal()) return std::nullopt;
    if (taken <= 0 || fragment.has_lost_pages()) {
      Close();
      return std::nullopt;
    }
    const auto piped = static_cast<std::size_t>(taken);
    const unsigned more = piped < output_bytes ? SPLICE_F_MORE : 0;
    const ssize_t spliced =
        ::splice(ends_[0], nullptr, socket, nullptr, piped, SPLICE_F_NONBLOCK | more);
    if (spliced < 0 && NoteRefusal()) return std::nullopt;
    Result<std::size_t> sent = SentBytes(spliced);
    Discard(piped - sent.value_or(0));
    return sent;
  }

 private:
  bool Open() {
    if (::pipe2(ends_.data(), O_CLOEXEC | O_NONBLOCK) != 0) return false;
    // If this is not allowed, each call takes less.
    ::fcntl(ends_[1], F_SETPIPE_SZ, static_cast<int>(limits::kBytesPerLoopTurn));
    sigset_t broken_pipe;  // splice has no MSG_NOSIGNAL
    ::sigemptyset(&broken_pipe);
    ::sigaddset(&broken_pipe, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
    return true;
  }

  void Close() {
    for (int& end : ends_) {
      if (end >= 0) ::close(std::exchange(end, -1));
    }
  }

  // Sandboxes and seccomp profiles may not have these system calls.
  bool NoteRefusal() {
    is_refused_ = errno == EPERM || errno == EACCES || errno == ENOSYS || errno == EINVAL;
    if (is_refused_) Close();
    return is_refused_;
  }

  void Discard(std::size_t bytes) {
    if (bytes == 0) return;
    const std::span<std::byte> buffer = GatherBuffer();
    if (bytes > buffer.size() ||
        std::cmp_not_equal(::read(ends_[0], buffer.data(), bytes), bytes)) {
      Close();
    }
  }

  std::array<int, 2> ends_{-1, -1};
  bool is_refused_ = false;
};

}  // namespace

std::unexpected<Error> LostPagesError() {
  return Fail(Errc::kStorage, "a file with records of its response can no longer be read");
}

// sendmsg instead of Asio's writes: those take 64 fragments at a time, and while one waits for the
// socket, the fragments could not be exchanged for a copy.
Result<std::size_t> WriteFragments(int socket, const std::deque<Fragment>& output,
                                   std::size_t bytes, std::size_t offer_max) {
  thread_local SplicePipe pipe;
  const std::size_t offered = std::min(offer_max, BytesToOffer(socket, bytes));
  if (pipe.Suits(output.front())) {
    if (auto sent = pipe.Send(socket, output.front(), offered, bytes)) return std::move(*sent);
  }
  WriteVector vector(offered, kGatheredSliceMax);
  for (const Fragment& fragment : output) {
    if (vector.bytes() > 0 && pipe.Suits(fragment)) break;
    const bool is_complete = vector.Add(fragment);
    if (fragment.has_lost_pages()) return LostPagesError();
    if (!is_complete) break;
  }
  msghdr message{};
  message.msg_iov = vector.parts().data();
  message.msg_iovlen = vector.parts().size();
  const int more = vector.bytes() < bytes ? MSG_MORE : 0;
  return SentBytes(::sendmsg(socket, &message, MSG_NOSIGNAL | MSG_DONTWAIT | more));
}

// All is gathered, so that nothing of a lost page gets into the stream.
Result<std::size_t> EncryptFragments(TlsStream& tls, const std::deque<Fragment>& output,
                                     std::size_t offer_max) {
  WriteVector vector(std::min(offer_max, limits::kTlsBytesPerWrite), SIZE_MAX);
  for (const Fragment& fragment : output) {
    const bool is_complete = vector.Add(fragment);
    if (fragment.has_lost_pages()) return LostPagesError();
    if (!is_complete) break;
  }
  GNEISS_RETURN_IF_ERROR(tls.Encrypt(GatherBuffer().first(vector.bytes())));
  return vector.bytes();
}

}  // namespace gneiss::server
