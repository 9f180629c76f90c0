// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/fair_queue.h"

#include <algorithm>
#include <iterator>

#include <glog/logging.h>

#include "protocol/base/utf8.h"

namespace gneiss::server {
namespace {

// Charged while a job runs, so that one lane does not take all threads before its cost is known.
constexpr std::chrono::milliseconds kAssumedJobTime{10};
// A job that has waited for a hung disk must not cost its lane minutes afterwards.
constexpr std::chrono::seconds kChargedJobTimeMax{1};
constexpr std::chrono::seconds kReportedQueueWait{5}, kQueueWarningInterval{60};

bool IsAbandoned(const FairQueue::Job& job, TimePoint now) {
  return job.claim.client != nullptr && job.claim.client->HasLeft(now - job.queued_at);
}

std::uint64_t QueuedNs(const FairQueue::Job& job, TimePoint now) {
  return static_cast<std::uint64_t>((now - std::min(now, job.queued_at)).count());
}

}  // namespace

void FairQueue::Dropped::Report() {
  for (; !jobs.empty(); jobs.pop_front()) jobs.front().run(/*is_dropped=*/true);
}

void FairQueue::Push(Job job, TimePoint now, Dropped& dropped) {
  SweepIfDue(now, dropped);
  if (waiting_ >= options_.waiting_max) {
    Lane& longest = Longest()->second;
    auto& jobs = longest.fresh.empty() ? longest.continuations : longest.fresh;
    if (jobs.front().claim.client != nullptr) Drop(jobs, jobs.begin(), dropped);
    Rerank(longest);
  }
  job.queued_at = now;
  Lane& lane = lanes_[job.claim.lane];
  auto& jobs = job.claim.is_continuation ? lane.continuations : lane.fresh;
  jobs.push_back(std::move(job));
  ++waiting_;
  if (lane.rank) return;
  lane.used = std::max(lane.used, virtual_time_);  // idleness earns nothing
  Rerank(lane);
}

std::optional<FairQueue::Job> FairQueue::Pop(TimePoint now, Dropped& dropped) {
  SweepIfDue(now, dropped);
  while (!ready_.empty()) {
    Lane& lane = *ready_.begin()->second;
    auto& jobs = lane.continuations.empty() ? lane.fresh : lane.continuations;
    const bool takes_newest = options_.serves_newest_in_overload && lane.continuations.empty() &&
                              now - jobs.front().queued_at >= kOverloadWait;
    const auto next = takes_newest ? std::prev(jobs.end()) : jobs.begin();
    if (IsAbandoned(*next, now)) {
      Drop(jobs, next, dropped);
      Rerank(lane);
      continue;
    }
    Job job = std::move(*next);
    jobs.erase(next);
    --waiting_;
    ++started_;
    wait_ns_ += QueuedNs(job, now);
    const auto assumed = kAssumedJobTime * static_cast<std::int64_t>(lane.running);
    virtual_time_ = std::max(virtual_time_, lane.used - assumed);
    lane.used += kAssumedJobTime;
    ++lane.running;
    ++running_;
    Rerank(lane);
    return job;
  }
  return std::nullopt;
}

void FairQueue::Finish(const std::string& name, TimePoint::duration took) {
  if (--running_ == 0 && waiting_ == 0) return lanes_.clear();
  Lane& lane = lanes_.at(name);
  --lane.running;
  lane.used += std::min<TimePoint::duration>(took, kChargedJobTimeMax) - kAssumedJobTime;
  Rerank(lane);
  // Or it would stand still while only new lanes come, and those before would starve.
  virtual_time_ += std::min<TimePoint::duration>(took, kChargedJobTimeMax) /
                   static_cast<std::int64_t>(2 * (ready_.size() + running_ + 1));
}

// It allocates only for a lane that was not ready.
void FairQueue::Rerank(Lane& lane) {
  decltype(ready_)::node_type node;
  if (lane.rank) node = ready_.extract(*std::exchange(lane.rank, std::nullopt));
  if (lane.size() == 0) return;
  const Rank rank(lane.used, node ? node.key().second : ++arrivals_);
  if (node) {
    node.key() = rank;
    ready_.insert(std::move(node));
  } else {
    ready_.emplace(rank, &lane);
  }
  lane.rank = rank;
}

void FairQueue::Drop(std::list<Job>& jobs, std::list<Job>::iterator job, Dropped& dropped) {
  dropped.jobs.splice(dropped.jobs.end(), jobs, job);
  --waiting_;
  ++dropped_;
}

FairQueue::Lanes::iterator FairQueue::Longest() {
  return std::ranges::max_element(lanes_, {}, [](const auto& one) { return one.second.size(); });
}

// Jobs that never get their turn would keep their sockets and requests.
void FairQueue::SweepIfDue(TimePoint now, Dropped& dropped) {
  if (now < sweep_at_) return;
  sweep_at_ = now + kSweepInterval;
  TimePoint oldest = now;
  for (auto& [name, lane] : lanes_) {
    for (std::list<Job>* const jobs : {&lane.continuations, &lane.fresh}) {
      for (auto next = jobs->begin(); next != jobs->end();) {
        if (const auto job = next++; IsAbandoned(*job, now)) Drop(*jobs, job, dropped);
      }
      if (!jobs->empty()) oldest = std::min(oldest, jobs->front().queued_at);
    }
    Rerank(lane);
  }
  std::erase_if(lanes_, [this](const auto& entry) {
    const Lane& lane = entry.second;
    return lane.size() + lane.running == 0 && lane.used <= virtual_time_;
  });
  if (now - oldest < kReportedQueueWait || now < warn_at_) return;
  warn_at_ = now + kQueueWarningInterval;
  const auto& [name, lane] = *Longest();
  LOG(WARNING) << "work waits in a queue queue=" << options_.name << " owner=" << options_.owner
               << " waiting=" << waiting_
               << " oldest_s=" << (now - oldest) / std::chrono::seconds(1) << "; " << lane.size()
               << " of them for " << PrintableText(name);
}

QueueStats FairQueue::Stats(TimePoint now) const {
  QueueStats stats{.name = options_.name,
                   .owner = options_.owner,
                   .waiting = waiting_,
                   .started = started_,
                   .wait_ns = wait_ns_,
                   .dropped = dropped_,
                   .running = running_};
  for (const auto& [rank, lane] : ready_) {
    for (const std::list<Job>* const jobs : {&lane->continuations, &lane->fresh}) {
      if (!jobs->empty())
        stats.oldest_wait_ns = std::max(stats.oldest_wait_ns, QueuedNs(jobs->front(), now));
    }
  }
  return stats;
}

}  // namespace gneiss::server
