// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/store/commit.h"
#include "protocol/base/mutex.h"

namespace gneiss::server::testing {

// MemoryStore stands in for the committer and the disk of one partition. It knows keys and values,
// and nothing of roles or watermarks. Its owner says when each commit is written and completed.
// Threads: any; Write, Complete and Fail one at a time.
class MemoryStore {
 public:
  struct Batch {
    records::BatchHeader header;
    SharedBytes bytes;
    bool operator==(const Batch& other) const { return bytes == other.bytes; }
  };
  using Facts = std::map<std::string, std::string>;
  // What a commit does to the disk, atomically.
  struct Change {
    std::optional<Batch> batch{};
    std::vector<engine::format::StateFact> facts{};
    std::vector<Offset> removed{};  // batches, by their last offsets
    std::optional<Offset> removed_from{};
  };

  // ---- As Committer ----

  bool is_writable() const;
  engine::Admission Admit() const;
  void Enqueue(engine::Commit commit);

  // ---- The oldest commit ----

  bool has_commits() const;
  // Puts it into the page cache, unless it is there or refused. Whether it waits for an fsync.
  bool Write();
  // As the committer does while the journal is fsynced: writes the next batch behind earlier ones.
  bool can_write_ahead() const;
  void WriteAhead();
  void Complete();  // after Write and that fsync
  // The disk is full. What is queued fails, even if it is written; so does all else until Resume.
  void Fail();
  void Resume();

  // ---- The disk ----

  void Apply(Change change);
  void Sync();
  std::size_t unsynced_changes() const;
  // The process ends: what is queued never completes, and the last `lost_changes` are undone.
  void Crash(std::size_t lost_changes);
  void DropBelow(Offset log_start);

  Facts facts() const;
  Offset end() const;
  // The first batch that ends at or after `offset`.
  std::optional<Batch> Seek(Offset offset) const;
  std::vector<Batch> batches(Offset from = Offset(0)) const;  // that one, and all later ones

 private:
  bool Refuses(const engine::Commit& commit) const REQUIRES(mutex_);
  bool CanWriteAhead() const REQUIRES(mutex_);
  void WriteNext() EXCLUDES(mutex_);
  void Replay(const Change& change) REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::deque<engine::Commit> queue_ GUARDED_BY(mutex_);
  std::size_t written_ GUARDED_BY(mutex_) = 0;  // of queue_
  bool is_full_ GUARDED_BY(mutex_) = false;
  std::uint64_t generation_ GUARDED_BY(mutex_) = 0;

  std::deque<Change> wal_ GUARDED_BY(mutex_);
  std::size_t synced_changes_ GUARDED_BY(mutex_) = 0;
  std::map<Offset, Batch> batches_ GUARDED_BY(mutex_);  // by last offset
  Facts facts_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server::testing
