// SPDX-License-Identifier: Apache-2.0
#include "engine/files/synced_sizes.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

#include "engine/base/descriptor.h"
#include "engine/files/small_files.h"
#include "engine/files/timed_write.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {

SyncedSizes::Sizes SyncedSizes::Read(const std::filesystem::path& database) {
  std::ifstream file(database / kSyncedSizesFile);
  Sizes sizes;
  std::string text;
  for (std::string line; std::getline(file, line); text += line + "\n") {
    if (line + "\n" == ChecksumLine(text)) return sizes;
    std::istringstream fields(line);
    std::string name;
    fields >> name;
    if (!(fields >> sizes[name].size >> sizes[name].head)) break;
  }
  return {};
}

void SyncedSizes::Start(std::filesystem::path database, const Sizes& inherited) {
  const MutexLock lock(mutex_);
  database_ = std::move(database);
  for (const auto& [name, entry] : inherited) {
    std::error_code ignored;
    if (std::filesystem::exists(database_ / name, ignored)) files_[name] = {.entry = entry};
  }
  Write();
}

void SyncedSizes::LimitRate() {
  const MutexLock lock(mutex_);
  is_rate_limited_ = true;
}

void SyncedSizes::OnCreated(const std::filesystem::path& file) {
  const MutexLock lock(mutex_);
  files_[file.filename()] = {.serial = ++created_};
  if (file.extension() == ".log") newest_wal_ = created_;
}

std::uint32_t SyncedSizes::HeadOf(std::string_view bytes) {
  return bytes.size() < 4 ? 0 : LoadBigEndian<std::uint32_t>(AsBytes(bytes).data());
}

void SyncedSizes::OnFirstWrite(const std::filesystem::path& file, std::string_view bytes) {
  const MutexLock lock(mutex_);
  const auto known = files_.find(file.filename());
  if (known == files_.end()) return;
  known->second.entry.head = HeadOf(bytes);
  Write();
}

void SyncedSizes::OnSynced(const std::filesystem::path& file, std::uint64_t size) {
  const MutexLock lock(mutex_);
  const auto known = files_.find(file.filename());
  if (known == files_.end() || known->second.entry.size >= size) return;
  known->second.entry.size = size;
  if (!is_rate_limited_ || known->second.serial != newest_wal_ ||
      Clock::System().Now() - written_at_ >= std::chrono::seconds(1)) {
    Write();
  }
}

void SyncedSizes::OnDeleted(const std::filesystem::path& file) {
  const MutexLock lock(mutex_);
  if (files_.erase(file.filename()) > 0) Write();
}

std::uint64_t SyncedSizes::created() const {
  const MutexLock lock(mutex_);
  return created_;
}

void SyncedSizes::OnDirectorySynced(std::uint64_t created) {
  const MutexLock lock(mutex_);
  if (created <= named_) return;
  named_ = created;
  Write();
}

void SyncedSizes::Flush() {
  const MutexLock lock(mutex_);
  Write();
}

// In place, which needs no free space. Readers stop at the checksum.
void SyncedSizes::Write() {
  if (database_.empty()) return;
  std::string text;
  for (const auto& [name, file] : files_) {
    if (file.serial <= named_)
      text += name + " " + std::to_string(file.entry.size) + " " + std::to_string(file.entry.head) +
              "\n";
  }
  text += ChecksumLine(text);
  if (text == written_) return;
  written_at_ = Clock::System().Now();
  const std::filesystem::path path = database_ / kSyncedSizesFile;
  const bool has_same_size = text.size() == written_.size();
  bool is_written = false;
  RunTimedWrite(file_system_, path, [&] {
    const Descriptor out(path, O_WRONLY | O_CREAT);
    is_written = out.ok() && ::pwrite(out.get(), text.data(), text.size(), 0) == std::ssize(text) &&
                 (has_same_size || ::ftruncate(out.get(), std::ssize(text)) == 0);
  });
  if (is_written) written_ = std::move(text);
}

}  // namespace gneiss::engine
