// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/group_backlog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Errors = std::vector<ErrorCode>;

class GroupBacklogTest : public ::testing::Test {
 protected:
  void Note(const std::string& member) {
    backlog_.Note({.records = {{.type = "consumer", .name = member}}});
  }
  void Wait() {
    GroupBacklog::Done done = [this](ErrorCode error) { told_.push_back(error); };
    if (!backlog_.Wait(done)) done(ErrorCode::kNone);
  }
  void End(const GroupBacklog::WritePtr& write, ErrorCode error) {
    if (!backlog_.End(write, error)) return;
    for (GroupBacklog::Done& done : write->waiting) done(error);
  }
  static std::vector<std::string> Members(const GroupBacklog::WritePtr& write) {
    std::vector<std::string> members;
    for (const GroupRecordKey& key : write->facts.records) members.push_back(key.name);
    return members;
  }

  GroupBacklog backlog_;
  Errors told_;
};

TEST_F(GroupBacklogTest, WhatComesDuringAWriteGoesTogetherWithTheNext) {
  Note("m1");
  Wait();
  const auto first = backlog_.Begin();
  for (const char* member : {"m2", "m3"}) {
    Note(member);
    Wait();
    EXPECT_EQ(backlog_.Begin(), nullptr);
  }
  End(first, ErrorCode::kNone);
  EXPECT_THAT(told_, ElementsAre(ErrorCode::kNone));
  const auto second = backlog_.Begin();
  EXPECT_THAT(Members(second), ElementsAre("m2", "m3"));
  End(second, ErrorCode::kNone);
  EXPECT_EQ(told_.size(), 3U);
  EXPECT_TRUE(backlog_.IsIdle());
}

TEST_F(GroupBacklogTest, WhoeverHasNothingToWriteWaitsForWhatIsOnItsWay) {
  Note("m1");
  const auto write = backlog_.Begin();
  Wait();
  EXPECT_THAT(told_, IsEmpty());
  End(write, ErrorCode::kNone);
  EXPECT_EQ(told_.size(), 1U);
}

TEST_F(GroupBacklogTest, WhatFailedIsWrittenAgainWhenSomebodyWaits) {
  Note("m1");
  Wait();
  const auto failed = backlog_.Begin();
  End(failed, ErrorCode::kNotCoordinator);
  EXPECT_THAT(told_, ElementsAre(ErrorCode::kNotCoordinator));
  EXPECT_FALSE(backlog_.is_awaited()) << "a log that refuses is left alone";
  Wait();
  EXPECT_TRUE(backlog_.is_awaited());
  EXPECT_THAT(Members(backlog_.Begin()), ElementsAre("m1"));
}

// The write that it replaces may yet fail.
TEST_F(GroupBacklogTest, AWriteAtOnceTakesAlongEverythingAndEverybody) {
  Note("m1");
  Wait();
  const auto replaced = backlog_.Begin();
  Note("m2");
  Wait();
  const auto write = backlog_.BeginAtOnce();
  EXPECT_THAT(Members(write), ElementsAre("m1", "m2"));
  End(replaced, ErrorCode::kNotCoordinator);
  EXPECT_THAT(told_, IsEmpty());
  End(write, ErrorCode::kNone);
  EXPECT_THAT(told_, ElementsAre(ErrorCode::kNone, ErrorCode::kNone));
  EXPECT_TRUE(backlog_.IsIdle());
}

}  // namespace
}  // namespace gneiss::server
