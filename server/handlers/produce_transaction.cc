// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/produce_transaction.h"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "protocol/records/record_batch.h"
#include "server/handlers/common/transaction_entry.h"

namespace gneiss::server {
namespace {

constexpr std::int16_t kFirstProduceWithAbortableErrors = 11;
constexpr std::int16_t kFirstProduceWithImplicitPartitions = 12;  // KIP-890

// Whether a batch needs a place in a transaction. One without a producer id is an ordinary one,
// whatever it says of itself.
bool IsInTransaction(const records::BatchHeader& header) {
  return header.is_transactional() && header.has_producer_id();
}

void RefuseEntry(ErrorCode error, std::int16_t version, ProduceAnswer& answer) {
  const std::string_view name = ToString(error);
  if (error == ErrorCode::kTransactionAbortable && version < kFirstProduceWithAbortableErrors) {
    error = ErrorCode::kInvalidTxnState;
    answer.error_message = "Partition was not added to the transaction";
  } else if (IsWithoutCoordinator(error) || (error == ErrorCode::kConcurrentTransactions &&
                                             version < kFirstProduceWithImplicitPartitions)) {
    // Old clients try again after this one, and ask nobody for metadata first.
    error = ErrorCode::kNotEnoughReplicas;
    answer.error_message =
        "Unable to verify the partition has been added to the transaction. Underlying error: " +
        std::string(name);
  }
  Refuse(error, answer);
}

}  // namespace

boost::asio::awaitable<void> EnterTransaction(RequestContext& ctx, std::string transactional_id,
                                              std::vector<ProduceBatch>& batches) {
  std::vector<TransactionEntry> entries;
  std::vector<ProduceBatch*> entering;
  bool one_producer = true;
  for (ProduceBatch& batch : batches) {
    const auto header = records::BatchHeader::Parse(batch.records.view());
    if (!header || !IsInTransaction(*header)) continue;
    entries.push_back({.partition = batch.partition, .batch = *header});
    entering.push_back(&batch);
    const records::BatchHeader &first = entries.front().batch, &last = entries.back().batch;
    one_producer = one_producer && first.producer_id == last.producer_id &&
                   first.producer_epoch == last.producer_epoch;
  }
  if (entries.empty()) co_return;
  if (!one_producer) {
    for (const ProduceBatch& batch : batches)
      Refuse(ErrorCode::kInvalidProducerIdMapping, *batch.answer);
    batches.clear();
    co_return;
  }
  const std::int16_t version = ctx.version();
  const Admission admission =
      version >= kFirstProduceWithImplicitPartitions ? Admission::kAdd : Admission::kVerify;
  co_await EnterTransaction(ctx, std::move(transactional_id), admission, entries);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    entering[i]->terms.ticket = entries[i].ticket;
    if (entries[i].error == ErrorCode::kNone) continue;
    RefuseEntry(entries[i].error, version, *entering[i]->answer);
    entering[i]->partition.reset();
  }
  std::erase_if(batches, [](const ProduceBatch& batch) { return batch.partition == nullptr; });
}

}  // namespace gneiss::server
