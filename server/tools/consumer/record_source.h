// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "server/tools/consumer/completed_fetch.h"

namespace gneiss::tools::consumer {

// A consumer or a share consumer. Threads: one.
class RecordSource {
 public:
  virtual ~RecordSource() = default;

  // Up to max.poll.records records of one partition, valid until the next call; none after `wait`.
  // Throws Failure for an error that is not retriable. REQUIRES: all earlier ones are acknowledged.
  virtual std::span<const ConsumerRecord> Poll(std::chrono::milliseconds wait) = 0;
  // The first `count` records of the last Poll have been processed.
  virtual void Acknowledge(std::size_t count) = 0;
  // Before Acknowledge: this record of the last Poll could not be processed.
  virtual void Reject(std::size_t /*index*/) {}
  // After an empty Poll: why there may be records nevertheless.
  virtual std::optional<std::string> WhyNotAtEnd() const = 0;
  // The last call. False if what was acknowledged could not be stored, and so will come again.
  virtual bool Close() = 0;
};

}  // namespace gneiss::tools::consumer
