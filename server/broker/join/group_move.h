// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/engine.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/base/internal_topic_names.h"
#include "server/cluster/member/peer_calls.h"
#include "server/coordinator/group/offsets/offset_store.h"
#include "server/coordinator/share/state/share_persister.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server {

class PartitionTable;

// GroupMove takes what a broker that ran alone has known of its groups to the coordinators of the
// cluster that its data have joined: their offsets, as commits of today. Its own topic of offsets
// is not taken over, for what is in there is about topics of other ids.
// Share groups take along the state of their share partitions.
//
// A group whose consumers come back before that would begin anew: clients are to wait for it.
// Threads: one at a time.
class GroupMove {
 public:
  // Reads the offsets. Null: there is nothing to do. `engine` outlives it. Blocks.
  static Result<std::unique_ptr<GroupMove>> Begin(engine::Engine& engine);

  struct Cluster {
    MetadataSource& metadata;
    PeerCalls& brokers;
    BrokerId self;
    SharePersister* share_persister = nullptr;   // required if there are share groups
    const PartitionTable* partitions = nullptr;  // likewise
  };
  // Commits them. A group that has members elsewhere already keeps what it has there. After an
  // error the next start does it all again; errors are sentences for an operator. Blocks.
  Status Finish(const Cluster& cluster);

 private:
  struct Group {
    std::string name;
    std::vector<std::pair<TopicPartition, CommittedOffset>> offsets;
  };
  // What is dropped at the end.
  struct Old {
    TopicPartition tp;
    Uuid topic_id;
  };

  explicit GroupMove(engine::Engine& engine) : engine_(engine) {}
  Status ReadAll();
  Status Read(const engine::PartitionLog& log);
  Status ReadShareGroups(const engine::PartitionLog& log, const MetadataImage& local);
  Status DropOld(const MetadataImage& cluster);

  engine::Engine& engine_;
  std::vector<Group> groups_;
  std::map<std::string, std::map<TopicPartition, ShareState>> share_groups_;
  std::vector<Old> old_;
};

}  // namespace gneiss::server
