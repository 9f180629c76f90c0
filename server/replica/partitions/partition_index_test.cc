// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/partition_index.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

TEST(PartitionIndexTest, ACursorSeesEveryChangeAndKeepsNoOtherTopic) {
  PartitionIndex index;
  for (int i = 0; i < 500; ++i) index.Put(std::to_string(i), {std::make_shared<Partition>()});
  PartitionIndex::Cursor cursor;
  const std::weak_ptr<const Partition> deleted = *index.Find(cursor, "7", PartitionId(0));
  for (int i = 0; i < 500; ++i)
    EXPECT_EQ(index.FindTopic(cursor, std::to_string(i))->name, std::to_string(i));
  index.Erase("7");
  EXPECT_TRUE(deleted.expired());
  EXPECT_EQ(index.Find(cursor, "7", PartitionId(0)), nullptr);
  EXPECT_EQ(index.Find(cursor, "8", PartitionId(-1)), nullptr);
  EXPECT_EQ(index.Find(cursor, "8", PartitionId(1)), nullptr);
  const auto added = std::make_shared<Partition>();
  index.Put("8", {nullptr, added});
  EXPECT_EQ(*index.Find(cursor, "8", PartitionId(1)), added);
  EXPECT_EQ(index.Topics().size(), 499U);
}

}  // namespace
}  // namespace gneiss::server
