// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "engine/api/await_log.h"
#include "engine/api/replica_health.h"
#include "engine/format/damage_format.h"
#include "engine/state/read_fact.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/log_fixture.h"
#include "engine/testing/replicated_log.h"

namespace gneiss::engine {
namespace {

class ReplicaMarksTest : public testing::LogFixture {
 protected:
  using enum ReplicaMark;

  ReplicaMarksTest() {
    Append({"a"});
    for (const ReplicaMark mark : {kPatched, kFoundWrong, kProvenWrong, kNeedsReplacement})
      Set(mark, true);
  }

  void Set(ReplicaMark mark, bool is_set) {
    EXPECT_TRUE(AwaitLog([&](auto done) { log_->SetMark(mark, is_set, std::move(done)); }));
  }
  bool AreStored() const {
    const std::string key = format::ReplicaMarksKey({topic_id_, tp_.partition});
    return ReadFact(store().state(), key, format::DecodeReplicaMarks).value().has_value();
  }
};

TEST_F(ReplicaMarksTest, ACrashForgetsOnlyThePendingReplacement) {
  EXPECT_EQ(log_->health().marks, 0b1111);
  Abandon();
  Open();
  EXPECT_EQ(log_->health().marks, 0b0111);
}

TEST_F(ReplicaMarksTest, AVerificationClearsOnlyItsOwn) {
  Set(kFoundWrong, false);
  Reopen();
  EXPECT_EQ(log_->health().marks, std::to_underlying(kPatched));
}

TEST_F(ReplicaMarksTest, TheyEndWithAFullTruncation) {
  ASSERT_TRUE(log_->BecomeFollower(LeaderEpoch(5)));
  ASSERT_TRUE(testing::RestartAndWait(*log_, LeaderEpoch(5), Offset(7)));
  EXPECT_EQ(log_->health().marks, 0);
  Reopen();
  EXPECT_FALSE(AreStored());
}

TEST_F(ReplicaMarksTest, TheyAreDeletedWithTheReplica) {
  EXPECT_TRUE(AreStored());
  engine_->DropPartition(tp_, topic_id_);
  EXPECT_TRUE(testing::ComesTrue([this] { return !AreStored(); }));
}

}  // namespace
}  // namespace gneiss::engine
