// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/streams/streams_topology.h"

#include "server/coordinator/group/testing/streams_group_harness.h"

namespace gneiss::server {
namespace {

class StreamsTopologyTest : public ::testing::Test {
 protected:
  StreamsTopologyTest() { topics_.Set("in", 1, 3); }
  ConfiguredTopology Configured() { return ConfigureTopology(topology_, topics_); }
  StreamsStatus Problem() { return Configured().problem.value(); }

  FakeTopics topics_;
  StreamsTopology topology_ = ToStreamsTopology(CountingTopology());
  StreamsTopology::Subtopology& second_ = topology_.subtopologies[1];
};

TEST_F(StreamsTopologyTest, InternalTopicsFollowTheirSources) {
  EXPECT_EQ(Problem().status_detail, "Internal topics are missing: log, rep");
  EXPECT_EQ(Configured().missing_topics.at(0).partitions, 3);
  topics_.Set("rep", 2, 3);
  topics_.Set("log", 3, 3);
  EXPECT_EQ(Configured().tasks.at("1").count, 3);
  topics_.Erase("in");
  EXPECT_EQ(Problem().status_detail, "Source topics in are missing.");
}

TEST_F(StreamsTopologyTest, CopartitioningChangesOnlyDerivedCounts) {
  topics_.Set("table", 4, 2);
  second_.source_topics = {"table"};
  second_.copartition_groups.push_back({{0}, {}, {0}});
  EXPECT_EQ(Configured().partitions.at("rep"), 2);
  second_.repartition_source_topics[0].partitions = 5;
  EXPECT_EQ(Problem().status_code, 2);
}

TEST_F(StreamsTopologyTest, TooManyPartitionsCreateNothing) {
  second_.repartition_source_topics[0].partitions = 2'000'000'000;
  EXPECT_EQ(Problem().status_code, 2);
  EXPECT_TRUE(Configured().missing_topics.empty());
}

TEST_F(StreamsTopologyTest, InvalidTopologiesAreRecognized) {
  EXPECT_EQ(WhyInvalidTopology(topology_), std::nullopt);
  std::vector<StreamsTopology> bad(6, topology_);
  bad[0].subtopologies[1].subtopology_id = "0";
  bad[1].subtopologies[0].source_topics.clear();
  bad[2].subtopologies[1].state_changelog_topics[0].partitions = 1;
  bad[3].subtopologies[1].copartition_groups.push_back({{0}, {}, {}});
  std::swap(bad[4].subtopologies[0].repartition_sink_topics,
            bad[4].subtopologies[1].repartition_sink_topics);
  bad[5].subtopologies[0].source_topics.resize(kStreamsTasksMax, "in");
  for (const StreamsTopology& one : bad) EXPECT_NE(WhyInvalidTopology(one), std::nullopt);
}

TEST_F(StreamsTopologyTest, OrderOfSubtopologiesIsIgnored) {
  StreamsTopology other = topology_;
  std::swap(other.subtopologies[0], other.subtopologies[1]);
  EXPECT_TRUE(IsSameTopology(topology_, other));
  ++other.epoch;
  EXPECT_FALSE(IsSameTopology(topology_, other));
}

}  // namespace

}  // namespace gneiss::server
