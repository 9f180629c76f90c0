// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/metadata_updater.h"

#include <algorithm>

#include "protocol/base/backoff.h"
#include "server/tools/consumer/fetcher.h"
#include "server/tools/metadata_client.h"

namespace gneiss::tools::consumer {
namespace {

using protocol::ErrorCode;
using protocol::MetadataResponse;

class MetadataUpdater {
 public:
  explicit MetadataUpdater(ConsumerState& state) : state_(state), client_(state.connector) {}

  void Run() {
    Backoff backoff = state_.config.RetryBackoff();
    do {
      if (AwaitNeed()) backoff.Reset();
      if (const Status updated = Update(); !updated) WarnOnce(updated.error().detail);
    } while (state_.workers.Sleep(backoff.Next()));
  }

 private:
  // Returns whether it had to wait, which means that the last update was sufficient.
  bool AwaitNeed() {
    const MutexLock lock(state_.mutex);
    bool waited = false;
    while (!state_.is_closing() && steady_clock::now() < expires_ && !IsIncomplete()) {
      state_.wake_workers.WaitFor(state_.mutex, expires_ - steady_clock::now());
      waited = true;
    }
    if (waited) warned_.clear();
    return waited;
  }

  bool IsIncomplete() const REQUIRES(state_.mutex) {
    const ClusterMetadata& metadata = *state_.metadata;
    if (metadata.request < state_.metadata_requests) return true;
    if (!state_.pattern && metadata.PartitionCount(state_.subscription.topic) == 0) return true;
    return std::ranges::any_of(state_.partitions, [&](const auto& entry) {
      return !metadata.brokers.contains(metadata.LeaderOf(entry.first).id.value());
    });
  }

  void WarnOnce(const std::string& message) {
    if (warned_.insert(message).second) state_.Warn(message);
  }

  Status Update() {
    auto metadata = std::make_shared<ClusterMetadata>();
    std::set<std::string> wanted;
    {
      const MutexLock lock(state_.mutex);
      metadata->request = state_.metadata_requests;
      wanted = state_.group_topics;
    }
    std::optional<std::vector<std::string>> topics;
    if (!state_.pattern) {
      metadata->subscribed = {state_.subscription.topic};
      wanted.insert(state_.subscription.topic);
      topics.emplace(wanted.begin(), wanted.end());
    }
    GNEISS_ASSIGN_OR_RETURN(const MetadataResponse response,
                            client_.Fetch({topics, may_create_}, state_.request_timeout));
    for (const auto& broker : response.brokers) {
      const std::int32_t node = broker.node_id;
      metadata->brokers[node] = {broker.host, broker.port};
      if (fetchers_.insert(node).second) {
        state_.Spawn([node](ConsumerState& state) { RunFetcher(state, node); });
      }
    }
    for (const auto& topic : client::ReadTopics(response)) AddTopic(topic, wanted, *metadata);
    std::ranges::sort(metadata->subscribed);
    expires_ = steady_clock::now() + state_.config.Millis("metadata.max.age.ms");
    const MutexLock lock(state_.mutex);
    if (!state_.group_id && !state_.subscription.partition) AssignAll(*metadata);
    state_.metadata = std::move(metadata);
    state_.wake_workers.NotifyAll();
    return {};
  }

  void AddTopic(const client::TopicPtr& topic, const std::set<std::string>& wanted,
                ClusterMetadata& metadata) {
    const std::string& name = topic->name;
    const ErrorCode error = topic->error;
    if (error == ErrorCode::kTopicAuthorizationFailed) throw TopicAuthorizationFailure(name);
    if (error == ErrorCode::kInvalidTopicException) {
      throw KafkaError("InvalidTopicException", "Invalid topics: [" + name + "]");
    }
    if (error != ErrorCode::kNone) {
      return WarnOnce("Error while fetching metadata: {" + name + "=" +
                      std::string(ToString(error)) + "}");
    }
    // A topic that is deleted under the consumer stays deleted.
    if (name == state_.subscription.topic) may_create_ = false;
    const bool matches = state_.pattern && state_.pattern->Matches(name) &&
                         !(topic->is_internal && state_.config.Bool("exclude.internal.topics"));
    if (matches) metadata.subscribed.push_back(name);
    if (matches || wanted.contains(name)) metadata.cache.Update(topic);
    metadata.topic_names[topic->id] = name;
  }

  // Partitions that the metadata lacks keep their positions: the broker may only be behind.
  void AssignAll(const ClusterMetadata& metadata) REQUIRES(state_.mutex) {
    PartitionSet assignment;
    for (const auto& [partition, assigned] : state_.partitions) {
      if (std::ranges::binary_search(metadata.subscribed, partition.topic))
        assignment.insert(partition);
    }
    PartitionSet added;
    for (const std::string& topic : metadata.subscribed) {
      const bool was_known = state_.metadata->PartitionCount(topic) > 0;
      for (std::int32_t i = 0, count = metadata.PartitionCount(topic); i < count; ++i) {
        const TopicPartition partition{topic, PartitionId(i)};
        if (assignment.insert(partition).second && was_known) added.insert(partition);
      }
    }
    state_.Assign(assignment);
    // All records of a partition that was added to a topic are new.
    for (const TopicPartition& partition : added)
      state_.partitions[partition].fetch.reset_to = client::kEarliest;
  }

  ConsumerState& state_;
  MetadataClient client_;
  bool may_create_ = !state_.pattern && state_.config.Bool("allow.auto.create.topics");
  steady_clock::time_point expires_;
  std::set<std::int32_t> fetchers_;
  std::set<std::string> warned_;
};

}  // namespace

void RunMetadataUpdater(ConsumerState& state) { MetadataUpdater(state).Run(); }

}  // namespace gneiss::tools::consumer
