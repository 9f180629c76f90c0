// SPDX-License-Identifier: Apache-2.0
#include "server/commands/slow_work.h"

#include <glog/logging.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <utility>

#include "server/commands/stop_signals.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kFirst{1000}, kNext{10'000};

int OpenSignals() {
  const sigset_t signals = StopSignals();
  return ::signalfd(-1, &signals, SFD_CLOEXEC);
}

}  // namespace

SlowWork::SlowWork(Text what, std::function<void(int)> on_signal)
    : what_(std::move(what)),
      on_signal_(std::move(on_signal)),
      end_(::eventfd(0, EFD_CLOEXEC)),
      signals_(on_signal_ ? OpenSignals() : -1) {
  if (end_ >= 0) worker_.Start([this] { Run(); });  // else there are no descriptors left
}

SlowWork::~SlowWork() {
  if (end_ < 0) return;
  ::eventfd_write(end_, 1);
  worker_.Stop();
  ::close(end_);
  if (signals_ >= 0) ::close(signals_);
}

void SlowWork::Run() const {
  using Steady = std::chrono::steady_clock;
  const auto began = Steady::now();
  auto next = began + kFirst;
  while (true) {
    std::array<pollfd, 2> events{{{end_, POLLIN, 0}, {signals_, POLLIN, 0}}};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(next - Steady::now());
    ::poll(events.data(), events.size(), std::max(0, static_cast<int>(left.count())));
    if (events[0].revents != 0) return;
    signalfd_siginfo signal{};
    if (events[1].revents != 0 && ::read(signals_, &signal, sizeof signal) == sizeof signal) {
      on_signal_(static_cast<int>(signal.ssi_signo));
    }
    if (Steady::now() < next) continue;
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(Steady::now() - began);
    LOG(INFO) << what_() << " seconds=" << seconds.count();
    next = Steady::now() + kNext;
  }
}

}  // namespace gneiss::server
