// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_topic_partitions.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/error_codes.h"
#include "server/base/dead_letter_topics.h"
#include "server/cluster/controller/topic_name.h"
#include "server/handlers/common/linked_creation.h"
#include "server/handlers/common/loop_share.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/recovery_plan.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/known_brokers.h"

namespace gneiss::server {
namespace {

using protocol::DescribeTopicPartitionsRequest;
using protocol::DescribeTopicPartitionsResponse;
using protocol::ErrorCode;
using TopicPage = DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic;

std::vector<std::int32_t> Ids(const std::vector<BrokerId>& brokers) {
  std::vector<std::int32_t> ids;
  ids.reserve(brokers.size());
  for (const BrokerId broker : brokers) ids.push_back(broker.value());
  return ids;
}

// The names that the pages go through, in order, from the cursor's on.
std::set<std::string> NamesFromCursor(const MetadataImage& image, const Access& access,
                                      const DescribeTopicPartitionsRequest& request) {
  const std::string first = request.cursor ? request.cursor->topic_name : std::string();
  std::set<std::string> names;
  if (request.topics.empty()) {
    for (auto at = image.topics().lower_bound(first); at != image.topics().end(); ++at) {
      if (!access.AllowsTopic(AclOperation::kDescribe, at->first)) continue;
      names.insert(names.end(), at->first);
    }
    return names;
  }
  for (const DescribeTopicPartitionsRequest::TopicRequest& topic : request.topics) {
    if (topic.name >= first) names.insert(topic.name);
  }
  return names;
}

// A cursor must point into what is asked for.
bool IsCursorValid(const DescribeTopicPartitionsRequest& request,
                   const std::set<std::string>& names) {
  if (!request.cursor) return true;
  if (request.cursor->partition_index < 0) return false;
  return request.topics.empty() || names.contains(request.cursor->topic_name);
}

DescribeTopicPartitionsResponse Refused(const DescribeTopicPartitionsRequest& request) {
  DescribeTopicPartitionsResponse response;
  for (const DescribeTopicPartitionsRequest::TopicRequest& topic : request.topics) {
    TopicPage& page = response.topics.emplace_back();
    page.name = topic.name;
    page.error_code = ToWire(ErrorCode::kInvalidRequest);
  }
  return response;
}

TopicPage HiddenTopic(const std::string& name) {
  TopicPage page;
  page.name = name;
  page.error_code = ToWire(ErrorCode::kTopicAuthorizationFailed);
  return page;
}

TopicPage UnknownTopic(const std::string& name) {
  TopicPage page;
  page.name = name;
  page.error_code = ToWire(CheckTopicName(name) ? ErrorCode::kUnknownTopicOrPartition
                                                : ErrorCode::kInvalidTopicException);
  page.is_internal = IsInternalTopic(name);
  return page;
}

// The topic's partitions [from, end), as far as they exist.
TopicPage DescribeRange(const TopicImage& topic, const KnownBrokers& brokers, std::size_t from,
                        std::size_t end) {
  TopicPage page;
  page.name = topic.name;
  page.topic_id = topic.id;
  page.is_internal = IsInternalTopic(topic.name) || IsInternalDeadLetterTopic(topic.name);
  for (std::size_t i = from; i < std::min(end, topic.partitions.size()); ++i) {
    const PartitionImage& partition = topic.partitions[i];
    auto& described = page.partitions.emplace_back();
    described.partition_index = static_cast<std::int32_t>(i);
    const bool has_leader = brokers.Find(partition.leader) != nullptr;
    if (!has_leader) described.error_code = ToWire(ErrorCode::kLeaderNotAvailable);
    described.leader_id = has_leader ? partition.leader.value() : -1;
    described.leader_epoch = partition.leader_epoch.value();
    described.replica_nodes = Ids(partition.replicas);
    described.isr_nodes = Ids(partition.isr);
    for (const BrokerId replica : partition.replicas) {
      if (!brokers.IsLive(replica)) described.offline_replicas.push_back(replica.value());
    }
    // Without the feature eligible.leader.replicas.version both are always empty.
    described.eligible_leader_replicas = Ids(partition.eligible_leader_replicas);
    described.last_known_elr = Ids(partition.last_known_elr);
    std::erase(*described.last_known_elr, kUnknownIsr.value());
  }
  return page;
}

DescribeTopicPartitionsResponse DescribePage(const MetadataImage& image,
                                             const KnownBrokers& brokers, const Access& access,
                                             const DescribeTopicPartitionsRequest& request,
                                             const std::set<std::string>& names,
                                             std::int32_t partitions_max) {
  DescribeTopicPartitionsResponse response;
  const auto stop_at = [&response](const std::string& topic, std::size_t partition) {
    DescribeTopicPartitionsResponse::Cursor cursor;
    cursor.topic_name = topic;
    cursor.partition_index = static_cast<std::int32_t>(partition);
    response.next_cursor = std::move(cursor);
  };
  auto room = static_cast<std::size_t>(partitions_max);
  for (const std::string& name : names) {
    if (room == 0) {
      stop_at(name, 0);
      break;
    }
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(name);
    const std::int32_t operations = access.Operations(AclResourceType::kTopic, name);
    if (topic == nullptr) {
      response.topics.push_back(UnknownTopic(name));
      response.topics.back().topic_authorized_operations = operations;
      continue;
    }
    const bool at_cursor = request.cursor && request.cursor->topic_name == name;
    const std::size_t from =
        at_cursor ? static_cast<std::size_t>(request.cursor->partition_index) : 0;
    response.topics.push_back(DescribeRange(*topic, brokers, from, from + room));
    response.topics.back().topic_authorized_operations = operations;
    if (from + room < topic->partitions.size()) {
      stop_at(name, from + room);
      break;
    }
    room -= response.topics.back().partitions.size();
  }
  return response;
}

}  // namespace

boost::asio::awaitable<DescribeTopicPartitionsHandler::Response>
DescribeTopicPartitionsHandler::Handle(RequestContext& ctx, Request request) {
  TopicErrors missing;
  if (LooksUpstream(ctx) && !request.cursor) {
    TopicLookup lookup{.all = request.topics.empty()};
    for (const auto& topic : request.topics) AddIfMissingCopy(ctx, topic.name, lookup);
    missing = co_await LookUpUpstream(ctx, std::move(lookup));
  }
  const MetadataImagePtr image = ctx.broker().metadata().image();
  LoopShare share(ctx);
  const bool wants_all = request.topics.empty();
  if (!share.Take(wants_all ? image->topics().size() : request.topics.size())) co_return Response();
  const Access access = AccessOf(ctx);
  std::set<std::string> names = NamesFromCursor(*image, access, request);
  if (!IsCursorValid(request, names)) co_return Refused(request);
  std::vector<TopicPage> hidden;
  std::erase_if(names, [&](const std::string& name) {
    if (access.MayTopic(AclOperation::kDescribe, name)) return false;
    hidden.push_back(HiddenTopic(name));
    return true;
  });
  // Kafka's bounds: at least one partition, or a client would never get on.
  const std::int32_t partitions_max =
      std::max(1, std::min(request.response_partition_limit,
                           ctx.broker().config().max_request_partition_size_limit));
  Response response =
      DescribePage(*image, KnownBrokers(ctx, *image), access, request, names, partitions_max);
  std::ranges::move(hidden, std::back_inserter(response.topics));  // behind the others, as in Kafka
  ExplainMissingCopies(missing, response.topics);
  co_return response;
}

}  // namespace gneiss::server
