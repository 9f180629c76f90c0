// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/remote_share_coordinators.h"

#include <utility>

#include <glog/logging.h>

#include "server/base/error_mapping.h"
#include "server/coordinator/share/state/share_state_messages.h"

namespace gneiss::server {

void RemoteShareCoordinators::Submit(BrokerId coordinator, ShareStateRequest request,
                                     SharePersister::Done done) {
  {
    const MutexLock lock(mutex_);
    const auto [queue, was_idle] = queues_.try_emplace(coordinator);
    queue->second.push_back({std::move(request), std::move(done)});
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
           request.key.group_id == first.key.group_id && !batch.contains(request.key);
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

template <class Response>
void RemoteShareCoordinators::Complete(const Response& response, Batch& batch) {
  const std::string group_id = batch.begin()->first.group_id;
  for (const auto& topic : response.results) {
    for (const auto& entry : topic.partitions) {
      auto call =
          batch.extract(SharePartitionKey{group_id, topic.topic_id, PartitionId(entry.partition)});
      if (call.empty()) continue;
      call.mapped().done({protocol::ErrorCodeFromWire(entry.error_code),
                          entry.error_message.value_or(""), ShareStateFromWire(entry)});
    }
  }
}

template <class Request, class Response>
void RemoteShareCoordinators::Send(BrokerId coordinator, Batch batch) {
  Request request;
  if constexpr (requires { request.with_extensions; }) request.with_extensions = true;
  request.group_id = batch.begin()->first.group_id;
  for (const auto& [key, call] : batch) {
    if (request.topics.empty() || request.topics.back().topic_id != key.topic_id) {
      request.topics.emplace_back().topic_id = key.topic_id;
    }
    auto& entry = request.topics.back().partitions.emplace_back();
    entry.partition = key.partition.value();
    ShareStateToWire(call.request.state, entry);
  }
  peers_.Send<Response>(
      coordinator, std::move(request),
      [this, coordinator, sent = std::move(batch)](const Result<Response>& response) mutable {
        if (response) {
          Complete(*response, sent);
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
