// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/segment_journal.h"

#include <glog/logging.h>
#include <algorithm>

#include "engine/base/rocks_status.h"
#include "engine/files/rocks_file_system.h"
#include "protocol/base/big_endian.h"

namespace gneiss::engine {
namespace {

constexpr char kJournalVersion = 1;
constexpr std::size_t kJournalHeaderBytes = 21;
// With more, checkpoints are not keeping up, and writers fsync the segments themselves.
constexpr std::size_t kJournalFilesMax = 4;
constexpr std::chrono::seconds kJournalAgeMax{30};
constexpr std::size_t kJournalWriteBytes = std::size_t{256} << 10;

// With a descriptor of its own, so that a failure is also reported to the segments' one.
Status SyncJournalNames(const SegmentDirectory& directory) {
  return FromRocks(SyncNames(directory.file_system(), directory.path()),
                   "sync " + directory.path().string());
}

}  // namespace

std::string JournalRecord::EncodeHeader() const {
  std::string header(kJournalHeaderBytes, kJournalVersion);
  StoreBigEndian(&header[1], file.family_id);
  StoreBigEndian(&header[5], file.begin.value());
  StoreBigEndian(&header[13], position);
  StoreBigEndian(&header[17], previous_checksum);
  return header;
}

std::optional<JournalRecord> JournalRecord::Decode(std::string_view text) {
  if (text.size() <= kJournalHeaderBytes || text[0] != kJournalVersion) return std::nullopt;
  return JournalRecord{.file = {LoadBigEndian<std::uint32_t>(&text[1]),
                                Offset(LoadBigEndian<std::int64_t>(&text[5]))},
                       .position = LoadBigEndian<std::uint32_t>(&text[13]),
                       .previous_checksum = LoadBigEndian<std::uint32_t>(&text[17]),
                       .blocks = text.substr(kJournalHeaderBytes)};
}

rocksdb::IOStatus SegmentJournal::Append(const std::shared_ptr<Segment>& segment,
                                         std::span<const Segment::Batch> batches) {
  const std::size_t before = records_.size();
  const JournalRecord record{segment->file(), static_cast<std::uint32_t>(segment->file_bytes()),
                             segment->last_checksum()};
  records_ += record.EncodeHeader();
  rocksdb::IOStatus appended = segment->Append(batches, &records_);
  pending_.push_back({segment, records_.size() - before});
  return appended;
}

void SegmentJournal::Discard() {
  pending_.clear();
  records_.clear();
  if (records_.capacity() > kJournalWriteBytes) records_.shrink_to_fit();
}

std::size_t SegmentJournal::Commit() {
  if (pending_.empty()) return 0;
  const MutexLock lock(mutex_);
  File* const file = OpenFile();
  const std::size_t bytes = file != nullptr ? records_.size() : 0;
  if (file != nullptr) {
    const Status written = WritePending(*file);
    if (written) {
      for (const Pending& one : pending_) one.segment->NoteJournaled();
    } else {
      LOG_EVERY_T(WARNING, 60) << "fsyncing each segment instead: " << written.error().detail;
    }
    if (!written || file->bytes >= options_.file_bytes) {
      file->writable.reset();
      worker_.Wake();
    }
  }
  Discard();
  return bytes;
}

SegmentJournal::File* SegmentJournal::OpenFile() {
  if (options_.is_low_on_space()) return nullptr;
  if (!files_.empty() && files_.back().writable != nullptr) return &files_.back();
  if (!has_task_) has_task_ = worker_.Post([this] { RunCheckpoints(); }).has_value();
  if (!has_task_ || files_.size() == kJournalFilesMax) return nullptr;
  File file{directory_->path() / (std::to_string(++last_number_) + kJournalExtension),
            Clock::System().Now()};
  const rocksdb::IOStatus created = directory_->file_system().NewWritableFile(
      file.path, rocksdb::FileOptions(), &file.writable, nullptr);
  return created.ok() ? &files_.emplace_back(std::move(file)) : nullptr;
}

Status SegmentJournal::WritePending(File& file) {
  const std::string doing = "write " + file.path.string();
  const rocksdb::IOOptions options;
  const bool is_new = file.bytes == 0;
  std::string_view left = records_;
  std::string framed;
  framed.reserve(2 * std::min(left.size(), kJournalWriteBytes));
  for (const auto& [segment, bytes] : pending_) {
    file.segments.try_emplace(JournalRecord::Decode(left)->file, segment);
    file.framer.Add(left.substr(0, bytes), framed);
    left.remove_prefix(bytes);
    if (framed.size() < kJournalWriteBytes && !left.empty()) continue;
    GNEISS_RETURN_IF_ERROR(FromRocks(file.writable->Append(framed, options, nullptr), doing));
    file.bytes += framed.size();
    framed.clear();
  }
  GNEISS_RETURN_IF_ERROR(FromRocks(file.writable->Sync(options, nullptr), doing));
  return is_new ? SyncJournalNames(*directory_) : Status();
}

Status SegmentJournal::Forget(const SegmentFile& name) {
  const auto has_name = [&name](const File& file) { return file.segments.contains(name); };
  if (const MutexLock lock(mutex_); std::ranges::none_of(files_, has_name)) return {};
  return Checkpoint();
}

Status SegmentJournal::Checkpoint() {
  if (const MutexLock lock(mutex_); !files_.empty()) files_.back().writable.reset();
  return CheckpointClosedFiles(false);
}

void SegmentJournal::RunCheckpoints() {
  while (worker_.WaitFor(std::chrono::seconds(1))) {
    {
      const MutexLock lock(mutex_);
      has_task_ = !files_.empty();
      if (!has_task_) return;
      File& last = files_.back();
      if (Clock::System().Now() - last.created_at > kJournalAgeMax || options_.is_low_on_space())
        last.writable.reset();
    }
    const Status done = CheckpointClosedFiles(true);
    if (!done && done.error().code != Errc::kDiskFull) return options_.on_failure(done.error());
  }
}

// One segment at a time: the journal's own fsyncs wait behind whatever the disk has queued.
Status SegmentJournal::CheckpointClosedFiles(bool is_background) {
  const MutexLock one_at_a_time(checkpoint_mutex_);
  while (true) {
    const File* file = nullptr;  // stays in place, and does not change once it is closed
    {
      const MutexLock lock(mutex_);
      if (files_.empty() || files_.front().writable != nullptr) return {};
      file = &files_.front();
    }
    for (const auto& [name, known] : file->segments) {
      if (is_background && worker_.is_stopping()) return {};
      if (const auto segment = known.lock()) GNEISS_RETURN_IF_ERROR(segment->Sync());
    }
    const rocksdb::IOStatus deleted =
        directory_->file_system().DeleteFile(file->path, rocksdb::IOOptions(), nullptr);
    if (!deleted.IsPathNotFound())
      GNEISS_RETURN_IF_ERROR(FromRocks(deleted, "delete " + file->path.string()));
    GNEISS_RETURN_IF_ERROR(SyncJournalNames(*directory_));
    const MutexLock lock(mutex_);
    files_.pop_front();
  }
}

}  // namespace gneiss::engine
