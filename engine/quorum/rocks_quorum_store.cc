// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <glog/logging.h>
#include <rocksdb/write_batch.h>
#include <unistd.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "engine/api/quorum_store.h"
#include "engine/base/rocks_status.h"
#include "engine/base/sync_directory.h"
#include "engine/database/database.h"
#include "engine/files/failed_sync.h"
#include "engine/files/passing_errors.h"
#include "engine/files/small_files.h"
#include "engine/format/quorum_format.h"
#include "engine/rocks/rocks_options.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

// Released when the disk is full: freeing space by deleting a topic needs the quorum.
constexpr std::uintmax_t kQuorumReserveBytes = 16 << 20;

class RocksQuorumStore final : public QuorumStore {
 public:
  RocksQuorumStore(fs::path directory, const std::shared_ptr<rocksdb::FileSystem>& files)
      : directory_(std::move(directory)), files_(std::make_shared<PassingErrors>(files)) {}

  Result<QuorumState> Load() override {
    GNEISS_RETURN_IF_ERROR(Classify(Open()));
    GNEISS_ASSIGN_OR_RETURN(QuorumState state, ReadAll());
    const bool was_used = Exists(properties_path()) || state.hard_state || state.snapshot;
    if (was_used && !state.identity) return Damaged("its identity is missing");
    snapshot_index_ = last_index_ = state.snapshot ? state.snapshot->index : 0;
    for (const QuorumEntry& entry : state.entries) {
      if (entry.index != ++last_index_) return Damaged("its log has a gap");
    }
    MakeReserve();
    return state;
  }

  Status Write(const QuorumState& change, QuorumWriteOptions options) override {
    if (database_ == nullptr) return Fail(Errc::kStorage, directory_.string() + " is not open");
    rocksdb::WriteBatch batch;
    if (change.identity) Put(batch, format::kQuorumIdentityKey, *change.identity);
    if (change.hard_state) Put(batch, format::kQuorumHardStateKey, *change.hard_state);
    if (options.discard_log) TruncateAfter(batch, snapshot_index_);
    if (change.snapshot) PutSnapshot(batch, *change.snapshot);
    if (!change.entries.empty()) TruncateAfter(batch, change.entries.front().index - 1);
    for (const QuorumEntry& entry : change.entries) {
      Put(batch, format::QuorumKey(format::kQuorumEntryPrefix, entry.index), entry.bytes);
      last_index_ = entry.index;
    }
    rocksdb::WriteOptions write;
    write.sync = options.sync;
    GNEISS_RETURN_IF_ERROR(Classify(
        FromRocks(database_->db().Write(write, &batch), "write to " + directory_.string())));
    if (!has_reserve_ && options.sync) MakeReserve();
    return {};
  }

  Status SetAside() override {
    database_.reset();
    std::error_code error;
    fs::remove(reserve_path(), error);
    fs::remove_all(aside_path(), error);
    if (!error) fs::rename(directory_, aside_path(), error);
    if (error) return FromSystem(error, "rename " + directory_.string());
    LOG(WARNING) << "quorum: moved the store to " << aside_path().string();
    return SyncDirectory(aside_path() / "..");
  }

  bool WasSetAside() const override { return Exists(aside_path()); }

  Status WriteProperties(const std::string& text) override {
    if (const auto present = BeginningOf(properties_path()); present && *present == text) return {};
    return ReplaceSmallFile(properties_path(), text);
  }

 private:
  fs::path aside_path() const { return directory_.string() + ".damaged"; }
  fs::path reserve_path() const { return directory_ / "reserve"; }
  fs::path properties_path() const { return directory_ / "meta.properties"; }

  static bool Exists(const fs::path& path) {
    std::error_code error;
    return fs::exists(path, error);
  }

  std::unexpected<Error> Damaged(const std::string& reason) const {
    return Fail(Errc::kCorrupt, directory_.string() + " is damaged: " + reason);
  }

  bool LacksFile(std::string_view name_part) const {
    std::error_code error;
    for (fs::directory_iterator it(directory_, error), end; !error && it != end;
         it.increment(error)) {
      if (it->path().filename().string().contains(name_part)) return false;
    }
    return !error;
  }

  Status Open() {
    database_.reset();
    const bool was_used = Exists(properties_path());
    if (was_used && LacksFile(".log")) return Damaged("its write-ahead log is missing");
    if (was_used && LacksFile("MANIFEST-")) return Damaged("its MANIFEST is missing");
    if (Exists(directory_ / "DAMAGED_LOG"))
      return Damaged("0.4.0 found its WAL unreadable in part");
    rocksdb::Options options = MetadataOptions();
    options.write_buffer_size = std::size_t{1} << 20;
    options.level0_file_num_compaction_trigger = 2;
    // Leaves one WAL file, so that a torn tail never lies in an older one and passes for damage.
    options.avoid_flush_during_recovery = false;
    const rocksdb::ColumnFamilyDescriptor family(rocksdb::kDefaultColumnFamilyName, options);
    GNEISS_ASSIGN_OR_RETURN(database_,
                            Database::Open(directory_, options, options, {family}, files_));
    if (database_->file_system().HasUnreadableTables()) return Damaged("an SST is unreadable");
    return was_used ? Status() : SyncDirectory(directory_ / "..");
  }

  Result<QuorumState> ReadAll() const {
    QuorumState state;
    SharedBytes snapshot_data;
    rocksdb::ReadOptions read;
    read.fill_cache = false;
    const std::unique_ptr<rocksdb::Iterator> it(database_->db().NewIterator(read));
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      const std::string_view key = ToText(it->key());
      SharedBytes value = SharedBytes::CopyOf(ToBytes(it->value()));
      if (key == format::kQuorumIdentityKey) {
        state.identity = std::move(value);
      } else if (key == format::kQuorumHardStateKey) {
        state.hard_state = std::move(value);
      } else if (key == format::kQuorumSnapshotDataKey) {
        snapshot_data = std::move(value);
      } else if (const auto index = format::QuorumKeyIndex(format::kQuorumEntryPrefix, key)) {
        state.entries.push_back({*index, std::move(value)});
      } else if (const auto last = format::QuorumKeyIndex(format::kQuorumSnapshotPrefix, key)) {
        state.snapshot = {.index = *last, .metadata = std::move(value)};
      } else {
        return Fail(Errc::kUnsupportedVersion,
                    directory_.string() + " was written by a newer version of Gneiss");
      }
    }
    GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "read " + directory_.string()));
    if (state.snapshot) state.snapshot->data = std::move(snapshot_data);
    return state;
  }

  static void Put(rocksdb::WriteBatch& batch, std::string_view key, const SharedBytes& value) {
    CHECK(batch.Put(key, ToSlice(value.view())).ok());
  }

  static void Delete(rocksdb::WriteBatch& batch, char prefix, std::uint64_t index) {
    CHECK(batch.Delete(format::QuorumKey(prefix, index)).ok());
  }

  void TruncateAfter(rocksdb::WriteBatch& batch, std::uint64_t index) {
    for (; last_index_ > index; --last_index_) {
      Delete(batch, format::kQuorumEntryPrefix, last_index_);
    }
  }

  void PutSnapshot(rocksdb::WriteBatch& batch, const QuorumSnapshot& snapshot) {
    const std::uint64_t covered = std::min(snapshot.index, last_index_);
    for (std::uint64_t index = snapshot_index_ + 1; index <= covered; ++index) {
      Delete(batch, format::kQuorumEntryPrefix, index);
    }
    Delete(batch, format::kQuorumSnapshotPrefix, snapshot_index_);
    Put(batch, format::QuorumKey(format::kQuorumSnapshotPrefix, snapshot.index), snapshot.metadata);
    Put(batch, format::kQuorumSnapshotDataKey, snapshot.data);
    if (last_index_ <= std::max(snapshot_index_, snapshot.index)) last_index_ = snapshot.index;
    snapshot_index_ = snapshot.index;
  }

  // Closes the database after an error, and decides whether Load may be tried again.
  Status Classify(Status status) {
    if (status) return status;
    database_.reset();
    Error& error = status.error();
    if (error.code != Errc::kDiskFull && !IsFullDisk(error)) return status;
    std::error_code ignored;
    fs::remove(reserve_path(), ignored);
    has_reserve_ = false;
    error.code = HasFailedSync(directory_) ? Errc::kStorage : Errc::kDiskFull;
    return status;
  }

  void MakeReserve() {
    std::uint64_t free_bytes = 0;
    if (!files_->GetFreeSpace(directory_, rocksdb::IOOptions(), &free_bytes, nullptr).ok() ||
        free_bytes < 4 * kQuorumReserveBytes) {
      return;
    }
    const int fd = ::open(reserve_path().c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
    if (fd < 0) return;
    has_reserve_ = true;  // also where the file system cannot allocate: it is not tried again
    if (::fallocate(fd, 0, 0, kQuorumReserveBytes) != 0) ::unlink(reserve_path().c_str());
    ::close(fd);
  }

  const fs::path directory_;
  const std::shared_ptr<rocksdb::FileSystem> files_;
  std::shared_ptr<Database> database_;
  std::uint64_t snapshot_index_ = 0;
  std::uint64_t last_index_ = 0;
  bool has_reserve_ = false;
};

}  // namespace

std::unique_ptr<QuorumStore> MakeQuorumStore(fs::path directory,
                                             std::shared_ptr<rocksdb::FileSystem> files) {
  if (files == nullptr) files = rocksdb::FileSystem::Default();
  return std::make_unique<RocksQuorumStore>(std::move(directory), files);
}

}  // namespace gneiss::engine
