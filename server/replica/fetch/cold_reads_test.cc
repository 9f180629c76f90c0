// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/cold_reads.h"

#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "server/replica/fetch/fetch_pass.h"
#include "server/testing/fake_partition_log.h"

namespace gneiss::server {
namespace {

class LogInDirectory final : public testing::FakePartitionLog {
 public:
  explicit LogInDirectory(int index) : FakePartitionLog({"t", PartitionId(index)}), index_(index) {
    for (int i = 0; i < 3; ++i) Put();
    SetMemoryFrom(Offset(3));
  }
  int log_dir_index() const override { return index_; }
  engine::LogOffsets offsets() const override {
    engine::LogOffsets offsets = FakePartitionLog::offsets();
    offsets.reloads = reloads;
    return offsets;
  }

  std::uint64_t reloads = 0;

 private:
  const int index_;
};

// Partition 0 is on a disk that reads only in Recover, and partition 1 on a healthy one. The first
// fetch has left a read of partition 0 behind.
class ColdReadsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (FetchTarget& target : targets_) target.partition_max_bytes = 1 << 20;
    ASSERT_TRUE(Fetch()[0].awaits_disk);
  }

  std::vector<FetchedPartition> Fetch(FetchBound bound = FetchBound::kHighWatermark) {
    std::vector<FetchItem> items;
    for (const auto& log : {slow_, healthy_}) {
      auto partition = std::make_shared<Partition>();
      partition->log = log;
      items.push_back({&targets_.at(items.size()), partition});
    }
    FetchPass pass(items, {.bound = bound, .bytes_max = 1 << 20});
    pass.TakeFrom(reads_.get());
    const auto submit = [this](int dir, auto run) {
      dir == 0 ? held_.push_back(std::move(run)) : run(false);
    };
    while (pass.Run() == FetchPass::Progress::kNeedsThread) {
      reads_->Start(pass.Missing(), {.bytes_max = pass.bytes_left(), .submit = submit});
      reads_->StopAwaiting();
      pass.SkipMissing();
    }
    return pass.TakeAnswers();
  }
  void Recover(bool is_dropped = false) {
    for (; !held_.empty(); held_.pop_front()) held_.front()(is_dropped);
  }

  const std::shared_ptr<LogInDirectory> slow_ = std::make_shared<LogInDirectory>(0);
  const std::shared_ptr<LogInDirectory> healthy_ = std::make_shared<LogInDirectory>(1);
  std::array<FetchTarget, 2> targets_{};
  const std::shared_ptr<ColdReads> reads_ = std::make_shared<ColdReads>();
  std::deque<std::move_only_function<void(bool)>> held_;
};

TEST_F(ColdReadsTest, TheOtherDirectoryIsReadMeanwhileAndALaterFetchGetsTheRest) {
  const std::vector<FetchedPartition> meanwhile = Fetch();
  EXPECT_EQ(meanwhile[0].high_watermark, Offset(3));
  EXPECT_EQ(meanwhile[1].view.batches.size(), 3U);
  EXPECT_EQ(held_.size(), 1U) << "a connection takes one thread of a directory";
  bool is_woken = false;
  reads_->WatchNews([&] { is_woken = true; });
  EXPECT_FALSE(is_woken);
  Recover();
  EXPECT_TRUE(is_woken);
  EXPECT_EQ(Fetch()[0].view.batches.size(), 3U);
}

TEST_F(ColdReadsTest, AResultIsShortenedToTheLaterFetchsLimit) {
  Recover();
  targets_[0].partition_max_bytes = 1;
  const engine::ReadView view = Fetch()[0].view;
  ASSERT_EQ(view.batches.size(), 1U);
  EXPECT_EQ(view.bytes, view.batches.front().size());
}

TEST_F(ColdReadsTest, EachDirectoryGetsAboutTheReadsThatFillTheResponse) {
  const std::size_t bytes_each = Fetch()[1].view.bytes;
  std::vector<FetchItem> items;
  for (int i = 0; i < 200; ++i) {
    auto partition = std::make_shared<Partition>();
    partition->log = std::make_shared<LogInDirectory>(i / 100);
    items.push_back({targets_.data(), partition});
  }
  FetchPass pass(items, {.bytes_max = 8 * bytes_each});
  pass.TakeFrom(reads_.get());
  const std::vector<ColdRead> reads = pass.Missing();
  for (const int log_dir : {0, 1}) {
    const auto planned = std::ranges::count(reads, log_dir, &ColdRead::log_dir);
    EXPECT_GE(planned, 8);
    EXPECT_LT(planned, 32);
  }
}

TEST_F(ColdReadsTest, AResultIsNotServedAfterASeek) {
  Recover();
  targets_[0].fetch_offset = Offset(2);
  EXPECT_TRUE(Fetch()[0].awaits_disk);
  Recover();
  EXPECT_EQ(Fetch()[0].view.batches.size(), 1U);
}

TEST_F(ColdReadsTest, AResultIsNotServedAfterATruncation) {
  Recover();
  ++slow_->reloads;
  EXPECT_TRUE(Fetch()[0].awaits_disk);
}

TEST_F(ColdReadsTest, AResultIsNotServedBeyondTheLastStableOffset) {
  Recover();
  slow_->SetLastStable(Offset(1));
  EXPECT_TRUE(Fetch(FetchBound::kLastStableOffset)[0].awaits_disk);
}

TEST_F(ColdReadsTest, AResultIsNotServedOnceItsAbortedTransactionsMayBeForgotten) {
  Recover();
  slow_->SetCleanEnd(Offset(2));
  EXPECT_TRUE(Fetch(FetchBound::kLastStableOffset)[0].awaits_disk);
}

TEST_F(ColdReadsTest, AResultThatNobodyTakesExpires) {
  EXPECT_TRUE(reads_->ClaimExpiry());
  EXPECT_FALSE(reads_->ClaimExpiry());
  Recover();
  EXPECT_FALSE(reads_->Expire(Clock::System().Now() + ColdReads::kResultAgeMax));
  EXPECT_EQ(slow_.use_count(), 1);
}

TEST_F(ColdReadsTest, NothingIsReadForAClientThatHasLeft) {
  const auto before = slow_->reads();
  Recover(/*is_dropped=*/true);
  EXPECT_TRUE(reads_->was_dropped());
  EXPECT_EQ(slow_->reads(), before);
}

}  // namespace
}  // namespace gneiss::server
