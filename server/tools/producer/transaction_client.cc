// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/transaction_client.h"

#include <algorithm>

#include "protocol/base/backoff.h"
#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/end_txn.h"
#include "protocol/messages/init_producer_id.h"

namespace gneiss::tools::producer {
namespace {

// The last versions in which the client adds partitions itself and keeps its epoch.
constexpr std::int16_t kAddPartitionsVersionMax = 3;
constexpr std::int16_t kEndTxnVersionMax = 4;

void CheckCoordinatorResponse(const auto& response) { Check(response.error_code); }

void CheckCoordinatorResponse(const protocol::AddPartitionsToTxnResponse& response) {
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    for (const auto& partition : topic.results_by_partition) Check(partition.partition_error_code);
  }
}

}  // namespace

template <class Response, class Request>
Response TransactionClient::Call(const Request& request, std::int16_t version_max) {
  // The backoff starts low: each transaction has to wait for the markers of the previous one.
  const client::RetryPolicy policy{cluster_.call_time(), {Milliseconds(1), Milliseconds(200)}};
  try {
    return cluster_.Retry(policy, [&] {
      const auto coordinator = cluster_.CoordinatorOf({id_, client::CoordinatorType::kTransaction});
      auto response = cluster_.Call<Response>(request, coordinator, version_max);
      CheckCoordinatorResponse(response);
      return response;
    });
  } catch (const Failure& failure) {
    if (!IsRetriable(failure.code()) && !failure.is_no_response()) throw;
    throw TimedOut("Timeout expired after " + std::to_string(policy.timeout.count()) +
                   "ms while awaiting " + std::string(Request::kName))
        .CausedBy(failure);
  }
}

TransactionClient::TransactionClient(const ClientConfig& config)
    : cluster_(config), id_(config.String("transactional.id")) {
  protocol::InitProducerIdRequest request;
  request.transactional_id = id_;
  request.transaction_timeout_ms = config.Int("transaction.timeout.ms");
  const auto response = Call<protocol::InitProducerIdResponse>(request, kInitProducerIdVersionMax);
  initial_ = {ProducerId(response.producer_id), response.producer_epoch, 0};
}

void TransactionClient::AddPartition(const std::string& topic, std::size_t partition) {
  if (partitions_.contains(partition)) return;
  protocol::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = id_;
  request.v3_and_below_producer_id = initial_.producer_id.value();
  request.v3_and_below_producer_epoch = initial_.epoch;
  auto& added = request.v3_and_below_topics.emplace_back();
  added.name = topic;
  added.partitions = {static_cast<std::int32_t>(partition)};
  Call<protocol::AddPartitionsToTxnResponse>(request, kAddPartitionsVersionMax);
  partitions_.insert(partition);
}

void TransactionClient::Commit() {
  if (partitions_.empty()) return;
  protocol::EndTxnRequest request;
  request.transactional_id = id_;
  request.producer_id = initial_.producer_id.value();
  request.producer_epoch = initial_.epoch;
  request.committed = true;
  Call<protocol::EndTxnResponse>(request, kEndTxnVersionMax);
  partitions_.clear();
}

}  // namespace gneiss::tools::producer
