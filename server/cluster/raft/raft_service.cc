// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_service.h"

#include <algorithm>
#include <chrono>
#include <string>

#include <glog/logging.h>

#include "server/cluster/raft/raft_links.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kLeadershipTransferTimeout{1};
constexpr std::chrono::seconds kRaftStatusLifetime{3};
constexpr std::chrono::seconds kFirstWaitingLog{1};
constexpr std::chrono::seconds kWaitingLogInterval{10};

std::unique_ptr<RaftLinks> MakeRaftLinks(RaftService& service, BrokerId node, PeerOptions options) {
  options.client_id = "raft-client-" + std::to_string(node.value());
  const auto on_response = [&service](const HostPort& address, SharedBytes packet) {
    service.Post([&service, address, packet] { service.voter().OnResponse(address, packet); });
  };
  const auto on_event = [&service](const HostPort& address, RaftLinkEvent event, std::string why) {
    service.Post([=, &service] { service.voter().OnLinkEvent(address, event, why); });
  };
  return std::make_unique<RaftLinks>(std::move(options),
                                     RaftLinks::Handlers{on_response, on_event});
}

}  // namespace

RaftService::RaftService(RaftOptions options, std::unique_ptr<engine::QuorumStore> store,
                         PeerOptions peer_options, FailureHandler on_failure)
    : on_failure_(std::move(on_failure)),
      store_(std::move(store)),
      links_(MakeRaftLinks(*this, options.node_id, std::move(peer_options))),
      voter_(std::move(options), *store_, *links_, Clock::System()) {
  status_ = voter_.status();
}

RaftService::~RaftService() { Stop(); }

Status RaftService::Start(RaftListener& listener) {
  GNEISS_RETURN_IF_ERROR(voter_.Start(listener));
  next_waiting_log_ = Clock::System().Now() + kFirstWaitingLog;
  PublishStatus();
  const MutexLock lock(mutex_);
  phase_ = Phase::kRunning;
  worker_.Start([this] { Run(); });
  return {};
}

void RaftService::Stop() {
  bool was_started = false;
  {
    const MutexLock lock(mutex_);
    if (phase_ >= Phase::kStopping) return;
    was_started = std::exchange(phase_, Phase::kStopping) == Phase::kRunning;
  }
  posted_.NotifyOne();
  worker_.Stop();
  if (!was_started) voter_.Stop();
  {
    const MutexLock lock(mutex_);
    status_ = voter_.status();
    phase_ = Phase::kStopped;
  }
  Post([] {});  // runs what is still queued
  links_->Stop();
}

void RaftService::Post(Task task) {
  bool runs_here = false;
  {
    const MutexLock lock(mutex_);
    tasks_.push_back(std::move(task));
    runs_here = phase_ == Phase::kStopped && !std::exchange(runs_late_tasks_, true);
  }
  if (runs_here) {
    RunLateTasks();
  } else {
    posted_.NotifyOne();
  }
}

RaftStatus RaftService::status() const {
  const MutexLock lock(mutex_);
  RaftStatus latest = status_;
  if (phase_ == Phase::kRunning && Clock::System().Now() > status_time_ + kRaftStatusLifetime) {
    latest.leader = {.epoch = latest.leader.epoch};
    latest.is_ready = latest.is_caught_up = false;
    latest.waiting_for = "the controller is blocked, probably by a write to quorum/";
  }
  return latest;
}

void RaftService::Run() {
  const Clock& clock = Clock::System();
  TimePoint next_tick = clock.Now();
  TimePoint next_fast_tick = next_tick;
  TimePoint stop_at = TimePoint::max();
  while (true) {
    const Phase phase =
        RunTasks(voter_.wants_fast_ticks() ? std::min(next_tick, next_fast_tick) : next_tick);
    const TimePoint now = clock.Now();
    if (phase == Phase::kStopping && stop_at == TimePoint::max()) {
      stop_at = now + kLeadershipTransferTimeout;
      voter_.BeginShutdown();
    }
    if (now >= next_tick) {
      voter_.Tick();
      next_tick = std::max(next_tick + kRaftTick, now + kRaftTick / 2);
    }
    if (voter_.wants_fast_ticks() && now >= next_fast_tick) {
      voter_.FastTick();
      next_fast_tick = now + kRaftFastTick;
    }
    voter_.Flush();
    PublishStatus();
    if (voter_.failure() && on_failure_) std::exchange(on_failure_, nullptr)(*voter_.failure());
    if (phase == Phase::kStopping && (now >= stop_at || !voter_.is_transferring_leadership()))
      break;
  }
  voter_.Stop();
}

RaftService::Phase RaftService::RunTasks(TimePoint wait_until) {
  std::vector<Task> tasks;
  Phase phase = Phase::kRunning;
  {
    const MutexLock lock(mutex_);
    if (tasks_.empty()) posted_.WaitFor(mutex_, wait_until - Clock::System().Now());
    tasks.swap(tasks_);
    phase = phase_;
  }
  for (Task& task : tasks) task();
  return phase;
}

void RaftService::RunLateTasks() {
  while (true) {
    std::vector<Task> tasks;
    {
      const MutexLock lock(mutex_);
      runs_late_tasks_ = !tasks_.empty();
      if (!runs_late_tasks_) return;
      tasks.swap(tasks_);
    }
    for (Task& task : tasks) task();
  }
}

void RaftService::PublishStatus() {
  RaftStatus latest = voter_.status();
  const TimePoint now = Clock::System().Now();
  if (latest.is_ready || voter_.failure()) {
    next_waiting_log_ = now + kFirstWaitingLog;
  } else if (now >= next_waiting_log_) {
    LOG(WARNING) << "quorum: " << latest.waiting_for;
    next_waiting_log_ = now + kWaitingLogInterval;
  }
  const RaftLeader leader = latest.leader;
  bool has_new_leader = false;
  {
    const MutexLock lock(mutex_);
    has_new_leader = latest.leader_changes != status_.leader_changes;
    status_ = std::move(latest);
    status_time_ = now;
  }
  LOG_IF(INFO, has_new_leader) << "quorum: leader=" << leader.id << " epoch=" << leader.epoch;
}

}  // namespace gneiss::server
