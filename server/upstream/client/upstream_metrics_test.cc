// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/captured_log.h"

namespace gneiss::server {
namespace {

TEST(UpstreamMetricsTest, PartitionsAddUpAndAStopIsLoggedOncePerTopic) {
  const testing::CapturedLog log;
  const TimePoint now = Clock::System().Now();
  UpstreamMetrics metrics;
  for (const int index : {1, 2}) {
    const TopicPartition tp{"t", PartitionId(index)};
    metrics.SetLag(tp, index, now - std::chrono::seconds(index));
    metrics.SetStopped(tp, "denied", "grant Read");
  }
  const UpstreamMetrics::Topic topic = metrics.Topics(now).at("t");
  EXPECT_EQ(topic.lag_records, 3);
  EXPECT_EQ(topic.lag_time, std::chrono::seconds(2));
  EXPECT_EQ(topic.stopped_partitions.at("denied"), 2);
  EXPECT_EQ(log.Count("grant Read"), 1);
  EXPECT_TRUE(topic.is_lag_known);
  metrics.SetStopped({"t", PartitionId(3)}, "denied", "grant Read");
  EXPECT_FALSE(metrics.Topics(now).at("t").is_lag_known);
  for (const int index : {1, 2, 3}) metrics.Remove({"t", PartitionId(index)});
  EXPECT_TRUE(metrics.Topics(now).empty());
}

}  // namespace

}  // namespace gneiss::server
