// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/view_charge.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/testing/fake_partition_log.h"

namespace gneiss::server {
namespace {

using Storage = engine::BatchList::Storage;

class ViewChargeTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kMegabyte = std::size_t{1} << 20;

  std::shared_ptr<ResponseAccount> Connect() { return std::make_shared<ResponseAccount>(memory_); }
  // The megabyte of `block_` in batches of `size`, as far as the account gets it.
  engine::ReadView Read(ResponseAccount& account, Storage storage, std::size_t size) {
    engine::ReadView view;
    view.batches.BeginRun(block_, storage, storage == Storage::kHeap ? block_->size() : 0);
    for (; view.bytes < kMegabyte; view.bytes += size)
      view.batches.Add(AsBytes(*block_).subspan(view.bytes, size));
    const bool is_complete = ChargeView(&account, log_, /*needs_batch=*/true, view);
    EXPECT_TRUE(!is_complete || view.bytes == kMegabyte);
    return view;
  }

  const std::shared_ptr<ResponseMemory> memory_ = std::make_shared<ResponseMemory>(4 * kMegabyte);
  const std::shared_ptr<const std::string> block_ = std::make_shared<std::string>(kMegabyte, 'b');
  testing::FakePartitionLog log_{TopicPartition{"t", PartitionId(0)}};
};

TEST_F(ViewChargeTest, EveryReaderOfSmallBatchesGetsSomeWithinTheBudget) {
  for (const Storage storage : {Storage::kMapped, Storage::kMemtable, Storage::kHeap}) {
    std::vector<std::vector<Fragment>> responses;
    std::size_t held = 0;
    for (int i = 0; i < 100; ++i) {
      engine::ReadView view = Read(*Connect(), storage, 128);
      ASSERT_GT(view.bytes, 0U);
      EXPECT_EQ(view.batches.back().text(), std::string(128, 'b'));
      held += view.batches.MemoryBytes();
      responses.push_back(std::move(view.batches).ToFragments());
    }
    EXPECT_GT(memory_->used(), kMegabyte);
    EXPECT_LE(held, (memory_->limit() / 2) + (100 * ResponseMemory::kOwnBytes));
    responses.clear();
    EXPECT_EQ(memory_->used(), 0U);
  }
}

TEST_F(ViewChargeTest, AShortenedViewDoesNotKeepItsBlock) {
  const auto others = Connect()->Charge(8 * kMegabyte);
  const engine::ReadView view = Read(*Connect(), Storage::kHeap, 1024);
  EXPECT_GT(view.bytes, 0U);
  EXPECT_EQ(block_.use_count(), 1);
}

TEST_F(ViewChargeTest, NobodyWaitsForABatchThatNeedsNoMemoryOfItsOwn) {
  const auto others = Connect()->Charge(8 * kMegabyte);
  EXPECT_EQ(Read(*Connect(), Storage::kMapped, kMegabyte).bytes, kMegabyte);
  EXPECT_EQ(Read(*Connect(), Storage::kMemtable, kMegabyte).bytes, kMegabyte);
}

TEST_F(ViewChargeTest, LargeBatchesWaitInTheOrderOfTheirFirstAttempt) {
  const auto stalled = Connect()->Charge(4 * kMegabyte);
  auto slow = Connect()->Charge(kMegabyte);
  const auto first = Connect(), second = Connect();
  for (const auto& account : {first, second}) {
    EXPECT_EQ(Read(*account, Storage::kHeap, kMegabyte).bytes, 0U);
    EXPECT_TRUE(account->must_wait());
  }
  std::string granted;
  const ResponseMemory::Turn of_second(*second, [&] { granted += '2'; });
  const ResponseMemory::Turn of_first(*first, [&] { granted += '1'; });
  slow.reset();
  EXPECT_EQ(Read(*Connect(), Storage::kHeap, kMegabyte).bytes, 0U) << "nobody passes them";
  std::optional view = Read(*first, Storage::kHeap, kMegabyte);
  EXPECT_EQ(view->bytes, kMegabyte);
  EXPECT_EQ(granted, "1");
  view.reset();
  EXPECT_EQ(granted, "12");
}

}  // namespace
}  // namespace gneiss::server
