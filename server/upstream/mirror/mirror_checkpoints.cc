// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/mirror_checkpoints.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/backoff.h"
#include "server/base/internal_topic_names.h"
#include "server/metadata/metadata_source.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/mirror/divergence_search.h"

namespace gneiss::server {
namespace {

// ON DISK: "copy <caught_up_at> <divergence, or -1> <upstream_start> <is_behind>
// <is_upstream_empty>". 0.3.0 lacks the last three.
std::string FormatCheckpoint(const MirrorCheckpoint& checkpoint) {
  return "copy " + std::to_string(checkpoint.caught_up_at) + " " +
         std::to_string(checkpoint.divergence ? static_cast<int>(*checkpoint.divergence) : -1) +
         " " + std::to_string(checkpoint.gaps.upstream_start.value()) +
         (checkpoint.gaps.is_behind ? " 1" : " 0") +
         (checkpoint.gaps.is_upstream_empty ? " 1" : " 0");
}

std::chrono::milliseconds CheckpointIntervalOf(const Partition& partition) {
  return std::chrono::milliseconds(
      std::clamp<std::int64_t>(partition.config->delete_retention_ms / 10, 1'000, 60'000));
}

bool HasNewGaps(const MirrorAssignment& as) {
  return as.mirrored->checkpoint().gaps != as.mirrored->stored_gaps();
}

}  // namespace

MirrorCheckpoint ParseCheckpoint(const std::string& text) {
  std::istringstream in(text);
  std::string kind;
  MirrorCheckpoint checkpoint;
  int divergence = -1;
  if (!(in >> kind >> checkpoint.caught_up_at >> divergence) || kind != "copy") return {};
  checkpoint.caught_up_at = std::max(checkpoint.caught_up_at, kNoTimestamp);
  if (divergence >= 0 && divergence <= static_cast<int>(Divergence::kMissedTombstones)) {
    checkpoint.divergence = static_cast<Divergence>(divergence);
  }
  std::int64_t start = 0;
  in >> start >> checkpoint.gaps.is_behind >> checkpoint.gaps.is_upstream_empty;
  checkpoint.gaps.upstream_start = Offset(start);
  return checkpoint;
}

void MirrorCheckpoints::SetPartitions(Partitions partitions) {
  const MutexLock lock(mutex_);
  if (worker_.is_stopping() || partitions == partitions_) return;
  partitions_ = std::move(partitions);
  Wake();
  if (!std::exchange(is_started_, true)) worker_.Start([this] { Run(); });
}

void MirrorCheckpoints::Wake() {
  is_woken_ = true;
  worker_.Wake();
}

void MirrorCheckpoints::Stop() {
  worker_.Stop();
  const MutexLock lock(mutex_);
  partitions_.clear();
}

void MirrorCheckpoints::Run() {
  constexpr char kSubject[] = "checkpoints of copies";
  constexpr Backoff kBackoff(std::chrono::milliseconds(25), std::chrono::seconds(1));
  constexpr std::int64_t kQuietFailuresMax = 25;  // about 20 s, in which a coordinator may load
  std::int64_t failures = 0;
  for (TimePoint due; AwaitWork(due);) {
    const Partitions partitions = CurrentPartitions();
    Status status = Restore(partitions);
    if (status) status = Store(partitions);
    if (status) status = RewindGroups(partitions);
    failures = status ? 0 : failures + 1;
    const TimePoint now = Clock::System().Now();
    due = status ? TimePoint::max() : now + kBackoff.After(failures);
    for (const MirrorAssignment& as : partitions) {
      if (!as.partition->config->cleanup_compact) continue;
      due = std::min(due, now + CheckpointIntervalOf(*as.partition));
    }
    if (status) {
      client_.problems().Resolve(kSubject);
    } else if (failures > kQuietFailuresMax) {
      client_.problems().Report(kSubject, "caches and mirrors cannot use group gneiss.upstream (" +
                                              status.error().detail +
                                              "); check topic __consumer_offsets and upstream");
    }
  }
}

// Gaps are polled, so that a copy that is often behind for a moment causes few commits.
bool MirrorCheckpoints::AwaitWork(TimePoint due) {
  constexpr std::chrono::seconds kGapsInterval{1};
  while (true) {
    const TimePoint poll_at = Clock::System().Now() + kGapsInterval;
    if (!worker_.Wait(std::min(due, poll_at))) return false;
    if (is_woken_.exchange(false) || Clock::System().Now() >= due ||
        std::ranges::any_of(CurrentPartitions(), HasNewGaps))
      return true;
  }
}

MirrorCheckpoints::Partitions MirrorCheckpoints::CurrentPartitions() {
  const MutexLock lock(mutex_);
  return partitions_;
}

Result<std::vector<StoredCursor>> MirrorCheckpoints::Read(const Partitions& partitions) {
  if (metadata_.image()->FindTopic(kOffsetsTopic) == nullptr) {
    return std::vector<StoredCursor>(partitions.size());  // reading would create it
  }
  std::vector<CursorKey> keys;
  for (const auto& as : partitions) keys.push_back({as.partition->tp, as.partition->topic_id});
  return offsets_.ReadCursors(keys);
}

Status MirrorCheckpoints::Restore(Partitions partitions) {
  std::erase_if(partitions, [](const auto& as) { return as.mirrored->is_restored(); });
  GNEISS_ASSIGN_OR_RETURN(const auto cursors, Read(partitions));
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    partitions[i].mirrored->Restore(ParseCheckpoint(cursors[i].state));
  }
  return {};
}

// A cache keeps its records until this is done, so a crash cannot lose the evidence.
Status MirrorCheckpoints::RewindGroups(Partitions partitions) {
  std::erase_if(partitions, [](const auto& as) { return !as.mirrored->AwaitsGroupRewind(); });
  Status searched;
  std::vector<CopiedPosition> ends;
  std::erase_if(partitions, [&](const MirrorAssignment& as) {
    const Result<Offset> end = FindDivergingOffset(client_, *as.partition);
    if (end) ends.push_back({{as.partition->tp, as.partition->topic_id}, *end, ""});
    if (!end) searched = std::unexpected(end.error());
    return !end;
  });
  if (!ends.empty()) GNEISS_RETURN_IF_ERROR(offsets_.RewindGroups(ends));
  for (const CopiedPosition& end : ends) {
    LOG(WARNING) << "upstream: its log was truncated, so groups beyond this offset move back; "
                    "reset those that are running partition="
                 << end.key.tp << " offset=" << end.offset;
  }
  for (const MirrorAssignment& as : partitions) as.mirrored->NoteGroupsRewound();
  return searched;
}

Status MirrorCheckpoints::Store(Partitions partitions) {
  std::erase_if(partitions, [](const auto& as) {
    return !as.mirrored->checkpoint().divergence && !as.partition->config->cleanup_compact &&
           !HasNewGaps(as);
  });
  GNEISS_ASSIGN_OR_RETURN(const auto cursors, Read(partitions));
  std::vector<CursorCommit> commits;
  std::vector<CopyGaps> gaps;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const Partition& partition = *partitions[i].partition;
    const MirrorCheckpoint stored = ParseCheckpoint(cursors[i].state);
    const MirrorCheckpoint next = partitions[i].mirrored->checkpoint();
    const bool is_newer =
        next.caught_up_at - CheckpointIntervalOf(partition).count() / 2 > stored.caught_up_at;
    gaps.push_back(next.gaps);
    if (stored.divergence || (!next.divergence && !is_newer && next.gaps == stored.gaps)) continue;
    commits.push_back({{partition.tp, partition.topic_id},
                       {.offset = partition.log->offsets().log_end,
                        .serial = cursors[i].serial + 1,
                        .state = FormatCheckpoint(next)}});
  }
  for (const Status& status : offsets_.CommitCursors(commits)) GNEISS_RETURN_IF_ERROR(status);
  for (std::size_t i = 0; i < gaps.size(); ++i) partitions[i].mirrored->set_stored_gaps(gaps[i]);
  return {};
}

}  // namespace gneiss::server
