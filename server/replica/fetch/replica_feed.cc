// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/replica_feed.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <limits>

namespace gneiss::server {
namespace {

// What no log calls for is looked for so often: replicas that have left those in sync, partitions
// that are led elsewhere, log starts, and watermarks of which a follower need not hear soon.
constexpr std::chrono::milliseconds kMissedInterval{500};
constexpr std::size_t kFeedsPerFollowerMax = 16;

PartitionKey PartitionKeyOf(const FetchTopicPtr& topic, PartitionId partition) {
  return {topic->id, partition};
}

}  // namespace

// ---- Calls ----

void ReplicaFeed::Calls::Add(EntryPtr entry, Interest least) {
  std::move_only_function<void()> wake;
  {
    const MutexLock lock(mutex_);
    called_.push_back(std::move(entry));
    has_records_ |= least == Interest::kRecords;
    if (interest_ >= least) wake = std::exchange(wake_, nullptr);
  }
  if (wake) wake();
}

std::vector<ReplicaFeed::EntryPtr> ReplicaFeed::Calls::Take() {
  const MutexLock lock(mutex_);
  has_records_ = false;
  return std::exchange(called_, {});
}

bool ReplicaFeed::Calls::Listen(Turn turn, std::move_only_function<void()> wake,
                                Interest interest) {
  const MutexLock lock(mutex_);
  if (interest == Interest::kAll ? !called_.empty() : has_records_) return false;
  interest_ = interest;
  wake_ = std::move(wake);
  listening_ = turn;
  return true;
}

void ReplicaFeed::Calls::StopListening(Turn turn) {
  const MutexLock lock(mutex_);
  if (turn == listening_) wake_ = nullptr;
}

// ---- ReplicaFeed ----

ReplicaFeed::~ReplicaFeed() {
  const MutexLock lock(mutex_);
  for (const auto& [key, entry] : entries_) StopWatching(*entry);
}

std::function<void()> ReplicaFeed::Waker() const {
  return [weak = std::weak_ptr(calls_)] {
    if (const auto calls = weak.lock()) calls->Add(nullptr);
  };
}

void ReplicaFeed::SetFenced(bool is_fenced) {
  const MutexLock lock(mutex_);
  if (std::exchange(is_fenced_, is_fenced) && !is_fenced) looked_for_missed_ = {};
}

std::optional<ReplicaFeed::Turn> ReplicaFeed::Begin(std::int32_t session_epoch,
                                                    std::span<const FetchTarget> wanted,
                                                    std::span<const ForgottenTarget> forgotten,
                                                    TimePoint now, LastAnswer last) {
  const MutexLock lock(mutex_);
  if (turn_ != kInitialFetchEpoch && session_epoch != turn_) return std::nullopt;
  turn_ = NextFetchEpoch(turn_);
  TakeLast(last);
  for (const FetchTarget& target : wanted) Want(target);
  for (const ForgottenTarget& target : forgotten) Forget(target);
  if (now - looked_for_missed_ >= kMissedInterval) {
    looked_for_missed_ = now;
    FindMissed(now);
  }
  return turn_;
}

void ReplicaFeed::TakeLast(LastAnswer last) {
  for (const EntryPtr& entry : std::exchange(told_, {})) {
    FetchTarget& target = entry->target;
    if (last == LastAnswer::kWritten && entry->shipped_to != kNoOffset) {
      target.fetch_offset = entry->shipped_to;
      target.last_fetched_epoch = entry->shipped_epoch;
    } else if (last == LastAnswer::kLost) {
      entry->told_watermark = entry->told_log_start = kNoOffset;
      if (target.known_watermark != kAnyWatermark) target.known_watermark = kNoOffset;
      if (!std::exchange(entry->is_due, true)) due_.push_back(entry);
    }
  }
}

void ReplicaFeed::Want(const FetchTarget& target) {
  EntryPtr& entry = entries_[PartitionKeyOf(target.topic, target.partition)];
  if (entry == nullptr) entry = std::make_shared<Entry>();
  entry->target = target;
  // It has not taken all that it was told if its log had moved on by then.
  if (target.known_watermark != kAnyWatermark) entry->told_watermark = target.known_watermark;
  if (!std::exchange(entry->is_due, true)) due_.push_back(entry);
}

void ReplicaFeed::Forget(const ForgottenTarget& target) {
  const auto found = entries_.find(PartitionKeyOf(target.topic, target.partition));
  if (found == entries_.end()) return;
  const EntryPtr entry = std::move(found->second);
  entries_.erase(found);
  StopWatching(*entry);
  if (entry->is_due) std::erase(due_, entry);
  entry->is_due = true;  // a call that is on its way changes nothing
}

void ReplicaFeed::FindMissed(TimePoint now) {
  for (const auto& [key, entry] : entries_) {
    if (entry->is_due) continue;
    const engine::LogOffsets own = entry->log->offsets();
    const bool in_sync = entry->replicas != nullptr && entry->replicas->OnIdleFetch(follower_, now);
    if (in_sync && own.log_start == entry->told_log_start &&
        own.high_watermark == entry->told_watermark) {
      continue;
    }
    entry->is_due = true;
    due_.push_back(entry);
  }
}

void ReplicaFeed::TakeCalls() {
  std::vector<EntryPtr> called = calls_->Take();
  std::erase_if(called, [](const EntryPtr& entry) {
    return entry == nullptr || std::exchange(entry->is_due, true);
  });
  // Before those that had records last time: one that always has some cannot starve the others.
  due_.insert(due_.begin(), std::make_move_iterator(called.begin()),
              std::make_move_iterator(called.end()));
}

std::vector<FetchTarget> ReplicaFeed::Due(Turn turn) {
  std::vector<FetchTarget> targets;
  const MutexLock lock(mutex_);
  if (turn != turn_) return targets;
  TakeCalls();
  looked_at_ = due_;
  targets.reserve(due_.size());
  for (const EntryPtr& entry : due_) {
    StopWatching(*entry);
    targets.push_back(entry->target);
  }
  return targets;
}

bool ReplicaFeed::MustTell(const FetchedPartition& answer) {
  return answer.error != ErrorCode::kNone || answer.diverging_epoch || answer.view.bytes > 0;
}

bool ReplicaFeed::IsNew(const Entry& entry, const FetchedPartition& answer) {
  return answer.high_watermark != entry.told_watermark ||
         answer.log_start_offset != entry.told_log_start;
}

ReplicaFeed::News ReplicaFeed::Judge(Turn turn, std::span<const FetchItem> items,
                                     std::span<const FetchedPartition> answers) {
  const MutexLock lock(mutex_);
  if (turn != turn_) return News::kTurnIsOver;
  News news = News::kNone;
  due_.clear();
  for (std::size_t i = 0; i < looked_at_.size(); ++i) {
    const EntryPtr& entry = looked_at_[i];
    const FetchedPartition& answer = answers[i];
    if (MustTell(answer)) {
      news = News::kNow;
      due_.push_back(entry);
      continue;
    }
    entry->log = items[i].partition->log;
    entry->replicas = items[i].partition->replicas;
    if (answer.pause.count() > 0) {
      due_.push_back(entry);  // its log has the records already, so it will not call
      continue;
    }
    Watch(entry, answer.high_watermark);
    entry->is_due = IsNew(*entry, answer);
    if (!entry->is_due) continue;
    due_.push_back(entry);
    // Who does not say what he knows has the highest there is.
    const bool soon = answer.high_watermark > entry->target.known_watermark;
    if (soon && news == News::kNone) news = News::kWatermark;
  }
  return news;
}

std::optional<std::vector<bool>> ReplicaFeed::Tell(Turn turn,
                                                   std::span<const FetchedPartition> answers) {
  const MutexLock lock(mutex_);
  if (turn != turn_) return std::nullopt;
  std::vector<bool> must_send;
  must_send.reserve(answers.size());
  due_.clear();
  told_.clear();
  for (std::size_t i = 0; i < looked_at_.size(); ++i) {
    Entry& entry = *looked_at_[i];
    const FetchedPartition& answer = answers[i];
    // Until it asks for something else its records, or the error, are what there is to tell.
    entry.is_due = MustTell(answer) || answer.pause.count() > 0;
    if (entry.is_due) due_.push_back(looked_at_[i]);
    must_send.push_back(MustTell(answer) || IsNew(entry, answer));
    const engine::BatchList& batches = answer.view.batches;
    entry.shipped_to = batches.empty() ? kNoOffset : OffsetBehind(batches.back());
    entry.shipped_epoch = batches.empty() ? kNoLeaderEpoch : LeaderEpochOf(batches.back());
    if (must_send.back()) told_.push_back(looked_at_[i]);
    // There are none with an error, and who is to cut off his log takes nothing else from the
    // answer: they are told again.
    const bool is_taken = !answer.diverging_epoch;
    entry.told_watermark = is_taken ? answer.high_watermark : kNoOffset;
    entry.told_log_start = is_taken ? answer.log_start_offset : kNoOffset;
    if (entry.target.known_watermark != kAnyWatermark) {
      entry.target.known_watermark = entry.told_watermark;
    }
  }
  return must_send;
}

void ReplicaFeed::Watch(const EntryPtr& entry, Offset high_watermark) {
  const auto call = [&](Interest least) {
    return [calls = calls_, entry, least] { calls->Add(entry, least); };
  };
  entry->end_watch = entry->log->WatchLogEnd(entry->target.fetch_offset, call(Interest::kRecords));
  if (entry->end_watch == 0) return calls_->Add(entry);  // there are records by now
  if (entry->target.known_watermark == kAnyWatermark) return;
  entry->watermark_watch = entry->log->WatchHighWatermark(high_watermark, call(Interest::kAll));
  if (entry->watermark_watch == 0) calls_->Add(entry, Interest::kAll);
}

void ReplicaFeed::StopWatching(Entry& entry) {
  if (entry.end_watch != 0) entry.log->Unwatch(std::exchange(entry.end_watch, 0));
  if (entry.watermark_watch != 0) entry.log->Unwatch(std::exchange(entry.watermark_watch, 0));
}

// ---- ReplicaFeeds ----

std::shared_ptr<ReplicaFeed> ReplicaFeeds::Find(BrokerId follower, std::int32_t id) {
  const MutexLock lock(mutex_);
  const auto found = slots_.find({follower, id});
  if (found == slots_.end()) return nullptr;
  found->second.used = ++uses_;
  return found->second.feed;
}

std::int32_t ReplicaFeeds::Add(std::shared_ptr<ReplicaFeed> feed) {
  std::shared_ptr<ReplicaFeed> forgotten;  // goes without the mutex
  const BrokerId follower = feed->follower();
  const MutexLock lock(mutex_);
  forgotten = MakeRoom(follower);
  std::uniform_int_distribution<std::int32_t> ids(1, std::numeric_limits<std::int32_t>::max());
  std::int32_t id = ids(random_);
  while (slots_.contains({follower, id})) id = ids(random_);
  slots_.emplace(std::pair(follower, id), Slot{.feed = std::move(feed), .used = ++uses_});
  return id;
}

std::shared_ptr<ReplicaFeed> ReplicaFeeds::MakeRoom(BrokerId follower) {
  const auto first = slots_.lower_bound({follower, 0});
  const auto last = slots_.upper_bound({follower, std::numeric_limits<std::int32_t>::max()});
  if (static_cast<std::size_t>(std::distance(first, last)) < kFeedsPerFollowerMax) return nullptr;
  const auto oldest = std::min_element(
      first, last, [](const auto& a, const auto& b) { return a.second.used < b.second.used; });
  std::shared_ptr<ReplicaFeed> feed = std::move(oldest->second.feed);
  slots_.erase(oldest);
  return feed;
}

void ReplicaFeeds::Close(BrokerId follower, std::int32_t id) {
  std::shared_ptr<ReplicaFeed> closed;
  const MutexLock lock(mutex_);
  const auto found = slots_.find({follower, id});
  if (found == slots_.end()) return;
  closed = std::move(found->second.feed);
  slots_.erase(found);
}

}  // namespace gneiss::server
