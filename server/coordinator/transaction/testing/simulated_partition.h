// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include <gtest/gtest.h>

#include "server/coordinator/transaction/state/transaction.h"
#include "server/replica/partitions/transaction_markers.h"

namespace gneiss::server {

// What a partition does with transactions, by Kafka's rules. Each write has a number of its own; to
// write it again changes nothing, as sequence numbers see to it.
class SimulatedPartition {
 public:
  bool HasOpen(ProducerId producer) const {
    const auto found = producers_.find(producer);
    return found != producers_.end() && !found->second.open.empty();
  }

  ErrorCode Write(const ProducerIdentity& who, int write) {
    Producer& producer = producers_[who.id];
    if (who.epoch < producer.epoch) return ErrorCode::kInvalidProducerEpoch;
    if (who.epoch > producer.epoch) {
      EXPECT_TRUE(producer.open.empty()) << "an epoch begins before the one before has ended";
    }
    producer.epoch = who.epoch;
    EXPECT_FALSE(committed_.contains(write)) << "write " << write << " comes after its end";
    producer.open.insert(write);
    return ErrorCode::kNone;
  }

  ErrorCode End(const TransactionMarker& marker) {
    Producer& producer = producers_[marker.producer_id];
    const bool is_repeated = marker.producer_epoch == producer.epoch && producer.open.empty();
    const bool is_newer = marker.producer_epoch > producer.epoch;
    const bool may_equal = marker.transaction_version < kTransactionV2 || is_repeated;
    if (!is_newer && !(may_equal && marker.producer_epoch == producer.epoch)) {
      return ErrorCode::kInvalidProducerEpoch;
    }
    producer.epoch = marker.producer_epoch;
    if (marker.committed) committed_.insert(producer.open.begin(), producer.open.end());
    producer.open.clear();
    return ErrorCode::kNone;
  }

  bool IsCommitted(int write) const { return committed_.contains(write); }
  bool HasAnyOpen() const {
    for (const auto& [id, producer] : producers_) {
      if (!producer.open.empty()) return true;
    }
    return false;
  }

 private:
  struct Producer {
    std::int16_t epoch = kNoEpoch;
    std::set<int> open;
  };
  std::map<ProducerId, Producer> producers_;
  std::set<int> committed_;
};

}  // namespace gneiss::server
