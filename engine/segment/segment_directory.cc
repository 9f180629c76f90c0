// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/segment_directory.h"

#include <glog/logging.h>

#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <random>
#include <system_error>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/files/failed_sync.h"
#include "engine/files/keep_damaged.h"
#include "engine/files/timed_write.h"
#include "engine/format/format.h"
#include "engine/segment/segment_tail.h"
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

// A tenth of what may be open is the aim; beyond it files stay as large as this, or they would be
// joined later.
constexpr std::int64_t kOpenBytesShare = 10;
constexpr int kRoomForFilesLeast = 16;
constexpr std::int64_t kSegmentBytesLeast = std::int64_t{20} << 20;
constexpr std::int64_t kSegmentBytesMost = std::int64_t{128} << 20;
constexpr std::size_t kSegmentBatchesLeast = 2048;
// Only where memory is short. A flush of thousands of memtables makes far smaller files still.
constexpr std::size_t kSteadyBatchesLeast = 512;
constexpr std::size_t kMemoryPerBatch = 40;
constexpr std::string_view kOpen = ".open";
constexpr std::string_view kSealed = ".sst";
constexpr std::string_view kForRocks = ".taken";
constexpr std::string_view kWorkplace = "anew-";  // and whose

std::atomic<std::int64_t> unindexed_of_process = 0;

template <class T>
bool ReadNumber(std::string_view text, T& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

// As RocksDB makes them: 20 digits of base 36.
std::string NewSessionId() {
  constexpr std::string_view kDigits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  std::random_device random;
  std::string id(20, '0');
  for (char& digit : id) digit = kDigits[random() % kDigits.size()];
  return id;
}

}  // namespace

std::string SegmentFile::Name() const {
  std::array<char, 48> name;
  std::snprintf(name.data(), name.size(), "%010u-%020lld%s", family_id,
                static_cast<long long>(begin.value()), sealed ? kSealed.data() : kOpen.data());
  return name.data();
}

std::optional<SegmentFile> SegmentFile::Parse(std::string_view name) {
  SegmentFile file;
  const std::size_t dot = name.find('.'), dash = name.find('-');
  if (dot == name.npos || dash >= dot) return std::nullopt;
  file.sealed = name.substr(dot) == kSealed;
  std::int64_t begin = 0;
  if (!file.sealed && name.substr(dot) != kOpen) return std::nullopt;
  if (!ReadNumber(name.substr(0, dash), file.family_id)) return std::nullopt;
  if (!ReadNumber(name.substr(dash + 1, dot - dash - 1), begin) || begin < 0) return std::nullopt;
  file.begin = Offset(begin);
  return file;
}

fs::path SegmentIndexPath(const fs::path& path) {
  return path.parent_path().parent_path() / format::kSegmentIndexDirectory / path.stem();
}

SegmentDirectory::SegmentDirectory(fs::path path, std::shared_ptr<rocksdb::FileSystem> file_system)
    : path_(std::move(path)), file_system_(std::move(file_system)), session_id_(NewSessionId()) {}

Result<std::unique_ptr<SegmentDirectory>> SegmentDirectory::Open(
    fs::path path, std::shared_ptr<rocksdb::FileSystem> file_system) {
  std::unique_ptr<SegmentDirectory> directory(
      new SegmentDirectory(std::move(path), std::move(file_system)));
  std::error_code error;
  fs::create_directories(directory->path_, error);
  if (error) {
    return FromSystem(error, "create " + directory->path_.string());
  }
  for (fs::directory_iterator it(directory->path_, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename().string();
    if (const auto file = SegmentFile::Parse(name)) {
      directory->left_[file->family_id].push_back(*file);
    } else if (name.ends_with(kForRocks) || name.starts_with(kWorkplace)) {
      std::error_code ignored;  // a second name, or what was not finished: the files have their own
      fs::remove_all(it->path(), ignored);
    }
  }
  if (error) {
    return FromSystem(error, "list " + directory->path_.string());
  }
  for (auto& [family, files] : directory->left_) std::ranges::sort(files);
  directory->RemoveStrayIndexes();
  GNEISS_RETURN_IF_ERROR(
      FromRocks(directory->file_system_->NewDirectory(directory->path_, rocksdb::IOOptions(),
                                                      &directory->names_, nullptr),
                "open " + directory->path_.string()));
  return directory;
}

void SegmentDirectory::RemoveStrayIndexes() const {
  std::error_code error, ignored;
  for (fs::directory_iterator it(database() / format::kSegmentIndexDirectory, error), end;
       !error && it != end; it.increment(error)) {
    const auto file = SegmentFile::Parse(it->path().filename().string() + std::string(kOpen));
    if (file && std::ranges::count(Left(file->family_id), file->begin, &SegmentFile::begin) == 0)
      fs::remove(it->path(), ignored);
  }
}

std::vector<SegmentFile> SegmentDirectory::Left(std::uint32_t family_id) const {
  const auto left = left_.find(family_id);
  return left == left_.end() ? std::vector<SegmentFile>() : left->second;
}

std::vector<std::uint32_t> SegmentDirectory::FamiliesLeft() const {
  std::vector<std::uint32_t> families;
  for (const auto& [family, files] : left_) families.push_back(family);
  return families;
}

SegmentDirectory::WritableFile SegmentDirectory::Counted(
    std::unique_ptr<rocksdb::FSWritableFile> file) const {
  ++*open_files_;
  return {file.release(), [count = open_files_](rocksdb::FSWritableFile* closed) {
            delete closed;
            --*count;
          }};
}

Result<SegmentDirectory::WritableFile> SegmentDirectory::Create(const SegmentFile& file) {
  std::unique_ptr<rocksdb::FSWritableFile> opened;
  const fs::path path = PathOf(file);
  GNEISS_RETURN_IF_ERROR(
      FromRocks(file_system_->NewWritableFile(path, rocksdb::FileOptions(), &opened, nullptr),
                "create " + path.string()));
  return Counted(std::move(opened));
}

Result<SegmentDirectory::WritableFile> SegmentDirectory::Reopen(const SegmentFile& file) {
  std::unique_ptr<rocksdb::FSWritableFile> opened;
  const fs::path path = PathOf(file);
  GNEISS_RETURN_IF_ERROR(
      FromRocks(file_system_->ReopenWritableFile(path, rocksdb::FileOptions(), &opened, nullptr),
                "open " + path.string()));
  return Counted(std::move(opened));
}

Status SegmentDirectory::Rename(const SegmentFile& from, const SegmentFile& to) {
  return FromRocks(
      file_system_->RenameFile(PathOf(from), PathOf(to), rocksdb::IOOptions(), nullptr),
      "rename " + PathOf(from).string());
}

fs::path SegmentDirectory::LinkOf(const SegmentFile& file) const {
  return PathOf(file).replace_extension(kForRocks);
}

void SegmentDirectory::RemoveLink(const SegmentFile& file) {
  file_system_->DeleteFile(LinkOf(file), rocksdb::IOOptions(), nullptr).PermitUncheckedError();
}

void SegmentDirectory::RemoveIndex(const SegmentFile& file) const {
  const fs::path index = SegmentIndexPath(PathOf(file));
  RunTimedWrite(*file_system_, index, [&index] { ::unlink(index.c_str()); });
}

void SegmentDirectory::Remove(const SegmentFile& file) {
  RemoveLink(file);
  RemoveIndex(file);
  const rocksdb::IOStatus removed =
      file_system_->DeleteFile(PathOf(file), rocksdb::IOOptions(), nullptr);
  LOG_IF(WARNING, !removed.ok()) << "segment stays until the next start path=" << PathOf(file)
                                 << " error=" << removed.ToString();
}

Result<fs::path> SegmentDirectory::LinkForRocks(const SegmentFile& file) {
  fs::path link = LinkOf(file);
  RemoveLink(file);
  GNEISS_RETURN_IF_ERROR(
      FromRocks(file_system_->LinkFile(PathOf(file), link, rocksdb::IOOptions(), nullptr),
                "link " + link.string()));
  return link;
}

Result<std::unique_ptr<SegmentDirectory>> SegmentDirectory::OpenWorkplace(
    std::uint32_t family_id) const {
  const fs::path workplace = path_ / (std::string(kWorkplace) + std::to_string(family_id));
  std::error_code error;
  fs::remove_all(workplace, error);
  if (error) return FromSystem(error, "clear " + workplace.string());
  return Open(workplace, file_system_);
}

Status SegmentDirectory::TakeFrom(const SegmentDirectory& workplace, const SegmentFile& file) {
  const fs::path path = workplace.PathOf(file);
  RemoveIndex(file);
  GNEISS_RETURN_IF_ERROR(
      FromRocks(file_system_->RenameFile(path, PathOf(file), rocksdb::IOOptions(), nullptr),
                "rename " + path.string()));
  std::error_code ignored;  // then the next start removes it
  fs::remove(workplace.path(), ignored);
  return {};
}

void SegmentDirectory::KeepDamaged(const SegmentFile& file) {
  engine::KeepDamaged(database(), PathOf(file), *file_system_);
}

void SegmentDirectory::NoteFailedSync() const { engine::NoteFailedSync(database()); }

SegmentDirectory::Seat SegmentDirectory::SeatOf(const Count& taken) {
  ++*taken;
  return Seat(nullptr, [taken](void*) { --*taken; });
}

SegmentDirectory::Limits SegmentDirectory::LimitsAmong(int partitions) const {
  constexpr std::int64_t kOpenBytesPerBatch = 4096;
  constexpr std::size_t kBatchesMost = 1 << 18;
  constexpr int kFactsOfAll = 300'000, kFactsLeast = 1024, kFactsMost = 16'384;
  partitions = std::max(partitions, 1);
  const std::int64_t share = open_bytes_max_ / partitions;
  return {.bytes = std::clamp(share / kOpenBytesShare, std::min(kSegmentBytesLeast, share),
                              kSegmentBytesMost),
          .batches = std::clamp(static_cast<std::size_t>(share / kOpenBytesPerBatch),
                                kSegmentBatchesLeast, kBatchesMost),
          .facts = static_cast<std::size_t>(
              std::clamp(kFactsOfAll / partitions, kFactsLeast, kFactsMost))};
}

SegmentDirectory::Limits SegmentDirectory::SteadyLimits() const {
  const auto seats = static_cast<std::size_t>(std::max(steady_seats_taken_->load(), 1));
  Limits limits = LimitsAmong(*seats_taken_);
  limits.batches =
      std::clamp(steady_memory_ / kMemoryPerBatch / seats, kSteadyBatchesLeast, limits.batches);
  return limits;
}

bool SegmentDirectory::admits_steady() const {
  const int taken = *steady_seats_taken_;
  return !full() && taken < seats_ * 4 / 5 &&
         std::cmp_less(taken, steady_memory_ / kMemoryPerBatch / kSteadyBatchesLeast);
}

// Larger writes cost less, but only a few partitions can be fast enough for that to matter.
std::size_t SegmentDirectory::TailBytesMax() const {
  constexpr std::size_t kBytesOfLargeTails = std::size_t{8} << 20, kSmallTailBytes = 64 << 10;
  const auto seats = static_cast<std::size_t>(std::max(seats_taken_->load(), 1));
  return std::min(tail_memory_ / seats,
                  std::clamp(kBytesOfLargeTails / seats, kSmallTailBytes, kTailBytesMax));
}

void SegmentDirectory::SetTailMemory(std::size_t of_store, std::size_t of_process) {
  tail_memory_ = of_store;
  all_tail_memory_ = of_process;
}

// Tails have spare room, and readers keep some, hence twice the budget.
bool SegmentDirectory::AreTailsOverBudget() const {
  return SegmentTail::BytesOfProcess() / 2 > all_tail_memory_ || ProcessMemory::Own().IsShort();
}

void SegmentDirectory::AddUnindexed(std::int64_t bytes) {
  unindexed_.fetch_add(bytes, std::memory_order_relaxed);
  unindexed_of_process.fetch_add(bytes, std::memory_order_relaxed);
}

void SegmentDirectory::SetUnindexedShared(bool is_shared) {
  const std::int64_t unshared = is_shared ? 0 : unindexed_.load();
  unindexed_of_process += unshared_.exchange(unshared) - unshared;
}

double SegmentDirectory::UnindexedShare() const {
  constexpr std::int64_t kOwnWeight = 64;
  return static_cast<double>(std::min(unindexed_of_process.load(), kOwnWeight * unindexed_)) /
         static_cast<double>(unindexed_max_);
}

int SegmentDirectory::room_for_files() const {
  return std::max(kRoomForFilesLeast, open_files_max_ * 3 / 2 - open_files_->load());
}

Status SegmentDirectory::SyncNames() {
  const std::uint64_t covered = last_name_;
  GNEISS_RETURN_IF_ERROR(FromRocks(names_->FsyncWithDirOptions(rocksdb::IOOptions(), nullptr, {}),
                                   "sync " + path_.string()));
  for (std::uint64_t known = synced_name_; known < covered;) {
    if (synced_name_.compare_exchange_weak(known, covered)) break;
  }
  return {};
}

}  // namespace gneiss::engine
