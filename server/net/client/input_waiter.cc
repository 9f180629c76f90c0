// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/input_waiter.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <algorithm>

namespace gneiss::server {

InputWaiter::InputWaiter() : wake_fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {}

InputWaiter::~InputWaiter() {
  if (wake_fd_ >= 0) ::close(wake_fd_);
}

bool InputWaiter::Wait(const PeerConnection* connection, TimePoint until) {
  using std::chrono::milliseconds;
  if (connection != nullptr && connection->HasBufferedInput()) return true;
  const TimePoint now = Clock::System().Now();
  const milliseconds wait_max =
      wake_fd_ < 0 ? milliseconds(10) : milliseconds(std::chrono::hours(1));
  const auto wait = std::chrono::ceil<milliseconds>(std::clamp(until, now, now + wait_max) - now);
  pollfd fds[] = {{wake_fd_, POLLIN, 0},
                  {connection == nullptr ? -1 : connection->fd(), POLLIN, 0}};
  ::poll(fds, std::size(fds), is_woken_ ? 0 : static_cast<int>(wait.count()));
  if (eventfd_t count = 0; fds[0].revents != 0) ::eventfd_read(wake_fd_, &count);
  return fds[1].revents != 0;
}

void InputWaiter::Wake() {
  if (!is_woken_.exchange(true) && wake_fd_ >= 0) ::eventfd_write(wake_fd_, 1);
}

}  // namespace gneiss::server
