// SPDX-License-Identifier: Apache-2.0
#include "server/tools/input_lines.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include <poll.h>
#include <unistd.h>

#include "server/tools/failure.h"
#include "server/tools/stop_signal.h"

namespace gneiss::tools {

bool InputLines::Fill() {
  constexpr std::size_t kChunkBytes = 65'536;
  std::array<pollfd, 2> ready = {{{fd_, POLLIN, 0}, {StopSignalFd(), POLLIN, 0}}};
  while (StopSignalReceived() == 0) {
    if (::poll(ready.data(), ready.size(), -1) < 0 || ready[0].revents == 0) continue;
    buffer_.resize(kChunkBytes);
    const ssize_t size = ::read(fd_, buffer_.data(), buffer_.size());
    if (size < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (size < 0) {
      throw Failure("java.io.IOException",
                    "Cannot read the input: " + std::generic_category().message(errno));
    }
    buffer_.resize(static_cast<std::size_t>(size));
    at_ = 0;
    return !buffer_.empty();
  }
  return false;
}

std::optional<std::string> InputLines::Next() {
  constexpr std::size_t kLineBytesMax = std::size_t{256} << 20;
  std::string line;
  while (true) {
    if (at_ == buffer_.size() && !Fill()) {
      buffer_.clear();
      at_ = 0;
      const bool whole = line.empty() || StopSignalReceived() != 0;
      return whole ? std::nullopt : std::optional(std::move(line));
    }
    if (after_return_ && buffer_[at_] == '\n') {
      ++at_;
      after_return_ = false;
      continue;
    }
    after_return_ = false;
    const std::string_view rest = std::string_view(buffer_).substr(at_);
    const auto end = std::ranges::find_if(rest, [](char c) { return c == '\n' || c == '\r'; });
    const std::string_view part(rest.begin(), end);
    if (line.size() + part.size() > kLineBytesMax) {
      throw Failure("java.io.IOException", "A line is longer than 256 MiB");
    }
    line += part;
    at_ += part.size();
    if (end == rest.end()) continue;
    after_return_ = *end == '\r';
    ++at_;
    return line;
  }
}

}  // namespace gneiss::tools
