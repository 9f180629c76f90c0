// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/list_damaged_replicas.h"

#include "engine/api/engine.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/health/replica_plan.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

void AddIfDamaged(const Broker& broker, const TopicImage& topic, PartitionId id,
                  protocol::ListDamagedReplicasResponse& response) {
  const PartitionPtr replica = broker.partitions().FindReplica(topic.name, id);
  const auto store = broker.engine().StoreOf(topic.id, id);
  if (!store) return;  // a new replica that is about to be opened
  const bool is_offline = broker.partitions().IsOffline(topic.name, id) ||
                          store->health == engine::StoreHealth::kFailed;
  const auto health = replica != nullptr ? replica->log->health() : engine::ReplicaHealth();
  const PartitionImage& image = topic.partitions[static_cast<std::size_t>(id.value())];
  if (is_offline || (replica != nullptr &&
                     PlanForReplica(health, image, broker.config().node_id, *replica->config)
                         .is_listed_as_damaged)) {
    response.replicas.push_back(
        {topic.name, id.value(), is_offline, health.Has(engine::ReplicaMark::kFoundWrong)});
  }
}

}  // namespace

boost::asio::awaitable<ListDamagedReplicasHandler::Response> ListDamagedReplicasHandler::Handle(
    RequestContext& ctx, Request /*request*/) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kDescribe))
    co_return UnauthorizedForCluster<Response>();
  Response response;
  if (ctx.LeaveLoop()) co_return response;
  const Broker& broker = ctx.broker();
  const MetadataImagePtr image = broker.metadata().image();
  for (const auto& [name, topic] : image->topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      if (topic->partitions[i].HasReplica(broker.config().node_id))
        AddIfDamaged(broker, *topic, PartitionId(static_cast<std::int32_t>(i)), response);
    }
  }
  co_return response;
}

}  // namespace gneiss::server
