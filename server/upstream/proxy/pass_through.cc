// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/proxy/pass_through.h"

#include <chrono>
#include <system_error>

#include "server/upstream/proxy/source_leader.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kWritableMirrorLagMax{10};

ProducerStream StreamOf(const PassedBatch& batch) {
  return {.connection = batch.connection,
          .producer_id = batch.header.producer_id,
          .producer_epoch = batch.header.producer_epoch,
          .topic_id = batch.partition->topic_id,
          .partition = batch.partition->tp.partition,
          .leader_epoch = batch.partition->leader_epoch};
}

}  // namespace

PassedWritePtr PassThrough::Send(PassedBatch batch, SharedBytes records,
                                 std::function<void()> wake) {
  const BrokerId leader = FindSourceLeader(parts_.client, *batch.partition);
  const char* reason = ReasonNotToSend(*batch.partition, leader);
  std::optional<SequenceGate::Ticket> ticket;
  if (batch.header.has_producer_id()) {
    ticket =
        gate_.Admit(StreamOf(batch), batch.header.base_sequence, leader, Clock::System().Now());
    if (!ticket && reason == nullptr)
      reason = "An earlier batch of this producer is unacknowledged.";
  }
  auto write = std::make_shared<PassedWrite>(std::move(batch), std::move(records), gate_, ticket,
                                             std::move(wake));
  if (reason == nullptr && !senders_.Enqueue(leader, write))
    reason = "Too many writes are waiting for upstream.";
  if (reason != nullptr) write->Complete(NotPassed(reason));
  return write;
}

bool PassThrough::MayAppendLocally(const PassedBatch& batch) {
  return !batch.header.has_producer_id() ||
         gate_.AdmitLocal(StreamOf(batch), batch.header.base_sequence, Clock::System().Now());
}

const char* PassThrough::ReasonNotToSend(const Partition& partition, BrokerId leader) const {
  const CopyProgress progress =
      partition.config->link.IsMirror() ? parts_.progress_of(partition) : CopyProgress();
  if (progress.is_stopped) return "The mirror has stopped; the broker's log says why.";
  if (leader < BrokerId(0)) return "The partition's upstream leader is not available.";
  if (progress.behind_since &&
      Clock::System().Now() - *progress.behind_since > kWritableMirrorLagMax) {
    return "The mirror is more than 10 seconds behind upstream.";
  }
  return nullptr;
}

}  // namespace gneiss::server
