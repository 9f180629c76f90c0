// SPDX-License-Identifier: Apache-2.0
#include "server/broker/coordinator_handback.h"

#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/messages/elect_leaders.h"
#include "server/base/internal_topic_names.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {
namespace {

using HandbackTopics = std::vector<protocol::ElectLeadersRequest::TopicPartitions>;

HandbackTopics LedForOthers(const MetadataImage& image, BrokerId self) {
  HandbackTopics topics;
  for (const char* const name : {kOffsetsTopic, kTransactionTopic, kShareStateTopic}) {
    const auto topic = image.FindTopic(name);
    if (topic == nullptr) continue;
    std::vector<std::int32_t> partitions;
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& partition = topic->partitions[i];
      if (partition.leader != self) continue;
      const BrokerId preferred = partition.replicas.front();
      if (preferred != self && partition.IsInSync(preferred))
        partitions.push_back(static_cast<std::int32_t>(i));
    }
    if (!partitions.empty()) topics.push_back({name, std::move(partitions)});
  }
  return topics;
}

// The response is not read: what has not moved is requested again.
asio::awaitable<void> HandBack(Controller* controller, HandbackTopics topics,
                               std::shared_ptr<std::atomic<bool>> is_in_flight) {
  protocol::ElectLeadersRequest request;
  request.topic_partitions = std::move(topics);
  co_await controller->Submit<protocol::ElectLeadersResponse>(ControllerRequest{},
                                                              std::move(request));
  *is_in_flight = false;
}

}  // namespace

std::function<void()> MakeCoordinatorHandback(BrokerId self, const MetadataSource& metadata,
                                              Controller& controller, LiveTasks& tasks,
                                              const asio::any_io_executor& loop) {
  const auto is_in_flight = std::make_shared<std::atomic<bool>>(false);
  return [self, &metadata, &controller, &tasks, loop, is_in_flight] {
    HandbackTopics topics = LedForOthers(*metadata.image(), self);
    if (topics.empty() || is_in_flight->exchange(true)) return;
    Supervise(tasks, loop, "coordinator handback",
              HandBack(&controller, std::move(topics), is_in_flight));
  };
}

}  // namespace gneiss::server
