// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_wait_queue.h"

#include <string>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

TEST(ShareWaitQueueTest, WakesUpToTheFirstWaiterWithoutMinBytesOncePerChange) {
  std::string woken;
  const ShareWaiter a{.wake = [&woken] { woken += 'a'; }, .has_min_bytes = true};
  const ShareWaiter b{.wake = [&woken] { woken += 'b'; }};
  const ShareWaiter c{.wake = [&woken] { woken += 'c'; }};
  ShareWaitQueue queue;
  for (const ShareWaiter* waiter : {&a, &b, &c}) queue.Add(*waiter);
  queue.WakeFirst();
  queue.WakeFirst();
  EXPECT_EQ(woken, "ab");
  queue.Remove(b);
  queue.WakeFirst();
  EXPECT_EQ(woken, "abc");
  queue.NoteChange();
  queue.WakeFirst();
  EXPECT_EQ(woken, "abcac");
}

}  // namespace
}  // namespace gneiss::server
