// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forwarded_partition.h"

#include <algorithm>
#include <future>
#include <utility>

#include <glog/logging.h>

namespace gneiss::server {
namespace {

Offset CoveredEnd(const ForwardCursor& cursor) {
  return std::max(cursor.offset, cursor.pending.end);
}

ForwardCursor CursorOrDefault(const Partition& local, const StoredCursor& stored) {
  if (stored.offset == kNoOffset) return {.offset = local.log->offsets().log_start};
  const Offset offset = stored.reset_from.value_or(stored.offset);
  if (const auto parsed = ParseForwardCursor(offset, stored.state)) return *parsed;
  LOG_IF(WARNING, !stored.state.empty())
      << "upstream: ignoring invalid cursor metadata, one batch may be sent twice partition="
      << local.tp;
  return {.offset = offset};
}

void AdoptCursor(ForwardedPartition& partition, const StoredCursor& stored) {
  const engine::PartitionLog& log = *partition.local->log;
  const ForwardCursor cursor = CursorOrDefault(*partition.local, stored);
  const Offset log_end = log.offsets().log_end;
  const Offset epoch_end = stored.leader_epoch == kNoLeaderEpoch
                               ? kNoOffset
                               : log.EndOffsetForEpoch(stored.leader_epoch).end_offset;
  const bool is_only_reset =
      stored.reset_from && stored.serial == partition.serial + 1 && partition.committed == cursor;
  if (!is_only_reset) {
    partition.state.emplace(cursor,
                            epoch_end == kNoOffset ? log_end : std::min(epoch_end, log_end));
    LOG_IF(WARNING, partition.state->must_move())
        << "upstream: the log was truncated below its cursor, forwarding continues at the "
           "truncation partition="
        << partition.local->tp;
  }
  partition.serial = stored.serial;
  partition.committed = cursor;
  if (stored.reset_from || stored.state.empty()) partition.committed.reset();
  if (stored.reset_from) {
    partition.state->Reset(*stored.reset_from, std::min(stored.offset, log_end));
    partition.retry_at = {};
  }
}

void OnCursorFailure(ForwardedPartition& partition, const Error& error, TimePoint now) {
  partition.is_loaded = false;
  partition.BackOff(now);
  if (!partition.backoff.is_at_max()) return;
  LOG_EVERY_T(WARNING, 60)
      << "upstream: forwarding waits until its cursor can be committed partition="
      << partition.local->tp << " error=" << error.detail;
}

void SyncForwardedLogs(const ForwardedPartitions& partitions, TimePoint now) {
  std::vector<std::pair<ForwardedPartition*, std::future<Status>>> syncs;
  for (ForwardedPartition* partition : partitions) {
    if (CoveredEnd(partition->cursor()) <= partition->synced_end) continue;
    partition->synced_end = partition->local->log->offsets().last_stable;
    std::promise<Status> promise;
    syncs.emplace_back(partition, promise.get_future());
    partition->local->log->Sync(
        [done = std::move(promise)](Status status) mutable { done.set_value(std::move(status)); });
  }
  for (auto& [partition, future] : syncs) {
    if (const Status synced = future.get(); !synced) {
      partition->synced_end = Offset(0);
      OnCursorFailure(*partition, synced.error(), now);
    }
  }
}

// Like a consumer's commit, it has the leader epoch of the last record that it covers.
CursorCommit NextCursorCommit(const ForwardedPartition& partition) {
  const Partition& local = *partition.local;
  const LeaderEpoch epoch = local.log->EpochAt(CoveredEnd(partition.cursor()) - 1);
  return {{local.tp, local.topic_id},
          {.offset = partition.cursor().offset,
           .leader_epoch = epoch == kNoLeaderEpoch ? local.leader_epoch : epoch,
           .serial = partition.serial + 1,
           .state = FormatForwardCursor(partition.cursor())}};
}

}  // namespace

bool ForwardedPartition::HasWork() const {
  return is_loaded &&
         (!cursor().pending.empty() || cursor().offset < local->log->offsets().last_stable);
}

bool ForwardedPartition::NeedsCommit() const {
  return is_loaded && !state->must_move() && committed != cursor();
}

void ForwardedPartition::BackOff(TimePoint now) { retry_at = now + backoff.Next(); }

void ForwardedPartition::Stop(ForwardStop why, TimePoint now) {
  stop = std::move(why);
  retry_at = now + kStoppedRetryInterval;
}

Status LoadForwardCursors(OffsetsClient& offsets, const ForwardedPartitions& partitions) {
  std::vector<CursorKey> keys;
  for (const ForwardedPartition* partition : partitions)
    keys.push_back({partition->local->tp, partition->local->topic_id});
  GNEISS_ASSIGN_OR_RETURN(const std::vector<StoredCursor> stored, offsets.ReadCursors(keys));
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    ForwardedPartition& partition = *partitions[i];
    // A higher epoch is a newer leader's, of which this broker has yet to learn.
    partition.is_loaded = stored[i].leader_epoch <= partition.local->leader_epoch;
    if (partition.is_loaded && (!partition.state || stored[i].serial != partition.serial))
      AdoptCursor(partition, stored[i]);
  }
  return {};
}

void CommitForwardCursors(OffsetsClient& offsets, const ForwardedPartitions& partitions,
                          TimePoint now) {
  SyncForwardedLogs(partitions, now);
  ForwardedPartitions committing;
  std::vector<CursorCommit> commits;
  for (ForwardedPartition* partition : partitions) {
    CursorCommit commit = NextCursorCommit(*partition);
    // What was read may be from a log that has been truncated since.
    if (partition->local->log->leader_epoch() > partition->local->leader_epoch) {
      OnCursorFailure(*partition, {Errc::kNotLeader, "the leader has changed"}, now);
    }
    if (!partition->is_loaded) continue;
    committing.push_back(partition);
    commits.push_back(std::move(commit));
  }
  if (commits.empty()) return;
  const std::vector<Status> results = offsets.CommitCursors(commits);
  for (std::size_t i = 0; i < committing.size(); ++i) {
    ForwardedPartition& partition = *committing[i];
    if (results[i]) {
      ++partition.serial;
      partition.committed = partition.cursor();
    } else {
      OnCursorFailure(partition, results[i].error(), now);
    }
  }
}

}  // namespace gneiss::server
