// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/cluster/raft/raft_types.h"
#include "server/cluster/raft/snapshot_builder.h"

namespace gneiss::server {

// RaftListener is the replicated state machine. Its functions may call RaftVoter::Append and the
// voter's const functions. An error that one returns stops the voter for good.
// Threads: the voter's.
class RaftListener {
 public:
  virtual ~RaftListener() = default;

  // Replaces the whole state. After a storage fault the snapshot may be older than the state, or
  // empty. Never called while this node is the leader.
  virtual Status OnSnapshot(const RaftSnapshot& snapshot) = 0;
  // In order and without gaps, control batches and this node's own batches included.
  virtual Status OnCommit(const RaftBatch& batch) = 0;
  // When is_self ends, uncommitted appends may or may not commit later; this call precedes the
  // OnCommit of any batch of a later epoch.
  virtual void OnLeaderChange(const RaftLeader& leader) = 0;
  // Adds the records of the committed state. May be called after any batch.
  virtual Status WriteSnapshot(SnapshotBuilder& snapshot) = 0;

  // Every kRaftTick. Ticks missed during a pause are not made up for.
  virtual void OnTick() {}
  // RaftNodeStatus::is_refusing has become true for this controller.
  virtual void OnConnectionRefused(BrokerId /*node*/) {}
};

}  // namespace gneiss::server
