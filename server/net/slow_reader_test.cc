// SPDX-License-Identifier: Apache-2.0
// What becomes of answers whose peers take their time.

#include <fcntl.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "server/testing/captured_log.h"
#include "server/testing/scripted_server.h"

namespace gneiss::server::testing {
namespace {

using std::chrono::milliseconds;

constexpr std::int32_t kAnswerBytes = 32 << 20;
constexpr std::size_t kHeaderBytes = 12;  // before them: size, correlation id, length

struct SlowRead {
  std::size_t bytes = 0;              // until the peer closed
  TimePoint::duration longest_gap{};  // between two pieces
};

// Requests a large response and reads it in 64 pieces, with a pause after each.
SlowRead ReadSlowly(RawClient client, milliseconds pause) {
  constexpr std::size_t kFrameBytes = kHeaderBytes + kAnswerBytes;
  std::vector<char> buffer(kAnswerBytes / 64);
  TimePoint last = Clock::System().Now();
  client.SendRaw(ScriptedRequest(Scripted::kLarge, kAnswerBytes));
  ::fcntl(client.base().fd(), F_SETFL, 0);  // blocking
  SlowRead read;
  while (read.bytes < kFrameBytes) {
    const std::size_t wanted = std::min(buffer.size(), kFrameBytes - read.bytes);
    const ssize_t count = ::recv(client.base().fd(), buffer.data(), wanted, MSG_WAITALL);
    const TimePoint now = Clock::System().Now();
    read.longest_gap = std::max(read.longest_gap, now - std::exchange(last, now));
    if (count <= 0) break;
    read.bytes += static_cast<std::size_t>(count);
    std::this_thread::sleep_for(pause);
  }
  return read;
}

// As many as there are: the answer takes three times as long as a peer may stand still, and there
// is no memory for copies. The server is right to disconnect a reader that the machine has stalled,
// so only such a run is repeated, with a long timeout.
TEST(SlowReaderTest, WhoReadsSteadilyGetsAllOfALargeAnswer) {
  for (const milliseconds timeout : {milliseconds(1000), milliseconds(15'000)}) {
    CapturedLog log;
    ScriptedServer server({.limits = {.response_pinned_max = timeout}, .copy_memory = 0});
    std::vector<SlowRead> reads(4);
    std::vector<std::thread> readers;
    for (SlowRead& read : reads) {
      readers.emplace_back(
          [&server, &read, timeout] { read = ReadSlowly(server.Connect(), timeout / 22); });
    }
    for (std::thread& reader : readers) reader.join();
    int stalled = 0;
    for (const SlowRead& read : reads) {
      if (read.bytes == kHeaderBytes + kAnswerBytes) continue;
      ASSERT_GE(read.longest_gap, timeout / 2) << "a steady reader got only " << read.bytes;
      ++stalled;
    }
    if (stalled > 0) continue;
    EXPECT_EQ(log.Count("does not read its responses"), 0);
    return;
  }
  FAIL() << "a reader was disconnected in each run";
}

}  // namespace
}  // namespace gneiss::server::testing
