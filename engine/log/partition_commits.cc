// SPDX-License-Identifier: Apache-2.0
// How RocksPartitionLog hands the commits of its ReplicaLog to the store.
#include <utility>

#include <glog/logging.h>

#include "engine/log/rocks_partition_log.h"

namespace gneiss::engine {

void RocksPartitionLog::Sync(std::move_only_function<void(Status)> done) {
  Commit commit;
  commit.sync = commit.syncs_segments = true;
  Status queued = [&]() -> Status {
    const MutexLock lock(mutex_);
    GNEISS_RETURN_IF_ERROR(CheckOpen());
    GNEISS_ASSIGN_OR_RETURN(commit.admission, committer().Admit(0));
    commit.done = std::move(done);
    if (family_requested_) {
      waiting_.push_back(std::move(commit));  // behind the first batches
    } else {
      Enqueue(std::move(commit));
    }
    return {};
  }();
  if (!queued) done(std::move(queued));
}

void RocksPartitionLog::Submit(Commit&& commit) {
  commit.batch->family = family_;
  if (family_ == nullptr && moving_.next_store == nullptr) {
    waiting_.push_back(std::move(commit));
    return RequestFamily();
  }
  // While writes are held this one may land in another store, whose family has its binding.
  if (moving_.next_store == nullptr && !state_.bound()) AddBinding(commit);
  Enqueue(std::move(commit));
}

void RocksPartitionLog::Enqueue(Commit&& commit) {
  if (moving_.next_store != nullptr) return waiting_.push_back(std::move(commit));
  NoteFacts(commit);
  if (!commit.batch) commit.family = family_;
  place_.store->committer().Enqueue(std::move(commit));
}

void RocksPartitionLog::NoteFacts(const Commit& commit) {
  if (!moving_.noted_facts) return;
  for (const format::StateFact& fact : commit.facts) (*moving_.noted_facts)[fact.key] = fact.value;
}

void RocksPartitionLog::RequestFamily() {
  if (std::exchange(family_requested_, true)) return;
  place_.store->MakeFamily(options_.tp, options_.topic_id,
                           [self = Shared()](Result<std::shared_ptr<Family>> family) {
                             self->FamilyMade(std::move(family));
                           });
}

void RocksPartitionLog::AddBinding(Commit& commit) {
  commit.facts.push_back(Store::BindingFact(*family_, ref_));
  state_.set_bound();
}

void RocksPartitionLog::FamilyMade(Result<std::shared_ptr<Family>> family) {
  std::vector<Commit> failed;
  std::shared_ptr<Store> store;
  bool dropped = false;
  {
    MutexLock lock(mutex_);
    family_requested_ = false;
    store = place_.store;
    dropped = dropped_;
    if (family && !dropped) {
      family_ = std::move(*family);
      FitSegments();
      for (Commit& commit : waiting_) {
        if (commit.batch) commit.batch->family = family_;
        // Each of them, for the first may be refused (it was admitted before a disk was full) and
        // data without its binding would have no owner at the next start.
        AddBinding(commit);
        Enqueue(std::move(commit));
      }
      waiting_ = std::vector<Commit>();  // with its memory
      if (config_.segment_bytes < kSmallSegmentBytes) {
        AskForAttention(AttentionList::Look::kSpace);  // the write buffer is fitted to it
      }
      // Until the first look has made a forecast.
      if (config_.retention_bytes >= 0) size_.ExpireAfter(config_.retention_bytes);
      return;
    }
    failed = TakeBackWaiting();
  }
  FailAll(std::move(failed), store->committer(),
          family ? Status(Fail(Errc::kNotFound, "the partition was deleted"))
                 : Status(std::unexpected(family.error())));
  if (dropped) store->Erase(ref_);
}

// What waits was never written, so memory ran ahead.
std::vector<Commit> RocksPartitionLog::TakeBackWaiting() {
  if (Status status = Reload(); !status) {
    LOG(ERROR) << "partition is offline partition=" << options_.tp
               << " error=" << status.error().detail;
  }
  return std::exchange(waiting_, {});
}

void RocksPartitionLog::FailAll(std::vector<Commit> commits, Committer& admitted_by,
                                const Status& why) {
  for (const Commit& commit : commits) admitted_by.Withdraw(commit.admission);
  for (Commit& commit : commits) commit.Complete(why);
}

void RocksPartitionLog::OnWritten(const CommittedBatch& batch) {
  const AppendResult& result = batch.result;
  recent_times_.Add(result.base_offset, result.last_offset, batch.max_timestamp, batch.bytes);
  if (size_.Grow(batch.bytes)) AskForAttention(AttentionList::Look::kRetention);
}

void RocksPartitionLog::AddLossMarker(Offset first_lost, StateFacts& facts) const {
  if (family_ == nullptr) return;
  facts.push_back({format::LossMarkerKey(family_->name()), format::EncodeHole(first_lost)});
}

}  // namespace gneiss::engine
