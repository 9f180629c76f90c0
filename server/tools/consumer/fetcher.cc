// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/fetcher.h"

#include <algorithm>

#include "protocol/base/topic_entry.h"
#include "protocol/messages/offset_for_leader_epoch.h"
#include "server/net/client/calls/fetch.h"

namespace gneiss::tools::consumer {
namespace {

using protocol::ErrorCode;
using protocol::OffsetForLeaderEpochRequest;

constexpr std::int16_t kFirstEpochLookupForConsumers = 3;

// A copy of a partition's state for one round of requests.
struct FetchTask : FetchState {
  std::uint64_t assignment_id = 0;
  std::uint64_t revision = 0;
  std::int32_t leader_epoch = -1;
  std::optional<CompletedFetch> result{};

  bool NeedsValidation() const {
    return position && position->leader_epoch >= 0 && validated_epoch < leader_epoch;
  }
};

Failure ConsumerFailure(const std::string& name, std::string message) {
  return {"org.apache.kafka.clients.consumer." + name, std::move(message)};
}

class Fetcher {
 public:
  Fetcher(ConsumerState& state, std::int32_t node) : state_(state), node_(node) {}

  void Run() {
    bool reachable = true;
    while (AwaitTasks()) {
      const Status status = RunTasks();
      if (!status) {
        ThrowIfUnsupported(status.error());
        if (reachable) state_.Warn("Node " + std::to_string(node_) + ": " + status.error().detail);
        connection_.reset();
        for (auto& [partition, task] : tasks_) BackOff(task);
      }
      reachable = status.has_value();
      Publish();
    }
  }

 private:
  // Waits until the application has reached the end of the last response. False: closing.
  bool AwaitTasks() {
    tasks_.clear();
    const MutexLock lock(state_.mutex);
    while (!state_.is_closing()) {
      if (std::ranges::find(state_.fetches, node_, &CompletedFetch::node) == state_.fetches.end())
        CollectTasks();
      if (!tasks_.empty()) return true;
      state_.wake_workers.WaitFor(state_.mutex, state_.retry_backoff);
    }
    return false;
  }

  void CollectTasks() REQUIRES(state_.mutex) {
    const ClusterMetadata& metadata = *state_.metadata;
    const auto broker = metadata.brokers.find(node_);
    if (broker == metadata.brokers.end()) return;
    if (std::exchange(address_, broker->second) != broker->second) connection_.reset();
    const steady_clock::time_point now = steady_clock::now();
    client::TopicPtr topic;
    for (const auto& [partition, assigned] : state_.partitions) {
      if (!assigned.initialized || assigned.revoking || now < assigned.fetch.retry_at) continue;
      if (topic == nullptr || topic->name != partition.topic)
        topic = metadata.cache.FindTopic(partition.topic);
      const auto index = static_cast<std::size_t>(partition.partition.value());
      if (topic == nullptr || index >= topic->leaders.size()) continue;
      const client::Leader leader = topic->leaders[index];
      FetchTask task{assigned.fetch, assigned.assignment_id, assigned.revision,
                     leader.epoch.value()};
      if (task.NeedsValidation() || now >= task.read_replica_expires ||
          !metadata.brokers.contains(task.read_replica))
        task.read_replica = -1;
      if ((task.read_replica >= 0 ? task.read_replica : leader.id.value()) == node_) {
        tasks_.emplace(partition, std::move(task));
      }
    }
  }

  Status RunTasks() {
    if (!connection_) {
      GNEISS_ASSIGN_OR_RETURN(connection_,
                              state_.connector.Connect(address_.first, address_.second));
      connection_->set_timeout(state_.request_timeout + state_.config.Millis("fetch.max.wait.ms"));
    }
    GNEISS_RETURN_IF_ERROR(ValidatePositions());
    GNEISS_RETURN_IF_ERROR(ResetPositions());
    // New positions are published before the long poll, so that they can be committed.
    if (std::ranges::any_of(tasks_,
                            [](const auto& entry) { return entry.second.result.has_value(); }))
      return {};
    return Fetch();
  }

  void Publish() {
    const MutexLock lock(state_.mutex);
    for (auto& [partition, task] : tasks_) {
      AssignedPartition* assigned = state_.Find(partition, task.assignment_id);
      if (assigned == nullptr || assigned->revision != task.revision) continue;
      ++assigned->revision;
      assigned->fetch = static_cast<const FetchState&>(task);
      if (task.result) state_.fetches.push_back(std::move(*task.result));
    }
    state_.wake_application.NotifyAll();
  }

  void BackOff(FetchTask& task) {
    task.end.reset();
    task.read_replica = -1;
    task.retry_at = steady_clock::now() + state_.retry_backoff;
    state_.RequestMetadata();
  }

  // The task that a partition of a response belongs to; null if there is none or it has failed.
  FetchTask* Accept(const TopicPartition& partition, std::int16_t error_code) {
    const auto found = tasks_.find(partition);
    if (found == tasks_.end()) return nullptr;
    FetchTask& task = found->second;
    switch (protocol::ErrorCodeFromWire(error_code)) {
      case ErrorCode::kNone:
        return &task;
      case ErrorCode::kTopicAuthorizationFailed:
        throw TopicAuthorizationFailure(partition.topic);
      case ErrorCode::kCorruptMessage:
      case ErrorCode::kInvalidRequest:
      case ErrorCode::kUnsupportedVersion:
      case ErrorCode::kUnsupportedCompressionType:
        throw Failure::Of(error_code, "Cannot fetch from partition " + partition.ToString());
      case ErrorCode::kOffsetOutOfRange:
        if (task.read_replica >= 0) break;  // the leader decides
        DropPosition(partition, task);
        return nullptr;
      case ErrorCode::kUnknownServerError:
        state_.Warn("Unknown server error while fetching from " + partition.ToString());
        break;
      default:
        break;
    }
    BackOff(task);
    return nullptr;
  }

  void DropPosition(const TopicPartition& partition, FetchTask& task) const {
    if (reset_policy_ == "none" && task.position) {
      throw ConsumerFailure("OffsetOutOfRangeException",
                            "Fetch position " + std::to_string(task.position->offset) +
                                " is out of range for partition " + partition.ToString());
    }
    task.position.reset();
  }

  // The empty result moves the consumed position, in order with the records before it.
  void Seek(const TopicPartition& partition, FetchTask& task, Position position) const {
    task.position = position;
    task.validated_epoch = task.leader_epoch;
    task.reset_to.reset();
    task.result = CompletedFetch{partition, task.assignment_id, node_, position};
  }

  std::int64_t ResetTimestamp(const TopicPartition& partition) const {
    if (reset_policy_ == "none") {
      throw ConsumerFailure(
          "NoOffsetForPartitionException",
          "Undefined offset with no reset policy for partitions: [" + partition.ToString() + "]");
    }
    const std::optional<milliseconds> duration = ResetDurationOf(reset_policy_);
    if (!duration) return reset_policy_ == "earliest" ? client::kEarliest : client::kLatest;
    const auto now = std::chrono::floor<milliseconds>(std::chrono::system_clock::now());
    return std::max(now.time_since_epoch() - *duration, milliseconds(0)).count();
  }

  Status ResetPositions() {
    client::ListOffsets request{.isolation_level = isolation_level_};
    request.timeout_ms = static_cast<std::int32_t>(state_.request_timeout.count());
    for (auto& [partition, task] : tasks_) {
      if (task.position) continue;
      if (!task.reset_to) task.reset_to = ResetTimestamp(partition);
      request.partitions.push_back({partition, *task.reset_to, LeaderEpoch(task.leader_epoch)});
    }
    if (request.partitions.empty()) return {};
    GNEISS_ASSIGN_OR_RETURN(const auto reply, connection_->Call(request));
    auto asked = request.partitions.begin();
    for (const auto& listed : reply) {
      const TopicPartition& partition = (asked++)->tp;
      FetchTask* task = Accept(partition, listed.error_code);
      // Without a record after the timestamp, the lookup is repeated until there is one.
      if (task != nullptr && listed.offset < 0) task->end = 0;
      if (task != nullptr && listed.offset >= 0) Seek(partition, *task, {listed.offset, -1});
    }
    return {};
  }

  Status ValidatePositions() {
    const bool supported = server::LatestUsableVersion(connection_->versions().api_keys,
                                                       OffsetForLeaderEpochRequest::kApiKey,
                                                       kFirstEpochLookupForConsumers,
                                                       OffsetForLeaderEpochRequest::kMaxVersion)
                               .has_value();
    OffsetForLeaderEpochRequest request;
    request.replica_id = -1;
    for (auto& [partition, task] : tasks_) {
      // An epoch above the leader's is one of an earlier topic with the same name.
      if (!supported || !task.NeedsValidation() ||
          task.position->leader_epoch >= task.leader_epoch) {
        task.validated_epoch = task.leader_epoch;
        continue;
      }
      EntryFor(request.topics, partition.topic,
               &OffsetForLeaderEpochRequest::OffsetForLeaderTopic::topic)
          .partitions.push_back(
              {partition.partition.value(), task.leader_epoch, task.position->leader_epoch});
    }
    if (request.topics.empty()) return {};
    GNEISS_ASSIGN_OR_RETURN(const auto response,
                            connection_->Call<protocol::OffsetForLeaderEpochResponse>(request));
    for (const auto& topic : response.topics) {
      for (const auto& end : topic.partitions) {
        const TopicPartition partition{topic.topic, PartitionId(end.partition)};
        FetchTask* task = Accept(partition, end.error_code);
        if (task != nullptr && task->position)
          OnEpochEnd(partition, *task, {end.end_offset, end.leader_epoch});
      }
    }
    return {};
  }

  void OnEpochEnd(const TopicPartition& partition, FetchTask& task, Position end) const {
    task.validated_epoch = task.leader_epoch;
    if (end.offset >= task.position->offset) return;
    if (reset_policy_ == "none") {
      throw ConsumerFailure("LogTruncationException",
                            "Truncated partition: " + partition.ToString());
    }
    if (end.offset < 0) return task.position.reset();
    Seek(partition, task, end);
  }

  client::Fetch MakeFetchRequest() const {
    client::Fetch request{.isolation_level = isolation_level_,
                          .partition_bytes_max = state_.config.Int("max.partition.fetch.bytes"),
                          .bytes_max = state_.config.Int("fetch.max.bytes"),
                          .bytes_min = state_.config.Int("fetch.min.bytes"),
                          .wait_ms = state_.config.Int("fetch.max.wait.ms"),
                          .rack = state_.config.String("client.rack")};
    // The broker fills a response in request order. Rotating it lets no partition starve.
    auto next = tasks_.upper_bound(first_served_);
    for (std::size_t i = 0; i < tasks_.size(); ++i, ++next) {
      if (next == tasks_.end()) next = tasks_.begin();
      const auto& [partition, task] = *next;
      if (!task.position || task.NeedsValidation()) continue;
      if (!task.end) request.wait_ms = 0;  // a short --timeout-ms needs to know it
      request.partitions.push_back(
          {partition, Offset(task.position->offset), LeaderEpoch(task.leader_epoch)});
    }
    return request;
  }

  Status Fetch() {
    const client::Fetch request = MakeFetchRequest();
    if (request.partitions.empty()) {
      state_.workers.Sleep(state_.retry_backoff);
      return {};
    }
    GNEISS_ASSIGN_OR_RETURN(const auto reply, connection_->Call(request));
    bool served = false;
    auto asked = request.partitions.begin();
    for (const auto& data : reply.partitions) {
      const TopicPartition& partition = (asked++)->tp;
      if (data.error_code == client::kNotInResponse && reply.throttle_time_ms > 0) continue;
      FetchTask* task = Accept(partition, data.error_code);
      if (task == nullptr) continue;
      OnFetched(partition, *task, data);
      if (task->result && !std::exchange(served, true)) first_served_ = partition;
    }
    const MutexLock lock(state_.mutex);
    ++state_.metrics.fetches;
    return {};
  }

  void OnFetched(const TopicPartition& partition, FetchTask& task,
                 const client::Fetch::Fetched& data) {
    if (data.preferred_read_replica >= 0) {
      task.read_replica = data.preferred_read_replica;
      task.read_replica_expires =
          steady_clock::now() +
          std::max(state_.config.Millis("metadata.max.age.ms"), state_.request_timeout);
      if (!state_.Metadata()->brokers.contains(task.read_replica)) BackOff(task);
    }
    task.end = isolation_level_ != 0 ? data.last_stable_offset : data.high_watermark;
    auto [bytes, aborted] = client::BatchesOf(data);
    if (bytes.empty()) return;
    task.result =
        CompletedFetch{partition, task.assignment_id, node_, *task.position, std::move(bytes)};
    if (isolation_level_ != 0) task.result->aborted = std::move(aborted);
    task.position = EndOf(*task.result);
  }

  ConsumerState& state_;
  const std::int32_t node_;
  const std::string reset_policy_ = state_.config.String("auto.offset.reset");
  const std::int8_t isolation_level_ =
      state_.config.String("isolation.level") == "read_committed" ? 1 : 0;
  ServerAddress address_;
  ConnectionPtr connection_;
  std::map<TopicPartition, FetchTask> tasks_;
  TopicPartition first_served_{};  // in the last response that had records
};

}  // namespace

void RunFetcher(ConsumerState& state, std::int32_t node) { Fetcher(state, node).Run(); }

}  // namespace gneiss::tools::consumer
