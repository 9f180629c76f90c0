// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/remote_share_coordinators.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "server/base/error_mapping.h"
#include "server/coordinator/share/state/share_state_messages.h"

namespace gneiss::server {

void RemoteShareCoordinators::Submit(BrokerId coordinator, ShareStateRequest request,
                                     SharePersister::Done done) {
  {
    const MutexLock lock(mutex_);
    const auto [queue, was_idle] = queues_.try_emplace(coordinator);
    queue->second.push_back({std::move(request), std::move(done), ++last_number_});
    if (!was_idle) return;
  }
  SendNext(coordinator);
}

RemoteShareCoordinators::Batch RemoteShareCoordinators::TakeBatch(BrokerId coordinator) {
  Batch batch;
  const auto fits = [&batch](const ShareStateRequest& request) {
    if (batch.empty()) return true;
    const ShareStateRequest& first = batch.begin()->second.request;
    return batch.size() < limits::kAskedPerPeerCallMax && request.operation == first.operation &&
           !batch.contains(request.key);
  };
  const MutexLock lock(mutex_);
  std::deque<Call>& queue = queues_[coordinator];
  for (Call& call : std::exchange(queue, {})) {
    if (fits(call.request)) {
      SharePartitionKey key = call.request.key;
      batch.emplace(std::move(key), std::move(call));
    } else {
      queue.push_back(std::move(call));
    }
  }
  if (batch.empty()) queues_.erase(coordinator);
  return batch;
}

template <class Results>
void RemoteShareCoordinators::Complete(const std::string& group_id, const Results& results,
                                       Batch& batch) {
  for (const auto& topic : results) {
    for (const auto& entry : topic.partitions) {
      auto call =
          batch.extract(SharePartitionKey{group_id, topic.topic_id, PartitionId(entry.partition)});
      if (call.empty()) continue;
      call.mapped().done({protocol::ErrorCodeFromWire(entry.error_code),
                          entry.error_message.value_or(""), ShareStateFromWire(entry)});
    }
  }
}

void RemoteShareCoordinators::KeepOnly(const std::string& group_id, Batch& batch,
                                       BrokerId coordinator) {
  const MutexLock lock(mutex_);
  std::deque<Call>& queue = queues_[coordinator];
  for (auto& [key, call] : batch) {
    if (key.group_id != group_id) queue.push_back(std::move(call));
  }
  std::ranges::sort(queue, {}, &Call::number);
  std::erase_if(batch, [&](const auto& one) { return one.first.group_id != group_id; });
}

template <class Request, class Response>
void RemoteShareCoordinators::Send(BrokerId coordinator, Batch batch) {
  Request request;
  if constexpr (requires { request.with_extensions; }) request.with_extensions = true;
  // The oldest call chooses, so that no group starves where the others have to be sent again.
  request.group_id = std::ranges::min_element(batch, {}, [](const auto& one) {
                       return one.second.number;
                     })->first.group_id;
  std::vector<std::string> others;
  for (const auto& [key, call] : batch) {
    const bool is_other = key.group_id != request.group_id;
    if (is_other && (others.empty() || others.back() != key.group_id))
      request.other_groups.emplace_back().group_id = others.emplace_back(key.group_id);
    auto& topics = is_other ? request.other_groups.back().topics : request.topics;
    if (topics.empty() || topics.back().topic_id != key.topic_id)
      topics.emplace_back().topic_id = key.topic_id;
    auto& entry = topics.back().partitions.emplace_back();
    entry.partition = key.partition.value();
    ShareStateToWire(call.request.state, entry);
  }
  std::string group_id = request.group_id;
  peers_.Send<Response>(
      coordinator, std::move(request),
      [this, coordinator, sent = std::move(batch), group_id = std::move(group_id),
       others = std::move(others)](const Result<Response>& response) mutable {
        if (response) {
          if (response->other_groups.empty()) KeepOnly(group_id, sent, coordinator);
          Complete(group_id, response->results, sent);
          for (const auto& [other, answered] : std::views::zip(others, response->other_groups))
            Complete(other, answered.results, sent);
        } else {
          FailQueued(coordinator, response.error());
        }
        for (auto& [key, call] : sent) call.done({ErrorCode::kCoordinatorNotAvailable});
        SendNext(coordinator);
      });
}

void RemoteShareCoordinators::SendNext(BrokerId coordinator) {
  Batch batch = TakeBatch(coordinator);
  if (batch.empty()) return;
  switch (batch.begin()->second.request.operation) {
    case ShareStateOperation::kInitialize:
      return Send<protocol::InitializeShareGroupStateRequest,
                  protocol::InitializeShareGroupStateResponse>(coordinator, std::move(batch));
    case ShareStateOperation::kRead:
      return Send<protocol::ReadShareGroupStateRequest, protocol::ReadShareGroupStateResponse>(
          coordinator, std::move(batch));
    case ShareStateOperation::kWrite:
      return Send<protocol::WriteShareGroupStateRequest, protocol::WriteShareGroupStateResponse>(
          coordinator, std::move(batch));
    case ShareStateOperation::kDelete:
      return Send<protocol::DeleteShareGroupStateRequest, protocol::DeleteShareGroupStateResponse>(
          coordinator, std::move(batch));
    case ShareStateOperation::kReadSummary:
      return Send<protocol::ReadShareGroupStateSummaryRequest,
                  protocol::ReadShareGroupStateSummaryResponse>(coordinator, std::move(batch));
  }
}

void RemoteShareCoordinators::FailQueued(BrokerId coordinator, const Error& error) {
  LOG_EVERY_T(WARNING, 10) << "request to the share coordinator failed id=" << coordinator
                           << " error=" << error.detail;
  std::deque<Call> failed;
  {
    const MutexLock lock(mutex_);
    failed.swap(queues_[coordinator]);
  }
  for (Call& call : failed) call.done({ErrorCode::kCoordinatorNotAvailable});
}

}  // namespace gneiss::server
