// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/coordinator/transaction/state/transaction_snapshot.h"

namespace gneiss::server {

// ConnectionFences keeps a delayed request out of its producer's next transaction.
//
// Before KIP-890 all transactions of a producer have one epoch. If a request is delayed, the
// producer retries it on another connection and goes on, and the original then looks like a request
// of the next transaction (KAFKA-17754). So a connection is fenced for a producer once another one
// has ended a transaction, or sent offsets to it, while the first was open. So are all open
// connections if the coordinator has been elsewhere meanwhile.
// Threads: any.
class ConnectionFences {
 public:
  enum class Kind : std::uint8_t {
    kAdd,      // AddPartitionsToTxn and AddOffsetsToTxn
    kEnd,      // EndTxn
    kOffsets,  // TxnOffsetCommit, which goes to another coordinator
  };
  struct Request {
    Kind kind;
    std::string_view transactional_id;
    ProducerIdentity producer;
    LeaderEpoch coordinator_epoch;
    std::uint64_t connection = 0;  // ConnectionInfo::number
    std::uint64_t newest_connection = 0;
  };

  // False: it has to get a retriable error. A producer that has given a connection up sends no
  // second request on it, so a retry on the same one is admitted.
  bool Admit(const Request& request, TimePoint now) EXCLUDES(mutex_);

 private:
  struct Fence {
    ProducerIdentity producer;
    LeaderEpoch coordinator_epoch;
    std::uint64_t up_to = 0;              // the connections that are fenced,
    std::vector<std::uint64_t> except{};  // but for these
  };
  using Fences = std::unordered_map<std::size_t, Fence>;

  Fence& FenceOf(const Request& request, TimePoint now) REQUIRES(mutex_);

  Mutex mutex_;
  // By a hash of the transactional id. What is not used for a generation is forgotten.
  Fences recent_ GUARDED_BY(mutex_);
  Fences earlier_ GUARDED_BY(mutex_);
  TimePoint recent_since_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
