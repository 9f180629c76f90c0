// SPDX-License-Identifier: Apache-2.0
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
#include "engine/files/wal_scan.h"
#include "engine/segment/segment_journal.h"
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
  JournalReplay(std::filesystem::path directory, std::vector<SegmentFile> segments,
                rocksdb::FileSystem& files)
      : directory_(std::move(directory)), files_(files), segments_(std::move(segments)) {}

  Status Apply(std::string_view text) {
    const auto record = JournalRecord::Decode(text);
    if (!record)
      return Fail(Errc::kStorage, directory_.string() + " has the journal of a later release");
    GNEISS_ASSIGN_OR_RETURN(Target* const target, TargetOf(record->file));
    if (target->size == 0) return {};
    if (target->mapping == nullptr || target->mapping->size() < target->size) {
      GNEISS_ASSIGN_OR_RETURN(target->mapping,
                              FileMapping::Open(target->path, std::bit_ceil(target->size)));
    }
    const std::string_view all = AsText(target->mapping->Slice(0, target->size));
    target->is_identified = target->is_identified || Continues(*record, all);
    if (!target->is_identified) return {};
    const std::string_view stored = all.substr(std::min<std::size_t>(record->position, all.size()));
    // After a failed fsync the page cache may hold what the disk has not.
    if (stored.starts_with(record->blocks) && !has_failed_sync_) return {};
    target->is_identified = !HasOtherBlocks(stored, record->blocks) && !IsSuperseded(*record);
    if (!target->is_identified) return {};
    // For a damaged record of the journal. Zeros would pass for writes that were never fsynced.
    if (record->position > target->size)
      GNEISS_RETURN_IF_ERROR(
          Write(*target, target->size, std::string(record->position - target->size, '\xff')));
    return Write(*target, record->position, record->blocks);
  }

  Status SyncSegments() {
    constexpr std::size_t kThreads = 8;
    std::vector<std::filesystem::path> paths;
    for (const auto& [name, target] : std::exchange(targets_, {})) {
      if (target.size > 0) paths.push_back(target.path);
    }
    std::vector<Status> synced(paths.size());
    RunInParallel(paths.size(), kThreads, [&](std::size_t i) { synced[i] = Sync(paths[i]); });
    for (Status& status : synced) GNEISS_RETURN_IF_ERROR(std::move(status));
    LOG_IF(INFO, written_ > 0) << "restored segments from the journal path=" << directory_.string()
                               << " bytes=" << written_;
    return {};
  }

 private:
  struct Target {
    std::filesystem::path path;
    std::size_t size = 0;        // 0 if it was sealed or deleted
    bool is_identified = false;  // as the file that the records are of
    std::shared_ptr<const FileMapping> mapping;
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

  Status Write(Target& target, std::size_t position, std::string_view text) {
    const Descriptor file(target.path, O_WRONLY);
    if (file.ok()) errno = ENOSPC;  // for a short write
    if (!file.ok() || ::pwrite(file.get(), text.data(), text.size(),
                               static_cast<off_t>(position)) != std::ssize(text)) {
      const std::error_code error(errno, std::generic_category());
      if (target.mapping->lost()) return {};  // a bad sector, which Segment::Recover reports
      return FromSystem(error, "write " + target.path.string());
    }
    target.size = std::max(target.size, position + text.size());
    written_ += text.size();
    return {};
  }

  Status Sync(const std::filesystem::path& path) const {
    const std::string doing = "sync " + path.string();
    std::unique_ptr<rocksdb::FSWritableFile> file;
    GNEISS_RETURN_IF_ERROR(
        FromRocks(files_.ReopenWritableFile(path, rocksdb::FileOptions(), &file, nullptr), doing));
    Status synced = FromRocks(file->Sync(rocksdb::IOOptions(), nullptr), doing);
    if (!synced) NoteFailedSync(directory_.parent_path());
    return synced;
  }

  const std::filesystem::path directory_;
  rocksdb::FileSystem& files_;
  const bool has_failed_sync_ = HasFailedSync(directory_.parent_path());
  const std::vector<SegmentFile> segments_;
  std::map<SegmentFile, Target> targets_;
  std::size_t written_ = 0;
};

Result<std::vector<std::filesystem::path>> ListJournals(const std::filesystem::path& store) {
  return EmptyIfMissing(ListNumberedFiles(store / format::kSegmentsDirectory, kJournalExtension));
}

}  // namespace

Result<bool> HasJournal(const std::filesystem::path& store) {
  GNEISS_ASSIGN_OR_RETURN(const auto journals, ListJournals(store));
  return !journals.empty();
}

// Damage to the journal matters only where a segment has lost the same bytes.
Status ReplayJournal(const std::filesystem::path& store, rocksdb::FileSystem& files) {
  const std::filesystem::path directory = store / format::kSegmentsDirectory;
  GNEISS_ASSIGN_OR_RETURN(const auto journals, ListJournals(store));
  if (journals.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(auto segments, ListSegments(store));
  JournalReplay replay(directory, std::move(segments), files);
  for (const std::filesystem::path& journal : journals) {
    GNEISS_ASSIGN_OR_RETURN(const auto damage,
                            ScanWal(journal, std::bind_front(&JournalReplay::Apply, &replay)));
    if (damage.empty() || damage.front().at_end) continue;
    LOG(WARNING) << journal.string() << ": " << DamageText(damage.front());
    if (!MayBeUnwritten(journal, damage.front())) KeepDamaged(store, journal, files);
  }
  GNEISS_RETURN_IF_ERROR(replay.SyncSegments());
  for (const std::filesystem::path& journal : journals) {
    GNEISS_RETURN_IF_ERROR(FromRocks(files.DeleteFile(journal, rocksdb::IOOptions(), nullptr),
                                     "delete " + journal.string()));
  }
  return FromRocks(SyncNames(files, directory), "sync " + directory.string());
}

}  // namespace gneiss::engine
