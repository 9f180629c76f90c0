// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/consumer_state.h"

#include <algorithm>

namespace gneiss::tools::consumer {
namespace {

constexpr std::size_t kQueuedWarningsMax = 100;

std::optional<JavaPattern> CompilePattern(const std::optional<std::string>& regex) {
  if (!regex) return std::nullopt;
  if (regex->empty()) throw IllegalArgument("Topic pattern to subscribe to cannot be empty");
  std::optional<JavaPattern> pattern = JavaPattern::Parse(*regex);
  if (!pattern)
    throw Failure("java.util.regex.PatternSyntaxException", "Invalid pattern: " + *regex);
  return pattern;
}

void ReportFailure(ConsumerState& state, const Failure& failure) {
  const MutexLock lock(state.mutex);
  if (!state.failure) state.failure = failure;
  state.wake_application.NotifyAll();
}

}  // namespace

client::Leader ClusterMetadata::LeaderOf(const TopicPartition& partition) const {
  const client::TopicPtr found = cache.FindTopic(partition.topic);
  return found == nullptr ? client::Leader() : found->LeaderOf(partition.partition);
}

std::int32_t ClusterMetadata::PartitionCount(const std::string& topic) const {
  const client::TopicPtr found = cache.FindTopic(topic);
  return found == nullptr ? 0 : static_cast<std::int32_t>(found->leaders.size());
}

ConsumerState::ConsumerState(const ClientConfig& client_config, Subscription what)
    : config(client_config),
      connector(config),
      subscription(std::move(what)),
      pattern(CompilePattern(subscription.pattern)),
      group_id(config.Find("group.id")),
      auto_commit(group_id && config.Bool("enable.auto.commit")),
      request_timeout(config.Millis("request.timeout.ms")),
      retry_backoff(config.RetryBackoff().After(1)) {}

void ConsumerState::Spawn(std::function<void(ConsumerState&)> work) {
  workers.Start([self = shared_from_this(), run = std::move(work)] {
    try {
      run(*self);
    } catch (const Failure& thrown) {
      ReportFailure(*self, thrown);
    } catch (const std::exception& thrown) {
      ReportFailure(*self, Failure("org.apache.kafka.common.KafkaException", thrown.what()));
    }
  });
}

void ConsumerState::Warn(std::string message) {
  const MutexLock lock(mutex);
  if (warnings.size() < kQueuedWarningsMax) warnings.push_back(std::move(message));
}

std::shared_ptr<const ClusterMetadata> ConsumerState::Metadata() {
  const MutexLock lock(mutex);
  return metadata;
}

PartitionSet ConsumerState::Assignment() {
  const MutexLock lock(mutex);
  PartitionSet assignment;
  for (const auto& [partition, assigned] : partitions) assignment.insert(partition);
  return assignment;
}

std::uint64_t ConsumerState::RequestMetadata() {
  const MutexLock lock(mutex);
  wake_workers.NotifyAll();
  return ++metadata_requests;
}

void ConsumerState::Assign(const PartitionSet& assignment) {
  std::erase_if(partitions, [&](const auto& entry) {
    return entry.second.revoking || !assignment.contains(entry.first);
  });
  for (const TopicPartition& partition : assignment) {
    const auto [entry, added] = partitions.try_emplace(partition);
    if (!added) continue;
    entry->second.assignment_id = ++last_assignment_id;
    entry->second.initialized = !group_id;
  }
  wake_workers.NotifyAll();
}

AssignedPartition* ConsumerState::Find(const TopicPartition& partition,
                                       std::uint64_t assignment_id) {
  const auto found = partitions.find(partition);
  return found != partitions.end() && found->second.assignment_id == assignment_id ? &found->second
                                                                                   : nullptr;
}

bool ConsumerState::HasUncommittedOffsets() const {
  return auto_commit && std::ranges::any_of(partitions, [](const auto& entry) {
           return entry.second.consumed != entry.second.committed;
         });
}

Failure TopicAuthorizationFailure(const std::string& topic) {
  return KafkaError("TopicAuthorizationException",
                    "Not authorized to access topics: [" + topic + "]");
}

Failure ConstructionFailure(const Failure& cause) {
  return ClientConstructionFailure(ClientKind::kConsumer, cause);
}

}  // namespace gneiss::tools::consumer
