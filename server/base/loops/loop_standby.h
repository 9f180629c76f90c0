// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include <boost/asio/io_context.hpp>

#include "protocol/base/disk_wait.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"

namespace gneiss::server {

// LoopStandby lets an event loop write to a disk that may hang. If the write takes more than 10 to
// 20 ms, a second thread runs the loop until it returns. The two never run handlers at the same
// time: to the writing handler it is as if the others had been called from within the write.
// Threads: the loop's.
class LoopStandby final : private DiskWait::Observer {
 public:
  // `on_takeover` is the first thing that the second thread runs.
  LoopStandby(boost::asio::io_context& loop, std::function<void()> on_takeover)
      : loop_(loop), on_takeover_(std::move(on_takeover)) {}

  // Admits one write within `work`. REQUIRES: called by a posted handler that has posted nothing
  // yet, because Asio keeps that in a queue of the thread until the handler returns.
  void AllowWrite(const std::function<void()>& work);
  void Stop() { worker_.Stop(); }

 private:
  static constexpr std::uint64_t kTakenOver = UINT64_MAX;

  bool AdmitWrite() override;
  void OnBegin() override;
  void OnEnd() override;
  void Watch();
  void TakeOver(std::uint64_t write) EXCLUDES(serving_);

  boost::asio::io_context& loop_;
  const std::function<void()> on_takeover_;
  enum class Phase : std::uint8_t { kOutside, kAllowed, kAdmitted, kSpent };
  Phase phase_ = Phase::kOutside;
  bool has_thread_ = false;
  std::uint64_t steps_ = 0;
  std::atomic<std::uint64_t> state_ = 0;  // steps_, which is odd during a write; or kTakenOver
  std::atomic<bool> is_asleep_ = false;
  Mutex serving_;  // held by the second thread while it runs the loop
  Worker worker_{"loop-standby"};
};

}  // namespace gneiss::server
