// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/consumer.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include "server/tools/consumer/group_member.h"
#include "server/tools/consumer/metadata_updater.h"
#include "server/tools/stop_signal.h"
#include "server/tools/text.h"

namespace gneiss::tools::consumer {
namespace {

void AssignManually(ConsumerState& state) {
  const Subscription& subscription = state.subscription;
  const TopicPartition partition{subscription.topic, PartitionId(*subscription.partition)};
  const MutexLock lock(state.mutex);
  state.Assign({partition});
  FetchState& fetch = state.partitions.at(partition).fetch;
  if (subscription.offset < 0) {
    fetch.reset_to = subscription.offset;
  } else {
    fetch.position = Position{subscription.offset};
  }
}

void CheckConsumerSettings(ConsumerState& state) {
  if (!state.config.List("interceptor.classes").empty()) {
    state.Warn("interceptor.classes is ignored: Java classes need a JVM");
  }
  if (state.group_id && state.group_id->empty()) {
    throw ConstructionFailure(KafkaError("InvalidGroupIdException", "group.id must not be empty"));
  }
  if (!state.pattern && Trim(state.subscription.topic).empty()) {
    throw IllegalArgument("The topic to consume from must not be empty");
  }
}

}  // namespace

Consumer::Consumer(const ClientConfig& config, Subscription subscription)
    : state_(std::make_shared<ConsumerState>(config, std::move(subscription))),
      read_options_{config.Bool("check.crcs"),
                    static_cast<std::size_t>(config.Int("max.poll.records"))} {
  CheckConsumerSettings(*state_);
  // Made without a group too, because it checks settings.
  const std::shared_ptr<GroupMember> member =
      LowerCase(config.String("group.protocol")) == "consumer" ? MakeConsumerProtocolMember(*state_)
                                                               : MakeClassicMember(*state_);
  if (state_->subscription.partition) AssignManually(*state_);
  state_->Spawn(RunMetadataUpdater);
  if (state_->group_id) state_->Spawn([member](ConsumerState&) { member->Run(); });
}

bool Consumer::Close() {
  constexpr milliseconds kCloseTimeout{30'000};
  ConsumerState& state = *state_;
  const steady_clock::time_point end =
      steady_clock::now() + std::min(kCloseTimeout, state.request_timeout);
  bool is_committed = true;
  {
    const MutexLock lock(state.mutex);
    if (state.is_closing()) return !state.HasUncommittedOffsets();
    state.workers.RequestStop();
    state.wake_workers.NotifyAll();
    while (state.in_group && steady_clock::now() < end)
      state.wake_application.WaitFor(state.mutex, end - steady_clock::now());
    is_committed = !state.HasUncommittedOffsets();
    if (!is_committed) state.warnings.emplace_back("The last offsets could not be committed");
  }
  LogWarnings();
  return is_committed;
}

std::optional<std::string> Consumer::WhyNotAtEnd() const {
  ConsumerState& state = *state_;
  const MutexLock lock(state.mutex);
  if (state.metadata->request == 0) return "no broker has responded";
  if (!state.pattern && state.metadata->PartitionCount(state.subscription.topic) == 0)
    return "topic " + state.subscription.topic + " was not found";
  if (state.group_id && state.metrics.rebalances == 0 && !state.metadata->subscribed.empty())
    return "the group has assigned no partitions yet";
  for (const auto& [partition, assigned] : state.partitions) {
    const FetchState& fetch = assigned.fetch;
    if (!fetch.end || (fetch.position && fetch.position->offset < *fetch.end))
      return partition.ToString() + " was not read to its end";
  }
  return std::nullopt;
}

void Consumer::LogWarnings() {
  std::vector<std::string> warnings;
  {
    const MutexLock lock(state_->mutex);
    warnings = std::exchange(state_->warnings, {});
  }
  for (const std::string& warning : warnings)
    Log(LogLevel::kWarn, warning, "org.apache.kafka.clients.consumer.KafkaConsumer");
}

bool Consumer::AwaitReader(steady_clock::time_point end) {
  ConsumerState& state = *state_;
  const MutexLock lock(state.mutex);
  while (true) {
    if (state.failure) throw Failure(*state.failure);
    if (reader_) {
      AssignedPartition* assigned =
          state.Find(reader_->fetch().partition, reader_->fetch().assignment_id);
      if (assigned != nullptr && !assigned->revoking) {
        assigned->processing = true;
        state.processing_since = steady_clock::now();
        return true;
      }
      reader_.reset();
    }
    if (!state.fetches.empty()) {
      reader_.emplace(std::move(state.fetches.front()), read_options_);
      state.fetches.pop_front();
      if (state.fetches.empty() || state.fetches.front().node != reader_->fetch().node)
        state.wake_workers.NotifyAll();
    } else if (steady_clock::now() >= end) {
      return false;
    } else {
      state.wake_application.WaitFor(state.mutex, end - steady_clock::now());
    }
  }
}

std::span<const ConsumerRecord> Consumer::Poll(milliseconds wait) {
  LogWarnings();
  const steady_clock::time_point end = steady_clock::now() + wait;
  while (AwaitReader(end)) {
    records_ = reader_->Read();
    if (!records_.empty()) return records_;
    Acknowledge(0);
    reader_.reset();
  }
  return {};
}

void Consumer::Acknowledge(std::size_t count) {
  ConsumerState& state = *state_;
  const MutexLock lock(state.mutex);
  const bool all = count == records_.size();
  if (all) state.processing_since.reset();
  AssignedPartition* assigned =
      state.Find(reader_->fetch().partition, reader_->fetch().assignment_id);
  if (assigned == nullptr) return;
  assigned->processing = !all;
  if (all) {
    assigned->consumed = reader_->position();
  } else if (count > 0) {
    // Without a leader epoch, as after a seek in Java.
    assigned->consumed = Position{records_[count].offset.value()};
  }
}

ConsumerMetrics Consumer::Metrics() const {
  const MutexLock lock(state_->mutex);
  return state_->metrics;
}

void ExitProcess(int code) {
  constexpr int kSignalBase = 128;
  std::cout.flush();
  std::_Exit(StopSignalReceived() == 0 ? code : kSignalBase + StopSignalReceived());
}

}  // namespace gneiss::tools::consumer
