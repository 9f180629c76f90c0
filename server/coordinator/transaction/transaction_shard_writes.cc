// SPDX-License-Identifier: Apache-2.0

// How a shard writes: transitions to its log, and ends of transactions to all their partitions.

#include <iterator>

#include <glog/logging.h>

#include "engine/api/sync_header.h"
#include "server/coordinator/runtime/coordinator_log.h"
#include "server/coordinator/transaction/state/transaction_records.h"
#include "server/coordinator/transaction/transaction_shard.h"

namespace gneiss::server {
namespace {

// When a partition could not be told: as long as a disk is full, or its leader is away.
constexpr std::chrono::milliseconds kMarkerRetryInterval{100};
// So long the other partitions wait for it, so that readers find the transaction in all or in none.
// A partition may be without a leader for days, and nobody could read the others' records.
constexpr std::chrono::milliseconds kTogetherMax{1000};

}  // namespace

// --- transitions ---

struct TransactionShard::Write {
  std::vector<std::string> transactional_ids;
  Written done;
  std::vector<CoordinatorRecord> records{};
  std::set<TopicPartition> partitions{};  // of the transactions that need an fsync
  bool commits = false;                   // their records must be durable before the decision is
  bool defers_sync = false;
};

void TransactionShard::Store(const std::vector<std::string>& transactional_ids, Written done,
                             Deliveries& out, bool may_defer_sync) {
  const std::int16_t version = parts_.cluster_version();
  Write write{transactional_ids, std::move(done)};
  Status encoded;
  for (const std::string& id : transactional_ids) {
    const TransactionSnapshot& pending = *entries_.find(id)->second.transaction.pending();
    if (parts_.needs_sync(pending.partitions)) {
      write.partitions.insert_range(pending.partitions);
      write.commits = write.commits || pending.phase == TransactionPhase::kPrepareCommit;
      write.defers_sync = may_defer_sync && parts_.shares_wal;
    }
    Result<CoordinatorRecord> record = TransactionRecord(id, pending, version);
    if (record.has_value()) {
      write.records.push_back(std::move(*record));
    } else {
      encoded = std::unexpected(std::move(record.error()));
    }
  }
  out.push_back([self = shared_from_this(), write = std::move(write),
                 encoded = std::move(encoded)] mutable {
    if (!encoded) return self->EndStore(std::move(write), encoded);
    if (!write.commits) return self->Append(std::move(write));
    const std::set<TopicPartition> committed = write.partitions;
    self->parts_.sync(committed, [self, write = std::move(write)](const Status& synced) mutable {
      synced ? self->Append(std::move(write)) : self->EndStore(std::move(write), synced);
    });
  });
}

void TransactionShard::Append(Write write) {
  const PartitionPtr partition = parts_.partition();
  if (partition == nullptr)
    return EndStore(std::move(write), Fail(Errc::kNotFound, "not the partition leader"));
  if (LacksReplicas(partition->replicas)) {
    return EndStore(std::move(write),
                    Fail(Errc::kResourceExhausted, "ISR is smaller than min.insync.replicas"));
  }
  write.defers_sync = write.defers_sync && parts_.shares_wal(*partition, write.partitions);
  const bool sync = !write.partitions.empty() && !write.defers_sync;
  const records::HeaderView header{engine::kSyncHeader, std::nullopt};
  Result<records::ValidatedBatch> batch = MakeCoordinatorBatch(
      write.records, *partition->config, parts_.clock.WallMs(), {}, {&header, sync ? 1U : 0U});
  if (!batch.has_value()) return EndStore(std::move(write), std::unexpected(batch.error()));
  engine::AppendTerms terms = CoordinatorTerms(partition->leader_epoch);
  terms.defers_sync = write.defers_sync;
  partition->log->Append(std::move(*batch), terms,
                         [self = shared_from_this(), partition, write = std::move(write)](
                             const Result<engine::AppendResult>& result) mutable {
                           self->EndAppend(std::move(write), *partition,
                                           result ? Status() : std::unexpected(result.error()));
                         });
}

// A partition may have begun to move to another store meanwhile. A later move fsyncs the WAL.
void TransactionShard::EndAppend(Write write, const Partition& partition, const Status& status) {
  if (!status || !write.defers_sync || parts_.shares_wal(partition, write.partitions))
    return EndStore(std::move(write), status);
  write.defers_sync = false;
  partition.log->Sync(
      [self = shared_from_this(), write = std::move(write)](const Status& synced) mutable {
        self->EndStore(std::move(write), synced);
      });
}

void TransactionShard::EndStore(Write write, const Status& status) {
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    ErrorCode error = CheckServing();
    const bool is_serving = error == ErrorCode::kNone;
    if (is_serving && !status.has_value()) {
      error = CoordinatorWriteError(status.error().code);
      LOG_EVERY_T(WARNING, 10) << "failed to write transaction state id="
                               << write.transactional_ids.front()
                               << " error=" << status.error().detail;
    }
    Entry* const deferred = error == ErrorCode::kNone && write.defers_sync
                                ? &entries_.at(write.transactional_ids.front())
                                : nullptr;
    if (deferred != nullptr &&
        deferred->transaction.pending()->phase != TransactionPhase::kOngoing) {
      deferred->unsynced_decision = std::move(write.done);
    } else {
      // The caller first: what comes next may take it another step on.
      deliveries.push_back(std::bind_front(std::move(write.done), error));
    }
    for (const std::string& id : write.transactional_ids) {
      if (!is_serving) break;
      const auto entry = entries_.find(id);
      Transaction& transaction = entry->second.transaction;
      if (error == ErrorCode::kNone) {
        transaction.Written();
      } else {
        transaction.NotWritten();
      }
      Settle(entry, deliveries);
    }
  }
  Deliver(std::move(deliveries));
}

void TransactionShard::AnswerWhenSynced(Written answer) const {
  const PartitionPtr partition = parts_.partition();
  if (partition == nullptr) return answer(ErrorCode::kNotCoordinator);
  partition->log->Sync([answer = std::move(answer)](const Status& synced) mutable {
    answer(synced ? ErrorCode::kNone : CoordinatorWriteError(synced.error().code));
  });
}

void TransactionShard::Settle(Entries::iterator entry, Deliveries& out) {
  const Transaction& transaction = entry->second.transaction;
  entry->second.charge.Set(BytesOf(entry->first, transaction.state()));
  if (transaction.is_prepared()) {
    // Decided once, because a retry no longer knows the partitions that have their markers.
    entry->second.syncs_markers =
        entry->second.unsynced_decision || parts_.needs_sync(transaction.state().partitions);
    return WriteMarkers(entry, out);
  }
  if (unsettled_.erase(entry->first) > 0) TellSettled(out);
  std::list<Call> waiting = std::exchange(entry->second.waiting, {});
  const bool is_dead = transaction.state().phase == TransactionPhase::kDead;
  if (is_dead) ++counters_.ids_expired;
  if (is_dead || transaction.is_new()) {
    if (entry->second.wake) deadlines_.erase({*entry->second.wake, entry->first});
    entries_.erase(entry);
  }
  for (Call& call : waiting) MakeLocked(std::move(call), out);
}

// --- ends ---

struct TransactionShard::Ending {
  std::string transactional_id;
  TransactionMarker marker;
  std::vector<TopicPartition> partitions;
  Result<CoordinatorRecord> completion{};
};

TransactionShard::Ending TransactionShard::EndingOf(Entries::const_iterator entry) {
  const TransactionSnapshot& decided = entry->second.transaction.state();
  return {.transactional_id = entry->first,
          .marker = {.producer_id = decided.producer.id,
                     .producer_epoch = decided.producer.epoch,
                     .committed = decided.phase == TransactionPhase::kPrepareCommit,
                     .transaction_version = decided.client_version,
                     .sync = entry->second.syncs_markers},
          .partitions = {decided.partitions.begin(), decided.partitions.end()}};
}

void TransactionShard::WriteMarkers(Entries::iterator entry, Deliveries& out) {
  Transaction& transaction = entry->second.transaction;
  transaction.BeginCompletion(parts_.clock.WallMs());
  Ending ending = EndingOf(entry);
  ending.completion =
      TransactionRecord(entry->first, *transaction.pending(), parts_.cluster_version());
  out.push_back([self = shared_from_this(), ending = std::move(ending)]() mutable {
    self->SendEnding(std::move(ending));
  });
}

void TransactionShard::SendEnding(Ending ending) {
  const PartitionPtr partition = parts_.partition();
  Result<records::ValidatedBatch> batch = Fail(Errc::kNotFound, "not the partition leader");
  if (partition != nullptr && ending.completion.has_value()) {
    batch = MakeCoordinatorBatch({std::move(*ending.completion)}, *partition->config,
                                 parts_.clock.WallMs());
  }
  if (!batch.has_value()) {
    return EndMarkers(ending.transactional_id, {}, {CoordinatorWriteError(batch.error().code)});
  }
  ending.marker.coordinator_epoch = partition->leader_epoch.value();
  parts_.write_markers(ending.marker, ending.partitions,
                       CoordinatorAppend{partition, std::move(*batch)},
                       [self = shared_from_this(), id = std::move(ending.transactional_id),
                        told = ending.partitions](const std::vector<ErrorCode>& codes) {
                         self->EndMarkers(id, told, codes);
                       });
}

void TransactionShard::EndMarkers(const std::string& transactional_id,
                                  const std::vector<TopicPartition>& told,
                                  const std::vector<ErrorCode>& codes) {
  const std::vector<TopicPartition> done = Done(told, codes);
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    if (mode_ != Mode::kServing) return;
    const auto entry = entries_.find(transactional_id);
    Transaction& transaction = entry->second.transaction;
    Written decided = std::exchange(entry->second.unsynced_decision, nullptr);
    if (codes.back() == ErrorCode::kNone) {
      if (decided) deliveries.push_back(std::bind_front(std::move(decided), ErrorCode::kNone));
      transaction.Written();
      const bool committed = transaction.state().phase == TransactionPhase::kCompleteCommit;
      ++(committed ? counters_.committed : counters_.aborted);
      entry->second.apart_from.reset();
      Settle(entry, deliveries);
    } else {
      // The producer does not wait for markers that cannot be written now.
      if (decided) {
        deliveries.push_back([self = shared_from_this(), decided = std::move(decided)] mutable {
          self->AnswerWhenSynced(std::move(decided));
        });
      }
      transaction.NotWritten();
      transaction.ForgetPartitions(done);
      counters_.marker_retries += told.size() - done.size();
      std::optional<TimePoint>& apart_from = entry->second.apart_from;
      if (!apart_from) apart_from = parts_.clock.Now() + kTogetherMax;
      if (!done.empty()) {
        WriteMarkers(entry, deliveries);
      } else {
        LOG_EVERY_T(WARNING, 10) << "failed to write transaction markers id=" << transactional_id
                                 << " error=" << ToString(codes.front());
        entry->second.markers_again = parts_.clock.Now() + kMarkerRetryInterval;
        SetWake(entry, *entry->second.markers_again);
      }
    }
  }
  Deliver(std::move(deliveries));
}

void TransactionShard::WriteApart(Entries::iterator entry, Deliveries& out) {
  out.push_back([self = shared_from_this(), ending = EndingOf(entry)]() mutable {
    self->SendApart(std::move(ending));
  });
}

void TransactionShard::SendApart(Ending ending) {
  const PartitionPtr partition = parts_.partition();
  if (partition == nullptr) return EndApart(ending.transactional_id, {}, {});
  ending.marker.coordinator_epoch = partition->leader_epoch.value();
  parts_.write_markers(ending.marker, ending.partitions, std::nullopt,
                       [self = shared_from_this(), id = std::move(ending.transactional_id),
                        told = ending.partitions](const std::vector<ErrorCode>& codes) {
                         self->EndApart(id, told, codes);
                       });
}

void TransactionShard::EndApart(const std::string& transactional_id,
                                const std::vector<TopicPartition>& told,
                                const std::vector<ErrorCode>& codes) {
  const std::vector<TopicPartition> done = Done(told, codes);
  Deliveries deliveries;
  {
    const MutexLock lock(mutex_);
    if (mode_ != Mode::kServing) return;
    const auto entry = entries_.find(transactional_id);
    entry->second.transaction.ForgetPartitions(done);
    WriteMarkers(entry, deliveries);
  }
  Deliver(std::move(deliveries));
}

// Those that have their marker, or will never need one: the partition is gone, or another
// coordinator has ended the transaction there.
std::vector<TopicPartition> TransactionShard::Done(const std::vector<TopicPartition>& told,
                                                   const std::vector<ErrorCode>& codes) const {
  std::vector<TopicPartition> done;
  for (std::size_t i = 0; i < told.size(); ++i) {
    const bool is_gone = codes[i] == ErrorCode::kUnknownTopicOrPartition && !parts_.exists(told[i]);
    if (codes[i] == ErrorCode::kNone || codes[i] == ErrorCode::kInvalidProducerEpoch ||
        codes[i] == ErrorCode::kTransactionCoordinatorFenced || is_gone) {
      done.push_back(told[i]);
    }
  }
  return done;
}

}  // namespace gneiss::server
