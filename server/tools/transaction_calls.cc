// SPDX-License-Identifier: Apache-2.0
#include "server/tools/transaction_calls.h"

#include <utility>

#include "protocol/messages/describe_transactions.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/list_transactions.h"
#include "protocol/messages/write_txn_markers.h"
#include "server/base/internal_topic_names.h"

namespace gneiss::tools {
namespace {

using protocol::DescribeProducersRequest;
using protocol::DescribeProducersResponse;
using protocol::DescribeTransactionsRequest;
using protocol::DescribeTransactionsResponse;
using protocol::ErrorCode;
using protocol::InitProducerIdRequest;
using protocol::InitProducerIdResponse;
using protocol::ListTransactionsRequest;
using protocol::ListTransactionsResponse;
using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

using Producers = std::vector<ProducerState>;

// Java's clients say which call an id's error comes from.
void CheckCall(std::int16_t code, std::string_view call, const std::string& id, ErrorCode expected,
               std::string_view reason) {
  const bool known = code == ToWire(expected);
  Check(code, std::string(call) + " request for transactionalId `" + id + "` failed " +
                  std::string(known ? reason : "due to unexpected error"));
}

std::string ReasonOf(std::int16_t code, const OpenTransaction& transaction) {
  const std::string call = "WriteTxnMarkers request with " + transaction.ToString() + " failed ";
  switch (protocol::ErrorCodeFromWire(code)) {  // NOLINT(clang-diagnostic-switch-enum)
    case ErrorCode::kClusterAuthorizationFailed:
      return call + "due to cluster authorization error";
    case ErrorCode::kInvalidProducerEpoch:
      return call + "due an invalid producer epoch";
    case ErrorCode::kTransactionCoordinatorFenced:
      return call + "since the provided coordinator epoch " +
             std::to_string(transaction.coordinator_epoch) +
             " has been fenced by the active coordinator";
    default:
      return call + "due to unexpected error: " + Failure::Of(code).message();
  }
}

}  // namespace

std::vector<TransactionListing> ListTransactions(Cluster& cluster,
                                                 const TransactionFilter& filter) {
  ListTransactionsRequest request;
  request.producer_id_filters = filter.producer_ids;
  request.duration_filter = filter.longer_than_ms;
  request.transactional_id_pattern = filter.pattern;
  return cluster.Retry([&] {
    std::vector<TransactionListing> found;
    const std::vector<Node> nodes = cluster.Nodes();
    for (const Node& node : nodes) {
      const auto response = cluster.Call<ListTransactionsResponse>(request, node.id);
      Check(response.error_code, "ListTransactions request sent to broker " +
                                     std::to_string(node.id) +
                                     " failed with an unexpected exception");
      for (const auto& known : response.transaction_states) {
        found.push_back(
            {known.transactional_id, node.id, known.producer_id, known.transaction_state});
      }
    }
    RequireAllCoordinators(cluster, server::kTransactionTopic);
    return found;
  });
}

TransactionDescription DescribeTransaction(Cluster& cluster, const std::string& id) {
  DescribeTransactionsRequest request;
  request.transactional_ids = {id};
  return cluster.AtCoordinator(
      {id, client::CoordinatorType::kTransaction}, [&](std::int32_t coordinator) {
        const auto response = cluster.Call<DescribeTransactionsResponse>(request, coordinator);
        const DescribeTransactionsResponse::TransactionState& found =
            response.transaction_states.at(0);
        CheckCall(found.error_code, "DescribeTransactions", id, ErrorCode::kTransactionalIdNotFound,
                  "because the ID could not be found");
        TransactionDescription described{.coordinator = coordinator,
                                         .producer_id = found.producer_id,
                                         .producer_epoch = found.producer_epoch,
                                         .state = found.transaction_state,
                                         .timeout_ms = found.transaction_timeout_ms,
                                         .started_ms = {},
                                         .partitions = {}};
        if (found.transaction_start_time_ms >= 0) {
          described.started_ms = found.transaction_start_time_ms;
        }
        for (const auto& topic : found.topics) {
          for (const std::int32_t index : topic.partitions) {
            described.partitions.insert({topic.topic, index});
          }
        }
        return described;
      });
}

PerPartition<Producers> DescribeProducers(Cluster& cluster,
                                          const std::vector<TopicPartition>& partitions,
                                          std::optional<std::int32_t> broker) {
  const auto attempt = [&](const std::vector<TopicPartition>& pending) {
    PerPartition<Producers> results = NotFound<Producers>(pending);
    std::map<std::int32_t, ByTopic> by_broker;
    if (broker) {
      by_broker[*broker] = GroupByTopic(pending);
    } else {
      by_broker = FindLeaders(cluster, pending);
    }
    for (const auto& [node, topics] : by_broker) {
      DescribeProducersRequest request;
      for (const auto& [name, indexes] : topics) request.topics.push_back({name, indexes});
      auto response = cluster.Call<DescribeProducersResponse>(request, node);
      for (auto& topic : response.topics) {
        for (auto& found : topic.partitions) {
          Put(results, {topic.name, found.partition_index}, found.error_code,
              std::move(found.active_producers));
        }
      }
    }
    return results;
  };
  // A leader may be another one a moment later; a replica that was asked for by its id may not.
  return broker ? attempt(partitions) : RetryPartitions(cluster, partitions, attempt);
}

std::string OpenTransaction::ToString() const {
  return "AbortTransactionSpec(topicPartition=" + partition.ToString() +
         ", producerId=" + std::to_string(producer_id) +
         ", producerEpoch=" + std::to_string(producer_epoch) +
         ", coordinatorEpoch=" + std::to_string(coordinator_epoch) + ")";
}

void AbortTransaction(Cluster& cluster, const OpenTransaction& transaction) {
  const auto& [partition, producer_id, producer_epoch, coordinator_epoch] = transaction;
  WriteTxnMarkersRequest request;
  WriteTxnMarkersRequest::WritableTxnMarker& marker = request.markers.emplace_back();
  marker.producer_id = producer_id;
  marker.producer_epoch = producer_epoch;
  marker.coordinator_epoch = coordinator_epoch;
  marker.topics.push_back({partition.topic, {partition.partition}});
  cluster.Retry([&] {
    const std::map<std::int32_t, ByTopic> leader = FindLeaders(cluster, {partition});
    if (leader.empty()) Check(ToWire(ErrorCode::kUnknownTopicOrPartition));
    const auto response = cluster.Call<WriteTxnMarkersResponse>(request, leader.begin()->first);
    for (const auto& answered : response.markers) {
      for (const auto& topic : answered.topics) {
        for (const auto& done : topic.partitions) {
          if (done.error_code != 0) Check(done.error_code, ReasonOf(done.error_code, transaction));
        }
      }
    }
  });
}

void FenceProducer(Cluster& cluster, const std::string& id) {
  InitProducerIdRequest request;
  request.transactional_id = id;
  request.transaction_timeout_ms = cluster.timeout_ms();
  cluster.AtCoordinator({id, client::CoordinatorType::kTransaction}, [&](std::int32_t coordinator) {
    const auto response = cluster.Call<InitProducerIdResponse>(request, coordinator);
    CheckCall(response.error_code, "InitProducerId", id,
              ErrorCode::kTransactionalIdAuthorizationFailed,
              "due to transactional ID authorization failure");
  });
}

}  // namespace gneiss::tools
