// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/record_output.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>

#include <poll.h>
#include <unistd.h>

#include "server/tools/stop_signal.h"

namespace gneiss::tools::consumer {
namespace {

// Also returns when `interrupt_fd` is readable, unless that is -1.
void AwaitWritable(int interrupt_fd) {
  std::array<pollfd, 2> fds{{{STDOUT_FILENO, POLLOUT, 0}, {interrupt_fd, POLLIN, 0}}};
  ::poll(fds.data(), fds.size(), -1);
}

// Returns the number of bytes written before an error.
std::size_t WriteFully(std::string_view bytes) {
  std::size_t done = 0;
  while (done < bytes.size()) {
    const ssize_t written = ::write(STDOUT_FILENO, bytes.data() + done, bytes.size() - done);
    if (written >= 0) {
      done += static_cast<std::size_t>(written);
    } else if (errno == EAGAIN) {
      AwaitWritable(-1);
    } else if (errno != EINTR) {
      break;
    }
  }
  return done;
}

}  // namespace

std::size_t WriteRecords(std::string_view text, std::span<const std::size_t> ends) {
  const auto count_within = [&](std::size_t bytes) {
    return static_cast<std::size_t>(std::ranges::upper_bound(ends, bytes) - ends.begin());
  };
  std::size_t done = 0;
  while (count_within(done) < ends.size()) {
    AwaitWritable(StopSignalFd());
    if (StopSignalReceived() != 0) break;
    // A writable pipe takes PIPE_BUF bytes without blocking.
    const std::size_t end =
        ends[std::max(count_within(done) + 1, count_within(done + PIPE_BUF)) - 1];
    done += WriteFully(text.substr(done, end - done));
    if (done < end) break;
  }
  return count_within(done);
}

}  // namespace gneiss::tools::consumer
