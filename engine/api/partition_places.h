// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "engine/api/partition_move.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace gneiss::engine {

// PartitionPlaces is the side of an engine that decides in which of its data directories partitions
// lie. Directories are indexes into EngineOptions::data_dirs. Threads: any.
class PartitionPlaces {
 public:
  virtual ~PartitionPlaces() = default;

  // Each partition is to lie in a directory: it is moved there in the background (engine/move),
  // while it is written to and read. Another wish for it is forgotten; where it lies already
  // nothing else happens. Outlives restarts. Answers in order. Blocks. Errors: kStorage when the
  // directory is offline, kNotFound. REQUIRES: each partition is named once.
  struct PartitionToMove {
    TopicPartition tp;
    Uuid topic_id;
    std::size_t directory = 0;
  };
  virtual std::vector<Status> MovePartitions(std::span<const PartitionToMove> partitions) = 0;

  // These partitions were in a directory that is gone, together with the record of that. They are
  // offline from now on, as if the record were there. Durable. REQUIRES: no store has them.
  using Partition = std::pair<Uuid, PartitionId>;  // with the id of its topic
  virtual Status PlaceInLostDirectory(std::span<const Partition> partitions) = 0;

  // What is under way, by topic and partition.
  virtual std::vector<PartitionMove> Moves() const = 0;
  virtual MoveStats move_stats() const = 0;
  virtual void SetMovePace(const MovePace& pace) = 0;

  // New partitions go to other directories than these, an element for each, if there are any.
  virtual void SetCordoned(std::vector<bool> directories) = 0;

  // The partition is not there yet. When it comes to be, it is to lie in this directory. Forgotten
  // with the process; of many wishes the first 10'000 are kept.
  virtual void PreferDirectory(const TopicPartition& tp, std::size_t directory) = 0;
};

}  // namespace gneiss::engine
