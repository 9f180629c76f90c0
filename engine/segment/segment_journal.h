// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "engine/segment/journal.h"

namespace gneiss::engine {

// SegmentJournal is one store's use of the Journal of its log directory. That exists while any of
// the directory's stores is open. Threads: any.
class SegmentJournal {
 public:
  struct Options {
    std::filesystem::path store;
    std::shared_ptr<rocksdb::FileSystem> file_system;
    std::size_t file_bytes = 0;  // the store's share of a journal file
    std::function<bool()> is_low_on_space = [] { return false; };        // may outlive the store
    std::function<void(const Error&)> on_failure = [](const Error&) {};  // in the background
  };
  // Writes what the store's segments lack from the journal. Comes before anything reads them.
  static Result<std::unique_ptr<SegmentJournal>> Open(Options options);
  // Only that replay.
  static Status Replay(const std::filesystem::path& store);
  // What no checkpoint has covered stays in the journal. REQUIRES: all submissions are done.
  ~SegmentJournal();
  SegmentJournal(const SegmentJournal&) = delete;
  SegmentJournal& operator=(const SegmentJournal&) = delete;

  // Whether the replay at this startup has fsynced the segment.
  bool WasSyncedByReplay(const SegmentFile& file) const { return replayed_.contains(file); }

  bool is_usable() const { return member_->store >= 0 && !journal_->is_low_on_space(); }
  // REQUIRES: is_usable() was true, and all that the segments had before is durable or submitted.
  void Submit(std::vector<Journal::Append> appends,
              std::move_only_function<void(const Status&)> done);
  // Fsyncs the segments of the submissions that have failed. Until then their batches must not be
  // acknowledged or served.
  Status SyncFailed();
  // Adds segments whose own fsync has failed.
  void NoteFailed(const std::vector<std::shared_ptr<Segment>>& segments);

  // Before a segment is created. After a truncation, an earlier one may have had its name.
  Status Forget(const SegmentFile& name);
  // Afterwards the segments have all of the store's records, and the journal has none.
  Status Checkpoint();
  void AwaitWriter() { journal_->AwaitWriter(); }
  Status RunSyncs(std::size_t tasks, const std::function<Status(std::size_t)>& task) {
    return journal_->RunSyncs(tasks, task);
  }

 private:
  struct Shared;
  static Shared& SharedOf(const std::filesystem::path& log_dir);
  SegmentJournal(Shared& shared, Journal& journal, std::shared_ptr<Journal::Member> member)
      : shared_(shared), journal_(&journal), member_(std::move(member)) {}

  Shared& shared_;
  Journal* const journal_;
  const std::shared_ptr<Journal::Member> member_;
  std::set<SegmentFile> replayed_;
};

}  // namespace gneiss::engine
