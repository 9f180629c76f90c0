// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <span>
#include <string>

#include "engine/api/engine.h"
#include "engine/api/metadata_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// StrayPartitions says what on the disks of a cluster's member is not its own any more. What was
// deleted while it was away is gone at once.
//
// What the metadata merely lack, or have on other brokers alone, is stray: controllers that were
// set up anew lack it, too, and those that were brought back from a backup do not know that it came
// here. It stays for a day, and as long as most partitions on the disks are stray. Then it is set
// aside.
//
// ON DISK: the property "stray.topics" of the metadata log, "TOPIC_ID:MILLISECONDS,..." with the
// time at which a topic was first missed; "TOPIC_ID/PARTITION:MILLISECONDS" where the metadata have
// the topic.
// Threads: one at a time.
class StrayPartitions {
 public:
  struct Parts {
    engine::MetadataLog& log;
    MetadataImagePtr image;  // as new as this broker's registration
    BrokerId self;
    std::function<bool(const Uuid&)> is_removed;  // whether the removal of a topic is on record
    TimestampMs now;
  };

  // `unclaimed`: what is on the disks and not among the partitions that this broker has.
  StrayPartitions(Parts parts, std::span<const engine::Engine::StoredPartition> unclaimed);

  bool IsStray(const engine::Engine::StoredPartition& partition) const;
  bool IsGone(const engine::Engine::StoredPartition& partition) const;
  // Then it is likely that the metadata are wrong.
  bool are_most() const { return are_most_; }

 private:
  // What is missed when this one is stray, as the property has it.
  std::string MissedWith(const engine::Engine::StoredPartition& partition) const;
  std::size_t CountReplicas() const;  // that this broker has
  std::set<std::string> MissedForLong(const std::set<std::string>& missed) const;

  const Parts parts_;
  std::set<std::string> given_up_;
  bool are_most_ = false;
};

}  // namespace gneiss::server
