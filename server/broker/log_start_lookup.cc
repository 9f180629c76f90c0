// SPDX-License-Identifier: Apache-2.0
#include "server/broker/log_start_lookup.h"

#include <utility>
#include <vector>

#include "server/metadata/metadata_source.h"
#include "server/metadata/topic_link.h"
#include "server/share/lag/leader_offsets.h"

namespace gneiss::server {

ShardSettings::FindLogStarts LogStartLookup(const ShareLagSources& sources) {
  return [sources](const std::set<TopicPartition>& partitions, auto done) {
    const MetadataImagePtr image = sources.metadata.image();
    std::vector<TopicPartition> asked;
    std::vector<LeaderOffsetQuery> queries;
    for (const TopicPartition& tp : partitions) {
      const auto topic = image->FindTopic(tp.topic);
      // A cache also serves offsets below its local log.
      if (topic == nullptr || ReadTopicLink(*image, tp.topic).mode == UpstreamMode::kCache)
        continue;
      asked.push_back(tp);
      queries.push_back({topic->id, tp.partition, LeaderOffsetQuery::kEarliest});
    }
    ListLeaderOffsets(
        sources, queries,
        [asked = std::move(asked), done = std::move(done)](const std::vector<LeaderOffset>& found) {
          GroupOffsets::LogStarts starts;
          for (std::size_t i = 0; i < found.size(); ++i) {
            if (found[i] && *found[i] >= 0) starts.emplace(asked[i], *found[i]);
          }
          done(starts);
        });
  };
}

}  // namespace gneiss::server
