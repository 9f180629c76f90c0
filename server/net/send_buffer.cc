// SPDX-License-Identifier: Apache-2.0
#include "server/net/send_buffer.h"

#include <algorithm>
#include <atomic>
#include <climits>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "protocol/base/process_memory.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kKernelSendBufferBytes = std::size_t{4} << 20;
constexpr std::size_t kUnsentBytesMin = std::size_t{16} << 10;
constexpr std::size_t kMemoryPerUnsentByte = 16'384;

std::atomic<std::size_t> unlimited_send_buffers = 0;

void LimitUnsent(int socket, std::size_t bytes) {  // 0: the system's default
  const auto value = static_cast<int>(std::min<std::size_t>(bytes, INT_MAX));
  ::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &value, sizeof value);
}

}  // namespace

void SendBuffer::Release() {
  if (std::exchange(is_unlimited_, false)) --unlimited_send_buffers;
}

std::size_t SendBuffer::OfferMax(int socket, std::size_t output_bytes) {
  if (is_unlimited_ || output_bytes <= 2 * kUnsentBytesMin) return limits::kBytesPerLoopTurn;
  const std::size_t memory = ProcessMemory::Own().limit();
  if (unlimited_send_buffers < memory / 16 / kKernelSendBufferBytes) {
    ++unlimited_send_buffers;
    is_unlimited_ = true;
    if (std::exchange(is_limited_, false)) LimitUnsent(socket, 0);
    return limits::kBytesPerLoopTurn;
  }
  const std::size_t unsent = std::max(kUnsentBytesMin, memory / kMemoryPerUnsentByte);
  if (!is_limited_) LimitUnsent(socket, unsent);
  is_limited_ = true;
  return std::min(2 * unsent, limits::kBytesPerLoopTurn);
}

}  // namespace gneiss::server
