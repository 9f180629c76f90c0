// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// A file of the directory. Its name says whose it is: families get their numbers once, while topics
// of the same name may come again. `sealed`: it is a whole SST, and never written to again.
struct SegmentFile {
  std::uint32_t family_id = 0;
  Offset begin;
  bool sealed = false;
  auto operator<=>(const SegmentFile&) const = default;

  std::string Name() const;  // 0000000012-00000000000000004711.open, or .sst
  static std::optional<SegmentFile> Parse(std::string_view name);  // nothing: not a segment's
};

// Where the index of the segment at `path` is, sealed or not.
std::filesystem::path SegmentIndexPath(const std::filesystem::path& path);

// SegmentDirectory is where a store keeps the segments of its busy partitions, beside RocksDB's own
// files. Threads: any, but for Open.
class SegmentDirectory {
 public:
  // Makes the directory if need be, and lists what an earlier process has left.
  static Result<std::unique_ptr<SegmentDirectory>> Open(
      std::filesystem::path path, std::shared_ptr<rocksdb::FileSystem> file_system);

  const std::filesystem::path& path() const { return path_; }
  rocksdb::FileSystem& file_system() const { return *file_system_; }
  std::filesystem::path PathOf(const SegmentFile& file) const { return path_ / file.Name(); }

  // What was there when it was opened, by family, oldest first.
  std::vector<SegmentFile> Left(std::uint32_t family_id) const;
  std::vector<std::uint32_t> FamiliesLeft() const;

  // A new file, or one to go on with behind its end.
  using WritableFile = std::shared_ptr<rocksdb::FSWritableFile>;
  Result<WritableFile> Create(const SegmentFile& file);
  Result<WritableFile> Reopen(const SegmentFile& file);
  // More of them are open than should be: whoever has written to one closes it.
  bool crowded() const { return open_files_->load() > open_files_max_; }
  void SetOpenFilesMax(int files) { open_files_max_ = files; }
  // So many more may be open for a moment.
  int room_for_files() const;
  Status Rename(const SegmentFile& from, const SegmentFile& to);
  void Remove(const SegmentFile& file);  // what cannot be removed goes at the next start
  void RemoveIndex(const SegmentFile& file) const;
  // A second name for the same file, which RocksDB takes over and removes.
  Result<std::filesystem::path> LinkForRocks(const SegmentFile& file);
  // Fsyncs the names. Without it a power cut may take a file that was fsynced.
  Status SyncNames();
  // The same, unless that was done after the file with this number was created.
  Status SyncName(std::uint64_t number) { return IsNameSynced(number) ? Status() : SyncNames(); }
  bool IsNameSynced(std::uint64_t number) const { return synced_name_ >= number; }
  // For a file that has just been created. All that a start has found share kFoundName.
  std::uint64_t NumberNewName() { return ++last_name_; }
  static constexpr std::uint64_t kFoundName = 1;

  // A directory inside of this one for files that are to take the place of others, which TakeFrom
  // has them do. What an interrupted start has left there is gone. One at a time for each family.
  Result<std::unique_ptr<SegmentDirectory>> OpenWorkplace(std::uint32_t family_id) const;
  Status TakeFrom(const SegmentDirectory& workplace, const SegmentFile& file);

  void KeepDamaged(const SegmentFile& file);  // keep_damaged.h
  void NoteFailedSync() const;                // failed_sync.h

  // No partition of the store gets segments while it is kept back.
  void KeepBack() { ++kept_back_; }
  void LetGo() { --kept_back_; }
  bool kept_back() const { return kept_back_ > 0; }

  // Each partition that is segmented holds mappings, of which a process can have 65 530. A seat is
  // taken as long as it lives; when all are taken, no further partition gets segments.
  using Seat = std::shared_ptr<void>;
  void SetSeats(int seats) { seats_ = seats; }
  bool full() const { return seats_taken_->load() >= seats_; }
  Seat TakeSeat() const { return SeatOf(seats_taken_); }
  // To be steady takes a second seat, of which there are fewer. Such a partition needs memory for
  // its batches, and time in a shutdown, a start and a snapshot.
  void SetSteadyMemory(std::size_t bytes) { steady_memory_ = bytes; }
  bool admits_steady() const;
  Seat TakeSteadySeat() const { return SeatOf(steady_seats_taken_); }
  // What the open segments of the store may hold together.
  void SetOpenBytesMax(std::int64_t bytes) { open_bytes_max_ = bytes; }
  // When a segment is full. However large segment.bytes may be, with many partitions each has less.
  // Until ingestion each batch takes 40 bytes of memory, and each fact 200.
  struct Limits {
    std::int64_t bytes;
    std::size_t batches, facts;
  };
  // Steady partitions do not count here: small files of a high rate would all be merged.
  Limits BusyLimits() const { return LimitsAmong(*seats_taken_ - *steady_seats_taken_); }
  Limits SteadyLimits() const;

  // At this size a segment's tail is written, so that all tails of the store fit into its budget.
  std::size_t TailBytesMax() const;
  void SetTailMemory(std::size_t of_store, std::size_t of_process);
  bool AreTailsOverBudget() const;

  // The bytes that a start would read: those of segments that no index covers.
  void AddUnindexed(std::int64_t bytes);
  std::int64_t unindexed() const { return unindexed_; }
  void SetUnindexedMax(std::int64_t bytes) { unindexed_max_ = bytes; }
  // False while the store cannot reduce them: they do not count against other stores.
  void SetUnindexedShared(bool is_shared);
  // Those of the process as a share of their limit. Less if this store has few of them, so that a
  // disk that hangs does not hold up the others.
  double UnindexedShare() const;
  // Late, because fsyncs halve the rate of a burst.
  static constexpr double kFreeShare = 0.85;
  bool needs_indexing() const { return UnindexedShare() >= kFreeShare; }

  // What RocksDB makes the unique ids of files from.
  const std::string& session_id() const { return session_id_; }
  std::uint64_t NextFileNumber() { return ++file_number_; }

 private:
  SegmentDirectory(std::filesystem::path path, std::shared_ptr<rocksdb::FileSystem> file_system);
  std::filesystem::path database() const { return path_.parent_path(); }
  std::filesystem::path LinkOf(const SegmentFile& file) const;
  static Seat SeatOf(const std::shared_ptr<std::atomic<int>>& taken);
  Limits LimitsAmong(int partitions) const;
  void RemoveStrayIndexes() const;
  void RemoveLink(const SegmentFile& file);  // of a take-over that has failed
  WritableFile Counted(std::unique_ptr<rocksdb::FSWritableFile> file) const;

  const std::filesystem::path path_;
  const std::shared_ptr<rocksdb::FileSystem> file_system_;
  const std::string session_id_;
  std::unique_ptr<rocksdb::FSDirectory> names_;
  std::map<std::uint32_t, std::vector<SegmentFile>> left_;
  std::atomic<std::uint64_t> file_number_ = 0;
  std::atomic<std::uint64_t> last_name_ = kFoundName, synced_name_ = 0;
  std::atomic<std::int64_t> unindexed_ = 0;
  std::atomic<std::int64_t> unindexed_max_ = INT64_MAX;
  std::atomic<std::int64_t> unshared_ = 0;
  std::atomic<int> kept_back_ = 0;
  using Count = std::shared_ptr<std::atomic<int>>;  // what it counts may outlive the directory
  std::atomic<int> seats_ = 1000;
  std::atomic<std::size_t> steady_memory_ = SIZE_MAX;
  std::atomic<std::size_t> tail_memory_ = SIZE_MAX, all_tail_memory_ = SIZE_MAX;
  const Count seats_taken_ = std::make_shared<std::atomic<int>>(0);
  const Count steady_seats_taken_ = std::make_shared<std::atomic<int>>(0);
  std::atomic<std::int64_t> open_bytes_max_ = std::int64_t{20} << 30;
  std::atomic<int> open_files_max_ = 1000;
  const Count open_files_ = std::make_shared<std::atomic<int>>(0);
};

}  // namespace gneiss::engine
