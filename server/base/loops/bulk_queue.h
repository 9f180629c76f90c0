// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include "protocol/base/mutex.h"
#include "server/base/loops/fair_queue.h"

namespace gneiss::server {

// BulkQueue orders the large reads and socket writes of an event loop. Without it, a small request
// waits for a megabyte of each busy consumer at every step. The queue runs for about as long as the
// loop's other handlers did, and then lets those run again.
//
//   if (bulk.is_busy()) co_await bulk.Wait(claim);
//   const TimePoint began = Clock::System().Now();
//   Write();
//   bulk.ChargeSince(began);
//
// Threads: its loop only, except Of and Stats.
class BulkQueue final : public boost::asio::execution_context::service {
 public:
  using key_type = BulkQueue;  // for asio::use_service
  static inline boost::asio::execution_context::id id;
  // Work up to this size need not wait.
  static constexpr std::size_t kSmallBytes = std::size_t{64} << 10;

  explicit BulkQueue(boost::asio::io_context& loop) : service(loop), loop_(loop) {}
  // REQUIRES: `executor` belongs to an io_context.
  static BulkQueue& Of(const boost::asio::any_io_executor& executor);

  // A few consumers do not make it so: taking turns would cost them 3 %.
  bool is_busy() const { return is_scheduled_ && charged_ >= std::chrono::milliseconds(2); }
  // The caller's turn lasts until it suspends again. False: its client has left.
  // REQUIRES: is_busy().
  boost::asio::awaitable<bool> Wait(Claim claim);
  void ChargeSince(TimePoint began);

  // Then turns should be short.
  bool is_crowded() const EXCLUDES(mutex_);

  QueueStats Stats() const EXCLUDES(mutex_);

 private:
  void shutdown() override EXCLUDES(mutex_);
  void Schedule(TimePoint since, int rounds);
  void RunSlice(TimePoint::duration time);
  bool RunNext() EXCLUDES(mutex_);  // false: none is left

  boost::asio::io_context& loop_;
  bool is_scheduled_ = false;
  TimePoint::duration charged_{};  // since a slice last left it empty
  FairQueue::Dropped dropped_;
  mutable Mutex mutex_;
  FairQueue queue_ GUARDED_BY(mutex_){{.name = "bulk_transfer", .waiting_max = SIZE_MAX}};
};

}  // namespace gneiss::server
