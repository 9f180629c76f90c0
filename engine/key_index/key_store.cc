// SPDX-License-Identifier: Apache-2.0
#include "engine/key_index/key_store.h"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/experimental.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>

#include <system_error>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/database/database.h"
#include "engine/rocks/rocks_options.h"

namespace gneiss::engine {
namespace {

// Drops the entries of expired records, and of tombstones that log compaction has applied.
class ObsoleteKeyFilter final : public rocksdb::CompactionFilter {
 public:
  explicit ObsoleteKeyFilter(KeyStore::Checkpoints checkpoints)
      : checkpoints_(std::move(checkpoints)) {}

  const char* Name() const override { return "gneiss.ObsoleteKeys"; }

  bool Filter(int /*level*/, const rocksdb::Slice& key, const rocksdb::Slice& value,
              std::string* /*new_value*/, bool* /*value_changed*/) const override {
    if (!ToText(key).starts_with(format::kKeyIndexEntryPrefix)) return false;
    const auto found = checkpoints_.find(ToText(key).substr(1, format::kKeyIndexPartitionBytes));
    const auto entry = format::KeyIndexEntry::Decode(ToText(value));
    if (found == checkpoints_.end() || !entry) return false;
    return entry->offset < found->second.log_start ||
           (entry->is_tombstone && entry->offset < found->second.clean_end);
  }

 private:
  const KeyStore::Checkpoints checkpoints_;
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
  options.max_open_files = 32;
  options.num_levels = 6;
  options.level_compaction_dynamic_level_bytes = true;
  // Short compactions, because the stores share RocksDB's background threads.
  options.max_bytes_for_level_base = 32 << 20;
  options.target_file_size_base = 8 << 20;
  rocksdb::BlockBasedTableOptions table;
  table.no_block_cache = true;  // the page cache is enough for one Get per lookup
  table.block_size = 16 << 10;
  table.checksum = rocksdb::kCRC32c;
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
  const rocksdb::Options options = KeyStoreOptions(*store);
  const rocksdb::ColumnFamilyDescriptor family(rocksdb::kDefaultColumnFamilyName, options);
  GNEISS_ASSIGN_OR_RETURN(const auto database, Database::Open(directory, options, options, {family},
                                                              rocksdb::FileSystem::Default()));
  if (database->file_system().HasUnreadableTables())
    return Fail(Errc::kCorrupt, "an SST of " + directory.string() + " is unreadable");
  store->db_ = {database, &database->db()};
  GNEISS_RETURN_IF_ERROR(store->LoadCheckpoints());
  GNEISS_RETURN_IF_ERROR(store->LoadSecret());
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

Status KeyStore::LoadCheckpoints() {
  const std::string prefix(1, format::kKeyIndexCheckpointPrefix);
  rocksdb::ReadOptions read;
  read.ignore_range_deletions = true;  // none covers a checkpoint; see docs/rocksdb-bugs.md
  const std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(read));
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    GNEISS_ASSIGN_OR_RETURN(const auto checkpoint,
                            format::KeyIndexCheckpoint::Decode(ToText(it->value())));
    const MutexLock lock(mutex_);
    checkpoints_.emplace(ToText(it->key()).substr(1), checkpoint);
  }
  return FromRocks(it->status(), "read the key index's checkpoints");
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
  const KeyHash hash = hasher_(key);
  std::string out = format::kKeyIndexEntryPrefix + partition;
  format::Put(out, hash.first);
  format::Put(out, hash.second);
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

void KeyStore::Add(rocksdb::WriteBatch& batch, const std::string& partition, std::string_view key,
                   const format::KeyIndexEntry& entry) const {
  batch.Put(EntryKey(partition, key), entry.Encode());
}

Status KeyStore::Commit(rocksdb::WriteBatch batch, const std::string& partition,
                        const format::KeyIndexCheckpoint& checkpoint) {
  batch.Put(format::kKeyIndexCheckpointPrefix + partition, checkpoint.Encode());
  GNEISS_RETURN_IF_ERROR(
      FromRocks(db_->Write(rocksdb::WriteOptions(), &batch), "write to the key index"));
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
    batch.DeleteRange(begin, ranges.back().second);
    batch.Delete(format::kKeyIndexCheckpointPrefix + partition);
    const MutexLock lock(mutex_);
    checkpoints_.erase(partition);
  }
  rocksdb::Status status = db_->Write(rocksdb::WriteOptions(), &batch);
  // Frees the space even if nothing is written any more.
  if (status.ok()) status = db_->Flush(FlushAtOnce());
  for (const auto& range : ranges) {
    const rocksdb::Slice begin(range.first), end(range.second);
    if (status.ok()) status = rocksdb::experimental::SuggestCompactRange(db_.get(), &begin, &end);
  }
  return FromRocks(status, "delete from the key index");
}

}  // namespace gneiss::engine
