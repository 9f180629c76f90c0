// SPDX-License-Identifier: Apache-2.0
// Members fetch and acknowledge while locks expire, writes fail or arrive late, the leader crashes
// or reloads, the log is truncated and the offsets are reset. Invariants: a record has one holder;
// a confirmed accept or reject is never delivered again; and in the end each record was accepted or
// became a dead letter.
// GNEISS_SHARE_PARTITION_SEEDS sets the number of runs, GNEISS_SHARE_PARTITION_SEED the first seed.
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/coordinator/share/state/share_state_table.h"
#include "server/coordinator/share/state/state_merge.h"
#include "server/share/partition/share_partition.h"

namespace gneiss::server {
namespace {

class SharePartitionSimulation {
 public:
  explicit SharePartitionSimulation(std::uint32_t seed) : random_(seed) {
    partition_.SetConfig({.delivery_count_limit = static_cast<std::int16_t>(2 + Below(5)),
                          .max_record_locks = 20,
                          .backoff = std::chrono::seconds(Below(2)),
                          .sparse_window = Below(2) == 0});
    for (std::int64_t next = 0; next < 200; next = log_.back().last + 1 + Below(2)) {
      const ShareLogBatch batch{next, next + Below(8), Below(8) == 0};
      log_.push_back(batch);
    }
    Initialize();
  }

  void Run() {
    for (int step = 0; step < 100'000 && Stored().start_offset <= log_.back().last; ++step) {
      Step(std::to_string(Below(3)));
      CollectWork();
      if (step < 1000 && Below(10) == 0) Disturb();
      if (::testing::Test::HasFailure()) return;
    }
    EXPECT_EQ(Stored().start_offset, log_.back().last + 1);
    EXPECT_EQ(unprocessed_, std::set<std::int64_t>());
  }

 private:
  struct HeldLock {
    std::string member;
    SharePartition::TimePoint deadline;
  };

  int Below(unsigned bound) { return static_cast<int>(random_() % bound); }

  void Step(const std::string& member) {
    const int choice = Below(100);
    if (choice < 25) {
      Fetch(member);
    } else if (choice < 55) {
      Acknowledge(member);
    } else if (choice < 80) {
      FinishWrite(Below(6) != 0);
    } else if (choice < 88) {
      FinishDeadLetters();
    } else if (choice < 96) {
      now_ += std::chrono::seconds(Below(20));
      if (const auto due = partition_.NextDeadline(); due && *due <= now_) partition_.Tick(now_);
      std::erase_if(locks_, [&](const auto& lock) { return lock.second.deadline <= now_; });
    } else if (choice < 99) {
      partition_.ReleaseMember(member, now_);
      std::erase_if(locks_, [&](const auto& lock) { return lock.second.member == member; });
    } else {
      Crash();
    }
  }

  void Disturb() {
    const int choice = Below(100);
    if (choice < 40 && !late_.empty()) {
      Submit(ShareStateOperation::kWrite, late_[random_() % late_.size()]);
    } else if (choice < 94) {
      if (partition_.IsIdle()) Load();
    } else if (choice < 98) {
      TruncateLog(log_[random_() % log_.size()].first);
    } else {
      FinishWrite(false);
      if (Below(2) == 0) Submit(ShareStateOperation::kDelete, {});
      Initialize();
    }
  }

  ShareStateResult Submit(ShareStateOperation operation, const ShareState& state) {
    ShareStateResult result = table_.Stage({operation, SharePartitionKey(), state}, 0);
    table_.TakeRecords();
    table_.Commit(Offset(0));
    return result;
  }
  const ShareState& Stored() const { return table_.committed().begin()->second.state; }

  void ExpectDeliveryFrom(std::int64_t first) {
    for (const ShareLogBatch& batch : log_) {
      for (auto offset = std::max(first, batch.first); !batch.aborted && offset <= batch.last;
           ++offset) {
        deliverable_.insert(offset);
        unprocessed_.insert(offset);
      }
    }
  }

  // The state epoch is always the same, as for a group that is deleted and created again.
  void Initialize() {
    Submit(ShareStateOperation::kInitialize, {.start_offset = 0, .log_epoch = leader_epoch_});
    ExpectDeliveryFrom(0);
    Load();
  }

  // Other records take the offsets from `end` on.
  void TruncateLog(std::int64_t end) {
    Crash();
    ShareState write = Stored();
    write.log_epoch = leader_epoch_;
    write.truncate_at = end;
    TruncateShareState(write, end);
    Submit(ShareStateOperation::kWrite, late_.emplace_back(write));
    ExpectDeliveryFrom(end);
    Load();
  }

  void Fetch(const std::string& member) {
    const std::optional<std::int64_t> from = partition_.NextFetchOffset();
    if (!from) return;
    std::span<const ShareLogBatch> batches = log_;
    while (!batches.empty() && batches.front().last < *from) batches = batches.subspan(1);
    const AcquireRequest request{member, 1 + Below(12), Below(12), Below(2) == 0};
    const HeldLock lock{member, now_ + partition_.config().lock_duration};
    int count = 0;
    for (const AcquiredRange& range : partition_.Acquire(request, *from, batches, now_)) {
      EXPECT_LE(range.delivery_count, partition_.config().delivery_count_limit);
      for (std::int64_t offset = range.first; offset <= range.last; ++offset, ++count) {
        EXPECT_TRUE(deliverable_.contains(offset)) << offset;
        EXPECT_TRUE(locks_.emplace(offset, lock).second) << offset;
      }
    }
    EXPECT_TRUE(!request.record_limit || count <= request.max_records);
  }

  void Acknowledge(const std::string& member) {
    std::vector<ShareAcknowledgement> batches;
    for (const auto& [offset, lock] : locks_) {
      if (lock.member != member || Below(4) == 0) continue;
      batches.push_back({offset, offset, {static_cast<std::int8_t>(1 + Below(4))}});
    }
    ASSERT_EQ(partition_.Acknowledge(member, batches, true, now_).error,
              protocol::ErrorCode::kNone);
    for (const ShareAcknowledgement& batch : batches) {
      const auto type = static_cast<AcknowledgeType>(batch.types.front());
      if (type == AcknowledgeType::kRenew) {
        locks_.at(batch.first_offset).deadline = now_ + partition_.config().lock_duration;
        continue;
      }
      locks_.erase(batch.first_offset);
      if (type == AcknowledgeType::kAccept) unprocessed_.erase(batch.first_offset);
      if (type != AcknowledgeType::kRelease) in_next_write_.push_back(batch.first_offset);
    }
  }

  void CollectWork() {
    if (std::optional<ShareState> next = partition_.TakeWrite(now_)) {
      EXPECT_FALSE(write_);
      write_ = std::move(next);
      in_write_ = std::exchange(in_next_write_, {});
    }
    for (const ArchivingRange& range : partition_.TakeDeadLetters()) letters_.push_back(range);
  }

  // A write that is reported as failed may have been committed, or arrive later.
  void FinishWrite(bool success) {
    if (!write_) return;
    if (success || Below(2) == 0) {
      EXPECT_EQ(Submit(ShareStateOperation::kWrite, *write_).error, protocol::ErrorCode::kNone);
    } else {
      late_.push_back(*write_);
    }
    write_.reset();
    partition_.CompleteWrite(success, now_);
    if (!success) return;
    for (const std::int64_t offset : in_write_) deliverable_.erase(offset);
  }

  void FinishDeadLetters() {
    for (const ArchivingRange& range : std::exchange(letters_, {})) {
      unprocessed_.erase(unprocessed_.lower_bound(range.first),
                         unprocessed_.upper_bound(range.last));
      partition_.CompleteDeadLetters(range.first, range.last, now_);
    }
  }

  void Crash() {
    FinishWrite(false);
    ++leader_epoch_;
    Load();
  }

  void Load() {
    ShareState stored = Submit(ShareStateOperation::kRead, {.leader_epoch = leader_epoch_}).state;
    stored.log_epoch = leader_epoch_;
    partition_ = SharePartition(stored, partition_.config());
    locks_.clear();
    letters_.clear();
    in_next_write_.clear();
  }

  std::mt19937 random_;
  SharePartition::TimePoint now_;
  ShareStateTable table_;
  std::int32_t leader_epoch_ = 0;
  std::vector<ShareState> late_;
  SharePartition partition_{{.start_offset = 0}, SharePartitionConfig()};
  std::vector<ShareLogBatch> log_;
  std::set<std::int64_t> deliverable_;
  std::set<std::int64_t> unprocessed_;
  std::map<std::int64_t, HeldLock> locks_;
  std::optional<ShareState> write_;
  std::vector<std::int64_t> in_write_;  // accepted or rejected offsets
  std::vector<std::int64_t> in_next_write_;
  std::vector<ArchivingRange> letters_;
};

TEST(SharePartitionSimulationTest, NoRecordIsLostOrDeliveredAfterItsAcknowledgement) {
  ForEachSeed("GNEISS_SHARE_PARTITION", 300,
              [](std::uint32_t seed) { SharePartitionSimulation(seed).Run(); });
}

TEST(SparseWindowTest, MixedOutcomesBehindAHeldRecordTakeConstantSpace) {
  ShareState stored{.start_offset = 0};
  SharePartition partition(stored, {.sparse_window = true});
  for (std::int64_t offset = 0; offset < 24'000; offset += 2) {  // the odd ones were compacted
    const ShareLogBatch batch{offset, offset, false};
    ASSERT_EQ(partition.Acquire({"m", 1, 1}, partition.end_offset(), {&batch, 1}, {}).size(), 1U);
    if (offset == 0) continue;
    const auto type = offset % 4 == 0 ? AcknowledgeType::kAccept : AcknowledgeType::kReject;
    const ShareAcknowledgement ack{offset, offset, {std::to_underlying(type)}};
    partition.Acknowledge("m", {&ack, 1}, false, {});
    MergeShareState(stored, partition.TakeWrite({}).value_or(ShareState()));
    partition.CompleteWrite(true, {});
    for (const ArchivingRange& letter : partition.TakeDeadLetters()) {
      partition.CompleteDeadLetters(letter.first, letter.last, {});
      partition.Flush({});
      MergeShareState(stored, partition.TakeWrite({}).value_or(ShareState()));
      partition.CompleteWrite(true, {});
    }
    ASSERT_EQ(stored.batches.size(), 1U);
  }
  EXPECT_EQ(SharePartition(stored, {}).Counts(23'999).waiting, 1);
}

}  // namespace
}  // namespace gneiss::server
