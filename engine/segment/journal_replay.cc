// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/journal_replay.h"

#include <glog/logging.h>
#include <algorithm>
#include <bit>

#include "engine/base/descriptor.h"
#include "engine/base/parallel.h"
#include "engine/base/rocks_status.h"
#include "engine/files/data_blocks.h"
#include "engine/files/failed_sync.h"
#include "engine/files/keep_damaged.h"
#include "engine/files/list_directory.h"
#include "engine/files/numbered_files.h"
#include "engine/files/rocks_file_system.h"
#include "engine/files/sst_format.h"
#include "engine/format/format.h"
#include "engine/segment/journal_file.h"
#include "engine/segment/segment_scan.h"
#include "protocol/base/big_endian.h"

namespace gneiss::engine {
namespace {

// A journal that an older release has ignored, or that was restored, may be of an earlier file.
bool HasOtherBlocks(std::string_view stored, std::string_view blocks) {
  while (!blocks.empty()) {
    const auto block = sst::ReadDataBlock(stored, sst::Checksum::kVerify);
    if (!block) return false;
    const std::size_t bytes = block->bytes + sst::kTrailerBytes;
    if (!blocks.starts_with(stored.substr(0, bytes))) return true;
    stored.remove_prefix(bytes);
    blocks.remove_prefix(bytes);
  }
  return false;
}

bool Continues(const JournalRecord& record, std::string_view file) {
  constexpr std::size_t kBytes = sizeof record.previous_checksum;
  return record.position >= kBytes && record.position <= file.size() &&
         LoadBigEndian<std::uint32_t>(&file[record.position - kBytes]) == record.previous_checksum;
}

class JournalReplay {
 public:
  static Result<JournalReplay> Open(const std::filesystem::path& store,
                                    rocksdb::FileSystem& files) {
    GNEISS_RETURN_IF_ERROR(ListDirectory(store));  // a missing store may come back
    GNEISS_ASSIGN_OR_RETURN(auto segments, ListSegments(store));
    return JournalReplay(store / format::kSegmentsDirectory, std::move(segments), files);
  }

  Status Apply(const JournalRecord& record) {
    GNEISS_ASSIGN_OR_RETURN(Target* const target, TargetOf(record.file));
    if (target->size == 0) return {};
    if (!target->buffered.empty()) {
      if (record.position == target->size + target->buffered.size() && !IsSuperseded(record))
        return Buffer(*target, record.blocks);
      GNEISS_RETURN_IF_ERROR(WriteBuffered(*target));
    }
    if (target->mapping == nullptr || target->mapping->size() < target->size) {
      GNEISS_ASSIGN_OR_RETURN(target->mapping,
                              FileMapping::Open(target->path, std::bit_ceil(target->size)));
    }
    const std::string_view all = AsText(target->mapping->Slice(0, target->size));
    // The record that would have identified the file may be the damaged one.
    target->is_identified = target->is_identified || Continues(record, all) ||
                            (record.follows_damage && record.position > all.size());
    if (!target->is_identified) return {};
    const std::string_view stored = all.substr(std::min<std::size_t>(record.position, all.size()));
    // After a failed fsync the page cache may hold what the disk has not.
    if (stored.starts_with(record.blocks) && !has_failed_sync_) return {};
    target->is_identified = !HasOtherBlocks(stored, record.blocks) && !IsSuperseded(record);
    if (!target->is_identified) return {};
    // For a damaged record of the journal. Zeros would pass for writes that were never fsynced.
    if (record.position > target->size)
      GNEISS_RETURN_IF_ERROR(
          Write(*target, target->size, std::string(record.position - target->size, '\xff')));
    if (record.position == target->size) return Buffer(*target, record.blocks);
    return Write(*target, record.position, record.blocks);
  }

  Result<std::set<SegmentFile>> SyncSegments() {
    constexpr std::size_t kThreads = 8;
    GNEISS_RETURN_IF_ERROR(WriteAllBuffered());
    std::set<SegmentFile> names;
    std::vector<std::filesystem::path> paths;
    for (const auto& [name, target] : std::exchange(targets_, {})) {
      if (target.size == 0) continue;
      names.insert(name);
      paths.push_back(target.path);
    }
    std::vector<Status> synced(paths.size());
    RunInParallel(paths.size(), kThreads, [&](std::size_t i) { synced[i] = Sync(paths[i]); });
    for (Status& status : synced) GNEISS_RETURN_IF_ERROR(std::move(status));
    LOG_IF(INFO, written_ > 0) << "restored segments from the journal path=" << directory_.string()
                               << " bytes=" << written_;
    return names;
  }

 private:
  JournalReplay(std::filesystem::path directory, std::vector<SegmentFile> segments,
                rocksdb::FileSystem& files)
      : directory_(std::move(directory)), files_(&files), segments_(std::move(segments)) {}

  struct Target {
    std::filesystem::path path;
    std::size_t size = 0;        // 0 if it was sealed or deleted
    bool is_identified = false;  // as the file that the records are of
    std::shared_ptr<const FileMapping> mapping;
    std::string buffered;  // continues the file
  };

  Result<Target*> TargetOf(const SegmentFile& file) {
    Target& target = targets_[file];
    if (!target.path.empty()) return &target;
    target.path = directory_ / file.Name();
    std::error_code error;
    const std::uintmax_t size = std::filesystem::file_size(target.path, error);
    if (error && error != std::errc::no_such_file_or_directory)
      return FromSystem(error, "read " + target.path.string());
    if (!error) target.size = size;
    return &target;
  }

  // An older release has continued the log without this record.
  bool IsSuperseded(const JournalRecord& record) const {
    const auto next = std::ranges::upper_bound(segments_, record.file);
    sst::DataBlockReader reader(AsBytes(record.blocks));
    return next != segments_.end() && next->family_id == record.file.family_id &&
           reader.NextBatch() && next->begin <= reader.base_offset();
  }

  // A lost tail has many small records, and each write has to open the file.
  Status Buffer(Target& target, std::string_view blocks) {
    constexpr std::size_t kBufferedBytesMax = std::size_t{8} << 20;
    target.buffered += blocks;
    buffered_bytes_ += blocks.size();
    return buffered_bytes_ < kBufferedBytesMax ? Status() : WriteAllBuffered();
  }

  Status WriteBuffered(Target& target) {
    if (target.buffered.empty()) return {};
    buffered_bytes_ -= target.buffered.size();
    return Write(target, target.size, std::exchange(target.buffered, {}));
  }

  Status WriteAllBuffered() {
    for (auto& [name, target] : targets_) GNEISS_RETURN_IF_ERROR(WriteBuffered(target));
    return {};
  }

  Status Write(Target& target, std::size_t position, std::string_view text) {
    const Descriptor file(target.path, O_WRONLY);
    if (file.ok()) errno = ENOSPC;  // for a short write
    if (!file.ok() || ::pwrite(file.get(), text.data(), text.size(),
                               static_cast<off_t>(position)) != std::ssize(text)) {
      const std::error_code error(errno, std::generic_category());
      if (target.mapping->lost()) return {};  // a bad sector, which Segment::Recover reports
      return FromSystem(error, "write " + target.path.string());
    }
    // The fsyncs then find most of it on the disk.
    ::sync_file_range(file.get(), static_cast<off_t>(position), std::ssize(text),
                      SYNC_FILE_RANGE_WRITE);
    target.size = std::max(target.size, position + text.size());
    written_ += text.size();
    return {};
  }

  Status Sync(const std::filesystem::path& path) const {
    const std::string doing = "sync " + path.string();
    std::unique_ptr<rocksdb::FSWritableFile> file;
    GNEISS_RETURN_IF_ERROR(
        FromRocks(files_->ReopenWritableFile(path, rocksdb::FileOptions(), &file, nullptr), doing));
    Status synced = FromRocks(file->Sync(rocksdb::IOOptions(), nullptr), doing);
    if (!synced) NoteFailedSync(directory_.parent_path());
    return synced;
  }

  std::filesystem::path directory_;
  rocksdb::FileSystem* files_;
  bool has_failed_sync_ = HasFailedSync(directory_.parent_path());
  std::vector<SegmentFile> segments_;
  std::map<SegmentFile, Target> targets_;
  std::size_t written_ = 0, buffered_bytes_ = 0;
};

Status DeleteJournalFiles(const std::vector<std::filesystem::path>& paths,
                          rocksdb::FileSystem& files) {
  for (const std::filesystem::path& path : paths) {
    const std::string doing = "delete " + path.string();
    GNEISS_RETURN_IF_ERROR(FromRocks(files.DeleteFile(path, {}, nullptr), doing));
    GNEISS_RETURN_IF_ERROR(FromRocks(SyncNames(files, path.parent_path()), doing));
  }
  return {};
}

// A reader such as a backup may have cached pages that a direct write has replaced.
void EvictJournalFile(const std::filesystem::path& path) {
  if (const Descriptor file(path, O_RDONLY); file.ok())
    ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
}

// The store's own journals are older than the journal of its directory.
Result<JournalReplay> BeginStoreReplay(const std::filesystem::path& store,
                                       rocksdb::FileSystem& files) {
  GNEISS_RETURN_IF_ERROR(ReplayStoreJournals(store, files));
  return JournalReplay::Open(store, files);
}

std::filesystem::path JournalDirectoryOf(const std::filesystem::path& store) {
  return (store / "").parent_path().parent_path() / kJournalDirectory;
}

}  // namespace

// Damage to the journal matters only where a segment lacks the same bytes.
Result<SyncedSegments> ReplayJournalFiles(const std::filesystem::path& log_dir,
                                          rocksdb::FileSystem& files) {
  const std::filesystem::path directory = log_dir / kJournalDirectory;
  GNEISS_ASSIGN_OR_RETURN(const auto spares,
                          EmptyIfMissing(ListNumberedFiles(directory, kSpareJournalExtension)));
  GNEISS_RETURN_IF_ERROR(DeleteJournalFiles(spares, files));  // first: the disk may be full
  GNEISS_ASSIGN_OR_RETURN(const auto journal, ListJournal(directory));
  std::map<int, Result<JournalReplay>> stores;
  bool has_damaged_file = false;
  const auto apply = [&](JournalRecord record) -> Status {
    record.follows_damage |= has_damaged_file;
    auto known = stores.find(record.store);
    if (known == stores.end()) {
      const std::filesystem::path store = log_dir / format::StoreDirectory(record.store);
      known = stores.emplace(record.store, BeginStoreReplay(store, files)).first;
    }
    Result<JournalReplay>& replay = known->second;
    if (!replay) return {};
    if (const Status applied = replay->Apply(record); !applied)
      replay = std::unexpected(applied.error());
    return {};
  };
  for (const std::filesystem::path& path : journal) {
    EvictJournalFile(path);
    GNEISS_ASSIGN_OR_RETURN(const std::uint32_t missing, ScanJournalFile(path, apply));
    if (missing == 0) continue;
    has_damaged_file = true;
    LOG(WARNING) << "the journal is damaged path=" << path.string() << " records=" << missing;
    KeepDamaged(directory, path, files);
  }
  SyncedSegments synced;
  for (auto& [store, replay] : stores) {
    if (auto names = replay ? replay->SyncSegments() : std::unexpected(replay.error())) {
      synced.emplace(store, std::move(*names));
      continue;
    }
    for (const auto& path : journal) GNEISS_RETURN_IF_ERROR(WriteStoreJournal(files, path, store));
  }
  GNEISS_RETURN_IF_ERROR(DeleteJournalFiles(journal, files));
  return synced;
}

Status ReplayStoreJournals(const std::filesystem::path& store, rocksdb::FileSystem& files) {
  GNEISS_ASSIGN_OR_RETURN(const auto journals, ListStoreJournals(store));
  if (journals.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(JournalReplay replay, JournalReplay::Open(store, files));
  for (const std::filesystem::path& path : journals) {
    GNEISS_ASSIGN_OR_RETURN(
        const bool is_damaged,
        ScanStoreJournal(path, std::bind_front(&JournalReplay::Apply, &replay)));
    if (!is_damaged) continue;
    LOG(WARNING) << "the journal is damaged path=" << path.string();
    KeepDamaged(store, path, files);
  }
  GNEISS_RETURN_IF_ERROR(replay.SyncSegments());
  return DeleteJournalFiles(journals, files);
}

Status DeleteStoreJournals(const std::filesystem::path& store, rocksdb::FileSystem& files) {
  GNEISS_ASSIGN_OR_RETURN(const auto journals, ListStoreJournals(store));
  return DeleteJournalFiles(journals, files);
}

Result<bool> HasJournal(const std::filesystem::path& store) {
  GNEISS_ASSIGN_OR_RETURN(const auto own, ListStoreJournals(store));
  GNEISS_ASSIGN_OR_RETURN(const auto shared, ListJournal(JournalDirectoryOf(store)));
  return !own.empty() || !shared.empty();
}

Result<JournaledTails> ReadJournaledTails(const std::filesystem::path& store) {
  JournaledTails tails;
  std::map<SegmentFile, std::uintmax_t> sizes;
  const auto take = [&](const JournalRecord& record) -> Status {
    const auto [size, is_new] = sizes.try_emplace(record.file);
    std::error_code sealed;  // the size is the maximum then
    if (is_new) {
      size->second = std::filesystem::file_size(
          store / format::kSegmentsDirectory / record.file.Name(), sealed);
    }
    if (record.position + record.blocks.size() > size->second) tails[record.file] += record.blocks;
    return {};
  };
  GNEISS_ASSIGN_OR_RETURN(const auto own, ListStoreJournals(store));
  for (const auto& path : own) GNEISS_RETURN_IF_ERROR(ScanStoreJournal(path, take));
  const auto number = format::ParseStoreDirectory((store / "").parent_path().filename().string());
  GNEISS_ASSIGN_OR_RETURN(const auto shared, ListJournal(JournalDirectoryOf(store)));
  for (const auto& path : shared) {
    const auto scanned = ScanJournalFile(path, [&](const JournalRecord& record) {
      return record.store == number ? take(record) : Status();
    });
    // A running broker removes a file when the segments have its records.
    if (std::error_code error; !scanned && (std::filesystem::exists(path, error) || error))
      return std::unexpected(scanned.error());
  }
  return tails;
}

}  // namespace gneiss::engine
