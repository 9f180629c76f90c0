// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/replica/partitions/partition_table.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/topics/copy_plan.h"

namespace gneiss::server {

// The upstream leader of a copied partition, by the cached metadata. -1 if there is none, or if
// upstream's topic is not the one that was copied; a refresh is then requested. Does not block.
inline BrokerId FindSourceLeader(UpstreamClient& client, const Partition& partition) {
  const client::TopicPtr topic = client.FindTopic(partition.tp.topic);
  const bool is_source =
      topic != nullptr && MatchSource(*partition.config->link.source, *topic) == SourceMatch::kSame;
  const BrokerId leader = is_source ? topic->LeaderOf(partition.tp.partition).id : BrokerId(-1);
  if (leader >= BrokerId(0)) return leader;
  client.RequestRefresh(partition.tp.topic);
  return BrokerId(-1);
}

}  // namespace gneiss::server
