// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/write_txn_markers.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/handlers/common/answer_bound.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/transaction_markers.h"

namespace gneiss::server {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

std::vector<TopicPartition> PartitionsOf(const WriteTxnMarkersRequest::WritableTxnMarker& marker) {
  std::vector<TopicPartition> partitions;
  for (const WriteTxnMarkersRequest::WritableTxnMarkerTopic& topic : marker.topics) {
    for (const std::int32_t partition : topic.partition_indexes) {
      partitions.push_back({topic.name, PartitionId(partition)});
    }
  }
  return partitions;
}

// `codes`: one for each of PartitionsOf(marker).
WriteTxnMarkersResponse::WritableTxnMarkerResult ResultOf(
    const WriteTxnMarkersRequest::WritableTxnMarker& marker, const std::vector<ErrorCode>& codes) {
  WriteTxnMarkersResponse::WritableTxnMarkerResult result;
  result.producer_id = marker.producer_id;
  auto code = codes.begin();
  for (const WriteTxnMarkersRequest::WritableTxnMarkerTopic& topic : marker.topics) {
    auto& answer = result.topics.emplace_back();
    answer.name = topic.name;
    for (const std::int32_t partition : topic.partition_indexes) {
      answer.partitions.push_back({partition, ToWire(*code++)});
    }
  }
  return result;
}

}  // namespace

boost::asio::awaitable<WriteTxnMarkersHandler::Response> WriteTxnMarkersHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  AnswerBound bound(ctx);
  for (const Request::WritableTxnMarker& marker : request.markers) {
    for (const Request::WritableTxnMarkerTopic& topic : marker.topics) {
      if (!bound.AddTopic(topic.partition_indexes.size())) co_return response;
    }
  }
  const Access access = AccessOf(ctx);
  if (!access.AllowsCluster(AclOperation::kClusterAction) &&
      !access.MayCluster(AclOperation::kAlter)) {
    for (const Request::WritableTxnMarker& marker : request.markers) {
      const std::vector<ErrorCode> refused(PartitionsOf(marker).size(),
                                           ErrorCode::kClusterAuthorizationFailed);
      response.markers.push_back(ResultOf(marker, refused));
    }
    co_return response;
  }
  std::vector<MarkerOrder> orders;
  for (const Request::WritableTxnMarker& marker : request.markers) {
    orders.push_back({.marker = {.producer_id = ProducerId(marker.producer_id),
                                 .producer_epoch = marker.producer_epoch,
                                 .committed = marker.transaction_result,
                                 .coordinator_epoch = marker.coordinator_epoch,
                                 .transaction_version = marker.transaction_version},
                      .partitions = PartitionsOf(marker)});
  }
  const std::vector<std::vector<ErrorCode>> codes =
      co_await ctx.broker().transaction_markers().WriteOrders(std::move(orders));
  for (std::size_t i = 0; i < codes.size(); ++i) {
    response.markers.push_back(ResultOf(request.markers[i], codes[i]));
  }
  co_return response;
}

}  // namespace gneiss::server
