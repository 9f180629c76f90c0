// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/mirror_checkpoints.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <string>
#include <utility>

#include <pthread.h>

#include "server/base/internal_topic_names.h"
#include "server/metadata/metadata_source.h"
#include "server/upstream/client/upstream_client.h"

namespace gneiss::server {
namespace {

// ON DISK: "copy <caught_up_at> <divergence, or -1>".
std::string FormatCheckpoint(const MirrorCheckpoint& checkpoint) {
  return "copy " + std::to_string(checkpoint.caught_up_at) + " " +
         std::to_string(checkpoint.divergence ? static_cast<int>(*checkpoint.divergence) : -1);
}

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
  return checkpoint;
}

std::chrono::milliseconds CheckpointIntervalOf(const Partition& partition) {
  return std::chrono::milliseconds(
      std::clamp<std::int64_t>(partition.config->delete_retention_ms / 10, 1'000, 60'000));
}

}  // namespace

void MirrorCheckpoints::SetPartitions(Partitions partitions) {
  const MutexLock lock(mutex_);
  if (is_stopped_ || partitions == partitions_) return;
  partitions_ = std::move(partitions);
  is_woken_ = true;
  changed_.NotifyAll();
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
}

void MirrorCheckpoints::Wake() {
  const MutexLock lock(mutex_);
  is_woken_ = true;
  changed_.NotifyAll();
}

void MirrorCheckpoints::Stop() {
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    partitions_.clear();
    changed_.NotifyAll();
  }
  if (thread_.joinable()) thread_.join();
}

void MirrorCheckpoints::Run() {
  constexpr char kSubject[] = "checkpoints of copies";
  constexpr std::chrono::milliseconds kBackoffStep{25}, kBackoffMax{1'000};
  ::pthread_setname_np(::pthread_self(), "upstream-ckpt");
  std::chrono::milliseconds backoff{0};
  TimePoint due;
  while (const auto partitions = Await(due)) {
    Status status = Restore(*partitions);
    if (status) status = Store(*partitions);
    backoff = status ? std::chrono::milliseconds(0) : std::min(backoff + kBackoffStep, kBackoffMax);
    const TimePoint now = Clock::System().Now();
    due = status ? TimePoint::max() : now + backoff;
    for (const MirrorAssignment& as : *partitions) {
      if (!as.partition->config->cleanup_compact) continue;
      due = std::min(due, now + CheckpointIntervalOf(*as.partition));
    }
    if (status) {
      client_.problems().Resolve(kSubject);
    } else if (backoff == kBackoffMax) {
      client_.problems().Report(kSubject, "caches and mirrors cannot use group gneiss.upstream (" +
                                              status.error().detail +
                                              "); check topic __consumer_offsets");
    }
  }
}

std::optional<MirrorCheckpoints::Partitions> MirrorCheckpoints::Await(TimePoint due) {
  const MutexLock lock(mutex_);
  while (!is_stopped_ && !std::exchange(is_woken_, false)) {
    if (due == TimePoint::max()) {
      changed_.Wait(mutex_);
    } else if (!changed_.WaitFor(mutex_, due - Clock::System().Now())) {
      break;
    }
  }
  return is_stopped_ ? std::nullopt : std::optional(partitions_);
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

Status MirrorCheckpoints::Store(Partitions partitions) {
  std::erase_if(partitions, [](const auto& as) {
    const TopicConfig& config = *as.partition->config;
    return as.mirrored->checkpoint().divergence ? !config.link.IsMirror() : !config.cleanup_compact;
  });
  GNEISS_ASSIGN_OR_RETURN(const auto cursors, Read(partitions));
  std::vector<CursorCommit> commits;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const Partition& partition = *partitions[i].partition;
    const MirrorCheckpoint stored = ParseCheckpoint(cursors[i].state);
    const MirrorCheckpoint next = partitions[i].mirrored->checkpoint();
    const bool is_newer =
        next.caught_up_at - CheckpointIntervalOf(partition).count() / 2 > stored.caught_up_at;
    if (stored.divergence || (!next.divergence && !is_newer)) continue;
    commits.push_back({{partition.tp, partition.topic_id},
                       {.offset = partition.log->offsets().log_end,
                        .serial = cursors[i].serial + 1,
                        .state = FormatCheckpoint(next)}});
  }
  for (const Status& status : offsets_.CommitCursors(commits)) GNEISS_RETURN_IF_ERROR(status);
  return {};
}

}  // namespace gneiss::server
