// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include <boost/asio/any_io_executor.hpp>

#include "engine/api/partition_log.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// MarkerWait bounds the wait for transaction markers to reach the ISR, so that one partition does
// not keep the coordinator from retrying others. An append fails with kTimedOut after `timeout`, or
// as soon as its partition is under min.insync.replicas. Its marker stays in the log.
// Threads: that of `loop`. The guarded functions may be called on any.
class MarkerWait {
 public:
  using LacksReplicas = std::function<bool(const Partition&)>;

  // An empty `lacks_replicas`: a standalone broker, whose appends wait for no replica.
  MarkerWait(const boost::asio::any_io_executor& loop, std::chrono::milliseconds timeout,
             const LacksReplicas& lacks_replicas);
  ~MarkerWait();
  MarkerWait(const MarkerWait&) = delete;
  MarkerWait& operator=(const MarkerWait&) = delete;

  // What is returned is for the log; `done` runs once.
  engine::AppendDone Guard(const PartitionPtr& partition, engine::AppendDone done);

 private:
  class State;
  std::shared_ptr<State> state_;
};

}  // namespace gneiss::server
