// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/link_mailbox.h"

#include <gtest/gtest.h>

#include <thread>

namespace gneiss::server {
namespace {

TEST(LinkMailboxTest, AWaitForSeveralWritesEndsWithTheLast) {
  LinkMailbox mailbox;
  for (int round = 0; round < 200; ++round) {
    const std::jthread committer([&] {
      for (int i = 0; i < 3; ++i) {
        mailbox.TellWorked({}, {});
        std::this_thread::yield();
      }
    });
    ASSERT_EQ(mailbox.Take(std::nullopt, 3).worked.size(), 3U);
  }
}

TEST(LinkMailboxTest, FewerAreTakenAtTheDeadlineOrWithOtherMail) {
  LinkMailbox mailbox;
  mailbox.TellWorked({}, {});
  EXPECT_EQ(mailbox.Take(Clock::System().Now(), 3).worked.size(), 1U);
  mailbox.TellWorked({}, {});
  mailbox.Tell({});
  EXPECT_EQ(mailbox.Take(std::nullopt, 3).worked.size(), 1U);
  mailbox.TellStop();
  EXPECT_TRUE(mailbox.Take(std::nullopt, 3).stop);
}

}  // namespace
}  // namespace gneiss::server
