// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "server/base/error_mapping.h"
#include "server/coordinator/transaction/state/transaction_snapshot.h"

namespace gneiss::server {

enum class TransactionResult { kCommit, kAbort };

// What surrounds an event.
struct TransactionContext {
  TimestampMs now = 0;
  std::int16_t cluster_version = kTransactionV2;  // transaction.version
  std::optional<ProducerId> fresh_id{};           // that nobody had before
  bool uses_random_ids = false;                   // Init replaces an id that is not random
};

// What a producer is told, and what it is to go on with.
struct ProducerAnswer {
  ErrorCode error = ErrorCode::kNone;
  ProducerIdentity producer{};
};

// What an event leads to.
struct TransactionStep {
  enum class Next {
    kAnswer,
    kWrite,       // pending() is to be stored first; then Written or NotWritten
    kProducerId,  // nothing has happened: the call is to be made again with a fresh producer id
  };
  Next next = Next::kAnswer;
  ProducerAnswer answer{};
};

// Transaction is the state machine of one transactional id, by the rules of both client protocols.
// It has no I/O, clock or timer of its own.
//
//   Init, AddPartitions, End, AbortIfLate, ExpireIfIdle   events; one write at a time
//   BeginCompletion                                       when is_prepared(): markers go out
//
// A transition shows in state() when its record is durable. As long as one is pending, or the
// partitions are being told the end of a transaction, calls are answered with
// kConcurrentTransactions, and are worth repeating as soon as is_busy() is over.
// Threads: one at a time.
class Transaction {
 public:
  // Without a snapshot it is one that nobody has used yet.
  explicit Transaction(TransactionSnapshot stored = {}) : state_(std::move(stored)) {}

  // InitProducerId. `caller`: what the producer says it has, if it does. Fences all others, and
  // aborts what they have begun: then the answer is kConcurrentTransactions, and the next call gets
  // an epoch of its own.
  TransactionStep Init(std::chrono::milliseconds timeout, std::optional<ProducerIdentity> caller,
                       const TransactionContext& context);

  // `version`: of the client.
  TransactionStep AddPartitions(const ProducerIdentity& caller,
                                std::span<const TopicPartition> partitions, std::int16_t version,
                                const TransactionContext& context);
  // Whether the partitions belong to the transaction, one code for each.
  std::vector<ErrorCode> Verify(const ProducerIdentity& caller,
                                std::span<const TopicPartition> partitions) const;

  TransactionStep End(const ProducerIdentity& caller, TransactionResult result,
                      std::int16_t version, const TransactionContext& context);

  // Aborts a transaction that has been open for longer than its timeout, and fences its producer.
  // True: pending() is to be stored.
  bool AbortIfLate(const TransactionContext& context);
  // Lets go of an id that nobody has used for so long. True: a tombstone is to be stored.
  bool ExpireIfIdle(std::chrono::milliseconds idle_max, TimestampMs now);

  // The end is decided and the partitions are to be told. What it makes pending() is to be stored
  // when all of them know, or else to be given up by NotWritten. REQUIRES: is_prepared(), nothing
  // is pending.
  void BeginCompletion(TimestampMs now);
  // These have their markers, or will never need one.
  void ForgetPartitions(std::span<const TopicPartition> partitions);

  // What became of the write. REQUIRES: one is pending.
  void Written();
  void NotWritten();

  const TransactionSnapshot& state() const { return state_; }
  const std::optional<TransactionSnapshot>& pending() const { return pending_; }
  bool is_prepared() const {
    return state_.phase == TransactionPhase::kPrepareCommit ||
           state_.phase == TransactionPhase::kPrepareAbort;
  }
  bool is_busy() const { return pending_.has_value() || is_prepared(); }
  // A power cut may have taken the newest AddPartitions, which was answered before its fsync. That
  // holds until the producer's present transaction has ended.
  bool may_lack_partitions() const { return may_lack_partitions_; }
  void NoteMayLackPartitions() { may_lack_partitions_ = true; }
  // Nothing of it was ever stored.
  bool is_new() const { return state_.producer.epoch == kNoEpoch; }

 private:
  enum class Caller { kCurrent, kRetries, kUnknown, kFenced };

  TransactionStep Write(TransactionSnapshot next);
  bool MayInit(const ProducerIdentity& caller) const;
  TransactionStep GiveEpoch(TransactionSnapshot next, const std::optional<ProducerIdentity>& caller,
                            const TransactionContext& context);
  void Fence(const TransactionContext& context);
  Caller WhoEnds(const ProducerIdentity& caller, std::int16_t version) const;
  TransactionStep Prepare(TransactionResult result, std::int16_t version,
                          const TransactionContext& context);

  TransactionSnapshot state_;
  std::optional<TransactionSnapshot> pending_;
  bool may_lack_partitions_ = false;
};

}  // namespace gneiss::server
