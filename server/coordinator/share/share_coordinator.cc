// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/share_coordinator.h"

#include <utility>

#include <glog/logging.h>

#include "server/coordinator/runtime/coordinator_runtime.h"
#include "server/coordinator/runtime/shard_replay.h"
#include "server/coordinator/share/share_state_shard.h"
#include "server/metadata/topic_link.h"

namespace gneiss::server {
namespace {

// Bounds the log that the next coordinator has to replay.
constexpr std::chrono::seconds kSharePruneInterval{30};

CoordinatorRuntime<ShareStateShard>::Loader MakeShareStateLoader(
    const std::shared_ptr<ShareStateShard>& shard) {
  return [shard](const engine::PartitionLog& log) {
    StoredShareStates states;
    const auto finish = [&](const Status& read) {
      if (read) return shard->Start(std::move(states));
      LOG(ERROR) << "failed to load share state partition=" << log.topic_partition()
                 << " error=" << read.error().detail;
      shard->Close(ErrorCode::kNotCoordinator);
    };
    return ReplayIfItFits(
        log, {.kind = StateKind::kSharePartitions,
              .is_loading = [&] { return shard->IsLoading(); },
              .add = [&](const auto& batch) { return ReplayShareStates(batch, states); },
              .measure = [&] { return ShareStateTable::BytesOf(states); },
              .finish = finish});
  };
}

// -1 for a cache or mirror, whose offsets are upstream's.
std::int32_t CurrentLogEpoch(const ShareCoordinator::Parts& parts, const SharePartitionKey& key) {
  const MetadataImagePtr image = parts.metadata.image();
  if (!HasTopicPartition(*image, key)) return -1;
  const auto topic = image->FindTopic(key.topic_id);
  if (ReadTopicLink(*image, topic->name).IsCopy()) return -1;
  // A standalone broker's epoch is not in the metadata.
  if (const PartitionPtr led = parts.partitions.Find(topic->name, key.partition))
    return led->leader_epoch.value();
  return topic->partitions[static_cast<std::size_t>(key.partition.value())].leader_epoch.value();
}

}  // namespace

bool HasTopicPartition(const MetadataImage& image, const SharePartitionKey& key) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(key.topic_id);
  return topic != nullptr &&
         static_cast<std::size_t>(key.partition.value()) < topic->partitions.size();
}

ShareCoordinator::ShareCoordinator(const Parts& parts)
    : parts_(parts),
      runtime_(std::make_unique<Runtime>(
          Runtime::Parts{.topic = kShareStateTopic,
                         .kind = StateKind::kSharePartitions,
                         .node_id = parts.config.node_id,
                         .clock = parts.clock,
                         .metadata = parts.metadata,
                         .partitions = parts.partitions,
                         .queues = parts.queues,
                         .timers = parts.timers,
                         .make_shard = std::bind_front(&ShareCoordinator::MakeShard, this),
                         .make_loader = MakeShareStateLoader,
                         .shed_load = parts.shed_load})) {}

ShareCoordinator::~ShareCoordinator() = default;

void ShareCoordinator::Start() {
  runtime_->Start();
  runtime_->RunEvery(kSharePruneInterval, &ShareStateShard::Prune);
}

void ShareCoordinator::Stop() { runtime_->Stop(); }

std::optional<PartitionId> ShareCoordinator::PartitionOf(const std::string& key) const {
  return runtime_->PartitionOf(key);
}

void ShareCoordinator::Submit(ShareStateRequest request, Done done) {
  const auto shard = runtime_->ShardOf(request.key.ToString());
  if (shard == nullptr) return done({ErrorCode::kNotCoordinator});
  if (request.operation == ShareStateOperation::kInitialize)
    request.state.log_epoch = CurrentLogEpoch(parts_, request.key);
  shard->Submit(std::move(request), std::move(done));
}

std::shared_ptr<ShareStateShard> ShareCoordinator::MakeShard(
    std::function<PartitionPtr()> find_partition) const {
  auto shard = std::make_shared<ShareStateShard>(
      ShareStateShard::Parts{.clock = parts_.clock,
                             .write_timeout = parts_.config.share_coordinator_write_timeout,
                             .partition = std::move(find_partition),
                             .exists = [&metadata = parts_.metadata](const SharePartitionKey& key) {
                               return HasTopicPartition(*metadata.image(), key);
                             }});
  shard->set_alarm(runtime_->MakeAlarm(shard));
  return shard;
}

}  // namespace gneiss::server
