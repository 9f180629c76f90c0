// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/produce_upstream.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "server/handlers/common/stays_local.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/handlers/produce_answer.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/proxy/proxy.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {
namespace {

bool RejectLinkedWrite(const ProduceBatch& batch, ErrorCode error, const char* message) {
  Refuse(error, *batch.answer);
  batch.answer->error_message = message;
  return false;
}

bool CheckWriteToCopy(const Upstream* upstream, const ProduceBatch& batch) {
  if (upstream == nullptr) {
    return RejectLinkedWrite(
        batch, ErrorCode::kNotEnoughReplicas,
        "The topic is a copy of an upstream topic, but upstream.bootstrap.servers is not set.");
  }
  if (!upstream->client().config().read_only) return true;
  return RejectLinkedWrite(
      batch, ErrorCode::kPolicyViolation,
      "The topic is a copy of an upstream topic, and upstream.read.only is set.");
}

PassedBatch AsPassedBatch(const RequestContext& ctx, const ProduceBatch& batch) {
  const ConnectionInfo& client = ctx.connection();
  const std::string address = client.client_host + ':' + std::to_string(client.client_port);
  return {.partition = batch.partition,
          .header = (*batch.validated)->header,
          .connection = std::hash<std::string>()(address)};
}

// Kafka ignores the timeout unless it waits for replicas, so some clients leave it at 0.
std::chrono::milliseconds PassThroughTimeout(const protocol::ProduceRequest& request) {
  const std::chrono::milliseconds asked(request.timeout_ms);
  return request.acks == -1 && asked.count() > 0 ? asked : std::max(asked, kUpstreamTimeout);
}

}  // namespace

bool CheckLinkedWrite(const RequestContext& ctx, const ProduceBatch& batch) {
  const TopicLink& link = batch.partition->config->link;
  const Upstream* const upstream = ctx.broker().upstream();
  if (link.IsLinked() && upstream != nullptr &&
      upstream->client().IsUpstreamsClientId(ctx.client_id())) {
    return RejectLinkedWrite(
        batch, ErrorCode::kPolicyViolation,
        "This write comes from the topic's own upstream cluster, and would be sent back to it.");
  }
  if (!link.IsOrWasCopy()) return true;
  if (link.IsCopy() && !CheckWriteToCopy(upstream, batch)) return false;
  const auto header = records::BatchHeader::Parse(batch.records.view());
  if (!header) return true;  // validation rejects it
  if (link.IsCopy() && header->is_transactional()) {
    WarnOfRefusedTransaction(ctx, batch.partition->tp.topic);
    return RejectLinkedWrite(batch, ErrorCode::kInvalidRecord,
                             "Transactions cannot write to a cache or a mirror. Produce to the "
                             "upstream cluster, use gneiss --proxy, or promote the topic.");
  }
  if (header->has_producer_id() &&
      header->producer_id.value() < ctx.broker().metadata().image()->next_producer_id()) {
    return RejectLinkedWrite(batch, ErrorCode::kInvalidRecord,
                             "This producer id may also be in use in the upstream cluster. Restart "
                             "the producer to get a new one.");
  }
  return true;
}

void DropOvertaking(const RequestContext& ctx, std::vector<ProduceBatch>& batches) {
  std::erase_if(batches, [&ctx](const ProduceBatch& batch) {
    if (!batch.partition->config->link.IsOrWasCopy()) return false;
    const Upstream* const upstream = ctx.broker().upstream();
    if (upstream == nullptr ||
        upstream->proxy().writes().MayAppendLocally(AsPassedBatch(ctx, batch))) {
      return false;
    }
    RejectLinkedWrite(batch, ErrorCode::kNotEnoughReplicas,
                      "The topic was promoted while an earlier batch was in flight.");
    return true;
  });
}

PassedWrites::PassedWrites(RequestContext& ctx, const protocol::ProduceRequest& request)
    : ctx_(ctx), acks_(request.acks), timeout_(PassThroughTimeout(request)) {}

PassedWrites::~PassedWrites() {
  for (const Pending& pending : pending_) pending.write->GiveUp({});  // the handler has thrown
}

boost::asio::awaitable<void> PassedWrites::Admit(std::vector<ProduceBatch>& batches) {
  constexpr std::chrono::milliseconds kCheckInterval{250};  // a hold may expire
  if (TryToAdmit(batches)) co_return;
  const Clock& clock = Clock::System();
  const auto watch = ctx_.broker().upstream()->proxy().WatchChanges(wakeup_->Notifier());
  while (!ctx_.closed()) {
    co_await wakeup_->Wait(ctx_, clock.Now() + kCheckInterval);
    if (TryToAdmit(batches)) co_return;
  }
  std::erase_if(batches, [](const ProduceBatch& batch) {
    return batch.partition->config->link.IsMirror() &&
           !RejectLinkedWrite(batch, ErrorCode::kNotEnoughReplicas, "A mirror is being promoted.");
  });
}

// All or none: a pass that waited for another would keep its promotion from completing.
bool PassedWrites::TryToAdmit(std::vector<ProduceBatch>& batches) {
  PromotionGate& gate = ctx_.broker().upstream()->proxy().writes().promotions();
  PartitionTable::Cursor cursor;
  for (ProduceBatch& batch : batches) {
    if (!batch.partition->config->link.IsMirror()) continue;
    // In this order: the gate opens once the partition is local.
    auto pass = gate.Enter(*batch.partition, Clock::System().Now());
    const TopicPartition& tp = batch.partition->tp;
    PartitionPtr current =
        ctx_.broker().partitions().FindNext(cursor, tp.topic, tp.partition, /*must_lead=*/true);
    if (current != nullptr && current->log == batch.partition->log)
      batch.partition = std::move(current);
    if (!IsPassedThrough(batch)) continue;
    if (pass == nullptr) {
      passes_.clear();
      return false;
    }
    passes_[batch.answer] = std::move(pass);
  }
  return true;
}

boost::asio::awaitable<void> PassedWrites::Send(std::vector<ProduceBatch>& batches) {
  std::vector<PartitionPtr> copies;
  for (const ProduceBatch& batch : batches) {
    if (IsPassedThrough(batch)) copies.push_back(batch.partition);
  }
  pending_.reserve(copies.size());
  co_await AwaitUpstreamMetadata(ctx_, std::move(copies));
  PassThrough& writes = ctx_.broker().upstream()->proxy().writes();
  for (const ProduceBatch& batch : batches) {
    if (!IsPassedThrough(batch)) continue;
    PassedBatch passed = AsPassedBatch(ctx_, batch);
    passed.acks = acks_;
    if (const auto pass = passes_.extract(batch.answer)) passed.pass = std::move(pass.mapped());
    WarnOfStreamsState(ctx_, batch.partition->tp.topic, batch.partition->topic_id);
    SharedBytes records = batch.records.Slice(0, passed.header.size_in_bytes());
    pending_.push_back(
        {writes.Send(std::move(passed), std::move(records), wakeup_->Notifier()), batch.answer});
  }
  std::erase_if(batches, IsPassedThrough);
  passes_.clear();
  // Under a quota or a backlog the client's next request is not read yet, as on a direct
  // connection.
  const auto is_throttled = [](const Pending& pending) { return pending.write->is_throttled(); };
  if (std::ranges::any_of(pending_, is_throttled)) co_await AwaitResults();
}

boost::asio::awaitable<void> PassedWrites::AwaitResults() {
  const auto watch = ctx_.broker().upstream()->proxy().WatchChanges(wakeup_->Notifier());
  while (true) {
    std::erase_if(pending_, [this](const Pending& pending) { return TakeResult(pending); });
    if (pending_.empty()) co_return;
    const TimePoint deadline = Deadline();
    if (ctx_.closed() || Clock::System().Now() >= deadline) break;
    co_await wakeup_->Wait(ctx_, deadline);
  }
  for (const Pending& pending : std::exchange(pending_, {})) {
    *pending.answer =
        pending.write->GiveUp("The upstream cluster did not confirm the write in time.");
  }
}

TimePoint PassedWrites::Deadline() const {
  TimePoint latest;
  for (const Pending& pending : pending_) latest = std::max(latest, pending.write->waits_since());
  return latest + timeout_;
}

bool PassedWrites::TakeResult(const Pending& pending) const {
  std::optional<PassedResult> result = pending.write->Poll(ctx_.broker().partitions());
  if (!result) return false;
  ctx_.Pause(pending.write->throttle());
  const PassedBatch& batch = pending.write->batch();
  if (result->error_code == 0) {
    CountProduced(*batch.partition, batch.header.size_in_bytes(),
                  std::int64_t{batch.header.last_offset_delta} + 1);
  }
  *pending.answer = std::move(*result);
  return true;
}

}  // namespace gneiss::server
