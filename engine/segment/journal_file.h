// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/segment/segment_directory.h"
#include "protocol/base/result.h"

// The files of the journal (docs/on-disk-format.md#the-journal).
namespace gneiss::engine {

// ON DISK: never rename.
inline constexpr char kJournalDirectory[] = "journal";  // in a log directory
inline constexpr char kJournalExtension[] = ".jnl";
inline constexpr char kSpareJournalExtension[] = ".spare";
inline constexpr char kStoreJournalExtension[] = ".journal";

// What one append has added to a segment.
struct JournalRecord {
  int store = 0;
  SegmentFile file;
  std::uint32_t position = 0;
  std::uint32_t previous_checksum = 0;  // the four bytes before `position`
  std::string_view blocks{};
  bool follows_damage = false;  // a scan has missed records before it
};
using JournalVisitor = std::function<Status(const JournalRecord&)>;

// JournalFile writes one file of the journal, past the page cache. An fsync is fastest if it only
// overwrites, so the file is recycled, or else filled with zeros ahead of the records.
// Threads: one at a time.
class JournalFile {
 public:
  // A file whose records are no longer needed.
  struct Spare {
    std::filesystem::path path;
    std::uint64_t bytes = 0;
  };

  // The file's name is durable when it returns.
  static Result<std::unique_ptr<JournalFile>> Open(rocksdb::FileSystem& files,
                                                   const std::filesystem::path& directory,
                                                   std::uint64_t number,
                                                   const std::optional<Spare>& spare);

  // Writes and fsyncs. REQUIRES: no earlier call has failed.
  Status Write(std::span<const JournalRecord> records);
  // Removes what is left of the file's previous use, and frees the buffer.
  Status Close();

  const std::filesystem::path& path() const { return path_; }
  std::uint64_t bytes() const { return position_; }

 private:
  JournalFile() = default;
  void Add(const JournalRecord& record, std::uint32_t synced_records);
  Status WriteBuffer(std::size_t bytes);

  std::filesystem::path path_;
  std::uint64_t salt_ = 0;
  std::unique_ptr<rocksdb::FSWritableFile> file_;
  std::size_t alignment_ = 0;
  std::uint64_t position_ = 0;  // of the buffer's first byte
  std::uint64_t size_ = 0;
  std::uint32_t records_ = 0;
  std::unique_ptr<char[]> memory_;
  std::span<char> buffer_;  // in memory_, aligned
  std::size_t buffered_ = 0;
};

// The files with records in `directory`, oldest first.
Result<std::vector<std::filesystem::path>> ListJournal(const std::filesystem::path& directory);

// Visits the intact records of a file, in order. Returns how many are missing that had been
// fsynced: a torn last write is no damage.
Result<std::uint32_t> ScanJournalFile(const std::filesystem::path& path,
                                      const JournalVisitor& visit);

// A store journal has the records of one store. Releases up to 0.6.0 wrote them all the time. Now
// one is written only for a store that could not take its records.
Status WriteStoreJournal(rocksdb::FileSystem& files, const std::filesystem::path& from, int store);
// Those of the store at `store`, oldest first.
Result<std::vector<std::filesystem::path>> ListStoreJournals(const std::filesystem::path& store);
// Returns whether the file is damaged.
Result<bool> ScanStoreJournal(const std::filesystem::path& path, const JournalVisitor& visit);

}  // namespace gneiss::engine
