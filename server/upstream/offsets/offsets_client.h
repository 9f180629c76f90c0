// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace gneiss::server {

// A partition of a local topic.
struct CursorKey {
  TopicPartition tp;
  Uuid topic_id;
};

// How far a partition is forwarded: its committed offset in the group gneiss.upstream.
struct StoredCursor {
  Offset offset = kNoOffset;  // kNoOffset: there is no cursor yet
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::int64_t serial = 0;  // 0: there is no cursor yet
  std::string state{};      // the sender's: printable text of at most 900 bytes
  // When read: an operator has moved the offset since the sender committed this one. Such a commit
  // keeps `state` and takes the next serial.
  std::optional<Offset> reset_from = std::nullopt;
};

struct CursorCommit {
  CursorKey key;
  StoredCursor cursor;  // with the serial after the stored one
};

// The committed offset of a group in the upstream cluster.
struct CopiedPosition {
  CursorKey key;
  Offset offset;
  std::string metadata;
};

// OffsetsClient reads and commits offsets for the broker itself, at whichever broker coordinates
// the group. It creates __consumer_offsets if need be. It does not retry: every error but
// kShuttingDown may be temporary.
// Threads: any but event loops; the calls block.
class OffsetsClient {
 public:
  virtual ~OffsetsClient() = default;

  // One cursor for each key, in order.
  virtual Result<std::vector<StoredCursor>> ReadCursors(const std::vector<CursorKey>& keys) = 0;
  // One status for each commit, in order. Success means durable: on the in-sync replicas, or
  // fsynced if there is only one. kFencedProducer: the serial is not the next one. After any other
  // error the cursor may be stored or not, even later; read it again.
  virtual std::vector<Status> CommitCursors(const std::vector<CursorCommit>& commits) = 0;

  // Stores positions as copied (CommittedOffset::is_copied), without a leader epoch and as durably
  // as cursors. Skips those that are unchanged, and partitions that the group has committed here.
  // `member_id`: kCopiedOffsetsMemberId or kRestoredOffsetsMemberId.
  virtual Status CommitCopiedPositions(const std::string& group,
                                       const std::vector<CopiedPosition>& positions,
                                       const char* member_id) = 0;

  // Moves each group that is beyond one of these offsets back to it, except for share groups with
  // members.
  virtual Status RewindGroups(const std::vector<CopiedPosition>& ends) = 0;

  // A share group's start offset for each key, in order; kNoOffset where it has none.
  virtual Result<std::vector<Offset>> ReadShareStarts(const std::string& group,
                                                      const std::vector<CursorKey>& keys) = 0;
  // kAlreadyExists: the group has members, or cannot be a share group here.
  virtual Status SetShareStarts(const std::string& group,
                                const std::vector<CopiedPosition>& starts) = 0;
};

}  // namespace gneiss::server
