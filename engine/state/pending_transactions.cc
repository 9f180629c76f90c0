// SPDX-License-Identifier: Apache-2.0
#include "engine/state/pending_transactions.h"

#include <algorithm>
#include <string>

namespace gneiss::engine {

TransactionTicket PendingTransactions::Begin(const records::BatchHeader& batch, FirstSequence first,
                                             TimestampMs now) {
  const auto [at, is_new] = pending_.try_emplace(batch.producer_id);
  Pending& pending = at->second;
  if (is_new) pending.ticket = ++last_;
  if (is_new || batch.producer_epoch > pending.epoch) {
    pending.epoch = batch.producer_epoch;
    pending.lowest_sequence = batch.base_sequence;
  } else if (batch.producer_epoch == pending.epoch) {
    pending.lowest_sequence = std::min(pending.lowest_sequence, batch.base_sequence);
  }
  pending.first = first;
  pending.since = now;
  return pending.ticket;
}

Status PendingTransactions::Check(const records::BatchHeader& batch, TransactionTicket ticket,
                                  bool known) const {
  const auto at = pending_.find(batch.producer_id);
  if (ticket == kNoTicket || at == pending_.end() || at->second.ticket != ticket) {
    return Fail(Errc::kInvalidTransactionState,
                "producer_id=" + std::to_string(batch.producer_id.value()) +
                    " has no open transaction here");
  }
  // Its sequences tell a gap. The lowest one here may be of a batch that another leader has taken.
  if (known) return {};
  const Pending& pending = at->second;
  if (batch.base_sequence > (pending.first == FirstSequence::kZero ? 0 : pending.lowest_sequence)) {
    return Fail(Errc::kOutOfOrderSequence,
                "producer_id=" + std::to_string(batch.producer_id.value()) +
                    " begins a transaction with sequence=" + std::to_string(batch.base_sequence));
  }
  return {};
}

void PendingTransactions::ForgetOlderThan(TimestampMs deadline) {
  std::erase_if(pending_, [deadline](const auto& entry) { return entry.second.since <= deadline; });
}

}  // namespace gneiss::engine
