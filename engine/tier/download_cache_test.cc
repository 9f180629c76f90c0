// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/download_cache.h"

#include <gtest/gtest.h>

#include <latch>

#include "engine/testing/comes_true.h"
#include "engine/testing/manual_clock.h"

namespace gneiss::engine::tier {
namespace {

class DownloadCacheTest : public ::testing::Test {
 protected:
  using Need = DownloadCache::Need;

  static DownloadCache::Key KeyOf(std::uint32_t number) { return {Uuid(), number}; }
  bool Start(std::uint32_t number, Need need) {
    return cache_.Start({{KeyOf(number), 40'000}}, need, [this] {
      released_.wait();
      return std::vector<DownloadCache::Value>(1);
    });
  }
  bool Load(std::uint32_t number, Need need) {
    return Start(number, need) &&
           testing::ComesTrue([&] { return cache_.Find(KeyOf(number), nullptr).has_value(); });
  }

  testing::ManualClock clock_;
  std::latch released_{1}, woken_{2};
  DownloadCache cache_{100'000, 2, clock_};
};

TEST_F(DownloadCacheTest, OneDownloadWakesAllWhoNeedIt) {
  EXPECT_TRUE(Start(1, Need::kNow));
  EXPECT_FALSE(Start(1, Need::kNow));
  for (int i = 0; i < 2; ++i) EXPECT_FALSE(cache_.Find(KeyOf(1), [this] { woken_.count_down(); }));
  clock_.Advance(3);
  EXPECT_EQ(cache_.waits().oldest_ns, 3'000'000U);
  released_.count_down();
  woken_.wait();
  EXPECT_EQ(cache_.waits().waiting, 0U);
  EXPECT_EQ(cache_.waits().ended_ns, 3'000'000U);
  EXPECT_TRUE(cache_.Find(KeyOf(1), nullptr));
}

TEST_F(DownloadCacheTest, UnreadBlocksAreNotEvictedForFiveSeconds) {
  released_.count_down();
  ASSERT_TRUE(Load(1, Need::kAhead) && Load(2, Need::kAhead));
  EXPECT_FALSE(Load(3, Need::kAhead));
  EXPECT_TRUE(Load(3, Need::kNow));
  EXPECT_FALSE(Load(4, Need::kNow));
  cache_.NoteConsumed(KeyOf(2));
  EXPECT_TRUE(Load(4, Need::kNow));
  EXPECT_TRUE(cache_.Has(KeyOf(1)));
  clock_.Advance(5000);
  EXPECT_TRUE(Load(5, Need::kAhead));
  EXPECT_LE(cache_.bytes(), 100'000U);
}

TEST_F(DownloadCacheTest, ReadersShareTheWindow) {
  const std::size_t alone = cache_.WindowOf(&clock_);
  EXPECT_EQ(cache_.WindowOf(&cache_), alone / 2);
  clock_.Advance(6000);
  EXPECT_EQ(cache_.WindowOf(&clock_), alone);
}

}  // namespace
}  // namespace gneiss::engine::tier
