// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "server/coordinator/transaction/state/transaction.h"

namespace gneiss::server::testing {

inline constexpr std::chrono::milliseconds kTestTimeout{1000};

// A transaction whose writes succeed at once, and that gets the producer ids that it asks for: 100,
// 101 and so on. What is to be told to partitions waits for Complete().
class DrivenTransaction {
 public:
  explicit DrivenTransaction(TransactionSnapshot stored = {}) : transaction(std::move(stored)) {}

  ProducerAnswer Init(std::optional<ProducerIdentity> caller = std::nullopt) {
    return Drive(
        [&](const TransactionContext& now) { return transaction.Init(kTestTimeout, caller, now); });
  }
  ErrorCode Add(const ProducerIdentity& caller, const std::vector<TopicPartition>& partitions,
                std::int16_t version = kTransactionV2) {
    return Drive([&](const TransactionContext& now) {
             return transaction.AddPartitions(caller, partitions, version, now);
           })
        .error;
  }
  ProducerAnswer End(const ProducerIdentity& caller, TransactionResult result,
                     std::int16_t version = kTransactionV2) {
    return Drive([&](const TransactionContext& now) {
      return transaction.End(caller, result, version, now);
    });
  }
  void Complete() {
    transaction.BeginCompletion(context.now);
    transaction.Written();
  }

  Transaction transaction;
  TransactionContext context{.now = 1000};
  ProducerId next_id{100};

 private:
  ProducerAnswer Drive(
      const std::function<TransactionStep(const TransactionContext& context)>& call) {
    TransactionStep step = call(context);
    if (step.next == TransactionStep::Next::kProducerId) {
      TransactionContext with_id = context;
      with_id.fresh_id = next_id;
      ++next_id;
      step = call(with_id);
    }
    if (step.next == TransactionStep::Next::kWrite) transaction.Written();
    return step.answer;
  }
};

}  // namespace gneiss::server::testing
