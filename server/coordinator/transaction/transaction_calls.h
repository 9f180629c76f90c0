// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/write_txn_markers.h"
#include "server/cluster/member/batched_calls.h"
#include "server/coordinator/transaction/state/transaction_snapshot.h"
#include "server/coordinator/transaction/transaction_admission.h"
#include "server/replica/partitions/transaction_markers.h"

namespace gneiss::server {

// TransactionCalls is how the transaction coordinators of a cluster and the leaders of partitions
// speak to each other when they are different brokers. What one broker is asked at the same time
// goes into one call.
// Threads: any.
class TransactionCalls {
 public:
  // Both are stopped before this ends. They are two, for a producer's next transaction is admitted
  // when the markers of the one before are written: markers must not wait behind that. `busy_max`:
  // how long it is asked for again.
  TransactionCalls(PeerCalls& admissions, PeerCalls& markers, std::chrono::milliseconds busy_max)
      : admissions_(admissions), markers_(markers), busy_max_(busy_max) {}

  // As TransactionMarkers::WriteMarkers, for partitions that `leader` leads. `done` runs once, on
  // any thread.
  void WriteMarkers(BrokerId leader, const TransactionMarker& marker,
                    const std::vector<TopicPartition>& partitions,
                    std::move_only_function<void(std::vector<ErrorCode>)> done);

  // As TransactionCoordinator::AddOrVerifyPartitions, which `coordinator` is to answer.
  boost::asio::awaitable<std::vector<ErrorCode>> AddOrVerifyPartitions(
      BrokerId coordinator, std::string transactional_id, ProducerIdentity caller,
      std::vector<TopicPartition> partitions, Admission admission);

 private:
  struct AdmissionBatch {
    using Request = protocol::AddPartitionsToTxnRequest;
    using Response = protocol::AddPartitionsToTxnResponse;
    using Asked = Request::AddPartitionsToTxnTransaction;
    using Answered = Response::AddPartitionsToTxnResult;
    static std::vector<Asked>& Of(Request& request) { return request.transactions; }
    static std::vector<Answered>& Of(Response& response) { return response.results_by_transaction; }
    static std::string KeyOf(const Asked& asked) { return asked.transactional_id; }
    static std::string KeyOf(const Answered& answered) { return answered.transactional_id; }
  };
  struct MarkerBatch {
    using Request = protocol::WriteTxnMarkersRequest;
    using Response = protocol::WriteTxnMarkersResponse;
    using Asked = Request::WritableTxnMarker;
    using Answered = Response::WritableTxnMarkerResult;
    static std::vector<Asked>& Of(Request& request) { return request.markers; }
    static std::vector<Answered>& Of(Response& response) { return response.markers; }
    static std::int64_t KeyOf(const Asked& asked) { return asked.producer_id; }
    static std::int64_t KeyOf(const Answered& answered) { return answered.producer_id; }
  };

  // Once.
  boost::asio::awaitable<std::vector<ErrorCode>> AskToAdmit(
      BrokerId coordinator, AdmissionBatch::Asked asked,
      const std::vector<TopicPartition>& partitions);

  BatchedCalls<AdmissionBatch> admissions_;
  BatchedCalls<MarkerBatch> markers_;
  const std::chrono::milliseconds busy_max_;
};

}  // namespace gneiss::server
