// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_round.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

constexpr std::size_t kForwardRoundBytes = 4'000'000;

SendOutcome SendOutcomeOf(ErrorCode error) {
  switch (error) {
    case ErrorCode::kNone:
      return SendOutcome::kAcknowledged;
    case ErrorCode::kNotEnoughReplicas:
      return SendOutcome::kNotAppended;
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
      return SendOutcome::kTooLarge;
    case ErrorCode::kCorruptMessage:  // before Kafka 2.4 also for a missing key
    case ErrorCode::kInvalidRecord:
    case ErrorCode::kInvalidTimestamp:
      return SendOutcome::kInvalidRecord;
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
    case ErrorCode::kPolicyViolation:
    case ErrorCode::kInvalidTopicException:
    case ErrorCode::kUnsupportedForMessageFormat:
    case ErrorCode::kUnsupportedCompressionType:
      return SendOutcome::kDenied;
    case ErrorCode::kOutOfOrderSequenceNumber:
    case ErrorCode::kDuplicateSequenceNumber:
    case ErrorCode::kInvalidProducerEpoch:
      return SendOutcome::kOutOfSequence;
    case ErrorCode::kUnknownProducerId:
      return SendOutcome::kUnknownProducer;
    default:  // even NOT_LEADER_OR_FOLLOWER may follow the append
      return SendOutcome::kUncertain;
  }
}

std::string SkipAdvice(const TopicPartition& tp, const std::string& offset) {
  return "skip it with kafka-consumer-groups.sh --group gneiss.upstream --topic " + tp.topic + ":" +
         std::to_string(tp.partition.value()) + " --reset-offsets --to-offset " + offset +
         " --execute";
}

ForwardStop ExplainRefusal(const ForwardedPartition& partition, const ForwardResponse& response) {
  std::string text = "upstream returned " + std::string(ToString(response.error));
  if (!response.message.empty()) text += " (" + Quotable(response.message) + ")";
  if (response.error == ErrorCode::kTopicAuthorizationFailed)
    return {"not_authorized", text + "; grant Write and Read on the topic upstream"};
  if (response.error == ErrorCode::kClusterAuthorizationFailed)
    return {"not_authorized", text + "; grant IdempotentWrite on the cluster upstream"};
  const SendOutcome outcome = SendOutcomeOf(response.error);
  if (outcome == SendOutcome::kDenied)
    return {"write_refused", text + "; make the upstream topic accept idempotent producers"};
  text += " for the record at offset " + std::to_string(partition.cursor().offset.value());
  const std::string skip =
      SkipAdvice(partition.local->tp, std::to_string(partition.cursor().batch.end.value()));
  if (outcome == SendOutcome::kTooLarge)
    return {"record_too_large", text + "; raise max.message.bytes upstream, or " + skip};
  return {"invalid_record", text + "; change the topic's configuration upstream, or " + skip};
}

void OnLocalReadError(ForwardedPartition& partition, const Error& error, TimePoint now) {
  if (error.code == Errc::kOutOfRange || error.code == Errc::kNotFound ||
      error.code == Errc::kShuttingDown)
    return partition.BackOff(now);
  partition.Stop(
      {"unreadable", "cannot read the log after offset " +
                         std::to_string(partition.cursor().offset.value()) + ": " + error.detail +
                         "; repair the damage, or " + SkipAdvice(partition.local->tp, "OFFSET")},
      now);
}

// The local offset after the first `count` pending records, or kNoOffset if they are gone.
Offset EndOfPendingRecords(const ForwardedPartition& partition, std::int32_t count) {
  const ForwardCursor& cursor = partition.cursor();
  if (count == cursor.pending.records) return cursor.pending.end;
  if (count == cursor.batch.records) return cursor.batch.end;
  const auto batch =
      ReadForwardBatch(*partition.local->log,
                       {.from = cursor.offset, .to = cursor.pending.end, .records_max = count});
  return batch && batch->range.records == count && batch->range.end < cursor.pending.end
             ? batch->range.end
             : kNoOffset;
}

void CheckArrivals(const ForwardRoundParts& parts, ForwardedPartitions partitions) {
  std::erase_if(partitions, [](const auto* partition) { return !partition->state->needs_check(); });
  if (partitions.empty()) return;
  const std::vector<ArrivalCheck> checks = parts.transport.CheckArrival(partitions);
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    ForwardedPartition& partition = *partitions[i];
    const ArrivalCheck& check = checks[i];
    if (check.arrival == Arrival::kUnchecked && check.floor == kNoOffset)
      partition.BackOff(parts.clock.Now());
    partition.has_more = check.floor > partition.cursor().floor;
    partition.state->OnChecked(check, check.arrival == Arrival::kFound
                                          ? EndOfPendingRecords(partition, check.records)
                                          : kNoOffset);
  }
}

void RefreshFloors(const ForwardRoundParts& parts, ForwardedPartitions partitions, TimePoint now) {
  std::erase_if(partitions, [now](const auto* partition) {
    return !partition->state->needs_floor(now) || !partition->HasWork();
  });
  if (partitions.empty()) return;
  const std::vector<ForwardResponse> ends = parts.transport.ListEndOffsets(partitions);
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (ends[i].error == ErrorCode::kNone && ends[i].offset >= Offset(0)) {
      partitions[i]->state->OnUpstreamEnd(ends[i].offset, now);
    } else {
      partitions[i]->BackOff(parts.clock.Now());
    }
  }
}

// Empty if there is nothing to send now.
SharedBytes PrepareBatch(const ForwardRoundParts& parts, ForwardedPartition& partition,
                         TimePoint now) {
  partition.served_at = now;
  if (partition.state->needs_floor(now)) return {};
  const Offset last_stable = partition.local->log->offsets().last_stable;
  auto read = partition.state->NextRead(last_stable, parts.new_producer_id);
  if (!read) return {};
  if (partition.cursor().batch.empty())
    read->bytes_max = std::min(read->bytes_max, parts.batch_bytes_max);
  const Result<ForwardBatch> batch = ReadForwardBatch(*partition.local->log, *read);
  if (!batch) {
    OnLocalReadError(partition, batch.error(), now);
    return {};
  }
  partition.has_more = batch->range.end < last_stable;
  return partition.state->OnRead(*batch, parts.clock.WallMs()) ? batch->bytes : SharedBytes();
}

void OnForwardResponse(ForwardedPartition& partition, const ForwardResponse& response,
                       TimePoint sent_at, TimePoint now) {
  const SendOutcome outcome = SendOutcomeOf(response.error);
  if (!partition.state->OnSent(outcome, response.offset, sent_at, now)) {
    partition.Stop(ExplainRefusal(partition, response), now);
  } else if (outcome == SendOutcome::kAcknowledged) {
    partition.stop.reset();
    partition.backoff.Reset();
  } else if (outcome == SendOutcome::kTooLarge || outcome == SendOutcome::kInvalidRecord) {
    partition.has_more = true;
  } else {
    partition.BackOff(now);
  }
  if (outcome == SendOutcome::kOutOfSequence) {
    LOG_EVERY_T(WARNING, 10)
        << "upstream: a sequence number was refused; upstream may have lost acknowledged records, "
           "unless this data directory was restored partition="
        << partition.local->tp << " offset=" << partition.cursor().offset;
  }
}

// A broker has no error code for a request that is too large: it closes the connection.
void CountLostSend(ForwardedPartition& partition, const ForwardResponse& response,
                   std::size_t bytes, TimePoint now) {
  constexpr int kLostSendsMax = 4, kLostSendsOfBadLink = 26;
  const ForwardCursor& cursor = partition.cursor();
  if (std::exchange(partition.lost_at, cursor.offset) != cursor.offset) partition.lost_sends = 0;
  if (response.error == ErrorCode::kNone)
    partition.accepted_bytes_max = std::max(partition.accepted_bytes_max, bytes);
  if (!response.is_cut_off || bytes <= kForwardBatchBytesInitial) return;
  // If this size has passed before, the link is a likelier cause than a lowered limit.
  const int lost =
      ++partition.lost_sends - (bytes <= partition.accepted_bytes_max ? kLostSendsOfBadLink : 0);
  if (lost < kLostSendsMax) return;
  if (cursor.batch.records > 1) return partition.state->SuspectSize();
  partition.Stop({"record_too_large",
                  "the connection is lost whenever the " + std::to_string(bytes) +
                      " bytes at offset " + std::to_string(cursor.offset.value()) +
                      " are sent; raise socket.request.max.bytes upstream, or " +
                      SkipAdvice(partition.local->tp, std::to_string(cursor.batch.end.value()))},
                 now);
}

// Also a repeated batch needs a commit first: it fences a former leader, and notices a reset.
void CommitAndSend(const ForwardRoundParts& parts, const ForwardedPartitions& prepared,
                   const std::vector<SharedBytes>& prepared_batches) {
  CommitForwardCursors(parts.offsets, prepared, parts.clock.Now());
  ForwardedPartitions partitions;
  std::vector<SharedBytes> batches;
  for (std::size_t i = 0; i < prepared.size(); ++i) {
    if (!prepared[i]->is_loaded) continue;
    partitions.push_back(prepared[i]);
    batches.push_back(prepared_batches[i]);
  }
  if (partitions.empty()) return;
  const TimePoint sent_at = parts.clock.Now();
  const std::vector<ForwardResponse> responses = parts.transport.Produce(partitions, batches);
  const TimePoint now = parts.clock.Now();
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    OnForwardResponse(*partitions[i], responses[i], sent_at, now);
    CountLostSend(*partitions[i], responses[i], batches[i].size(), now);
  }
}

}  // namespace

void RunForwardRound(const ForwardRoundParts& parts, const ForwardedPartitions& partitions) {
  for (ForwardedPartition* partition : partitions) partition->has_more = false;
  CheckArrivals(parts, partitions);
  for (ForwardedPartition* partition : partitions)
    partition->state->Reconcile(partition->local->log->offsets().log_start);
  const TimePoint now = parts.clock.Now();
  RefreshFloors(parts, partitions, now);

  ForwardedPartitions prepared;
  std::vector<SharedBytes> batches;
  std::size_t bytes = 0;
  for (ForwardedPartition* partition : partitions) {
    if (bytes >= kForwardRoundBytes) {
      partition->has_more = true;
    } else if (SharedBytes batch = PrepareBatch(parts, *partition, now); !batch.empty()) {
      bytes += batch.size();
      prepared.push_back(partition);
      batches.push_back(std::move(batch));
    }
  }
  CommitAndSend(parts, prepared, batches);
  for (ForwardedPartition* partition : partitions) partition->state->EndRound();
}

}  // namespace gneiss::server
