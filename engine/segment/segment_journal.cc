// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/segment_journal.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <utility>

#include "engine/format/format.h"
#include "engine/segment/journal_replay.h"

namespace gneiss::engine {

namespace {

struct StorePlace {
  explicit StorePlace(const std::filesystem::path& path)
      : store((path / "").lexically_normal().parent_path()),
        log_dir(store.has_parent_path() ? store.parent_path() : "."),
        number(format::ParseStoreDirectory(store.filename().string()).value_or(-1)) {}

  std::filesystem::path store, log_dir;
  int number;
};

}  // namespace

struct SegmentJournal::Shared {
  Status Replay(const StorePlace& place, rocksdb::FileSystem& files) REQUIRES(mutex) {
    if (journal == nullptr) {
      GNEISS_ASSIGN_OR_RETURN(replayed, ReplayJournalFiles(place.log_dir, files));
    } else if (journal->HasRecords(place.number)) {
      GNEISS_RETURN_IF_ERROR(journal->Checkpoint());
    }
    // A new store may get the number of one that is gone for good.
    std::error_code error;
    const bool is_new = !std::filesystem::exists(place.store, error) && !error;
    return (is_new ? DeleteStoreJournals : ReplayStoreJournals)(place.store, files);
  }

  Mutex mutex;  // held during the replay
  std::unique_ptr<Journal> journal GUARDED_BY(mutex);
  std::size_t stores GUARDED_BY(mutex) = 0;
  SyncedSegments replayed GUARDED_BY(mutex);  // of stores that have not been opened since
};

// By path, because the engine, repairs and offline commands all open stores by themselves.
SegmentJournal::Shared& SegmentJournal::SharedOf(const std::filesystem::path& log_dir) {
  static Mutex mutex;
  static auto& all = *new std::map<std::filesystem::path, Shared>();
  const MutexLock lock(mutex);
  return all[log_dir];
}

Result<std::unique_ptr<SegmentJournal>> SegmentJournal::Open(Options options) {
  // A checkpoint fsyncs each segment, so more partitions need larger files.
  constexpr std::size_t kSharesMax = 4;
  const StorePlace place(options.store);
  Shared& shared = SharedOf(place.log_dir);
  const MutexLock lock(shared.mutex);
  GNEISS_RETURN_IF_ERROR(shared.Replay(place, *options.file_system));
  if (shared.journal == nullptr) {
    shared.journal = std::make_unique<Journal>(place.log_dir, std::move(options.file_system),
                                               std::move(options.is_low_on_space));
  }
  ++shared.stores;
  shared.journal->SetFileBytes(options.file_bytes * std::min(shared.stores, kSharesMax));
  std::unique_ptr<SegmentJournal> opened(new SegmentJournal(
      shared, *shared.journal,
      std::make_shared<Journal::Member>(place.number, std::move(options.on_failure))));
  opened->replayed_.swap(shared.replayed[place.number]);
  return opened;
}

SegmentJournal::~SegmentJournal() {
  {
    const std::scoped_lock alone(member_->leaving);
    const MutexLock lock(member_->mutex);
    member_->has_left = true;
    member_->failed.clear();
  }
  const MutexLock lock(shared_.mutex);
  if (--shared_.stores == 0) shared_.journal.reset();
}

void SegmentJournal::Submit(std::vector<Journal::Append> appends,
                            std::move_only_function<void(const Status&)> done) {
  journal_->Submit({member_, std::move(appends), std::move(done)});
}

Status SegmentJournal::SyncFailed() {
  const MutexLock lock(member_->mutex);
  for (auto& failed = member_->failed; !failed.empty(); failed.pop_back())
    GNEISS_RETURN_IF_ERROR(failed.back()->Sync());
  return {};
}

void SegmentJournal::NoteFailed(const std::vector<std::shared_ptr<Segment>>& segments) {
  const MutexLock lock(member_->mutex);
  member_->failed.append_range(segments);
}

Status SegmentJournal::Forget(const SegmentFile& name) {
  return journal_->HasRecords(member_->store, name) ? journal_->Checkpoint() : Status();
}

Status SegmentJournal::Checkpoint() { return journal_->Checkpoint(); }

Status SegmentJournal::Replay(const std::filesystem::path& store) {
  const StorePlace place(store);
  Shared& shared = SharedOf(place.log_dir);
  const MutexLock lock(shared.mutex);
  shared.replayed.erase(place.number);  // the caller may change the files
  return shared.Replay(place, *rocksdb::FileSystem::Default());
}

}  // namespace gneiss::engine
