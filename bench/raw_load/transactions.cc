// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/transactions.h"

#include <memory>

#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/end_txn.h"
#include "protocol/messages/init_producer_id.h"

namespace gneiss::bench {
namespace {

constexpr int kRequestsPerTransaction = 10;
constexpr int kAbortEvery = 5;

// Threads: one.
class TransactionWriter {
 public:
  TransactionWriter(const Leader& leader, const RequestShape& shape, const std::string& id)
      : leader_(leader),
        shape_(shape),
        id_(id),
        connection_(leader.endpoint),
        coordinator_(FindCoordinator(leader.endpoint, Coordinator::kTransaction, id)) {
    protocol::InitProducerIdRequest request;
    request.transactional_id = id_;
    request.transaction_timeout_ms = 60'000;
    Retry("InitProducerId", [&] {
      const auto response = coordinator_.Call<protocol::InitProducerIdResponse>(request);
      options_.producer_id = ProducerId(response.producer_id);
      options_.producer_epoch = response.producer_epoch;
      return response.error_code;
    });
  }

  Totals Write(Run& run) {
    const std::int64_t bytes = kRequestsPerTransaction * RequestBytes(shape_, BuildBatch(shape_));
    for (int number = 1; run.Admit(bytes); ++number) {
      AddPartitions();
      for (int i = 0; i < kRequestsPerTransaction; ++i) Produce();
      const protocol::EndTxnRequest end{.transactional_id = id_,
                                        .producer_id = options_.producer_id.value(),
                                        .producer_epoch = options_.producer_epoch,
                                        .committed = number % kAbortEvery != 0};
      RequireNoError(coordinator_.Call<protocol::EndTxnResponse>(end).error_code, "EndTxn");
      if (!end.committed) ++totals_.aborted_transactions;
    }
    return totals_;
  }

 private:
  void AddPartitions() {
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = id_;
    request.v3_and_below_producer_id = options_.producer_id.value();
    request.v3_and_below_producer_epoch = options_.producer_epoch;
    auto& topic = request.v3_and_below_topics.emplace_back();
    topic.name = leader_.topic;
    for (const Partition& partition : leader_.partitions) {
      topic.partitions.push_back(partition.index);
    }
    // CONCURRENT_TRANSACTIONS until the markers of the previous transaction are written.
    Retry("AddPartitionsToTxn", [&] {
      const auto response = coordinator_.Call<protocol::AddPartitionsToTxnResponse>(request);
      const auto& results = response.results_by_topic_v3_and_below.at(0).results_by_partition;
      return results.at(0).partition_error_code;  // all partitions are added, or none
    });
  }

  void Produce() {
    const SharedBytes batch = BuildBatch(shape_, options_);
    protocol::ProduceRequest request = BuildProduce(leader_, shape_, batch, 0);
    request.transactional_id = id_;
    connection_.Send(RequestFrame(request));
    ReceiveAck(connection_, shape_, batch, totals_);
    options_.base_sequence = records::AdvanceSequence(
        options_.base_sequence, static_cast<std::int32_t>(shape_.records_per_batch));
  }

  Leader leader_;
  RequestShape shape_;
  std::string id_;
  Connection connection_;
  Connection coordinator_;
  records::BatchOptions options_{.base_sequence = 0, .is_transactional = true};
  Totals totals_;
};

}  // namespace

Run::Task TransactionalProducer(const Leader& leader, RequestShape shape,
                                const std::string& transactional_id) {
  shape.batches = leader.partitions.size();
  return std::bind_front(&TransactionWriter::Write,
                         std::make_shared<TransactionWriter>(leader, shape, transactional_id));
}

}  // namespace gneiss::bench
