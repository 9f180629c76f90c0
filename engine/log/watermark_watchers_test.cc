// SPDX-License-Identifier: Apache-2.0
#include "engine/log/watermark_watchers.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>

namespace gneiss::engine {
namespace {

TEST(WatermarkWatchersTest, OneWakesWhenTheWatermarkIsAboveAndOnlyOnce) {
  WatermarkWatchers watchers;
  int woken = 0;
  EXPECT_NE(watchers.Add(Offset(5), [&] { ++woken; }), 0u);
  watchers.Raise(Offset(5));
  EXPECT_EQ(woken, 0);
  watchers.Raise(Offset(6));
  watchers.Raise(Offset(7));
  EXPECT_EQ(woken, 1);
}

TEST(WatermarkWatchersTest, OneThatWouldWakeAtOnceIsNotAdded) {
  WatermarkWatchers watchers;
  watchers.Raise(Offset(6));
  EXPECT_EQ(watchers.Add(Offset(5), [] { FAIL() << "told by the return value"; }), 0u);
  EXPECT_NE(watchers.Add(Offset(6), [] {}), 0u);
}

TEST(WatermarkWatchersTest, WhatWasCutOffIsWaitedForAgain) {
  WatermarkWatchers watchers;
  watchers.Raise(Offset(6));
  watchers.Lower(Offset(3));
  int woken = 0;
  EXPECT_NE(watchers.Add(Offset(4), [&] { ++woken; }), 0u);
  watchers.Raise(Offset(4));
  EXPECT_EQ(woken, 0);
  watchers.Raise(Offset(5));
  EXPECT_EQ(woken, 1);
}

TEST(WatermarkWatchersTest, ExactlyThoseWakeThatAreDueAndWereNotRemoved) {
  WatermarkWatchers watchers;
  std::mt19937 random(1);
  std::map<std::uint64_t, Offset> waiting;
  std::multiset<std::uint64_t> woken;
  std::uint64_t last_id = 0;
  for (Offset watermark(1); watermark < Offset(300); watermark = watermark + 1) {
    for (auto adds = random() % 20; adds > 0; --adds) {
      const Offset beyond = watermark + static_cast<std::int64_t>(random() % 5);
      ++last_id;
      ASSERT_EQ(watchers.Add(beyond, [&woken, last_id] { woken.insert(last_id); }), last_id);
      waiting.emplace(last_id, beyond);
    }
    for (auto removals = random() % 20; removals > 0; --removals) {
      const std::uint64_t id = last_id - (random() % 20);  // perhaps gone already
      watchers.Remove(id);
      waiting.erase(id);
    }
    watchers.Raise(watermark);
    std::multiset<std::uint64_t> due;
    for (const auto& [id, beyond] : waiting) {
      if (beyond < watermark) due.insert(id);
    }
    ASSERT_EQ(std::exchange(woken, {}), due);
    for (const std::uint64_t id : due) waiting.erase(id);
  }
}

TEST(WatermarkWatchersTest, OneThatWasRemovedStaysAsleep) {
  WatermarkWatchers watchers;
  watchers.Remove(watchers.Add(Offset(0), [] { FAIL() << "was removed"; }));
  watchers.Raise(Offset(1));
  watchers.Close();
}

TEST(WatermarkWatchersTest, AllCanBeWokenAndWaitAgain) {
  WatermarkWatchers watchers;
  int woken = 0;
  watchers.Add(Offset(5), [&] { ++woken; });
  watchers.WakeAll();
  watchers.WakeAll();
  EXPECT_EQ(woken, 1);
  EXPECT_NE(watchers.Add(Offset(5), [&] { ++woken; }), 0u);
  watchers.Raise(Offset(6));
  EXPECT_EQ(woken, 2);
}

TEST(WatermarkWatchersTest, CloseWakesAllAndTakesNoMore) {
  WatermarkWatchers watchers;
  int woken = 0;
  watchers.Add(Offset(1), [&] { ++woken; });
  watchers.Add(Offset(2), [&] { ++woken; });
  watchers.Close();
  EXPECT_EQ(woken, 2);
  EXPECT_EQ(watchers.Add(Offset(9), [] { FAIL() << "it is closed"; }), 0u);
}

}  // namespace
}  // namespace gneiss::engine
