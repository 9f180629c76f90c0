// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/routing_share_persister.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "server/cluster/controller/internal_topics.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kPersisterBackoffMin{5};
constexpr std::chrono::milliseconds kPersisterBackoffMax{100};

}  // namespace

RoutingSharePersister::RoutingSharePersister(const Parts& parts)
    : parts_(parts),
      remote_(parts.peers != nullptr ? std::make_unique<RemoteShareCoordinators>(*parts.peers)
                                     : nullptr),
      alarm_(parts.loop, [this] {
        for (CallPtr& call : TakeRetries(parts_.clock.Now())) Attempt(std::move(call));
      }) {}

void RoutingSharePersister::Submit(ShareStateRequest request, Done done) {
  const TimePoint deadline = parts_.clock.Now() + parts_.config.share_coordinator_write_timeout;
  Attempt(std::make_unique<Call>(Call{std::move(request),
                                      std::move(done),
                                      deadline,
                                      {kPersisterBackoffMin, kPersisterBackoffMax}}));
}

void RoutingSharePersister::Stop() {
  stopped_ = true;
  for (const CallPtr& call : TakeRetries(TimePoint::max())) {
    call->done({ErrorCode::kCoordinatorNotAvailable});
  }
  alarm_.Cancel();
}

void RoutingSharePersister::Attempt(CallPtr call) {
  ShareStateRequest request = call->request;
  Route(std::move(request), [this, sent = std::move(call)](ShareStateResult result) mutable {
    if (IsRetriable(result.error, sent->request.key)) return ScheduleRetry(std::move(sent));
    sent->done(std::move(result));
  });
}

void RoutingSharePersister::Route(ShareStateRequest request, Done done) {
  const auto topic = parts_.metadata.image()->FindTopic(kShareStateTopic);
  if (topic == nullptr) {
    if (!stopped_ && !is_creating_topic_.exchange(true)) {
      Supervise(parts_.tasks, parts_.loop, "share state topic", CreateTopic());
    }
    return done({ErrorCode::kCoordinatorNotAvailable});
  }
  if (remote_ != nullptr) {
    const auto partition = parts_.coordinator.PartitionOf(request.key.ToString());
    const auto index = static_cast<std::size_t>(partition.value_or(PartitionId(-1)).value());
    const BrokerId leader =
        index < topic->partitions.size() ? topic->partitions[index].leader : BrokerId(-1);
    if (leader.value() >= 0 && leader != parts_.config.node_id) {
      return remote_->Submit(leader, std::move(request), std::move(done));
    }
  }
  parts_.coordinator.Submit(std::move(request), std::move(done));
}

bool RoutingSharePersister::IsRetriable(ErrorCode error, const SharePartitionKey& key) const {
  if (error == ErrorCode::kUnknownTopicOrPartition) {
    return HasTopicPartition(*parts_.metadata.image(), key);  // one broker's metadata is behind
  }
  // A newer leader of the partition has taken over its state.
  return protocol::IsRetriable(error) && error != ErrorCode::kFencedLeaderEpoch;
}

void RoutingSharePersister::ScheduleRetry(CallPtr call) {
  const TimePoint due = parts_.clock.Now() + call->backoff.Next();
  {
    const MutexLock lock(mutex_);
    if (!stopped_ && due < call->deadline) {
      if (retries_.empty() || due < retries_.begin()->first) alarm_.WakeAt(due);
      retries_.emplace(due, std::move(call));
      return;
    }
  }
  call->done({ErrorCode::kCoordinatorNotAvailable, "The share coordinator is not available."});
}

std::vector<RoutingSharePersister::CallPtr> RoutingSharePersister::TakeRetries(TimePoint until) {
  std::vector<CallPtr> due;
  const MutexLock lock(mutex_);
  while (!retries_.empty() && retries_.begin()->first <= until) {
    due.push_back(std::move(retries_.extract(retries_.begin()).mapped()));
  }
  if (!retries_.empty()) alarm_.WakeAt(retries_.begin()->first);
  return due;
}

boost::asio::awaitable<void> RoutingSharePersister::CreateTopic() {
  const Status created = co_await EnsureInternalTopic(parts_.controller, parts_.config,
                                                      parts_.metadata.image(), kShareStateTopic);
  if (!created) {
    LOG_EVERY_T(WARNING, 10) << created.error().detail;
  }
  is_creating_topic_ = false;
}

}  // namespace gneiss::server
