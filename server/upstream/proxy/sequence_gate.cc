// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/sequence_gate.h"

#include <algorithm>

#include "server/upstream/proxy/sequence_order.h"

namespace gneiss::server {

bool SequenceGate::State::Admit(std::int32_t sequence, BrokerId to, TimePoint now) {
  if (failed && IsSequenceAfter(sequence, *failed)) return false;
  if (!pending.empty() && destination != to) {
    NoteFailure(sequence, now);
    return false;
  }
  if (failed == sequence) failed.reset();
  destination = to;
  return true;
}

void SequenceGate::State::NoteFailure(std::int32_t sequence, TimePoint now) {
  if (!failed || IsSequenceAfter(*failed, sequence)) failed = sequence;
  failed_at = now;
  for (Pending& other : pending) other.follows_failure |= IsSequenceAfter(other.sequence, sequence);
}

std::optional<SequenceGate::Ticket> SequenceGate::Admit(const ProducerStream& stream,
                                                        std::int32_t sequence, BrokerId leader,
                                                        TimePoint now) {
  const MutexLock lock(mutex_);
  ExpireFailures(now);
  if (streams_.size() >= kStreamsMax && !streams_.contains(stream)) return std::nullopt;
  State& state = streams_[stream];
  if (!state.Admit(sequence, leader, now)) return std::nullopt;
  state.pending.push_back({.id = ++last_id_, .sequence = sequence});
  return Ticket{stream, last_id_};
}

bool SequenceGate::AdmitLocal(const ProducerStream& stream, std::int32_t sequence, TimePoint now) {
  constexpr BrokerId kLocalLog{-3};
  const MutexLock lock(mutex_);
  ExpireFailures(now);
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return true;
  if (!found->second.Admit(sequence, kLocalLog, now)) return false;
  streams_.erase(found);  // from this batch on, the log checks the order
  return true;
}

bool SequenceGate::MaySend(const Ticket& ticket) const {
  const MutexLock lock(mutex_);
  const auto found = streams_.find(ticket.stream);
  if (found == streams_.end()) return false;
  const auto batch = std::ranges::find(found->second.pending, ticket.id, &Pending::id);
  return batch != found->second.pending.end() && !batch->follows_failure;
}

void SequenceGate::Finish(const Ticket& ticket, Outcome outcome, TimePoint now) {
  const MutexLock lock(mutex_);
  const auto found = streams_.find(ticket.stream);
  if (found == streams_.end()) return;
  State& state = found->second;
  const auto position = std::ranges::find(state.pending, ticket.id, &Pending::id);
  if (position == state.pending.end()) return;
  const Pending batch = *position;
  state.pending.erase(position);
  if (outcome == Outcome::kStored) {
    if (state.failed && !IsSequenceAfter(*state.failed, batch.sequence)) state.failed.reset();
    for (Pending& other : state.pending) {
      other.precedes_success |= !IsSequenceAfter(other.sequence, batch.sequence);
    }
  } else if (outcome == Outcome::kRetriable && !batch.precedes_success) {
    state.NoteFailure(batch.sequence, now);
  }
  if (state.is_idle()) streams_.erase(found);
}

void SequenceGate::ExpireFailures(TimePoint now) {
  if (now < next_expiry_) return;
  next_expiry_ = now + kFailureRetention / 4;
  std::erase_if(streams_, [now](const auto& entry) {
    return entry.second.pending.empty() && now - entry.second.failed_at > kFailureRetention;
  });
}

}  // namespace gneiss::server
