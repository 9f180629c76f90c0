// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/uuid.h"

namespace gneiss::server {

// The batches of an idempotent producer for one partition on one client connection.
struct ProducerStream {
  std::size_t connection = 0;
  ProducerId producer_id{};
  std::int16_t producer_epoch = 0;
  Uuid topic_id{};
  PartitionId partition{};
  LeaderEpoch leader_epoch{};  // the local one: a retry may have gone to another leader

  auto operator<=>(const ProducerStream&) const = default;
};

// SequenceGate keeps a pipelined batch from overtaking an earlier one that has failed, or is on its
// way to another log. A log accepts any first sequence of a producer that it does not know, and
// would then reject the earlier batch for good. It does no I/O. Threads: any.
class SequenceGate {
 public:
  static constexpr std::size_t kStreamsMax = 100'000;
  // By then the batches that were pipelined behind a failed one have long been rejected.
  static constexpr std::chrono::seconds kFailureRetention{60};

  struct Ticket {
    ProducerStream stream;
    std::uint64_t id = 0;
  };
  enum class Outcome : std::uint8_t { kStored, kRetriable, kRejected };

  // For a batch that goes to the upstream broker `leader`. None: the client has to retry it.
  std::optional<Ticket> Admit(const ProducerStream& stream, std::int32_t sequence, BrokerId leader,
                              TimePoint now) EXCLUDES(mutex_);
  // Likewise for the local log of a promoted topic.
  bool AdmitLocal(const ProducerStream& stream, std::int32_t sequence, TimePoint now)
      EXCLUDES(mutex_);
  // False if an earlier batch has failed since the admission.
  bool MaySend(const Ticket& ticket) const EXCLUDES(mutex_);
  // Required for each ticket. Only the first call counts.
  void Finish(const Ticket& ticket, Outcome outcome, TimePoint now) EXCLUDES(mutex_);

 private:
  struct Pending {
    std::uint64_t id = 0;
    std::int32_t sequence = 0;
    bool follows_failure = false;
    bool precedes_success = false;  // clients may take it as acknowledged, and not retry it
  };
  struct State {
    std::vector<Pending> pending;
    BrokerId destination{-1};            // of all pending batches
    std::optional<std::int32_t> failed;  // the first sequence that has to be retried
    TimePoint failed_at;

    bool Admit(std::int32_t sequence, BrokerId to, TimePoint now);
    void NoteFailure(std::int32_t sequence, TimePoint now);
    bool is_idle() const { return pending.empty() && !failed; }
  };

  void ExpireFailures(TimePoint now) REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::map<ProducerStream, State> streams_ GUARDED_BY(mutex_);
  std::uint64_t last_id_ GUARDED_BY(mutex_) = 0;
  TimePoint next_expiry_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
