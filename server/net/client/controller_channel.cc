// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/controller_channel.h"

#include <algorithm>

namespace gneiss::server {
namespace {

// One that was stopped takes connections and says nothing.
constexpr std::chrono::milliseconds kControllerConnectMax{3000};

}  // namespace

Status ControllerChannel::Exchange(const client::Outgoing& request, const client::Decoder& decode,
                                   const std::function<bool()>& is_of_another, TimePoint deadline,
                                   Repeat repeat) {
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(PeerConnection* const connection, Connect(deadline));
    Status received = connection->Exchange(request, decode);
    if (received ? !is_of_another() : received.error().code == Errc::kUnsupportedVersion)
      return received;
    Disconnect();
    const bool is_late = Clock::System().Now() >= deadline;
    if (!received && (is_late || repeat == Repeat::kNo)) return received;
    if (is_late) return Fail(Errc::kTimedOut, "no active controller has answered in time");
  }
}

Result<PeerConnection*> ControllerChannel::Connect(TimePoint deadline) {
  while (true) {
    const bool is_stale = IsStale();
    if (is_stale) quorum_.Forget(controller_);
    {
      const MutexLock lock(mutex_);
      if (stopped_) return Fail(Errc::kShuttingDown, "the broker is shutting down");
      if (connection_ != nullptr && !is_stale) return connection_.get();
      connection_.reset();
    }
    GNEISS_ASSIGN_OR_RETURN(const ActiveController::Found found, quorum_.Find(deadline));
    controller_ = found.id;
    PeerOptions options = options_;
    options.timeout = std::min(options.timeout, kControllerConnectMax);
    options.is_in_vain = [&quorum = quorum_, id = found.id] { return quorum.LeadsAnother(id); };
    Result<std::unique_ptr<PeerConnection>> opened = quorum_.Connect(found.address, options);
    if (opened) {
      if (Status ours = quorum_.Verify(**opened); !ours) opened = std::unexpected(ours.error());
    }
    if (opened) {
      quorum_.NoteReachable(found);
      (*opened)->set_timeout(options_.timeout);
      const MutexLock lock(mutex_);
      connection_ = std::move(*opened);
    } else {
      quorum_.NoteUnreachable(found);
      if (Clock::System().Now() >= deadline) return std::unexpected(std::move(opened.error()));
    }
  }
}

bool ControllerChannel::IsStale() const {
  const bool is_deposed = quorum_.LeadsAnother(controller_);
  const MutexLock lock(mutex_);
  return connection_ != nullptr && (is_deposed || connection_->is_closed());
}

void ControllerChannel::Disconnect() {
  quorum_.Forget(controller_);
  const MutexLock lock(mutex_);
  connection_.reset();
}

void ControllerChannel::Stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
  if (connection_ != nullptr) connection_->Interrupt();
}

}  // namespace gneiss::server
