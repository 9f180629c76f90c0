// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "server/coordinator/group/protocol/group_topics.h"
#include "server/coordinator/group/share/share_group_api.h"

namespace gneiss::server {

// Tracks for which partitions a group has, or may have, state in the share coordinator. The intent
// to create or delete state is written first, so that a crash leaves no state unaccounted for.
// Only initialized partitions are assigned.
struct ShareStatePartitions {
  ShareTopics initializing;
  ShareTopics initialized;
  std::map<Uuid, std::string> deleting;
  // Topics that were missing while the group subscribed to them, or that were deleted under it.
  // All records of the next topic of such a name are new to the group.
  std::set<std::string> awaited;

  bool operator==(const ShareStatePartitions&) const = default;

  bool IsInitialized(const Uuid& topic, std::int32_t partition) const;
  std::set<Uuid> TopicIds() const;

  // An initialized partition stays so: if altering its offset fails, it must not be reset.
  void MarkInitializing(const GroupTopic& topic, std::int32_t partition);
  void MarkInitialized(const Uuid& topic, std::int32_t partition);
  void MarkDeleting(const GroupTopic& topic);
  void Erase(const Uuid& topic);
  // The share coordinator removes the state of deleted topics itself. True if there were any.
  bool EraseDeletedTopics(const GroupTopics& topics);
};

}  // namespace gneiss::server
