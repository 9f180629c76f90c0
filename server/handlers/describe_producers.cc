// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_producers.h"

#include <cstdint>
#include <string>
#include <utility>

#include "engine/api/producer_list.h"
#include "server/base/error_mapping.h"
#include "server/cluster/controller/topic_name.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/partition_lookup.h"

namespace gneiss::server {

namespace {

using protocol::DescribeProducersResponse;

DescribeProducersResponse::ProducerState Describe(const engine::ActiveProducer& producer) {
  DescribeProducersResponse::ProducerState state;
  state.producer_id = producer.producer_id.value();
  state.producer_epoch = producer.producer_epoch;
  state.last_sequence = producer.last_sequence;
  state.last_timestamp = producer.last_timestamp;
  state.coordinator_epoch = producer.coordinator_epoch;
  state.current_txn_start_offset = producer.current_txn_start_offset.value();
  return state;
}

boost::asio::awaitable<DescribeProducersResponse::PartitionResponse> Describe(
    const RequestContext& ctx, const PartitionFinder& finder, const std::string& topic,
    std::int32_t index) {
  DescribeProducersResponse::PartitionResponse answer;
  answer.partition_index = index;
  if (const Status name = CheckTopicName(topic); !name) {
    answer.error_code = ToWire(ErrorCode::kInvalidTopicException);
    answer.error_message = name.error().detail;
    co_return answer;
  }
  const PartitionLookup found = finder.FindReplica(topic, PartitionId(index));
  answer.error_code = ToWire(found.error);
  if (found.error == ErrorCode::kTopicAuthorizationFailed) {
    answer.error_message = UnauthorizedText(found.error);
  }
  if (found.error != ErrorCode::kNone) co_return answer;
  const engine::PartitionLog& log = *found.partition->log;
  auto list = [&log] { return engine::ListProducers(log); };
  const auto producers = engine::HasColdProducers(log) ? co_await ctx.broker()
                                                             .queues()
                                                             .log_dir(log.log_dir_index())
                                                             .reads.Run(list, ClaimOf(ctx))
                                                       : list();
  if (!producers) {
    answer.error_code = ToWire(ErrorCode::kKafkaStorageError);
    co_return answer;
  }
  for (const engine::ActiveProducer& producer : *producers) {
    answer.active_producers.push_back(Describe(producer));
  }
  co_return answer;
}

}  // namespace

boost::asio::awaitable<DescribeProducersHandler::Response> DescribeProducersHandler::Handle(
    RequestContext& ctx, Request request) {
  if (ctx.LeaveLoop()) co_return Response();  // there may be many producers
  Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  const PartitionFinder finder(broker.partitions(), broker.metadata().image(),
                               broker.config().node_id, access, AclOperation::kRead);
  AnswerBound bound(ctx);
  Response response;
  for (Request::TopicRequest& topic : request.topics) {
    if (!bound.AddTopic(topic.partition_indexes.size())) co_return response;
    auto& topic_answer = response.topics.emplace_back();
    for (const std::int32_t index : topic.partition_indexes) {
      const auto& answer =
          topic_answer.partitions.emplace_back(co_await Describe(ctx, finder, topic.name, index));
      if (!bound.Add(answer.active_producers.size() * sizeof(Response::ProducerState))) {
        co_return response;
      }
    }
    topic_answer.name = std::move(topic.name);
  }
  co_return response;
}

}  // namespace gneiss::server
