// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "server/base/error_mapping.h"
#include "server/metadata/metadata_image.h"
#include "server/replica/partitions/partition_table.h"
#include "server/security/authorizer/access.h"

namespace gneiss::server {

// A partition that is served here, or the code that says why not:
// UNKNOWN_TOPIC_OR_PARTITION (not in the metadata), UNKNOWN_TOPIC_ID (asked by id, likewise),
// NOT_LEADER_OR_FOLLOWER (another broker leads it, or it is about to be opened here),
// KAFKA_STORAGE_ERROR (its log is offline).
struct PartitionLookup {
  PartitionPtr partition;
  ErrorCode error = ErrorCode::kNone;
};

// PartitionFinder looks partitions up for one request, all in the same metadata image.
// Threads: one at a time.
class PartitionFinder {
 public:
  PartitionFinder(const PartitionTable& table, MetadataImagePtr image, BrokerId self)
      : table_(&table), image_(std::move(image)), self_(self) {}
  // The same for somebody who wants to do `operation` with them: topics with which he may not are
  // answered so, whether they exist or not. REQUIRES: `access` lives as long.
  PartitionFinder(const PartitionTable& table, MetadataImagePtr image, BrokerId self,
                  const Access& access, AclOperation operation)
      : PartitionFinder(table, std::move(image), self) {
    if (access.has_all()) return;
    access_ = &access;
    operation_ = operation;
  }

  PartitionLookup Find(std::string_view topic, PartitionId partition) const;
  PartitionLookup Find(const Uuid& topic_id, PartitionId partition) const;
  // Likewise, but also one that this broker follows.
  PartitionLookup FindReplica(std::string_view topic, PartitionId partition) const;
  // As Find, for a client that believes in the leader epoch `asked`. If that is wrong it hears so
  // first, also where the partition is only followed: then it knows whose metadata are older.
  PartitionLookup FindInEpoch(std::string_view topic, PartitionId partition,
                              LeaderEpoch asked) const;

  // PartitionTable::Find and FindReplica, without a check of permissions.
  PartitionPtr Led(std::string_view topic, PartitionId partition) const {
    return table_->FindNext(cursor_, topic, partition, /*must_lead=*/true);
  }
  PartitionPtr Replica(std::string_view topic, PartitionId partition) const {
    return table_->FindNext(cursor_, topic, partition, /*must_lead=*/false);
  }
  const MetadataImage& image() const { return *image_; }

  // Where the clients of a partition belong; {-1, -1} when it is unknown. For CurrentLeader.
  struct Leader {
    BrokerId id{-1};
    LeaderEpoch epoch = kNoLeaderEpoch;
  };
  Leader FindLeader(std::string_view topic, PartitionId partition) const;
  Leader FindLeader(const Uuid& topic_id, PartitionId partition) const;

 private:
  bool MayUse(std::string_view topic) const;
  PartitionLookup FindIn(const TopicImage* topic, PartitionId partition) const;

  const PartitionTable* table_;
  mutable PartitionTable::Cursor cursor_;
  MetadataImagePtr image_;
  BrokerId self_;
  const Access* access_ = nullptr;  // null: every topic may be used
  AclOperation operation_ = AclOperation::kAny;
  // The topic that was asked about last: the partitions of one follow each other.
  mutable std::optional<std::pair<std::string, bool>> judged_;
};

// Compares the epoch that a client believes in with the partition's: FENCED_LEADER_EPOCH when it
// is older, UNKNOWN_LEADER_EPOCH when it is newer. -1 asks for no check.
ErrorCode CheckLeaderEpoch(const Partition& partition, LeaderEpoch asked);

}  // namespace gneiss::server
