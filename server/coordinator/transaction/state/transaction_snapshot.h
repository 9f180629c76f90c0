// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <set>
#include <string_view>

#include "protocol/base/ids.h"

namespace gneiss::server {

// Where a transactional id stands. ON DISK: never renumber. Kafka has a seventh, PrepareEpochFence,
// which it never stores.
enum class TransactionPhase : std::int8_t {
  kEmpty = 0,  // its producer has begun nothing
  kOngoing = 1,
  kPrepareCommit = 2,  // decided; the partitions are being told
  kPrepareAbort = 3,
  kCompleteCommit = 4,  // all partitions know
  kCompleteAbort = 5,
  kDead = 6,  // about to be forgotten
};
// As Kafka's tools show it: "PrepareCommit".
std::string_view ToString(TransactionPhase phase);

// Which rules a transaction goes by: transaction.version of the cluster, or of a request's version.
// From 2 on every end of a transaction raises the epoch, and partitions join it by themselves
// (KIP-890).
inline constexpr std::int16_t kTransactionV0 = 0;
inline constexpr std::int16_t kTransactionV2 = 2;

inline constexpr std::int16_t kNoEpoch = -1;

struct ProducerIdentity {
  ProducerId id = kNoProducerId;
  std::int16_t epoch = kNoEpoch;

  auto operator<=>(const ProducerIdentity&) const = default;
};

// All that the log keeps of a transactional id, and one thing that it does not.
struct TransactionSnapshot {
  ProducerIdentity producer{};
  ProducerId previous_id = kNoProducerId;  // which the producer had before, or still has
  ProducerId next_id = kNoProducerId;      // it goes on with this one: its epochs are used up
  // What the producer had before its epoch was raised for itself, by which its repeated calls are
  // known; kNoEpoch if it was raised to fence it. Not in the log, as in Kafka.
  std::int16_t last_epoch = kNoEpoch;
  std::chrono::milliseconds timeout{0};
  TransactionPhase phase = TransactionPhase::kEmpty;
  std::set<TopicPartition> partitions{};
  TimestampMs updated = kNoTimestamp;
  TimestampMs started = kNoTimestamp;
  std::int16_t client_version = kTransactionV0;  // of who began or ended it

  bool operator==(const TransactionSnapshot&) const = default;
};

}  // namespace gneiss::server
