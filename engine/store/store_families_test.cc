// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

using StoreFamiliesTest = testing::LogFixture;

// Every new partition reads the state family, and would step over all of them.
TEST_F(StoreFamiliesTest, DeletedPartitionsDoNotPileUpInTheMemtable) {
  Append({"kept"});
  for (int i = 0; i < 200; ++i) {
    const TopicPartition tp{"deleted", PartitionId(i)};
    const Uuid id = Uuid::Random();
    const auto log = engine_->OpenPartition(tp, id, config_).value();
    ASSERT_TRUE(testing::AppendAndWait(*log, testing::BatchOf({"a"})));
    engine_->DropPartition(tp, id);
  }
  std::uint64_t deletions = 0;
  ASSERT_TRUE(store().db().GetIntProperty(
      store().state().handle(), rocksdb::DB::Properties::kNumDeletesActiveMemTable, &deletions));
  EXPECT_LT(deletions, 450U);
  Abandon();
  Open();
  EXPECT_EQ(ReadAll(), testing::Values{"kept"});
  EXPECT_LE(store().Partitions().size(), 2U);  // the last drop may have been cut short
}

}  // namespace
}  // namespace gneiss::engine
