// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/find_coordinator.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <glog/logging.h>

#include "server/base/error_mapping.h"
#include "server/cluster/controller/internal_topics.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/share/share_coordinator.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/known_brokers.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::FindCoordinatorResponse;
using Coordinator = FindCoordinatorResponse::Coordinator;

constexpr std::int8_t kGroupKey = 0;
constexpr std::int8_t kTransactionKey = 1;
constexpr std::int8_t kShareKey = 2;
constexpr std::int16_t kFirstVersionWithShareKeys = 6;
constexpr std::int16_t kFirstVersionWithList = 4;

Coordinator NoCoordinator(std::string key, ErrorCode error, std::string message) {
  Coordinator none;
  none.key = std::move(key);
  none.node_id = -1;
  none.port = -1;
  none.error_code = ToWire(error);
  none.error_message = std::move(message);
  return none;
}

BrokerId LeaderOf(const MetadataImage& image, std::string_view topic_name, PartitionId partition) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(topic_name);
  const auto index = static_cast<std::size_t>(partition.value());
  if (topic == nullptr || index >= topic->partitions.size()) return BrokerId(-1);
  return topic->partitions[index].leader;
}

// What the coordinators of one request are looked up in.
struct Places {
  const Access access;
  const MetadataImagePtr image;
  const KnownBrokers brokers;
};

// Whoever leads `partition` of the internal topic.
Coordinator FindLeader(const Places& places, std::string key, std::string_view internal_topic,
                       std::optional<PartitionId> partition) {
  const KnownBroker* const leader =
      partition ? places.brokers.Find(LeaderOf(*places.image, internal_topic, *partition))
                : nullptr;
  if (leader == nullptr || leader->fenced) {
    return NoCoordinator(std::move(key), ErrorCode::kCoordinatorNotAvailable, "");
  }
  Coordinator coordinator;
  coordinator.key = std::move(key);
  coordinator.node_id = leader->id.value();
  coordinator.host = leader->endpoint.host;
  coordinator.port = leader->endpoint.port;
  return coordinator;
}

// Why the client may not know where the coordinator is.
ErrorCode CheckAccess(const Access& access, std::int8_t key_type, const std::string& key) {
  if (key_type == kGroupKey && !access.MayGroup(AclOperation::kDescribe, key)) {
    return ErrorCode::kGroupAuthorizationFailed;
  }
  if (key_type == kTransactionKey && !access.MayTransact(AclOperation::kDescribe, key)) {
    return ErrorCode::kTransactionalIdAuthorizationFailed;
  }
  if (key_type == kShareKey && !access.MayCluster(AclOperation::kClusterAction)) {
    return ErrorCode::kClusterAuthorizationFailed;
  }
  return ErrorCode::kNone;
}

Coordinator Find(const RequestContext& ctx, const Places& places, std::int8_t key_type,
                 std::string key) {
  if (key_type == kShareKey && ctx.version() < kFirstVersionWithShareKeys) {
    return NoCoordinator(std::move(key), ErrorCode::kInvalidRequest, "Share keys need version 6.");
  }
  const ErrorCode refusal = CheckAccess(places.access, key_type, key);
  if (refusal != ErrorCode::kNone) {
    return NoCoordinator(std::move(key), refusal,
                         ctx.version() < kFirstVersionWithList ? UnauthorizedText(refusal) : "");
  }
  const Broker& broker = ctx.broker();
  std::optional<PartitionId> partition;
  switch (key_type) {
    case kGroupKey:
      partition = broker.groups().PartitionOf(key);
      return FindLeader(places, std::move(key), kOffsetsTopic, partition);
    case kTransactionKey:
      partition = broker.transactions().PartitionOf(key);
      return FindLeader(places, std::move(key), kTransactionTopic, partition);
    case kShareKey:
      if (!SharePartitionKey::Parse(key)) {
        return NoCoordinator(std::move(key), ErrorCode::kInvalidRequest, "");
      }
      partition = broker.share_coordinator().PartitionOf(key);
      return FindLeader(places, std::move(key), kShareStateTopic, partition);
    default:
      return NoCoordinator(std::move(key), ErrorCode::kInvalidRequest,
                           "There is no coordinator of this key type.");
  }
}

bool AllowsAnyKey(const RequestContext& ctx, const protocol::FindCoordinatorRequest& request) {
  const Access access = AccessOf(ctx);
  if (request.key_type == kShareKey) {
    return ctx.version() >= kFirstVersionWithShareKeys &&
           access.AllowsCluster(AclOperation::kClusterAction) &&
           std::ranges::any_of(request.coordinator_keys, [](const std::string& key) {
             return SharePartitionKey::Parse(key).has_value();
           });
  }
  const AclResourceType type =
      request.key_type == kGroupKey ? AclResourceType::kGroup : AclResourceType::kTransactionalId;
  const auto allows = [&](const std::string& key) {
    return access.Allows(AclOperation::kDescribe, type, key);
  };
  return ctx.version() < kFirstVersionWithList
             ? allows(request.key)
             : std::ranges::any_of(request.coordinator_keys, allows);
}

asio::awaitable<void> EnsureTopic(Broker& broker, std::string topic) {
  if (broker.metadata().image()->FindTopic(topic) != nullptr) co_return;
  const Status made = co_await EnsureInternalTopic(broker.controller(), broker.config(),
                                                   broker.metadata().image(), std::move(topic));
  if (!made.has_value()) {
    LOG_EVERY_T(WARNING, 10) << made.error().detail;
  }
}

}  // namespace

asio::awaitable<FindCoordinatorHandler::Response> FindCoordinatorHandler::Handle(
    RequestContext& ctx, Request request) {
  if (AllowsAnyKey(ctx, request)) {
    if (request.key_type == kGroupKey) co_await EnsureTopic(ctx.broker(), kOffsetsTopic);
    if (request.key_type == kTransactionKey) co_await EnsureTopic(ctx.broker(), kTransactionTopic);
    if (request.key_type == kShareKey) co_await EnsureTopic(ctx.broker(), kShareStateTopic);
  }
  const Broker& broker = ctx.broker();
  const MetadataImagePtr image = broker.metadata().image();
  const Places places{
      .access = AccessOf(ctx), .image = image, .brokers = KnownBrokers(ctx, *image)};
  Response response;
  if (ctx.version() >= kFirstVersionWithList) {
    for (std::string& key : request.coordinator_keys) {
      response.coordinators.push_back(Find(ctx, places, request.key_type, std::move(key)));
    }
    co_return response;
  }
  Coordinator coordinator = Find(ctx, places, request.key_type, std::move(request.key));
  response.error_code = coordinator.error_code;
  response.error_message = std::move(coordinator.error_message);
  if (response.error_code == ToWire(ErrorCode::kNone)) {
    // Kafka names success too, here but not in the list of version 4; some clients compare it.
    response.error_message = ToString(ErrorCode::kNone);
  }
  response.node_id = coordinator.node_id;
  response.host = std::move(coordinator.host);
  response.port = coordinator.port;
  co_return response;
}

}  // namespace gneiss::server
