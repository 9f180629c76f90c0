// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/peer_directories.h"

#include <vector>

#include <gtest/gtest.h>

#include "server/testing/fake_metadata.h"
#include "server/testing/memory_metadata_log.h"

namespace gneiss::server {
namespace {

TEST(PeerDirectoriesTest, ALeadersNewDiskIsNewAcrossRestartsUntilBothAreInTheIsr) {
  testing::FakeMetadata metadata;
  testing::MemoryMetadataLog log;
  metadata.AddTopic("orders", {2});
  protocol::PartitionChangeRecord change;
  change.topic_id = metadata.image()->FindTopic("orders")->id;
  change.partition_id = 0;
  change.replicas = {1, 2};
  change.directories = {metadata.RegisterWithNewDisk(1), metadata.RegisterWithNewDisk(2)};
  const auto is_new_after_restart = [&](std::vector<std::int32_t> isr) {
    change.isr = std::move(isr);
    metadata.Apply({change});
    PeerDirectories directories(log, BrokerId(1));
    directories.Update(*metadata.image());
    return directories.IsInNewDirectory(metadata.image()->FindTopic("orders")->partitions[0],
                                        BrokerId(2));
  };
  EXPECT_FALSE(is_new_after_restart({2}));
  change.directories->back() = metadata.RegisterWithNewDisk(2);
  EXPECT_TRUE(is_new_after_restart({2}));
  EXPECT_TRUE(is_new_after_restart({2}));
  EXPECT_FALSE(is_new_after_restart({1, 2}));
  EXPECT_FALSE(is_new_after_restart({2}));
}

}  // namespace
}  // namespace gneiss::server
