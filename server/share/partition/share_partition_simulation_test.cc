// SPDX-License-Identifier: Apache-2.0
// Members fetch and acknowledge while locks expire, writes fail and the leader crashes. Invariants:
// a record has one holder; a confirmed accept or reject is never delivered again; and in the end
// each record was accepted or became a dead letter.
// GNEISS_SHARE_PARTITION_SEEDS sets the number of runs, GNEISS_SHARE_PARTITION_SEED the first seed.
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "server/coordinator/share/state/state_merge.h"
#include "server/share/partition/share_partition.h"
#include "server/testing/simulation_seeds.h"

namespace gneiss::server {
namespace {

class SharePartitionSimulation {
 public:
  explicit SharePartitionSimulation(std::uint32_t seed) : random_(seed) {
    partition_.SetConfig({.delivery_count_limit = static_cast<std::int16_t>(2 + Below(5)),
                          .max_record_locks = 20,
                          .dead_letters = true,
                          .backoff = std::chrono::seconds(Below(2)),
                          .sparse_window = Below(2) == 0});
    for (std::int64_t next = 0; next < 200; next = log_.back().last + 1 + Below(2)) {
      const ShareLogBatch batch{next, next + Below(8), Below(8) == 0};
      log_.push_back(batch);
      if (batch.aborted) continue;
      for (std::int64_t offset = batch.first; offset <= batch.last; ++offset)
        deliverable_.insert(offset);
    }
    unprocessed_ = deliverable_;
  }

  void Run() {
    for (int step = 0; step < 100'000 && stored_.start_offset <= log_.back().last; ++step) {
      Step(std::to_string(Below(3)));
      CollectWork();
      if (::testing::Test::HasFailure()) return;
    }
    EXPECT_EQ(stored_.start_offset, log_.back().last + 1);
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

  // A write that is reported as failed may have been committed.
  void FinishWrite(bool success) {
    if (!write_) return;
    if (success || Below(2) == 0) MergeShareState(stored_, *write_);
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
    partition_ = SharePartition(stored_, partition_.config());
    locks_.clear();
    letters_.clear();
    in_next_write_.clear();
  }

  std::mt19937 random_;
  SharePartition::TimePoint now_;
  ShareState stored_{.start_offset = 0};
  SharePartition partition_{stored_, SharePartitionConfig()};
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
  testing::ForEachSeed("GNEISS_SHARE_PARTITION", 300,
                       [](std::uint32_t seed) { SharePartitionSimulation(seed).Run(); });
}

}  // namespace
}  // namespace gneiss::server
