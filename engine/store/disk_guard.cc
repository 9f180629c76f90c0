// SPDX-License-Identifier: Apache-2.0
#include "engine/store/disk_guard.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>
#include <system_error>
#include <utility>

#include "engine/format/format.h"
#include "protocol/base/thread_name.h"

namespace gneiss::engine {
namespace {

// Producers overshoot the limit by what they write between two looks.
constexpr std::uint64_t kLooksPerLimit = 16, kBytesBetweenLooksMin = 256 << 10;
constexpr std::uint64_t kFreeShareOfVolume = 8, kReserveShareOfVolume = 32;
// An attempt to make the reserve may take the last of a quota for a moment, which others need.
constexpr int kLooksBetweenAttempts = 10;

// There is room again only when there is clearly more than the limit.
std::uint64_t Enough(std::uint64_t free_min) { return free_min + free_min / 4; }

}  // namespace

DiskGuard::DiskGuard(DiskGuardOptions options)
    : options_(std::move(options)), reserve_(options_.directory / format::kReserveFile) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(options_.directory, error);
  if (!error) {
    options_.free_bytes_min =
        std::min(options_.free_bytes_min, std::uint64_t{space.capacity} / kFreeShareOfVolume);
    options_.reserve_bytes =
        std::min(options_.reserve_bytes, std::uint64_t{space.capacity} / kReserveShareOfVolume);
  }
  // One that a kill has left half made is made again.
  has_reserve_ = std::filesystem::file_size(reserve_, error) == options_.reserve_bytes && !error;
  Look(false);
  look_now_ = true;  // for the reserve: the start does not wait for it
  thread_ = std::thread([this] { Run(); });
}

DiskGuard::~DiskGuard() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    wake_.NotifyOne();
  }
  thread_.join();
}

void DiskGuard::Wrote(std::size_t bytes) {
  const std::uint64_t step =
      std::max(options_.free_bytes_min / kLooksPerLimit, kBytesBetweenLooksMin);
  if (written_.fetch_add(bytes, std::memory_order_relaxed) + bytes < step) return;
  written_ = 0;
  MutexLock lock(mutex_);
  look_now_ = true;
  wake_.NotifyOne();
}

void DiskGuard::FoundFull() {
  MutexLock lock(mutex_);
  look_now_ = true;
  found_full_ = true;
  wake_.NotifyOne();
}

void DiskGuard::Run() {
  NameThisThread("disk-guard");
  while (true) {
    bool found_full = false;
    {
      MutexLock lock(mutex_);
      if (!look_now_ && !stopping_) wake_.WaitFor(mutex_, options_.interval);
      if (stopping_) return;
      look_now_ = false;
      found_full = std::exchange(found_full_, false);
    }
    Look(found_full);
    if ((!has_reserve_ || found_by_write_) && room_for_reserve_) MakeReserve();
  }
}

void DiskGuard::Look(bool found_full) {
  std::uint64_t free_bytes = 0;
  const rocksdb::IOStatus asked = options_.file_system->GetFreeSpace(
      options_.directory, rocksdb::IOOptions(), &free_bytes, nullptr);
  if (!asked.ok()) {
    LOG_EVERY_T(WARNING, 60) << "free space is not known dir=" << options_.directory.string()
                             << " error=" << asked.ToString();
    return;
  }
  std::error_code error;  // somebody may have removed it to get at its room
  if (has_reserve_ && !std::filesystem::exists(reserve_, error) && !error) has_reserve_ = false;
  const std::uint64_t enough = Enough(options_.free_bytes_min);
  is_tight_ = free_bytes < 2 * enough;
  // Without a reserve there is no way to find out but to write.
  if (found_full) found_by_write_ = options_.reserve_bytes != 0;
  const bool lacks_inodes = LacksInodes();
  {
    // Under a quota, or without inodes, the free bytes say little.
    const bool is_unsure = found_by_write_ || lacks_inodes;
    MutexLock lock(mutex_);
    headroom_.Update(is_unsure ? std::min(free_bytes, options_.reserve_bytes) : free_bytes,
                     options_.free_bytes_min);
  }
  if (found_full || free_bytes < options_.free_bytes_min || lacks_inodes) {
    SetLow(true, free_bytes);
  } else if (free_bytes >= enough && !found_by_write_) {
    SetLow(false, free_bytes);
  }
  if (has_reserve_ && (found_full || free_bytes < options_.reserve_bytes)) {
    GiveUpReserve(free_bytes);
  }
  room_for_reserve_ = !found_full && free_bytes >= enough + options_.reserve_bytes;
}

// Some file systems make them as they need them, and say that there are none.
bool DiskGuard::LacksInodes() const {
  struct statvfs volume{};
  if (::statvfs(options_.directory.c_str(), &volume) != 0 || volume.f_files == 0) return false;
  const std::uint64_t least =
      std::min<std::uint64_t>(options_.free_inodes_min, volume.f_files / kFreeShareOfVolume);
  return volume.f_favail < (low() ? Enough(least) : least);
}

bool DiskGuard::TakeHeadroom(Headroom headroom, std::size_t bytes) {
  MutexLock lock(mutex_);
  return headroom_.Take(headroom, bytes);
}

void DiskGuard::NoteCompression() {
  compresses_until_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
}

bool DiskGuard::AwaitsCompression() const {
  return is_tight() && std::chrono::steady_clock::now() < compresses_until_.load();
}

bool DiskGuard::HasRoomFor(std::uint64_t bytes) const {
  return CanStillTake(Enough(options_.free_bytes_min) + bytes);
}

bool DiskGuard::CanStillTake(std::uint64_t bytes) const {
  std::uint64_t free_bytes = 0;
  const rocksdb::IOStatus asked = options_.file_system->GetFreeSpace(
      options_.directory, rocksdb::IOOptions(), &free_bytes, nullptr);
  return !asked.ok() || free_bytes >= bytes;
}

void DiskGuard::SetLow(bool low, std::uint64_t free_bytes) {
  if (low_.exchange(low) == low) return;
  if (low) {
    LOG(ERROR) << "disk is low on space, appends are refused dir=" << options_.directory.string()
               << " free_bytes=" << free_bytes << " free_bytes_min=" << options_.free_bytes_min
               << (LacksInodes() ? " cause=\"too few inodes\"" : "");
  } else {
    LOG(INFO) << "disk space is available again, appends resume dir=" << options_.directory.string()
              << " free_bytes=" << free_bytes;
  }
}

void DiskGuard::GiveUpReserve(std::uint64_t free_bytes) {
  const rocksdb::IOStatus removed =
      options_.file_system->DeleteFile(reserve_, rocksdb::IOOptions(), nullptr);
  has_reserve_ = !removed.ok();
  LOG(ERROR) << "disk is full, the reserve is released so that data can be removed dir="
             << options_.directory.string() << " free_bytes=" << free_bytes
             << " reserve_bytes=" << options_.reserve_bytes
             << (removed.ok() ? "" : " error=" + removed.ToString());
}

// That there is room for it is also the proof that the next write will not find the disk full
// again.
void DiskGuard::MakeReserve() {
  if (options_.reserve_bytes == 0 || looks_until_attempt_-- > 0) return;
  const std::error_code error = AllocateReserve();
  has_reserve_ = !error;
  const bool full = error == std::errc::no_space_on_device || error.value() == EDQUOT;
  looks_until_attempt_ = full ? kLooksBetweenAttempts : 0;
  if (!full && std::exchange(found_by_write_, false)) {
    MutexLock lock(mutex_);
    look_now_ = true;  // appends may go on
  }
  if (!error) return;
  LOG_EVERY_T(WARNING, 600) << "cannot create the reserve file dir=" << options_.directory.string()
                            << " error=" << error.message();
}

// Allocated, not written: it costs no I/O. Twice as much at first when a quota may be at its end.
std::error_code DiskGuard::AllocateReserve() const {
  const auto bytes = static_cast<off_t>(options_.reserve_bytes);
  const int file = ::open(reserve_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (file < 0) return {errno, std::generic_category()};
  int error = ::posix_fallocate(file, 0, found_by_write_ ? 2 * bytes : bytes);
  if (error == 0 && ::ftruncate(file, bytes) != 0) error = errno;
  ::close(file);
  std::error_code ignored;
  if (error != 0) std::filesystem::remove(reserve_, ignored);
  return {error, std::generic_category()};
}

}  // namespace gneiss::engine
