// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/log_dir_speeds.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

constexpr auto kFastWrite = LogDirSpeeds::kFastWriteMax, kSlowerWrite = 2 * kFastWrite;

TEST(LogDirSpeedsTest, ASlowDirectoryIsNotAwaitedUntilItRecovers) {
  LogDirSpeeds speeds;
  speeds.NoteWrite(0, kFastWrite);
  EXPECT_FALSE(speeds.WouldDelayOthers(1));
  speeds.NoteWrite(1, kSlowerWrite);
  EXPECT_TRUE(speeds.WouldDelayOthers(1));
  EXPECT_FALSE(speeds.WouldDelayOthers(0));
  speeds.NoteWrite(1, kFastWrite);
  EXPECT_FALSE(speeds.WouldDelayOthers(1));
}

TEST(LogDirSpeedsTest, AllAreAwaitedIfNoneIsFast) {
  LogDirSpeeds speeds;
  for (const int log_dir : {0, 1}) {
    speeds.NoteWrite(log_dir, kSlowerWrite);
    EXPECT_FALSE(speeds.WouldDelayOthers(log_dir));
  }
}

}  // namespace
}  // namespace gneiss::server
