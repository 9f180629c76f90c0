// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/standstill.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Standstill::Time kStart = std::chrono::hours(1);

TEST(StandstillTest, WithoutTicksNobodyWaits) {
  Standstill standstill;
  EXPECT_FALSE(standstill.IsRecent(kStart));
}

TEST(StandstillTest, WhoeverComesFirstAfterItIsHeldBack) {
  Standstill standstill;
  standstill.Tick(kStart);
  EXPECT_FALSE(standstill.IsRecent(kStart + milliseconds(999)));
  const Standstill::Time woken = kStart + seconds(20);
  EXPECT_TRUE(standstill.IsRecent(woken)) << "no tick has come yet";
  standstill.Tick(woken);
  EXPECT_TRUE(standstill.IsRecent(woken));
}

TEST(StandstillTest, OnlyNewsThatWereAskedForAfterItCount) {
  Standstill standstill;
  standstill.Tick(kStart);
  const Standstill::Time woken = kStart + seconds(20);
  standstill.Tick(woken);
  standstill.HeardNews(kStart);  // an answer that has waited in the socket
  EXPECT_TRUE(standstill.IsRecent(woken));
  standstill.HeardNews(woken);
  EXPECT_FALSE(standstill.IsRecent(woken));
}

TEST(StandstillTest, WithoutControllersItIsOverAfterASecond) {
  Standstill standstill;
  standstill.Tick(kStart);
  const Standstill::Time woken = kStart + seconds(20);
  standstill.Tick(woken);
  standstill.Tick(woken + milliseconds(999));
  EXPECT_TRUE(standstill.IsRecent(woken + milliseconds(999)));
  EXPECT_FALSE(standstill.IsRecent(woken + seconds(1)));
}

}  // namespace
}  // namespace gneiss::server
