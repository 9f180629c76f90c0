// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "server/coordinator/group/common/group_backlog.h"
#include "server/coordinator/group/common/group_journal.h"
#include "server/coordinator/group/common/group_responses.h"

namespace gneiss::server {

// GroupWriter brings what the groups of a shard have to write to the log, and tells whoever waits
// when it is durable.
//
//   Note             the log may not have these facts as they are now
//   TellWhenDurable  writes what was noted, if it is not on its way yet
//   WriteSnapshot    writes a group's only record at once, and what was noted in front of it
//   WriteRemoval     writes at once that a group is gone
//   WriteCommit      writes offsets at once, and what was noted in front of them
//   Append           queues records as they are
//
// Under each name one write is on its way (GroupBacklog says why). A large one is cut into batches:
// one follows when the one before is durable, so that the log never has the end without the
// beginning.
// Threads: under the mutex of the shard. What comes back from the log takes it again.
class GroupWriter {
 public:
  using Done = GroupBacklog::Done;

  struct Shard {
    // What the log is to say of these facts, as of now.
    std::function<EncodedChanges(const std::string& group, const GroupFacts& facts)> encode;
    // Gives the way back to the mutex: it runs what it is given under it, then the deliveries, and
    // keeps the shard alive until then.
    using UnderMutex = std::function<void(std::move_only_function<void(Deliveries&)>)>;
    std::function<UnderMutex()> under_mutex;
  };

  GroupWriter(GroupJournal& journal, Shard shard) : journal_(journal), shard_(std::move(shard)) {}

  void Note(const std::string& group, GroupFacts facts);
  // `done` runs when all that was noted of the group is durable or refused.
  void TellWhenDurable(const std::string& group, Done done, Deliveries& out);

  // `ended` runs under the mutex, when others have been told.
  void WriteSnapshot(const std::string& group, const GroupRecordKey& key,
                     CoordinatorRecord snapshot,
                     std::move_only_function<void(ErrorCode, Deliveries&)> ended);
  // `ended` runs under the mutex, before `done` and all others are told. `is_last`: nobody has
  // taken the name since, and the tombstones along.
  void WriteRemoval(const std::string& group, Done done,
                    std::move_only_function<void(ErrorCode, bool is_last)> ended);

  // Queues the offsets of a commit as one batch, behind what was noted of the group. `done` gets
  // the offset of the first.
  void WriteCommit(const std::string& group, std::vector<CoordinatorRecord> offsets,
                   const JournalOptions& options, GroupJournal::Done done);

  // Queues the records in as few batches as they fit into. `done` runs without the mutex when all
  // have ended, with an error if there was one. A batch that is refused ends at once, ahead of
  // those before it.
  void Append(const std::string& group, std::vector<CoordinatorRecord> records, Done done);

  // What a write at once would write now.
  GroupFacts Unwritten(const std::string& group) const;

  // Nothing is written any more, and whoever waits is told `error`.
  void Close(ErrorCode error, Deliveries& out);

 private:
  // A write on its way, and what is still to be written of it.
  struct BatchedWrite {
    std::string group;
    GroupBacklog::WritePtr write;
    std::deque<std::vector<CoordinatorRecord>> batches;
  };

  // Begins to write what was noted, unless a write is on its way: then it follows that.
  void WriteNoted(const std::string& group);
  void WriteOffsetsAgain(const std::string& group, std::set<TopicPartition> partitions);
  void WriteNextBatch(std::shared_ptr<BatchedWrite> write);
  void EndBatch(const std::shared_ptr<BatchedWrite>& write, ErrorCode error, Deliveries& out);
  bool IsOnItsWay(const std::string& group, const GroupBacklog::WritePtr& write) const;
  void EndWrite(const std::string& group, const GroupBacklog::WritePtr& write, ErrorCode error,
                Deliveries& out);

  GroupJournal& journal_;
  const Shard shard_;
  bool closed_ = false;
  // By name, of groups that have something to write: a group leaves it to the next of its name.
  std::unordered_map<std::string, GroupBacklog> backlogs_;
};

}  // namespace gneiss::server
