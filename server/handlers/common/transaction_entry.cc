// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/transaction_entry.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "server/config/effective_config.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

bool IsVerified(RequestContext& ctx) {
  const Broker& broker = ctx.broker();
  return ConfigBoolean(BrokerSettingInForce(broker.config(), *broker.metadata().image(),
                                            "transaction.partition.verification.enable"));
}

}  // namespace

boost::asio::awaitable<void> EnterTransaction(RequestContext& ctx, std::string transactional_id,
                                              Admission admission,
                                              std::span<TransactionEntry> entries) {
  const engine::FirstSequence first =
      admission == Admission::kAdd ? engine::FirstSequence::kZero : engine::FirstSequence::kAny;
  std::vector<std::size_t> asked;
  std::vector<TopicPartition> partitions;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    TransactionEntry& entry = entries[i];
    entry.ticket = entry.partition->log->BeginTransaction(entry.batch, first);
    if (*entry.ticket == engine::kNoTicket) continue;
    asked.push_back(i);
    partitions.push_back(entry.partition->tp);
  }
  if (asked.empty()) co_return;
  if (admission == Admission::kVerify && !IsVerified(ctx) &&
      !ctx.broker().transactions().MayLackPartitions(transactional_id)) {
    for (const std::size_t i : asked) entries[i].ticket.reset();
    co_return;
  }
  const ProducerIdentity producer{entries.front().batch.producer_id,
                                  entries.front().batch.producer_epoch};
  const std::vector<ErrorCode> codes = co_await ctx.broker().transactions().AddOrVerifyPartitions(
      std::move(transactional_id), producer, std::move(partitions), admission);
  for (std::size_t i = 0; i < asked.size(); ++i) {
    TransactionEntry& entry = entries[asked[i]];
    entry.error = codes[i];
    // The coordinator may have waited for the end of the transaction before, whose marker has
    // voided the ticket. The new one needs no second question: if this transaction has ended
    // meanwhile, the partition knows a higher epoch, or will get the marker after the batch.
    if (admission == Admission::kAdd && entry.error == ErrorCode::kNone) {
      entry.ticket = entry.partition->log->BeginTransaction(entry.batch, first);
    }
  }
}

bool IsWithoutCoordinator(ErrorCode error) {
  return error == ErrorCode::kCoordinatorNotAvailable ||
         error == ErrorCode::kCoordinatorLoadInProgress || error == ErrorCode::kNotCoordinator;
}

}  // namespace gneiss::server
