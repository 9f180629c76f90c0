// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "engine/api/engine_stats.h"
#include "engine/api/partition_log.h"
#include "engine/api/set_aside.h"
#include "engine/database/database.h"
#include "engine/format/format.h"
#include "engine/rocks/options_text.h"
#include "engine/rocks/rocks_options.h"
#include "engine/segment/segment_directory.h"
#include "engine/state/producer_cache.h"
#include "engine/store/committer.h"
#include "engine/store/family_maker.h"
#include "engine/store/memtable_memory.h"
#include "engine/store/pending_clones.h"
#include "engine/store/segment_sealer.h"
#include "engine/store/store_counters.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {

// Within a store's directory: the replacement of a damaged SST, until RocksDB has ingested it.
inline constexpr char kRefetchFile[] = "refetch.tmp";

struct StoreOptions {
  std::filesystem::path path;
  StoreBudget budget;
  // Remembers outside of the store that these partitions are in it, before they have a family.
  // Runs on the maker's thread; when it fails there will be no family.
  FamilyMaker::Announce on_create = nullptr;
  // A partition is gone from here, family and facts and all. Runs on one of the store's threads or
  // that of Erase.
  std::function<void(const format::PartitionRef&)> on_erased = nullptr;
  SegmentOptions segments{.busy_bytes = 0};
  std::shared_ptr<MemtableMemory> memory = nullptr;  // of all stores; may be none
  const Clock* clock = &Clock::System();
  bool was_repaired = false;                         // just now
  std::shared_ptr<DiskGuard> disk;                   // that of the data directory; may be none
  std::shared_ptr<rocksdb::FileSystem> file_system;  // below ours; without: the machine's
};

class Store;

// State that is kept in memory and ahead of the disk by what is queued. After a failed write it is
// read back.
class Recoverable {
 public:
  virtual ~Recoverable() = default;
  virtual void ReadBack(const Store& store) = 0;  // the one that has failed
};

// Store is one RocksDB instance: the families of some partitions, the state family with the facts
// about them, one committer and one maker of families. A partition stays in its store.
// Threads: any, except Open and Close.
class Store {
 public:
  // kCorrupt: what all partitions need is damaged, the state family, the WAL or the MANIFEST.
  static Result<std::shared_ptr<Store>> Open(StoreOptions options);

  // The first steps of a clean shutdown: no further partition gets segments and background
  // ingestion ends; all segments are fsynced; RocksDB ingests as many as it can until `deadline`.
  void BeginShutdown();
  Status SyncSegments(std::size_t threads);
  Status IngestSegmentsUntil(TimePoint deadline);
  // Has the full segments ingested soon, so that storage compression gets them.
  void HurrySegments() const;
  std::size_t CountSegmentedPartitions() const;
  std::vector<FamilyKind> FamilyKinds() const;

  // Writes what is queued, takes no more work, ends the threads; then, for a clean shutdown, Sync
  // fsyncs segments and WAL, flushes a long WAL away until `deadline`, and writes the OPTIONS file;
  // then Release lets go of the database, which closes with the last iterator on it.
  // REQUIRES: Stop and Release come before the last reference goes, which may be that of a
  // completion on one of those threads; nothing is called after Release.
  void Stop();
  Status Sync(TimePoint deadline = TimePoint::max());
  void Release() EXCLUDES(mutex_);
  ~Store();

  const std::filesystem::path& path() const { return options_.path; }

  // Takes effect at once, without a pause for writers.
  void SetBudget(const StoreBudget& budget);
  rocksdb::DB& db() const { return database_->db(); }
  const Family& state() const { return *state_; }
  std::shared_ptr<const Family> shared_state() const { return state_; }
  Committer& committer() { return *committer_; }

  // The partitions that have a family here.
  std::vector<format::PartitionRef> Partitions() const EXCLUDES(mutex_);

  // Whether it is certain that the state column family has no entry of the partition.
  bool LacksState(const format::PartitionRef& ref) const;

  // The partition's family, if it has one already.
  std::shared_ptr<Family> FindFamily(const format::PartitionRef& ref) const EXCLUDES(mutex_);

  // The same at the start. Whose family it is may be lost by damage: then its name tells, until
  // EndClaims, when all partitions that there are have theirs. What is left stays offline.
  Result<std::shared_ptr<Family>> ClaimFamily(const TopicPartition& tp,
                                              const format::PartitionRef& ref) EXCLUDES(mutex_);
  void EndClaims() EXCLUDES(mutex_);

  // Takes up the segments that an earlier process has left of a partition. Called before
  // anything else is asked of it. After a success it does nothing.
  Result<std::shared_ptr<ProducerCache>> RecoverSegments(const format::PartitionRef& ref,
                                                         const std::shared_ptr<Family>& family,
                                                         Replication replication);
  // Instead of that and of opening any partition, after BeginShutdown: has RocksDB ingest them. An
  // error, after all others are done, for a partition that lacks records below `ended_at`.
  using EndedAt = std::function<Offset(const format::PartitionRef&)>;
  Status IngestIntactSegments(Replication replication, const EndedAt& ended_at);
  // From its return on, and as long as what it returns lives, RocksDB has all of this partition, or
  // of all partitions. Their writes wait for a moment. Blocks.
  using WithoutSegments = std::shared_ptr<void>;
  Result<WithoutSegments> TakeSegmentsOver(const std::shared_ptr<Family>& family);
  Result<WithoutSegments> TakeAllSegmentsOver();

  // Those of all partitions that have one.
  std::vector<std::shared_ptr<Family>> PartitionFamilies() const EXCLUDES(mutex_);

  // Has one made; `made` runs on the maker's thread. The binding goes to disk with the first batch:
  // BindingFact tells which fact that is.
  void MakeFamily(const TopicPartition& tp, const Uuid& topic_id, FamilyMaker::Made made)
      EXCLUDES(mutex_);
  static format::StateFact BindingFact(const Family& family, const format::PartitionRef& ref);

  // Makes a family of files that were exported from another one of this store. Until clones().End
  // it is a clone in the making; its binding is the caller's to write. Blocks; not on one of the
  // store's threads.
  Result<std::shared_ptr<Family>> ImportFamily(const TopicPartition& tp, const Uuid& topic_id,
                                               const rocksdb::ExportImportFilesMetaData& files)
      EXCLUDES(mutex_);
  PendingClones& clones() { return clones_; }

  // For what partitions have to do now and then that blocks.
  Worker& worker() { return worker_; }
  // On the worker, or on the calling thread once the store is closing.
  void RunInBackground(Worker::Task task) {
    if (!worker_.Start(std::move(task))) task();  // NOLINT(bugprone-use-after-move): not taken
  }

  // Sets the partition's records from `begin` on aside. None: it has none there. Blocks.
  // REQUIRES: the partition is not open, or the caller holds TakeSegmentsOver.
  Result<std::optional<SetAsideEntry>> SetAside(const format::PartitionRef& ref, Offset begin,
                                                SetAsideReason reason);
  // Of a partition that is not open. None: it has no column family.
  Result<std::optional<SetAsideEntry>> DescribeStray(const format::PartitionRef& ref) const;

  // Erases a partition: its family, when it has one, and all its facts, in the background.
  // REQUIRES: nothing more is enqueued for it.
  void Erase(const format::PartitionRef& ref) EXCLUDES(mutex_);

  StoreHealth health() const;
  // As those of DiskGuard.
  bool CanStillTake(std::uint64_t bytes) const;
  bool is_tight() const;
  void NoteCompression() const;
  bool AwaitsCompression() const;
  // kCorrupt: there is damage that only reopening the store repairs. Blocks.
  Status FindDamage() const;
  // Lists the directory.
  StoreStats Stats() const EXCLUDES(mutex_);

  // `state` is read back after a full disk, as long as it lives.
  void Register(std::weak_ptr<Recoverable> state) EXCLUDES(mutex_);

 private:
  explicit Store(StoreOptions options) : options_(std::move(options)) {}

  rocksdb::ColumnFamilyOptions FamilyOptions() const;
  void SetMemtableRate(const StoreBudget& budget);
  void SetSegmentBudget(const StoreBudget& budget);
  Status BeginFlush() EXCLUDES(mutex_);  // does not wait for it
  Status Adopt(std::vector<std::shared_ptr<Family>> families) EXCLUDES(mutex_);
  std::string TakeName(const TopicPartition& tp, const Uuid& topic_id) EXCLUDES(mutex_);
  Result<std::shared_ptr<Family>> CreateFrom(const rocksdb::ExportImportFilesMetaData& files,
                                             const std::string& name);
  Status BindFamilies(const std::map<std::string, std::shared_ptr<Family>>& by_name)
      REQUIRES(mutex_);
  void EraseFamily(const format::PartitionRef& ref, std::shared_ptr<Family> family)
      EXCLUDES(mutex_);
  void EraseWhenWritable(const format::PartitionRef& ref, std::shared_ptr<Family> family)
      EXCLUDES(mutex_);
  void ErasePostponed() EXCLUDES(mutex_);
  void DropFamily(const format::PartitionRef& ref, std::shared_ptr<Family> family);
  void EraseBinding(const format::PartitionRef& ref, const std::string& family_name);
  void ReadBackAll() EXCLUDES(mutex_);
  void FlushWhenIdle() EXCLUDES(mutex_);
  Status Flush(const rocksdb::FlushOptions& options,
               std::span<const std::shared_ptr<Family>> families);
  Status FlushForSetAside(const format::PartitionRef& ref, const std::shared_ptr<Family>& family);
  Status SetSegmentAside(const format::PartitionRef& ref, const Family& family,
                         const SegmentFile& file, Offset begin) const;
  Status OpenSegments();
  Status WaitForGroup();
  Status FlushForRestart(TimePoint deadline);
  Status RecoverIntactSegments(const format::PartitionRef& ref,
                               const std::shared_ptr<Family>& family, Replication replication,
                               Offset ended_at);
  Status FindUnusableSegment() const;
  void RemoveOptionsFiles() const;
  Status WriteOptionsFile() const;

  const StoreOptions options_;
  const std::shared_ptr<StoreCounters> counters_ = std::make_shared<StoreCounters>();
  const std::shared_ptr<LogFilterFactory> filters_ = std::make_shared<LogFilterFactory>();
  std::shared_ptr<Database> database_;
  std::shared_ptr<Family> state_;
  PendingClones clones_;

  mutable Mutex mutex_;
  std::map<format::PartitionRef, std::shared_ptr<Family>> families_ GUARDED_BY(mutex_);
  std::set<std::string> names_ GUARDED_BY(mutex_);  // of all families there are or soon will be
  // By name: those that are nobody's, until EndClaims.
  std::map<std::string, std::shared_ptr<Family>> ownerless_ GUARDED_BY(mutex_);
  std::set<std::uint32_t> recovered_ GUARDED_BY(mutex_);  // by RecoverSegments
  std::vector<std::weak_ptr<Recoverable>> recoverables_ GUARDED_BY(mutex_);
  // To be erased as soon as the store takes writes.
  std::vector<std::pair<format::PartitionRef, std::shared_ptr<Family>>> postponed_
      GUARDED_BY(mutex_);

  std::shared_ptr<SegmentDirectory> segments_;  // null: there are none
  std::shared_ptr<SegmentJournal> journal_;
  std::unique_ptr<FamilyMaker> maker_;
  std::unique_ptr<Committer> committer_;
  std::unique_ptr<SegmentSealer> sealer_;  // with segments_
  Worker worker_{"store-work"};
};

}  // namespace gneiss::engine
