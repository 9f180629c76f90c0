// SPDX-License-Identifier: Apache-2.0
#include "engine/housekeeping/file_compressor.h"

#include <glog/logging.h>
#include <zstd.h>
#include <algorithm>
#include <filesystem>

#include "engine/database/batch_cursor.h"
#include "engine/housekeeping/file_rewrite.h"
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

constexpr std::chrono::seconds kCompressInterval{2};
// Long enough for the log cleaner's next attempt.
constexpr std::chrono::seconds kPauseForOthers{20};
constexpr std::int64_t kDiskBlockBytes = 4096;

// RocksDB, too, wants an eighth to be saved.
constexpr double kRatioMax = 0.875;

// The compressed size as a share of the present one, by four samples.
Result<double> EstimateRatio(const std::shared_ptr<Family>& family, const LogFile& file) {
  constexpr int kSamples = 4;
  constexpr std::size_t kSampleBytes = std::size_t{64} << 10;
  std::size_t before = 0, after = 0;
  std::string compressed(ZSTD_compressBound(kSampleBytes), '\0');
  const auto cursor = BatchCursor::Open(family, ReadTier::kAll, Pinning::kPass);
  for (int i = 0; i < kSamples; ++i) {
    std::string sample;
    GNEISS_RETURN_IF_ERROR(
        cursor->Seek(file.min_offset + (file.max_offset - file.min_offset) / kSamples * i));
    while (cursor->valid() && cursor->base_offset() <= file.max_offset &&
           sample.size() < kSampleBytes) {
      sample += AsText(cursor->bytes()).substr(0, kSampleBytes - sample.size());
      GNEISS_RETURN_IF_ERROR(cursor->Next());
    }
    const std::size_t size =
        ZSTD_compress(compressed.data(), compressed.size(), sample.data(), sample.size(), 1);
    before += sample.size();
    after += ZSTD_isError(size) != 0 ? sample.size() : size;
  }
  return before == 0 ? 1.0 : static_cast<double>(after) / static_cast<double>(before);
}

// Whether it would stay on the disk for a snapshot, a clone or records that were set aside.
bool HasOtherLinks(const Store& store, const LogFile& file) {
  std::error_code error;
  return std::filesystem::hard_link_count(store.path() / file.name, error) != 1;
}

}  // namespace

void FileCompressor::Watch(const std::shared_ptr<RocksPartitionLog>& log) {
  const MutexLock lock(mutex_);
  arrivals_[log->ref()] = log;
  if (!has_task_) has_task_ = worker_.Post([this] { Run(); }).has_value();
}

void FileCompressor::CompressAll() {
  const MutexLock work(work_mutex_);
  while (VisitAll()) {
  }
}

void FileCompressor::AddStats(HousekeepingStats& stats) const {
  stats.compression_bytes_read = bytes_read_;
  stats.compression_bytes_written = bytes_written_;
}

void FileCompressor::Run() {
  do {
    CompressAll();
    const MutexLock work(work_mutex_);
    const MutexLock lock(mutex_);
    has_task_ = !partitions_.empty() || !arrivals_.empty();
    if (!has_task_) return;
  } while (worker_.Sleep(kCompressInterval));
}

bool FileCompressor::VisitAll() {
  {
    const MutexLock lock(mutex_);
    for (auto& [ref, log] : std::exchange(arrivals_, {})) partitions_[ref].log = std::move(log);
  }
  bool has_more = false;
  busy_since_ = Clock::System().Now();
  for (auto it = partitions_.begin(); it != partitions_.end();) {
    if (worker_.is_stopping() || ProcessMemory::Own().IsShort()) return false;
    const auto log = it->second.log.lock();
    const auto view = log != nullptr ? log->GetView() : std::nullopt;
    if (view && view->config.compression_lag_ms) {
      has_more = Visit((it++)->second, *log, *view) || has_more;
    } else {
      it = partitions_.erase(it);
    }
  }
  return has_more;
}

bool FileCompressor::Visit(Partition& partition, const RocksPartitionLog& log, const View& view) {
  // A repair, a move or a backup is at work on these files.
  if (log.health().is_unreadable || view.family->rules()->cleaning_paused()) return false;
  if (clock_.Now() < partition.paused_until) return false;
  const Result<bool> has_changed = partition.files.Refresh(view.family);
  if (!has_changed) return false;  // the housekeeper reports it
  const std::vector<LogFile>& files = partition.files.files();
  if (*has_changed) {
    auto known = std::exchange(partition.skipped, {});
    for (const LogFile& file : files) partition.skipped.insert(known.extract(file.name));
  }
  // Retention needs the FamilyClaim too, and goes first.
  const Offset expired = view.family->rules()->drop_below();
  if (!files.empty() && !files.front().damaged && files.front().max_offset < expired) return false;
  // RocksDB would merge a file of level 0 with the older ones, which it is about to move down.
  const bool has_level0_backlog = std::ranges::count(files, 0, &LogFile::level) > 1;
  const auto store = log.store().lock();
  if (store == nullptr) return false;
  // Only this can make room then, and a log that is being restored has no high watermark yet.
  const bool is_tight = store->is_tight();
  if (is_tight) store->HurrySegments();
  // The newest stays longest. Timestamps count since a new replica has old records in new files.
  const TimestampMs due = clock_.WallMs() - *view.config.compression_lag_ms;
  const auto file = std::ranges::find_if(files.rbegin(), files.rend(), [&](const LogFile& one) {
    if (one.level == 0 && has_level0_backlog) return false;
    return !one.is_compressed && !one.damaged && one.file_bytes > kDiskBlockBytes &&
           one.max_offset >= view.log_start.offset &&
           std::min(one.written_first, one.newest) <= due &&
           !partition.skipped.contains(one.name) &&
           (is_tight ? !HasOtherLinks(*store, one) : one.max_offset < view.high_watermark);
  });
  if (file == files.rend()) return false;
  const Status done = Compress(partition, *store, view, *file);
  if (!is_tight) Rest();
  if (done || done.error().code == Errc::kWouldBlock) return done.has_value();
  LOG_EVERY_T(WARNING, 60) << "cannot compress a file partition=" << log.topic_partition()
                           << " error=" << done.error().detail;
  if (done.error().code == Errc::kCorrupt) partition.skipped.insert(file->name);
  partition.paused_until = clock_.Now() + kPauseForOthers;
  return false;
}

Status FileCompressor::Compress(Partition& partition, const Store& store, const View& view,
                                const LogFile& file) {
  GNEISS_ASSIGN_OR_RETURN(const double ratio, EstimateRatio(view.family, file));
  if (ratio >= kRatioMax) {
    partition.skipped.insert(file.name);
    return {};
  }
  const double share_needed = std::min(1.0, 2 * ratio);
  if (!store.CanStillTake(
          static_cast<std::uint64_t>(share_needed * static_cast<double>(file.file_bytes))))
    return Fail(Errc::kWouldBlock, "the disk is full");
  store.NoteCompression();
  const auto is_awaited = [&view, before = FamilyClaim::Refusals(*view.family)] {
    return FamilyClaim::Refusals(*view.family) != before;
  };
  const auto pace = [&] {
    store.NoteCompression();
    if (!is_awaited() && !store.is_tight() && store.health() == StoreHealth::kWritable) Rest();
  };
  GNEISS_ASSIGN_OR_RETURN(
      const RewriteResult result,
      RewriteFiles(view.family, {&file, 1}, INT64_MAX, {.compresses = true, .pace = pace}));
  if (!result.done) return Fail(Errc::kWouldBlock, "its files are being rewritten");
  if (is_awaited()) partition.paused_until = clock_.Now() + kPauseForOthers;
  bytes_read_ += static_cast<std::uint64_t>(file.file_bytes);
  bytes_written_ += result.bytes_written;
  return {};
}

// Keeps it to a third of a core, and to less on a busy machine. A low priority would starve it
// while it holds the FamilyClaim.
void FileCompressor::Rest() {
  const auto busy = Clock::System().Now() - busy_since_;
  worker_.Sleep(std::min<Worker::Duration>(2 * busy, std::chrono::milliseconds(100)));
  busy_since_ = Clock::System().Now();
}

}  // namespace gneiss::engine
