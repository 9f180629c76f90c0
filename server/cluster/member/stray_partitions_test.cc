// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/stray_partitions.h"

#include <cstdint>
#include <set>
#include <vector>

#include <gtest/gtest.h>

#include "server/metadata/metadata_recovery.h"
#include "server/testing/fake_metadata.h"
#include "server/testing/memory_metadata_log.h"

namespace gneiss::server {
namespace {

using Stored = engine::Engine::StoredPartition;

constexpr TimestampMs kHourMs = 3'600'000;

class StrayPartitionsTest : public ::testing::Test {
 protected:
  // The broker of each partition.
  Uuid MakeTopic(const std::string& name, const std::vector<std::int32_t>& brokers) {
    metadata_.AddTopic(name, brokers);
    return metadata_.image()->FindTopic(name)->id;
  }
  void Store(const Uuid& topic, std::int32_t partitions) {
    for (std::int32_t i = 0; i < partitions; ++i) stored_.push_back({topic, PartitionId(i)});
  }

  // A start: the partitions that go.
  std::vector<std::int32_t> StartAt(TimestampMs now, const Uuid& topic) {
    const StrayPartitions strays(
        {.log = log_,
         .image = metadata_.image(),
         .self = BrokerId(1),
         .is_removed = [&](const Uuid& id) { return removed_.contains(id); },
         .now = now},
        stored_);
    are_most_ = strays.are_most();
    std::vector<std::int32_t> gone;
    for (const Stored& one : stored_) {
      if (one.topic_id == topic && strays.IsGone(one)) gone.push_back(one.partition.value());
    }
    return gone;
  }

  using Gone = std::vector<std::int32_t>;

  testing::MemoryMetadataLog log_;
  testing::FakeMetadata metadata_;
  std::vector<Stored> stored_;
  std::set<Uuid> removed_;
  bool are_most_ = false;
};

// Metadata from a backup may be older than the copy here, which is the last one then.
TEST_F(StrayPartitionsTest, WhatIsOnOtherBrokersAloneGoesAfterADay) {
  const Uuid topic = MakeTopic("orders", {1, 2, 1, 2});
  Store(topic, 4);
  EXPECT_EQ(StartAt(0, topic), Gone{});
  EXPECT_EQ(StartAt(23 * kHourMs, topic), Gone{});
  EXPECT_EQ(StartAt(24 * kHourMs, topic), (Gone{1, 3}));
  EXPECT_FALSE(are_most_);
}

TEST_F(StrayPartitionsTest, EachPartitionThatWentElsewhereHasADayOfItsOwn) {
  const Uuid topic = MakeTopic("orders", {1, 2, 1, 2});
  Store(topic, 2);
  StartAt(0, topic);
  stored_.push_back({topic, PartitionId(3)});
  EXPECT_EQ(StartAt(24 * kHourMs, topic), Gone{1});
  EXPECT_EQ(StartAt(48 * kHourMs, topic), (Gone{1, 3}));
}

TEST_F(StrayPartitionsTest, NothingGoesWhileMostOfItIsOnOtherBrokersAlone) {
  const Uuid topic = MakeTopic("orders", {2, 2, 1});
  Store(topic, 3);
  StartAt(0, topic);
  EXPECT_EQ(StartAt(100 * kHourMs, topic), Gone{});
  EXPECT_TRUE(are_most_);
}

TEST_F(StrayPartitionsTest, NothingGoesDuringARecovery) {
  const Uuid topic = MakeTopic("orders", {1, 2, 1});
  Store(topic, 3);
  protocol::ConfigRecord recovery;
  recovery.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
  recovery.name = kRecoveryKey;
  recovery.value = "1";
  metadata_.Apply({recovery});
  StartAt(0, topic);
  EXPECT_EQ(StartAt(100 * kHourMs, topic), Gone{});
}

TEST_F(StrayPartitionsTest, WhatWasDeletedIsGoneAtOnce) {
  const Uuid deleted = Uuid::Random();
  Store(deleted, 2);
  removed_.insert(deleted);
  EXPECT_EQ(StartAt(0, deleted), (Gone{0, 1}));
}

TEST_F(StrayPartitionsTest, WhatTheMetadataLackGoesAfterADay) {
  const Uuid lacked = Uuid::Random();
  Store(MakeTopic("orders", {1, 1, 1}), 3);
  Store(lacked, 2);
  EXPECT_EQ(StartAt(5 * kHourMs, lacked), Gone{});
  EXPECT_EQ(StartAt(28 * kHourMs, lacked), Gone{});
  EXPECT_EQ(StartAt(29 * kHourMs, lacked), (Gone{0, 1}));
}

TEST_F(StrayPartitionsTest, TheDayBeginsAnewWhenTheTopicWasBackMeanwhile) {
  const Uuid lacked = Uuid::Random();
  Store(MakeTopic("orders", {1, 1, 1}), 3);
  Store(lacked, 1);
  StartAt(0, lacked);
  removed_.insert(lacked);  // known again, if only for that
  StartAt(kHourMs, Uuid());
  removed_.clear();
  EXPECT_EQ(StartAt(30 * kHourMs, lacked), Gone{});
  EXPECT_EQ(StartAt(54 * kHourMs, lacked), Gone{0});
}

// Controllers that were set up anew have no topics at all.
TEST_F(StrayPartitionsTest, NothingGoesWhileMostOfItIsStray) {
  const Uuid lacked = Uuid::Random();
  Store(MakeTopic("orders", {1}), 1);
  Store(lacked, 2);
  StartAt(0, lacked);
  EXPECT_EQ(StartAt(100 * kHourMs, lacked), Gone{});
  EXPECT_TRUE(are_most_);
  Store(MakeTopic("bills", {1}), 1);
  EXPECT_EQ(StartAt(100 * kHourMs, lacked), (Gone{0, 1}));
  EXPECT_FALSE(are_most_);
}

}  // namespace
}  // namespace gneiss::server
