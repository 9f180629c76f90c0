// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/pause_detector.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr PauseDetector::Time kStart = std::chrono::hours(1);

TEST(PauseDetectorTest, WithoutTicksNobodyWaits) {
  PauseDetector pause_detector;
  EXPECT_FALSE(pause_detector.IsRecent(kStart));
}

TEST(PauseDetectorTest, WhoeverComesFirstAfterItIsHeldBack) {
  PauseDetector pause_detector;
  pause_detector.Tick(kStart);
  EXPECT_FALSE(pause_detector.IsRecent(kStart + milliseconds(999)));
  const PauseDetector::Time woken = kStart + seconds(20);
  EXPECT_TRUE(pause_detector.IsRecent(woken)) << "no tick has come yet";
  pause_detector.Tick(woken);
  EXPECT_TRUE(pause_detector.IsRecent(woken));
}

TEST(PauseDetectorTest, OnlyNewsThatWereAskedForAfterItCount) {
  PauseDetector pause_detector;
  pause_detector.Tick(kStart);
  const PauseDetector::Time woken = kStart + seconds(20);
  pause_detector.Tick(woken);
  pause_detector.HeardNews(kStart);  // an answer that has waited in the socket
  EXPECT_TRUE(pause_detector.IsRecent(woken));
  pause_detector.HeardNews(woken);
  EXPECT_FALSE(pause_detector.IsRecent(woken));
}

TEST(PauseDetectorTest, WithoutControllersItIsOverAfterASecond) {
  PauseDetector pause_detector;
  pause_detector.Tick(kStart);
  const PauseDetector::Time woken = kStart + seconds(20);
  pause_detector.Tick(woken);
  pause_detector.Tick(woken + milliseconds(999));
  EXPECT_TRUE(pause_detector.IsRecent(woken + milliseconds(999)));
  EXPECT_FALSE(pause_detector.IsRecent(woken + seconds(1)));
}

}  // namespace
}  // namespace gneiss::server
