// SPDX-License-Identifier: Apache-2.0
#include "engine/key_index/key_store.h"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/experimental.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <system_error>
#include <thread>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/database/database.h"
#include "engine/rocks/rocks_options.h"
#include "protocol/base/clock.h"
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

// Drops the entries of expired records, and of tombstones that log compaction has applied.
class ObsoleteKeyFilter final : public rocksdb::CompactionFilter {
 public:
  explicit ObsoleteKeyFilter(KeyStore::Checkpoints checkpoints)
      : checkpoints_(std::move(checkpoints)) {
    for (const auto& [partition, checkpoint] : checkpoints_)
      log_starts_[checkpoint.build_id] = checkpoint.log_start;
  }

  const char* Name() const override { return "gneiss.ObsoleteKeys"; }

  bool Filter(int /*level*/, const rocksdb::Slice& key, const rocksdb::Slice& value,
              std::string* /*new_value*/, bool* /*value_changed*/) const override {
    if (ToText(key).starts_with(format::kKeyIndexHistoryPrefix)) {
      const auto start =
          log_starts_.find(format::ValueReader(ToText(key).substr(1)).Read<std::uint64_t>());
      return start != log_starts_.end() && format::KeyIndexOffsetOf(ToText(key)) < start->second;
    }
    if (!ToText(key).starts_with(format::kKeyIndexEntryPrefix)) return false;
    const auto found = checkpoints_.find(ToText(key).substr(1, format::kKeyIndexPartitionBytes));
    const auto entry = format::KeyIndexEntry::Decode(ToText(value));
    if (found == checkpoints_.end() || !entry) return false;
    return entry->offset < found->second.log_start ||
           (entry->is_tombstone && entry->offset < found->second.clean_end);
  }

 private:
  const KeyStore::Checkpoints checkpoints_;
  std::map<std::uint64_t, Offset> log_starts_;  // by build id
};

class ObsoleteKeyFilterFactory final : public rocksdb::CompactionFilterFactory {
 public:
  explicit ObsoleteKeyFilterFactory(const KeyStore& store) : store_(store) {}

  const char* Name() const override { return "gneiss.ObsoleteKeys"; }

  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& /*context*/) override {
    return std::make_unique<ObsoleteKeyFilter>(store_.checkpoints());
  }

 private:
  const KeyStore& store_;
};

// Flushes and compactions give way to requests about every 100 microseconds. Otherwise a request
// that wakes on their core waits for the end of their time slice. A thread that yields gets little
// of a busy core, so a file gives away at most three times what it has run.
class YieldingCollector final : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return "gneiss.Yielding"; }

  rocksdb::Status AddUserKey(const rocksdb::Slice& /*key*/, const rocksdb::Slice& /*value*/,
                             rocksdb::EntryType /*type*/, rocksdb::SequenceNumber /*sequence*/,
                             std::uint64_t /*file_size*/) override {
    constexpr std::uint64_t kEntriesPerTurn = 256;
    if (++entries_ % kEntriesPerTurn != 0) return rocksdb::Status::OK();
    const TimePoint now = Clock::System().Now();
    if (4 * given_away_ <= 3 * (now - begun_)) {
      std::this_thread::yield();
      given_away_ += Clock::System().Now() - now;
    }
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* /*properties*/) override {
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }

 private:
  const TimePoint begun_ = Clock::System().Now();
  TimePoint::duration given_away_{};
  std::uint64_t entries_ = 0;
};

class YieldingCollectorFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return "gneiss.Yielding"; }

  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new YieldingCollector();
  }
};

// The store is reopened after an error. RocksDB's own recovery could keep it from closing.
class NoAutomaticRecovery final : public rocksdb::EventListener {
 public:
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*error*/,
                            bool* auto_recovery) override {
    *auto_recovery = false;
  }
};

rocksdb::Options KeyStoreOptions(const KeyStore& store) {
  rocksdb::Options options = MetadataOptions();
  options.listeners = {std::make_shared<NoAutomaticRecovery>()};
  options.max_bgerror_resume_count = 0;
  options.compaction_filter_factory = std::make_shared<ObsoleteKeyFilterFactory>(store);
  const std::size_t memory = ProcessMemory::Own().limit();
  options.write_buffer_size = std::min<std::size_t>(memory / 64, 12 << 20);
  options.memtable_whole_key_filtering = true;
  options.memtable_prefix_bloom_size_ratio = 0.03;
  // An open file holds up to 1 MiB.
  options.max_open_files = static_cast<int>(std::clamp<std::size_t>(memory / 8 >> 20, 32, 256));
  options.table_cache_numshardbits = 0;
  options.num_levels = format::kKeyIndexLevels;
  options.level_compaction_dynamic_level_bytes = true;
  // Short compactions, because the stores share RocksDB's background threads.
  options.max_bytes_for_level_base = 64 << 20;
  options.target_file_size_base = 16 << 20;
  options.bytes_per_sync = 256 << 10;  // or the fsyncs of the logs would wait behind a whole SST
  rocksdb::BlockBasedTableOptions table;
  // Lookups are random, so the page cache is enough. Filters and indexes stay with the open files:
  // in a block cache they cost each lookup more than its read.
  table.no_block_cache = true;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(8));
  table.index_block_restart_interval = 4;
  table.checksum = rocksdb::kCRC32c;
  table.format_version = kTableFormat;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

template <class Value>
Result<std::optional<Value>> DecodeIfFound(const rocksdb::Status& status, std::string_view bytes) {
  if (status.IsNotFound()) return std::optional<Value>();
  GNEISS_RETURN_IF_ERROR(FromRocks(status, "read the key index"));
  GNEISS_ASSIGN_OR_RETURN(const Value value, Value::Decode(bytes));
  return std::optional<Value>(value);
}

}  // namespace

Result<std::shared_ptr<KeyStore>> KeyStore::Open(const std::filesystem::path& directory) {
  auto store = std::make_shared<KeyStore>();
  rocksdb::Options options = KeyStoreOptions(*store);
  store->table_options_ = options;
  store->table_options_.compaction_filter_factory.reset();
  options.table_properties_collector_factories = {std::make_shared<YieldingCollectorFactory>()};
  const rocksdb::ColumnFamilyDescriptor family(rocksdb::kDefaultColumnFamilyName, options);
  GNEISS_ASSIGN_OR_RETURN(const auto database,
                          Database::Open(directory, options, options, {family}, store->files_));
  if (database->file_system().HasUnreadableTables())
    return Fail(Errc::kCorrupt, "an SST of " + directory.string() + " is unreadable");
  store->db_ = {database, &database->db()};
  GNEISS_RETURN_IF_ERROR(store->LoadCheckpoints());
  GNEISS_RETURN_IF_ERROR(store->LoadSecret());
  GNEISS_RETURN_IF_ERROR(store->LoadWriteNumber());
  return store;
}

Status KeyStore::LoadSecret() {
  std::string secret;
  rocksdb::Status status = db_->Get(rocksdb::ReadOptions(), format::kKeyIndexSecretKey, &secret);
  if (status.IsNotFound() && checkpoints().empty()) {
    format::PutUuid(secret, Uuid::Random());
    status = db_->Put(rocksdb::WriteOptions(), format::kKeyIndexSecretKey, secret);
  }
  GNEISS_RETURN_IF_ERROR(FromRocks(status, "load the key index's secret"));
  format::ValueReader in(secret);
  hasher_ = KeyHasher{in.Read<std::uint64_t>(), in.Read<std::uint64_t>()};
  return in.Finish("key index secret");
}

// After a power cut RocksDB replays a WAL file even if the one before it has lost its end, and the
// checkpoints would vouch for missing entries. Each write deletes the number of the one before, so
// such a gap leaves two numbers.
rocksdb::Status KeyStore::Write(rocksdb::WriteBatch& batch) {
  batch.Delete(format::KeyIndexNumbered(format::kKeyIndexWritePrefix, write_number_));
  batch.Put(format::KeyIndexNumbered(format::kKeyIndexWritePrefix, ++write_number_), "");
  return db_->Write(rocksdb::WriteOptions(), &batch);
}

Status KeyStore::LoadWriteNumber() {
  const auto visit = [this](std::string_view key, std::string_view) -> Result<bool> {
    if (write_number_ != 0) return Fail(Errc::kCorrupt, "the key index lacks some of its writes");
    write_number_ = format::ValueReader(key.substr(1)).Read<std::uint64_t>();
    return true;
  };
  GNEISS_RETURN_IF_ERROR(
      Scan({format::kKeyIndexWritePrefix}, {format::kKeyIndexWritePrefix + 1}, false, visit));
  if (write_number_ != 0) return {};
  rocksdb::WriteBatch first;
  GNEISS_RETURN_IF_ERROR(FromRocks(Write(first), "write to the key index"));
  return FromRocks(db_->SyncWAL(), "sync the key index");
}

Status KeyStore::Scan(const std::string& begin, const std::string& end, bool is_backward,
                      const Visitor& visit) const {
  if (begin >= end) return {};
  const rocksdb::Slice lower(begin), upper(end);
  rocksdb::ReadOptions read;
  read.ignore_range_deletions = true;  // see docs/rocksdb-bugs.md
  read.iterate_lower_bound = &lower;
  read.iterate_upper_bound = &upper;
  const std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(read));
  for (is_backward ? it->SeekToLast() : it->SeekToFirst(); it->Valid();
       is_backward ? it->Prev() : it->Next()) {
    GNEISS_ASSIGN_OR_RETURN(const bool goes_on, visit(ToText(it->key()), ToText(it->value())));
    if (!goes_on) break;
  }
  return FromRocks(it->status(), "read the key index");
}

Status KeyStore::LoadCheckpoints() {
  const auto visit = [this](std::string_view key, std::string_view value) -> Result<bool> {
    GNEISS_ASSIGN_OR_RETURN(const auto checkpoint, format::KeyIndexCheckpoint::Decode(value));
    const MutexLock lock(mutex_);
    checkpoints_.emplace(key.substr(1), checkpoint);
    return true;
  };
  return Scan({format::kKeyIndexCheckpointPrefix}, {format::kKeyIndexCheckpointPrefix + 1}, false,
              visit);
}

KeyStore::Checkpoints KeyStore::checkpoints() const {
  const MutexLock lock(mutex_);
  return checkpoints_;
}

std::optional<format::KeyIndexCheckpoint> KeyStore::FindCheckpoint(
    const std::string& partition) const {
  const MutexLock lock(mutex_);
  const auto found = checkpoints_.find(partition);
  if (found == checkpoints_.end()) return std::nullopt;
  return found->second;
}

std::string KeyStore::EntryKey(const std::string& partition, std::string_view key) const {
  std::string out;
  format::SetKeyIndexEntryKey(out, partition, hasher_(key));
  return out;
}

Result<KeyStore::Lookup> KeyStore::Get(const std::string& partition, std::string_view key) const {
  Lookup lookup;
  if (!FindCheckpoint(partition)) return lookup;
  const std::string checkpoint_key = format::kKeyIndexCheckpointPrefix + partition;
  const std::string entry_key = EntryKey(partition, key);
  std::vector<std::string> values;
  const auto statuses = db_->MultiGet(rocksdb::ReadOptions(), {checkpoint_key, entry_key}, &values);
  GNEISS_ASSIGN_OR_RETURN(lookup.checkpoint,
                          DecodeIfFound<format::KeyIndexCheckpoint>(statuses[0], values[0]));
  GNEISS_ASSIGN_OR_RETURN(lookup.entry,
                          DecodeIfFound<format::KeyIndexEntry>(statuses[1], values[1]));
  return lookup;
}

Result<std::optional<format::KeyIndexEntry>> KeyStore::GetEntry(const std::string& partition,
                                                                std::string_view key) const {
  std::string value;
  const rocksdb::Status status = db_->Get(rocksdb::ReadOptions(), EntryKey(partition, key), &value);
  return DecodeIfFound<format::KeyIndexEntry>(status, value);
}

std::string KeyStore::HistoryKey(std::uint64_t build_id, std::string_view key,
                                 Offset offset) const {
  std::string out;
  format::SetKeyIndexHistoryKey(out, build_id, hasher_(key), offset);
  return out;
}

Status KeyStore::Commit(rocksdb::WriteBatch batch, const std::string& partition,
                        const format::KeyIndexCheckpoint& checkpoint) {
  batch.Put(format::kKeyIndexCheckpointPrefix + partition, checkpoint.Encode());
  GNEISS_RETURN_IF_ERROR(FromRocks(Write(batch), "write to the key index"));
  const MutexLock lock(mutex_);
  checkpoints_[partition] = checkpoint;
  return {};
}

Status KeyStore::Ingest(const std::vector<std::string>& files, const std::string& partition,
                        const format::KeyIndexCheckpoint& checkpoint) {
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.write_global_seqno = false;
  GNEISS_RETURN_IF_ERROR(FromRocks(db_->IngestExternalFile(files, options), "load the key index"));
  const MutexLock lock(mutex_);
  checkpoints_[partition] = checkpoint;
  return {};
}

Status KeyStore::Drop(const std::vector<std::string>& partitions) {
  if (partitions.empty()) return {};
  rocksdb::WriteBatch batch;
  std::vector<std::pair<std::string, std::string>> ranges;
  for (const std::string& partition : partitions) {
    const std::string begin = format::kKeyIndexEntryPrefix + partition;
    ranges.emplace_back(begin, begin + std::string(sizeof(KeyHash) + 1, '\xff'));
    if (const auto last = FindCheckpoint(partition); last && last->use != KeyUse::kLookups) {
      for (const char prefix : {format::kKeyIndexHistoryPrefix, format::kKeyIndexTimerPrefix}) {
        ranges.emplace_back(format::KeyIndexNumbered(prefix, last->build_id),
                            format::KeyIndexNumbered(prefix, last->build_id + 1));
      }
    }
    batch.Delete(format::kKeyIndexCheckpointPrefix + partition);
    const MutexLock lock(mutex_);
    checkpoints_.erase(partition);
  }
  for (const auto& [begin, end] : ranges) batch.DeleteRange(begin, end);
  rocksdb::Status status = Write(batch);
  // Frees the space even if nothing is written any more.
  if (status.ok()) status = db_->Flush(FlushAtOnce());
  for (const auto& range : ranges) {
    const rocksdb::Slice begin(range.first), end(range.second);
    if (status.ok()) status = rocksdb::experimental::SuggestCompactRange(db_.get(), &begin, &end);
  }
  return FromRocks(status, "delete from the key index");
}

}  // namespace gneiss::engine
