// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_session_cache.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

class ShareSessionCacheTest : public ::testing::Test {
 protected:
  using Indexes = std::vector<std::int32_t>;

  ErrorCode Update(const std::string& member, std::int32_t epoch, const Indexes& added = {},
                   const Indexes& forgotten = {}) {
    ShareSessionUpdate update{.epoch = epoch, .connection = connection_};
    for (const auto index : added) update.added.push_back({Uuid(), PartitionId(index)});
    for (const auto index : forgotten) update.forgotten.push_back({Uuid(), PartitionId(index)});
    const auto partitions = cache_.Update({"g", member}, std::move(update));
    if (!partitions) return partitions.error();
    fetched_.clear();
    for (const auto& partition : **partitions) fetched_.push_back(partition.partition.value());
    return ErrorCode::kNone;
  }

  ShareSessionCache cache_{{.sessions = 2, .partitions = 4}};
  std::shared_ptr<int> connection_ = std::make_shared<int>();
  Indexes fetched_;
};

TEST_F(ShareSessionCacheTest, AWrongEpochLeavesTheSessionOpen) {
  EXPECT_EQ(Update("a", 1), ErrorCode::kShareSessionNotFound);
  EXPECT_EQ(Update("a", 0), ErrorCode::kNone);
  EXPECT_EQ(Update("a", 2), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_EQ(Update("a", 1), ErrorCode::kNone);
  EXPECT_EQ(Update("a", 1), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_EQ(Update("a", -1), ErrorCode::kNone);
  cache_.Remove({"g", "a"});
  EXPECT_EQ(Update("a", -1), ErrorCode::kShareSessionNotFound);
}

TEST_F(ShareSessionCacheTest, PartitionsAreAddedForgottenAndReplaced) {
  Update("a", 0, {2, 1, 2});
  EXPECT_EQ(fetched_, (Indexes{1, 2}));
  Update("a", 1, {0, 2}, {2});
  EXPECT_EQ(fetched_, (Indexes{0, 1}));
  Update("a", 0, {5});
  EXPECT_EQ(fetched_, (Indexes{5}));
}

TEST_F(ShareSessionCacheTest, ClosedConnectionsFreeBothLimits) {
  Update("a", 0, {0, 1, 2});
  EXPECT_EQ(Update("b", 0, {0, 1}), ErrorCode::kShareSessionLimitReached);
  EXPECT_EQ(Update("b", 0, {0}), ErrorCode::kNone);
  EXPECT_EQ(Update("c", 0), ErrorCode::kShareSessionLimitReached);
  EXPECT_TRUE(cache_.RemoveDisconnected().empty());
  connection_ = std::make_shared<int>();
  EXPECT_EQ(Update("a", 1), ErrorCode::kShareSessionNotFound);
  EXPECT_EQ(cache_.RemoveDisconnected().size(), 2U);
  EXPECT_FALSE(cache_.HasGroup("g"));
  EXPECT_EQ(Update("c", 0, {0, 1, 2, 3}), ErrorCode::kNone);
}

}  // namespace
}  // namespace gneiss::server
