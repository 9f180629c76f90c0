// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/leader_state.h"
#include "server/metadata/lost_replicas.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <glog/logging.h>

namespace gneiss::server {
namespace {

// For how long the watermark waits for a replica that was at the log's end and is not in sync yet.
// Two rounds are enough; if it dies meanwhile, producers wait for as long.
constexpr std::chrono::seconds kJoinPatience{2};
// The metadata that explain why the controller has refused an ISR should be here by then.
constexpr std::chrono::milliseconds kPauseAfterRefusal{500};
// Between two requests of a replica that catches up, also if each brings much.
constexpr std::chrono::seconds kSilenceMax{10};

bool Includes(const std::vector<BrokerId>& ids, BrokerId id) {
  return std::ranges::find(ids, id) != ids.end();
}

}  // namespace

LeaderState::LeaderState(const Terms& terms, const PartitionImage& image,
                         std::int32_t min_insync_replicas, Offset log_end, TimePoint now)
    : terms_(terms), leader_epoch_(image.leader_epoch), epoch_start_(log_end) {
  Changed(image, min_insync_replicas, now);
}

void LeaderState::Changed(const PartitionImage& image, std::int32_t min_insync_replicas,
                          TimePoint now) {
  CHECK_EQ(image.leader_epoch, leader_epoch_) << "progress must not outlive its leader epoch";
  min_insync_replicas_ = min_insync_replicas;
  if (image.partition_epoch < partition_epoch_) return;  // an answer was faster
  Assign(image, now);
  if (image.partition_epoch == partition_epoch_) return;  // what is proposed may still be made
  for (Replica& replica : others_) {
    if (Includes(isr_, replica.id)) replica.awaited = false;  // it has joined, and may leave now
  }
  partition_epoch_ = image.partition_epoch;
  isr_ = image.isr;
  is_recovering_ = image.is_recovering;
  proposal_.reset();  // if it was not this very change, the controller refuses it from now on
  is_settled_by_metadata_ = false;
}

void LeaderState::Assign(const PartitionImage& image, TimePoint now) {
  std::erase_if(others_, [&](const Replica& known) { return !image.HasReplica(known.id); });
  for (const BrokerId id : image.replicas) {
    if (id == terms_.self || Find(id) != nullptr) continue;
    Replica& replica = others_.emplace_back();
    replica.id = id;
    if (image.IsInSync(id)) replica.caught_up_at = now;  // so the last leader has said
  }
  for (Replica& replica : others_) {
    replica.is_lost = IsLost(image, replica.id);
    if (replica.is_lost) replica.may_join = replica.awaited = false;
  }
}

const LeaderState::Replica* LeaderState::Find(BrokerId id) const {
  const auto found = std::ranges::find(others_, id, &Replica::id);
  return found != others_.end() ? &*found : nullptr;
}

bool LeaderState::Counts(BrokerId id) const {
  if (Includes(isr_, id)) return true;
  return proposal_ &&
         std::ranges::find(proposal_->isr, id, &IsrProposal::Member::id) != proposal_->isr.end();
}

ErrorCode LeaderState::OnFetch(const Fetcher& who, const Position& at, Offset log_end,
                               TimePoint now) {
  Replica* const replica = Find(who.id);
  if (replica == nullptr) return ErrorCode::kUnknownLeaderEpoch;
  if (who.broker_epoch != kNoBrokerEpoch && who.broker_epoch != who.registered_epoch) {
    if (who.broker_epoch < who.registered_epoch) return ErrorCode::kNotLeaderOrFollower;
    // The broker has started anew, which our metadata do not have yet. What its last life has told
    // may be lost, and whether this one counts the controller decides.
    replica->end.reset();
    replica->may_join = replica->awaited = false;
    return ErrorCode::kNone;
  }
  // Who has by now what we had when it last asked was at the end then, as long as others write.
  if (at.end >= log_end) {
    replica->caught_up_at = now;
  } else if (replica->end && at.end >= replica->leader_end) {
    replica->caught_up_at = std::max(replica->caught_up_at, replica->asked_at);
  }
  replica->broker_epoch = who.broker_epoch;
  replica->end = at.end;
  replica->log_start = at.log_start;
  replica->asked_at = now;
  replica->leader_end = log_end;
  replica->may_join = who.may_join && at.log_start <= at.end && !replica->is_lost &&
                      !Includes(isr_, who.id) && now >= propose_after_;
  replica->awaited = replica->may_join && now - replica->caught_up_at <= kJoinPatience;
  return ErrorCode::kNone;
}

bool LeaderState::MayJoin(BrokerId id) const {
  const Replica* const replica = Find(id);
  return replica != nullptr && replica->may_join && !proposal_ && replica->end &&
         *replica->end >= epoch_start_;
}

void LeaderState::Join(BrokerId id) {
  std::vector<BrokerId> isr = isr_;
  isr.push_back(id);
  Propose(isr);
}

void LeaderState::Propose(const std::vector<BrokerId>& isr) {
  // The high watermark would stop waiting for a replica that the first one may have added.
  CHECK(!proposal_) << "one AlterPartition at a time";
  proposal_ = {.leader_epoch = leader_epoch_, .partition_epoch = partition_epoch_, .isr = {}};
  for (const BrokerId id : isr) {
    const Replica* const replica = Find(id);
    const bool known = replica != nullptr && replica->end;
    proposal_->isr.push_back({id, known ? replica->broker_epoch : kNoBrokerEpoch});
  }
  is_settled_by_metadata_ = false;
}

bool LeaderState::IsInSync(BrokerId id) const {
  const Replica* const replica = Find(id);
  return replica != nullptr && replica->end && Counts(id);
}

bool LeaderState::Fetches(BrokerId id, TimePoint now) const {
  const Replica* const replica = Find(id);
  return replica != nullptr && replica->end && now - replica->asked_at <= kSilenceMax;
}

void LeaderState::OnIdleFetch(BrokerId id, Offset log_end, TimePoint now) {
  Replica* const replica = Find(id);
  if (replica == nullptr || replica->end != log_end) return;
  replica->caught_up_at = std::max(replica->caught_up_at, now);
}

void LeaderState::MaybeShrinkIsr(Offset log_end, TimePoint now) {
  for (Replica& replica : others_) {
    if (now - replica.caught_up_at > kJoinPatience) replica.awaited = false;
  }
  if (proposal_ || now < propose_after_) return;
  std::vector<BrokerId> left = isr_;
  std::erase_if(left, [&](BrokerId id) {
    const Replica* const replica = Find(id);
    return replica != nullptr && replica->end != log_end &&
           now - replica->caught_up_at > terms_.lag_max;
  });
  // Whatever is proposed ends the recovery, too.
  if (left.size() < isr_.size() || is_recovering_) Propose(left);
}

const IsrProposal* LeaderState::proposal() const {
  return proposal_ && !is_settled_by_metadata_ ? &*proposal_ : nullptr;
}

void LeaderState::OnAlterPartitionResponse(const IsrProposal& asked, const IsrAnswer& answer,
                                           TimePoint now) {
  if (proposal_ != asked) return;  // the metadata were faster
  switch (answer.error) {
    case ErrorCode::kNone:
      if (answer.leader_epoch != leader_epoch_ || answer.partition_epoch < partition_epoch_) {
        is_settled_by_metadata_ = true;
        return;
      }
      partition_epoch_ = answer.partition_epoch;
      isr_ = answer.isr;
      is_recovering_ = false;
      proposal_.reset();
      return;
    // It was not made.
    case ErrorCode::kOperationNotAttempted:
    case ErrorCode::kIneligibleReplica:
    case ErrorCode::kInvalidRequest:
      proposal_.reset();
      propose_after_ = now + kPauseAfterRefusal;
      return;
    // The controller knows of a later change, which may be this one if an answer was lost. So a
    // larger ISR goes on to count until we know of it, too.
    case ErrorCode::kInvalidUpdateVersion:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kNewLeaderElected:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kUnknownTopicOrPartition:
      is_settled_by_metadata_ = true;
      return;
    default:
      return;  // it is sent again
  }
}

std::int32_t LeaderState::min_in_sync() const {
  return std::min(min_insync_replicas_, static_cast<std::int32_t>(replicas()));
}

Offset LeaderState::replicated_to() const {
  // What fewer replicas have than the topic asks for is not safe (KIP-966).
  if (std::cmp_less(isr_.size(), min_in_sync())) return Offset(0);
  Offset bound = kEndless;
  for (const Replica& replica : others_) {
    if (replica.awaited || Counts(replica.id)) {
      bound = std::min(bound, replica.end.value_or(Offset(0)));
    }
  }
  return bound;
}

std::vector<BrokerId> LeaderState::Electable() const {
  std::vector<BrokerId> ids;
  for (const Replica& replica : others_) {
    if (Counts(replica.id)) ids.push_back(replica.id);
  }
  return ids;
}

std::vector<BrokerId> LeaderState::HoldersOf(Offset offset) const {
  std::vector<const Replica*> holders;
  for (const Replica& replica : others_) {
    const bool holds = replica.end && replica.log_start <= offset && offset <= *replica.end;
    if (holds && Includes(isr_, replica.id)) holders.push_back(&replica);
  }
  std::ranges::sort(holders, std::greater<>(), [](const Replica* r) { return *r->end; });
  std::vector<BrokerId> ids;
  for (const Replica* const replica : holders) ids.push_back(replica->id);
  return ids;
}

Offset LeaderState::low_watermark(Offset own) const {
  Offset low = own;
  for (const Replica& replica : others_) {
    if (Counts(replica.id)) low = std::min(low, replica.log_start);
  }
  return low;
}

}  // namespace gneiss::server
