// SPDX-License-Identifier: Apache-2.0
#include "server/share/lag/start_offsets.h"

#include <cstddef>
#include <utility>

#include "server/config/effective_config.h"
#include "server/config/group_config.h"
#include "server/metadata/metadata_source.h"
#include "server/share/lag/leader_offsets.h"

namespace gneiss::server {

void ResolveLatestStarts(const ShareLagSources& sources, const BrokerConfig& config,
                         std::vector<ShareStateRequest> requests, ShareStartsResolved done) {
  if (requests.empty()) return done({});
  const MetadataImagePtr image = sources.metadata.image();
  const SharePartitionConfig group =
      ResolveSharePartitionConfig(config, *image, requests.front().key.group_id);
  if (group.offset_reset != ShareOffsetReset::kLatest) return done(std::move(requests));
  std::vector<LeaderOffsetQuery> queries;
  std::vector<std::size_t> indexes;  // of the queries' requests
  for (std::size_t i = 0; i < requests.size(); ++i) {
    const SharePartitionKey& key = requests[i].key;
    const auto topic = image->FindTopic(key.topic_id);
    if (requests[i].state.start_offset >= 0 || topic == nullptr) continue;
    const ConfigMap& overrides = image->Configs(ConfigResourceType::kTopic, topic->name);
    if (ResolveTopicConfig(config, *image, overrides).link.IsCopy()) continue;
    queries.push_back(
        {key.topic_id, key.partition,
         group.read_committed ? LeaderOffsetQuery::kLastStable : LeaderOffsetQuery::kLatest});
    indexes.push_back(i);
  }
  ListLeaderOffsets(sources, queries,
                    [all = std::move(requests), asked = std::move(indexes),
                     then = std::move(done)](const std::vector<LeaderOffset>& ends) mutable {
                      for (std::size_t i = 0; i < ends.size(); ++i)
                        all[asked[i]].state.start_offset = ends[i].value_or(-1);
                      then(std::move(all));
                    });
}

}  // namespace gneiss::server
