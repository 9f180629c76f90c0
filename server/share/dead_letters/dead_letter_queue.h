// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>

#include "server/share/dead_letters/dead_letter_batch.h"
#include "server/share/dead_letters/dead_letter_writer.h"

namespace gneiss::server {

struct DeadLetterCounters {
  std::uint64_t written = 0;   // records
  std::uint64_t internal = 0;  // those of them in internal topics
  std::uint64_t failures = 0;  // attempts
};

using DeadLettersSent = std::move_only_function<void(Result<DeadLetterProgress>)>;
// Makes one attempt for ranges of one share partition. Returns the bytes that are in flight until
// the callback runs, which it does once, on any thread. kInvalidRecord: the group's own topic
// refuses one of the records.
using SendDeadLetters =
    std::function<std::size_t(std::span<const DeadLetterRange>, DeadLettersSent)>;

// DeadLetterQueue batches and retries dead letters. Each share partition has one batch in flight
// and its own backoff, so a group with a broken topic delays no other. The queue is bounded by the
// in-flight windows of the share partitions. Its thread starts with the first Write.
// Threads: any.
class DeadLetterQueue final : public DeadLetterWriter {
 public:
  explicit DeadLetterQueue(SendDeadLetters send);
  ~DeadLetterQueue() override { Stop(); }

  void Write(DeadLetterRange range, std::weak_ptr<const void> owner, Done done) override;
  // Destroys `send`. No Done is called after this returns.
  void Stop();
  // By group. Groups beyond the first kMetricGroupsMax are counted under the empty name.
  std::map<std::string, DeadLetterCounters> counters() const;

 private:
  class State;
  const std::shared_ptr<State> state_;  // shared with attempts, which may end after Stop
};

}  // namespace gneiss::server
