// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/link_mailbox.h"

namespace gneiss::server {

void LinkMailbox::Tell(Change change) {
  const MutexLock lock(mutex_);
  const bool is_urgent = change.partition != nullptr || change.goes_elsewhere;
  mail_.changes.push_back(std::move(change));
  if (is_urgent && connection_ != nullptr && waits_for_ == WaitsFor::kNews && !given_up_) {
    given_up_ = true;
    connection_->Interrupt();
  }
  changed_.NotifyAll();
}

void LinkMailbox::TellWorked(const Ticket& ticket, Status status) {
  const TimePoint now = Clock::System().Now();
  const MutexLock lock(mutex_);
  mail_.worked.push_back({ticket, std::move(status), now});
  if (HasEnough()) changed_.NotifyAll();
}

void LinkMailbox::TellStop() {
  const MutexLock lock(mutex_);
  mail_.stop = true;
  if (connection_ != nullptr) connection_->Interrupt();
  changed_.NotifyAll();
}

LinkMailbox::Mail LinkMailbox::Take(std::optional<TimePoint> until, std::size_t worked_min) {
  const MutexLock lock(mutex_);
  worked_min_ = worked_min;
  while (!HasEnough()) {
    if (!until) {
      changed_.Wait(mutex_);
      continue;
    }
    const auto left = *until - Clock::System().Now();
    if (left.count() <= 0) break;
    changed_.WaitFor(mutex_, left);
  }
  Mail taken = std::move(mail_);
  mail_ = {.stop = taken.stop, .changes = {}, .worked = {}};
  return taken;
}

bool LinkMailbox::stopped() const {
  const MutexLock lock(mutex_);
  return mail_.stop;
}

bool LinkMailbox::BeginCall(PeerConnection& connection, WaitsFor what) {
  const MutexLock lock(mutex_);
  if (mail_.stop || (what == WaitsFor::kNews && !mail_.changes.empty())) return false;
  connection_ = &connection;
  waits_for_ = what;
  given_up_ = false;
  return true;
}

bool LinkMailbox::EndCall() {
  const MutexLock lock(mutex_);
  connection_ = nullptr;
  return given_up_;
}

}  // namespace gneiss::server
