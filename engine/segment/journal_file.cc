// SPDX-License-Identifier: Apache-2.0
#include "engine/segment/journal_file.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <format>
#include <random>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/files/file_mapping.h"
#include "engine/files/log_frame.h"
#include "engine/files/numbered_files.h"
#include "engine/files/rocks_file_system.h"
#include "engine/files/wal_scan.h"
#include "engine/format/format.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {
namespace {

// Positions in a record's header. The CRC covers all that follows it.
constexpr std::size_t kJournalCrcAt = 8, kJournalLengthAt = 12, kJournalSyncedAt = 16;
constexpr std::size_t kJournalIndexAt = 20, kJournalStoreAt = 24, kJournalTargetAt = 28;
constexpr std::size_t kJournalTargetBytes = 20;
constexpr std::size_t kJournalHeaderBytes = kJournalTargetAt + kJournalTargetBytes;
constexpr char kStoreJournalVersion = 1;

constexpr std::size_t kJournalPageBytes = 4096;
constexpr std::size_t kJournalBufferBytes = std::size_t{2} << 20;
// Zeros are written ahead of smaller writes only: a larger one hardly notices that the file grows.
constexpr std::size_t kSmallJournalWrite = std::size_t{64} << 10;
constexpr std::uint64_t kZerosAheadMax = std::uint64_t{512} << 10;

void EncodeJournalTarget(const JournalRecord& record, char* at) {
  StoreBigEndian(at, record.file.family_id);
  StoreBigEndian(at + 4, record.file.begin.value());
  StoreBigEndian(at + 12, record.position);
  StoreBigEndian(at + 16, record.previous_checksum);
}

// `text`: the target and the blocks.
JournalRecord DecodeJournalRecord(int store, std::string_view text) {
  return {.store = store,
          .file = {LoadBigEndian<std::uint32_t>(text.data()),
                   Offset(LoadBigEndian<std::int64_t>(&text[4]))},
          .position = LoadBigEndian<std::uint32_t>(&text[12]),
          .previous_checksum = LoadBigEndian<std::uint32_t>(&text[16]),
          .blocks = text.substr(kJournalTargetBytes)};
}

// The record that `rest` begins with; empty if it is not intact.
std::string_view IntactJournalRecord(std::string_view rest) {
  if (rest.size() <= kJournalHeaderBytes) return {};
  const std::size_t bytes = LoadBigEndian<std::uint32_t>(&rest[kJournalLengthAt]);
  if (bytes > rest.size() - kJournalHeaderBytes) return {};
  const std::string_view text = rest.substr(0, kJournalHeaderBytes + bytes);
  const std::uint32_t crc = Crc32c(AsBytes(text.substr(kJournalLengthAt)));
  return crc == LoadBigEndian<std::uint32_t>(&text[kJournalCrcAt]) ? text : std::string_view();
}

std::filesystem::path StoreJournalDirectory(const std::filesystem::path& store) {
  const std::filesystem::path path = (store / "").parent_path();
  return path.parent_path() / kJournalDirectory / path.filename();
}

}  // namespace

Result<std::unique_ptr<JournalFile>> JournalFile::Open(rocksdb::FileSystem& files,
                                                       const std::filesystem::path& directory,
                                                       std::uint64_t number,
                                                       const std::optional<Spare>& spare) {
  std::unique_ptr<JournalFile> opened(new JournalFile());
  std::random_device random;
  opened->salt_ = std::uniform_int_distribution<std::uint64_t>(1)(random);
  opened->path_ = directory / std::format("{}-{:016x}{}", number, opened->salt_, kJournalExtension);
  opened->size_ = spare ? spare->bytes : 0;
  rocksdb::IOStatus status;
  rocksdb::FileOptions options;
  for (const bool is_direct : {true, false}) {  // some file systems refuse O_DIRECT
    options.use_direct_writes = is_direct;
    status = spare ? files.ReuseWritableFile(opened->path_, spare->path, options, &opened->file_,
                                             nullptr)
                   : files.NewWritableFile(opened->path_, options, &opened->file_, nullptr);
    if (status.ok()) break;
  }
  if (status.ok()) status = SyncNames(files, directory);
  if (!status.ok()) {
    files.DeleteFile(opened->path_, {}, nullptr).PermitUncheckedError();
    return std::unexpected(FromRocks(status, "create " + opened->path_.string()).error());
  }
  opened->alignment_ =
      options.use_direct_writes ? opened->file_->GetRequiredBufferAlignment() : kJournalPageBytes;
  std::size_t room = kJournalBufferBytes + std::max(opened->alignment_, kJournalPageBytes);
  opened->memory_ = std::make_unique_for_overwrite<char[]>(room);
  void* begin = opened->memory_.get();
  std::align(room - kJournalBufferBytes, kJournalBufferBytes, begin, room);
  opened->buffer_ = {static_cast<char*>(begin), kJournalBufferBytes};
  return opened;
}

void JournalFile::Add(const JournalRecord& record, std::uint32_t synced_records) {
  const auto text = buffer_.subspan(buffered_, kJournalHeaderBytes + record.blocks.size());
  StoreBigEndian(text.data(), salt_);
  StoreBigEndian(&text[kJournalLengthAt], static_cast<std::uint32_t>(record.blocks.size()));
  StoreBigEndian(&text[kJournalSyncedAt], synced_records);
  StoreBigEndian(&text[kJournalIndexAt], records_);
  StoreBigEndian<std::int32_t>(&text[kJournalStoreAt], record.store);
  EncodeJournalTarget(record, &text[kJournalTargetAt]);
  std::memcpy(&text[kJournalHeaderBytes], record.blocks.data(), record.blocks.size());
  StoreBigEndian(&text[kJournalCrcAt], Crc32c(std::as_bytes(text.subspan(kJournalLengthAt))));
  buffered_ += text.size();
  ++records_;
}

Status JournalFile::WriteBuffer(std::size_t bytes) {
  const rocksdb::IOStatus written =
      file_->PositionedAppend({buffer_.data(), bytes}, position_, {}, nullptr);
  size_ = std::max(size_, position_ + bytes);
  return written.ok() ? Status() : FromRocks(written, "write " + path_.string());
}

// Each write begins in a sector of its own, so a torn one cannot damage an earlier one.
Status JournalFile::Write(std::span<const JournalRecord> records) {
  const std::uint32_t synced_records = records_;
  for (const JournalRecord& record : records) {
    if (buffered_ + kJournalHeaderBytes + record.blocks.size() > buffer_.size()) {
      const std::size_t whole = buffered_ - (buffered_ % alignment_);
      GNEISS_RETURN_IF_ERROR(WriteBuffer(whole));
      position_ += whole;
      buffered_ -= whole;
      std::memmove(buffer_.data(), buffer_.data() + whole, buffered_);
    }
    Add(record, synced_records);
  }
  const std::size_t padded = (buffered_ + alignment_ - 1) / alignment_ * alignment_;
  const bool writes_ahead = position_ + padded > size_ && padded < kSmallJournalWrite;
  const std::size_t bytes = padded + (writes_ahead ? std::min(size_, kZerosAheadMax) : 0);
  std::memset(buffer_.data() + buffered_, 0, bytes - buffered_);
  GNEISS_RETURN_IF_ERROR(WriteBuffer(bytes));
  position_ += padded;
  buffered_ = 0;
  const rocksdb::IOStatus synced = file_->Sync({}, nullptr);
  return synced.ok() ? Status() : FromRocks(synced, "sync " + path_.string());
}

Status JournalFile::Close() {
  memory_.reset();
  const auto file = std::move(file_);
  if (file == nullptr || size_ == position_) return {};
  return FromRocks(file->Truncate(position_, {}, nullptr), "truncate " + path_.string());
}

Result<std::vector<std::filesystem::path>> ListJournal(const std::filesystem::path& directory) {
  return EmptyIfMissing(ListNumberedFiles(directory, kJournalExtension));
}

// Neither the file's previous use nor a user's bytes can have its salt.
Result<std::uint32_t> ScanJournalFile(const std::filesystem::path& path,
                                      const JournalVisitor& visit) {
  const std::string stem = path.stem();
  const std::string_view digits = std::string_view(stem).substr(stem.find('-') + 1);
  std::uint64_t number = 0;
  std::from_chars(digits.begin(), digits.end(), number, 16);
  std::string salt(sizeof number, '\0');
  StoreBigEndian(salt.data(), number);
  GNEISS_ASSIGN_OR_RETURN(const auto mapping, FileMapping::OpenWhole(path));
  const std::string_view all = AsText(mapping->Slice(0, mapping->size()));
  std::uint32_t next = 0, missing = 0;
  // What follows a gap waits until a later write proves that the gap is damage, and no torn write.
  std::vector<std::string_view> held;
  for (std::size_t at = all.find(salt); at != all.npos; at = all.find(salt, at)) {
    const std::string_view text = IntactJournalRecord(all.substr(at));
    at += std::max<std::size_t>(text.size(), 1);
    if (text.empty()) continue;
    held.push_back(text);
    const auto synced = LoadBigEndian<std::uint32_t>(&text[kJournalSyncedAt]);
    auto one = held.begin();
    for (; one != held.end(); ++one) {
      const auto index = LoadBigEndian<std::uint32_t>(&(*one)[kJournalIndexAt]);
      if (index != next && next >= synced) break;
      missing += index - std::exchange(next, index + 1);
      JournalRecord record = DecodeJournalRecord(
          LoadBigEndian<std::int32_t>(&(*one)[kJournalStoreAt]), one->substr(kJournalTargetAt));
      record.follows_damage = missing > 0;
      GNEISS_RETURN_IF_ERROR(visit(record));
    }
    held.erase(held.begin(), one);
  }
  return std::max<std::uint32_t>(missing, mapping->lost() ? 1 : 0);
}

// A crash may leave it incomplete, or twice. `from` is still there then, and a replay is
// idempotent.
Status WriteStoreJournal(rocksdb::FileSystem& files, const std::filesystem::path& from, int store) {
  const std::filesystem::path directory = from.parent_path() / format::StoreDirectory(store);
  const std::string doing = "write to " + directory.string();
  GNEISS_RETURN_IF_ERROR(FromRocks(files.CreateDirIfMissing(directory, {}, nullptr), doing));
  GNEISS_ASSIGN_OR_RETURN(const auto earlier, ListNumberedFiles(directory, kStoreJournalExtension));
  const std::uint64_t number = earlier.empty() ? 1 : FileNumberOf(earlier.back().filename()) + 1;
  const std::filesystem::path path =
      directory / std::format("{}{}", number, kStoreJournalExtension);
  std::unique_ptr<rocksdb::FSWritableFile> file;
  GNEISS_RETURN_IF_ERROR(FromRocks(files.NewWritableFile(path, {}, &file, nullptr), doing));
  wal::Framer framer;
  const auto copied = ScanJournalFile(from, [&](const JournalRecord& record) -> Status {
    if (record.store != store) return {};
    std::string text(1 + kJournalTargetBytes, kStoreJournalVersion), framed;
    EncodeJournalTarget(record, &text[1]);
    framer.Add(text.append(record.blocks), framed);
    return FromRocks(file->Append(framed, {}, nullptr), doing);
  });
  const Status written =
      copied ? FromRocks(file->Sync({}, nullptr), doing) : std::unexpected(copied.error());
  if (!written) files.DeleteFile(path, {}, nullptr).PermitUncheckedError();
  GNEISS_RETURN_IF_ERROR(written);
  GNEISS_RETURN_IF_ERROR(FromRocks(SyncNames(files, directory), doing));
  return FromRocks(SyncNames(files, from.parent_path()), doing);
}

Result<std::vector<std::filesystem::path>> ListStoreJournals(const std::filesystem::path& store) {
  std::vector<std::filesystem::path> all;
  for (const auto& directory : {store / format::kSegmentsDirectory, StoreJournalDirectory(store)}) {
    GNEISS_ASSIGN_OR_RETURN(const auto some,
                            EmptyIfMissing(ListNumberedFiles(directory, kStoreJournalExtension)));
    all.append_range(some);
  }
  return all;
}

Result<bool> ScanStoreJournal(const std::filesystem::path& path, const JournalVisitor& visit) {
  const auto decode = [&](std::string_view text) -> Status {
    if (text.size() <= 1 + kJournalTargetBytes || text[0] != kStoreJournalVersion)
      return Fail(Errc::kStorage, path.string() + " is the journal of a later release");
    return visit(DecodeJournalRecord(0, text.substr(1)));
  };
  GNEISS_ASSIGN_OR_RETURN(const auto damage, ScanWal(path, decode));
  return !damage.empty() && !damage.front().at_end && !MayBeUnwritten(path, damage.front());
}

}  // namespace gneiss::engine
