// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/segment_list.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <thread>
#include <utility>
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

// Busy is who writes so much within this time.
constexpr std::chrono::seconds kWindow{1};
constexpr std::size_t kUnjudged = std::size_t{1} << 40;
// A segment's index is in memory until it is ingested, and may have to make room.
constexpr std::size_t kBatchesWithoutHeadroom = 128;

}  // namespace

std::shared_ptr<const SegmentList::Segments> SegmentList::segments() const {
  MutexLock lock(mutex_);
  return segments_;
}

void SegmentList::SetOwner(const format::PartitionRef& owner) {
  MutexLock lock(mutex_);
  owner_ = owner;
}

std::optional<format::PartitionRef> SegmentList::owner() const {
  MutexLock lock(mutex_);
  return owner_;
}

bool SegmentList::TryJoin() {
  ++joins_;
  if (!hold_is_coming_) return true;
  --joins_;
  return false;
}

void SegmentList::AnnounceHold() {
  hold_is_coming_ = true;
  while (joins_ > 0) std::this_thread::yield();
}

bool SegmentList::BecomesBusy(std::size_t bytes, TimePoint now, std::size_t busy_bytes) {
  if (now - window_began_ > kWindow) {
    window_began_ = now;
    window_bytes_ = 0;
  }
  window_bytes_ += bytes;
  return window_bytes_ >= busy_bytes && kept_back_ == 0;
}

void SegmentList::Begin(SegmentDirectory::Seat seat) {
  ++turn_;
  traffic_ = kUnjudged;  // the first look comes too soon
  segmented_ = true;
  MutexLock lock(mutex_);
  seat_ = std::move(seat);
}

bool SegmentList::Published(std::uint64_t position, const SegmentDirectory::Limits& limits) {
  const std::uint64_t after = open_->file_bytes();
  traffic_ += after - position;
  if (position == 0) {
    MutexLock lock(mutex_);
    Segments with = segments_ != nullptr ? *segments_ : Segments();
    with.push_back(open_);
    segments_ = std::make_shared<const Segments>(std::move(with));
  }
  const std::int64_t bytes_max = std::min(
      {limits.bytes, bytes_max_.load(), has_steady_seat() ? step_bytes_.load() : INT64_MAX});
  const std::size_t batches = open_->batches();
  const bool makes_room = batches >= kBatchesWithoutHeadroom && ProcessMemory::Own().IsShort();
  if (after < static_cast<std::uint64_t>(bytes_max) && batches < limits.batches && !makes_room &&
      open_->fact_count() < limits.facts) {
    return true;
  }
  open_->Rest();
  CloseOpen();
  return false;
}

bool SegmentList::StayInLog() {
  if (!std::exchange(stays_in_log_, true)) KeepBack();
  if (segmented_) AskForFiles();
  return !segmented_;
}

void SegmentList::CloseOpen() {
  if (open_ != nullptr) open_->Close();
  open_.reset();
  has_descriptor_ = false;
}

void SegmentList::End() {
  segmented_ = false;
  stored_facts_end_ = Offset(0);
  window_bytes_ = 0;
  rate_.Reset();
  steady_seat_.reset();
  CloseOpen();
  MutexLock lock(mutex_);
  seat_.reset();
}

void SegmentList::Remove(const Segments& gone) {
  for (const auto& segment : gone) segment->Retire();
  MutexLock lock(mutex_);
  if (segments_ == nullptr) return;
  Segments left;
  std::ranges::copy_if(*segments_, std::back_inserter(left), [&](const auto& segment) {
    return std::ranges::find(gone, segment) == gone.end();
  });
  segments_ = left.empty() ? nullptr : std::make_shared<const Segments>(std::move(left));
}

// Newest first, here and in FactsIn. Entries are removed oldest first, so a concurrent removal
// cannot uncover an outdated value.
SegmentList::Facts SegmentList::FactsWith(const Segments& segments) const {
  Facts facts;
  for (const auto& segment : std::views::reverse(segments)) facts.merge(segment->facts());
  const MutexLock lock(mutex_);
  facts.insert(restored_.begin(), restored_.end());
  return facts;
}

SegmentList::Facts SegmentList::facts() const {
  const auto all = segments();
  return FactsWith(all != nullptr ? *all : Segments());
}

SegmentList::Facts SegmentList::FactsIn(std::string_view begin, std::string_view end,
                                        std::size_t count) const {
  Facts facts;
  if (const auto all = segments()) {
    for (const auto& segment : std::views::reverse(*all))
      segment->CopyFacts(begin, end, count, facts);
  }
  const MutexLock lock(mutex_);
  for (auto it = restored_.lower_bound(begin);
       it != restored_.end() && it->first < end && count > 0; ++it, --count) {
    facts.insert(*it);
  }
  return facts;
}

void SegmentList::AddRestored(std::vector<format::StateFact> facts) {
  MutexLock lock(mutex_);
  for (auto& [key, value] : facts) restored_.insert_or_assign(std::move(key), std::move(value));
}

void SegmentList::ForgetRestored() {
  MutexLock lock(mutex_);
  restored_.clear();
}

void SegmentList::ForgetFacts(const std::vector<format::StateFact>& written) {
  if (written.empty()) return;
  {
    const MutexLock lock(mutex_);
    for (const format::StateFact& fact : written) restored_.erase(fact.key);
  }
  if (const auto all = segments()) {
    for (const auto& segment : *all) segment->ForgetFacts(written);
  }
}

void SegmentList::Restore(Segments segments, Facts facts, SegmentDirectory::Seat seat) {
  segmented_ = true;
  ++turn_;  // the log was replayed into memtables
  MutexLock lock(mutex_);
  restored_ = std::move(facts);
  seat_ = std::move(seat);
  if (!segments.empty()) segments_ = std::make_shared<const Segments>(std::move(segments));
}

}  // namespace gneiss::engine
