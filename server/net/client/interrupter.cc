// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/interrupter.h"

#include <utility>

#include <sys/socket.h>
#include "protocol/base/worker.h"

namespace gneiss::server {

void Interrupter::Interrupt() {
  const MutexLock lock(state_->mutex);
  state_->is_interrupted = true;
  if (state_->socket >= 0) ::shutdown(state_->socket, SHUT_RDWR);
  state_->changed.NotifyAll();
}

bool Interrupter::is_interrupted() const {
  const MutexLock lock(state_->mutex);
  return state_->is_interrupted;
}

void Interrupter::SetSocket(int fd) {
  const MutexLock lock(state_->mutex);
  state_->socket = fd;
  if (state_->is_interrupted && fd >= 0) ::shutdown(fd, SHUT_RDWR);
}

Status Interrupter::Run(std::function<void()> call, std::chrono::milliseconds timeout) {
  const auto is_done = std::make_shared<bool>(false);
  // Never destroyed: the process does not wait for an abandoned call when it exits.
  static Worker& worker = *new Worker("client-lookup", {.threads_max = 64, .queued_max = 1 << 16});
  GNEISS_RETURN_IF_ERROR(worker.Post(
      [state = state_, awaited = std::weak_ptr(is_done), owned = std::move(call)]() mutable {
        if (awaited.expired()) return;
        owned();
        owned = nullptr;  // once it is done, the process may exit and finalize its libraries
        const MutexLock lock(state->mutex);
        if (const auto done = awaited.lock()) *done = true;
        state->changed.NotifyAll();
      }));
  const MutexLock lock(state_->mutex);
  while (!*is_done) {
    if (state_->is_interrupted) return Fail(Errc::kShuttingDown, "interrupted");
    if (!state_->changed.WaitFor(state_->mutex, timeout)) return Fail(Errc::kTimedOut, "timed out");
  }
  return {};
}

}  // namespace gneiss::server
