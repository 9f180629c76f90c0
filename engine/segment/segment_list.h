// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <vector>

#include "engine/api/retention_step.h"
#include "engine/format/format.h"
#include "engine/segment/segment.h"
#include "engine/segment/steady_rate.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace gneiss::engine {

// SegmentList is where the newest batches of a busy partition lie, behind all that RocksDB has.
//
// A quiet partition's batches go through RocksDB's log into memtables: one write for thousands of
// partitions. Those of a busy one go into segments, in which they stay. The committer decides which
// it is, batch by batch; SegmentSealer has RocksDB take full segments over, and brings partitions
// back that have become quiet. As long as a partition is segmented nothing is put into its
// memtables, so everything that RocksDB has of it lies before its segments.
// Threads: any, except for what is the committer's.
class SegmentList {
 public:
  using Segments = std::vector<std::shared_ptr<Segment>>;

  // Oldest first; null: none. To read a log, take this first and then RocksDB's iterator, and ask
  // that only below the first segment: what is taken over meanwhile is in both, never in none.
  std::shared_ptr<const Segments> segments() const EXCLUDES(mutex_);

  // What is told by batches alone: facts newer than those of the state family.
  using Facts = Segment::Facts;
  Facts facts() const EXCLUDES(mutex_);
  // Those with keys in [begin, end). Only the first `count` of the result are reliable.
  Facts FactsIn(std::string_view begin, std::string_view end, std::size_t count) const
      EXCLUDES(mutex_);

  // Whose segments they are. Without an owner (a clone in the making) there are none.
  void SetOwner(const format::PartitionRef& owner) EXCLUDES(mutex_);
  std::optional<format::PartitionRef> owner() const EXCLUDES(mutex_);

  // A segment is full at this size.
  void SetBytesMax(std::int64_t bytes) { bytes_max_ = bytes; }
  // Limits the age of a segment, and its size if it fills slowly.
  void SetRetentionStep(const RetentionStep& step) {
    step_bytes_ = step.bytes;
    step_ms_ = step.ms;
  }
  RetentionStep retention_step() const { return {step_bytes_, step_ms_}; }

  // No partition becomes segmented while it is kept back.
  void KeepBack() { ++kept_back_; }
  bool kept_back() const { return kept_back_ > 0; }
  void LetGo() { --kept_back_; }

  // Somebody wants what is here in files: the sealer brings the partition back, busy or not.
  void AskForFiles() { files_wanted_ = true; }

  // A write of several partitions at once (JointWrite) cannot wait for one of them. It is queued
  // between TryJoin and EndJoin, which takes microseconds, or not at all while one is to be held.
  bool TryJoin();
  void EndJoin() { --joins_; }
  // Whoever is about to hold the partition says so first, and waits for those that join.
  void AnnounceHold();
  void EndHold() { hold_is_coming_ = false; }

  bool segmented() const { return segmented_; }
  SteadyRate& rate() { return rate_; }

  // ---- The committer's: its thread only ----

  // Counts a batch. Whether the partition is busy enough to become segmented.
  bool BecomesBusy(std::size_t bytes, TimePoint now, std::size_t busy_bytes);
  // It keeps that seat until End, or until it has a high rate.
  bool has_steady_seat() const { return steady_seat_.has_value(); }
  void SetSteadySeat(std::optional<SegmentDirectory::Seat> seat) { steady_seat_ = std::move(seat); }
  void Begin(SegmentDirectory::Seat seat) EXCLUDES(mutex_);
  // What the same group had for memtables is there.
  void Began() { ++turn_; }
  // The segment that is written to; null: a new one is to be made.
  const std::shared_ptr<Segment>& open() const { return open_; }
  void SetOpen(std::shared_ptr<Segment> segment) { open_ = std::move(segment); }
  // After the open segment has published what it has from `position` on. False: it is full, and
  // none is open any more.
  bool Published(std::uint64_t position, const SegmentDirectory::Limits& limits) EXCLUDES(mutex_);
  // Whether all of its segments' batches are fsynced, or were submitted to the journal.
  bool is_durable() const { return is_durable_; }
  void SetDurable(bool is_durable) {
    is_durable_ = is_durable;
    if (syncing_.valid()) syncing_ = {};
  }
  // Another thread fsyncs them, and says whether it has succeeded.
  void SetSyncing(const std::shared_future<bool>& is_synced) {
    if (!is_durable_) syncing_ = is_synced;
  }
  bool is_syncing() const { return syncing_.valid(); }
  void AwaitSync() {
    if (syncing_.valid()) SetDurable(syncing_.get());
  }
  void CloseOpen();
  // Whether the next append finds its file open, and so needs no further file descriptor.
  bool has_descriptor() const { return has_descriptor_; }
  void SetHasDescriptor(bool has) { has_descriptor_ = has; }
  // Where SegmentWrites has the partition's share of a group.
  std::size_t share() const { return share_; }
  void SetShare(std::size_t index) { share_ = index; }
  // The partition is to have all in RocksDB's log from now on. False: not yet.
  bool StayInLog();
  // While it is held, nothing is written for the partition.
  bool held() const { return held_; }
  void Hold(bool held) { held_ = held; }
  // The partition goes back to memtables.
  void End() EXCLUDES(mutex_);

  // ---- The sealer's ----

  // Facts of what RocksDB had of them at the start, and of these segments.
  Facts FactsWith(const Segments& segments) const EXCLUDES(mutex_);
  // They are in the state family.
  void ForgetRestored() EXCLUDES(mutex_);
  // Somebody has written these into the state family.
  void ForgetFacts(const std::vector<format::StateFact>& written) EXCLUDES(mutex_);
  // RocksDB has these; or nobody wants them any more.
  void Remove(const Segments& gone) EXCLUDES(mutex_);
  // Bytes written since the last call, and whether somebody asked for files.
  std::size_t TakeTraffic() { return traffic_.exchange(0); }
  bool TakeWish() { return files_wanted_.exchange(false); }
  // Nothing older is in a memtable. What was flushed before the partition became segmented, or in
  // that moment, does not count: to be asked for before a flush, and told after it.
  bool flushed() const { return flushed_in_ == turn_; }
  std::uint64_t turn() const { return turn_; }
  void SetFlushed(std::uint64_t turn) { flushed_in_ = turn; }

  // The partition is gone, and the files of its segments may go.
  void Drop() { dropped_ = true; }
  bool dropped() const { return dropped_; }

  // ---- At a start ----

  // What another process has left; the first append goes into a new segment.
  void Restore(Segments segments, Facts facts, SegmentDirectory::Seat seat) EXCLUDES(mutex_);
  void AddRestored(std::vector<format::StateFact> facts) EXCLUDES(mutex_);
  // A start may store facts ahead of ingestion: Segmented::facts_end must not go back below this.
  Offset stored_facts_end() const { return stored_facts_end_; }
  void SetStoredFactsEnd(Offset end) { stored_facts_end_ = end; }

 private:
  std::atomic<Offset> stored_facts_end_{Offset(0)};
  std::atomic<std::int64_t> bytes_max_{0};
  std::atomic<std::int64_t> step_bytes_{INT64_MAX}, step_ms_{INT64_MAX};
  std::atomic<int> kept_back_{0};
  std::atomic<int> joins_{0};
  std::atomic<bool> hold_is_coming_{false};
  std::atomic<bool> files_wanted_{false};
  std::atomic<bool> segmented_{false};
  std::atomic<std::uint64_t> turn_{1};  // of memtables and segments
  std::atomic<std::uint64_t> flushed_in_{0};
  std::atomic<bool> dropped_{false};
  std::atomic<std::size_t> traffic_{0};
  SteadyRate rate_;

  // The committer's.
  std::shared_ptr<Segment> open_;
  std::optional<SegmentDirectory::Seat> steady_seat_;
  std::size_t share_ = 0;
  bool has_descriptor_ = false;
  bool is_durable_ = false;
  std::shared_future<bool> syncing_;
  bool held_ = false;
  bool stays_in_log_ = false;
  TimePoint window_began_{};
  std::size_t window_bytes_ = 0;

  mutable Mutex mutex_;
  std::optional<format::PartitionRef> owner_ GUARDED_BY(mutex_);
  std::shared_ptr<const Segments> segments_ GUARDED_BY(mutex_);
  SegmentDirectory::Seat seat_ GUARDED_BY(mutex_);  // while it is segmented
  Facts restored_ GUARDED_BY(mutex_);               // of batches that RocksDB had at the start
};

}  // namespace gneiss::engine
