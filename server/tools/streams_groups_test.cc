// SPDX-License-Identifier: Apache-2.0
#include "server/tools/streams_groups.h"

#include <gtest/gtest.h>

namespace gneiss::tools {
namespace {

TEST(StreamsGroupsTest, InputAndForeignTopicsAreNeverDeletedAsInternal) {
  DescribedStreamsGroup group;
  group.group_id = "app";
  group.topology = protocol::StreamsGroupDescribeResponse::Topology();
  auto& subtopology = group.topology->subtopologies.emplace().emplace_back();
  subtopology.source_topics = {"app-input-changelog"};
  subtopology.repartition_source_topics.emplace_back().name = "app-words-repartition";
  for (const char* name :
       {"app-input-changelog", "app-counts-changelog", "app2-x-changelog", "app-table"})
    subtopology.state_changelog_topics.emplace_back().name = name;
  EXPECT_EQ(TopicsOfStreamsGroup(group).internal,
            (std::set<std::string>{"app-counts-changelog", "app-words-repartition"}));
}

}  // namespace
}  // namespace gneiss::tools
