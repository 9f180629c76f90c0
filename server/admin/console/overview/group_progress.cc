// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/group_progress.h"

#include <algorithm>
#include <chrono>

#include "protocol/messages/describe_transactions.h"
#include "protocol/messages/list_transactions.h"
#include "server/admin/console/overview/group_reader.h"
#include "server/coordinator/group/group_coordinator.h"

namespace gneiss::server::console {
namespace {

// Per request.
constexpr std::size_t kAgeReadsMax = 200;
constexpr std::chrono::seconds kAgeReadTimeMax{2};
// Per partition.
constexpr int kBatchesSkippedMax = 100;

using ProgressEntry = std::pair<const TopicPartition, PartitionProgress>;

double SecondsSince(const ClusterReader& reader, TimestampMs timestamp) {
  const TimestampMs now = reader.request().broker.clock().WallMs();
  return timestamp < 0 || timestamp > now ? 0 : static_cast<double>(now - timestamp) / 1000;
}

// Skips transaction markers and aborted batches: a consumer that has read everything often commits
// the offset before them.
void ReadAge(ClusterReader& reader, const TopicPartition& tp, TimePoint deadline,
             PartitionProgress& progress) {
  Clock& clock = reader.request().broker.clock();
  for (int i = 0; i < kBatchesSkippedMax && clock.Now() < deadline; ++i) {
    const auto batch = reader.BatchAt(tp, *progress.log, *progress.next_record);
    if (!batch) return;
    const records::BatchHeader& header = batch->header;
    if (!header.is_control() && !batch->is_aborted) {
      const TimestampMs first =
          header.has_delete_horizon() ? header.max_timestamp : header.TimeOf(0);
      if (first >= 0) progress.lag_seconds = SecondsSince(reader, first);
      return;
    }
    progress.next_record = header.next_offset().value();
    if (*progress.next_record >= progress.log->high_watermark) {
      progress.next_record.reset();
      progress.lag_seconds = 0;
      return;
    }
  }
}

// The partitions with records waiting: each group's worst one, then each group's second, and so on.
std::vector<ProgressEntry*> WorstPartitions(std::span<GroupView> groups) {
  std::multimap<std::size_t, ProgressEntry*> by_rank;
  for (GroupView& group : groups) {
    std::multimap<std::int64_t, ProgressEntry*, std::greater<>> by_lag;
    for (ProgressEntry& entry : group.partitions) {
      if (entry.second.next_record) by_lag.emplace(entry.second.lag.value_or(0), &entry);
    }
    std::size_t rank = 0;
    for (const auto& [lag, entry] : by_lag) by_rank.emplace(rank++, entry);
  }
  std::vector<ProgressEntry*> worst;
  for (const auto& [rank, entry] : by_rank) {
    if (worst.size() == kAgeReadsMax) break;
    worst.push_back(entry);
  }
  return worst;
}

using TransactionsByProducer = std::multimap<std::int64_t, BlockingTransaction*>;

void DescribeBlocking(ClusterReader& reader, BrokerId broker, const TransactionsByProducer& open) {
  protocol::ListTransactionsRequest list;
  list.state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort"};
  for (const auto& [producer, transaction] : open) list.producer_id_filters.push_back(producer);
  const auto listed = reader.To(broker).Call<protocol::ListTransactionsResponse>(list);
  if (!listed || listed->transaction_states.empty()) return;
  protocol::DescribeTransactionsRequest describe;
  for (const auto& state : listed->transaction_states) {
    describe.transactional_ids.push_back(state.transactional_id);
  }
  const auto described = reader.To(broker).Call<protocol::DescribeTransactionsResponse>(describe);
  if (!described) return;
  for (const auto& state : described->transaction_states) {
    if (state.error_code != 0) continue;
    for (auto [entry, end] = open.equal_range(state.producer_id); entry != end; ++entry) {
      entry->second->transactional_id = state.transactional_id;
      entry->second->open_seconds = SecondsSince(reader, state.transaction_start_time_ms);
      entry->second->timeout_ms = state.transaction_timeout_ms;
    }
  }
}

void ReadAgesAndTransactions(ClusterReader& reader, std::span<GroupView> groups) {
  Clock& clock = reader.request().broker.clock();
  const TimePoint deadline = clock.Now() + kAgeReadTimeMax;
  TransactionsByProducer open;
  for (ProgressEntry* const entry : WorstPartitions(groups)) {
    if (clock.Now() >= deadline) break;
    auto& [tp, progress] = *entry;
    if (progress.lag) ReadAge(reader, tp, deadline, progress);
    if (!progress.IsAtOpenTransaction()) continue;
    const auto first = reader.BatchAt(tp, *progress.log, progress.log->last_stable);
    if (!first) continue;
    progress.transaction = BlockingTransaction{.producer_id = first->header.producer_id.value()};
    open.emplace(first->header.producer_id.value(), &*progress.transaction);
  }
  if (open.empty()) return;
  for (const BrokerId broker : reader.LiveBrokers()) DescribeBlocking(reader, broker, open);
}

void MeasureStalls(const ClusterReader& reader, StallTracker& stalls, GroupView& group) {
  const Broker& broker = reader.request().broker;
  const TimePoint now = broker.clock().Now();
  // Any broker knows from the coordinator for how long nothing has happened in the group.
  std::optional<double> quiet = group.advance_age_seconds;
  for (const EventView& event : group.events) {
    if (event.kind != GroupEventKind::kCommitRejected)
      quiet = std::min(quiet.value_or(event.age_seconds), event.age_seconds);
  }
  for (auto& [tp, progress] : group.partitions) {
    // Time without an assigned member does not count against the next one.
    const bool waits =
        progress.next_record && (!progress.members.empty() || group.is_self_assigned);
    const std::int64_t offset = waits ? progress.committed.value_or(*progress.next_record) : -1;
    const double seconds = stalls.Observe(group.name, tp, offset, now);
    if (waits) progress.stalled_seconds = seconds;
    if (waits && progress.lag && progress.log) {
      const std::int64_t end = progress.log->high_watermark;
      progress.trend = stalls.ObserveLag(group.name, tp, {now, end - *progress.lag, end});
    }
    if (waits && group.type != "share") {
      const double idle = (group.is_self_assigned ? group.advance_age_seconds : quiet).value_or(0);
      progress.stalled_seconds =
          std::max(seconds, std::min(idle, progress.lag_seconds.value_or(0)));
    }
  }
  // Empty unless this broker is the coordinator.
  for (const GroupPosition& position : broker.groups().Positions(group.name, SIZE_MAX)) {
    const auto found = group.partitions.find(position.tp);
    if (found == group.partitions.end()) continue;
    PartitionProgress& progress = found->second;
    progress.knows_commit_time = true;
    const double waited =
        std::min(SecondsSince(reader, position.commit_time), progress.lag_seconds.value_or(0));
    progress.stalled_seconds = std::max(progress.stalled_seconds, waited);
  }
}

}  // namespace

void CompareWithLog(const GroupView& group, const LogBounds& log, PartitionProgress& progress) {
  progress.log = log;
  if (!progress.lag && (progress.committed || group.type != "share")) {
    progress.lag =
        std::max<std::int64_t>(0, log.high_watermark - progress.committed.value_or(log.log_start));
  }
  const std::int64_t next = std::max(progress.committed.value_or(0), log.log_start);
  if (next < log.high_watermark && progress.lag != 0) {
    progress.next_record = next;
  } else if (progress.lag) {
    progress.lag_seconds = 0;
  }
}

void MeasureProgress(ClusterReader& reader, StallTracker& stalls, std::span<GroupView> groups) {
  PartitionSet partitions;
  for (GroupView& group : groups) {
    if (group.is_described) ReadGroupActivity(reader, group);
    for (const auto& [tp, progress] : group.partitions) partitions.insert(tp);
  }
  const auto bounds = reader.Bounds(partitions);
  for (GroupView& group : groups) {
    for (auto& [tp, progress] : group.partitions) {
      if (const auto log = ValueAt(bounds, tp)) CompareWithLog(group, *log, progress);
    }
  }
  ReadAgesAndTransactions(reader, groups);
  for (GroupView& group : groups) MeasureStalls(reader, stalls, group);
}

}  // namespace gneiss::server::console
