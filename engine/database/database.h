// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <atomic>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/database/table_list.h"
#include "engine/files/rocks_file_system.h"
#include "engine/rocks/log_filter.h"
#include "engine/segment/segment_list.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

class FlushGate;

class Family;

// Database is one open RocksDB with everything that has to outlive it, closed when its last user
// lets go: a store, or an iterator that a slow socket still holds. Threads: any.
class Database {
 public:
  // Opens or creates. Families on disk are opened with `family_options`, except those named in
  // `special`, which are created when missing. `base` is the file system below ours.
  // A damaged SST fails only its readers. kCorrupt: a WAL file or the MANIFEST is damaged.
  static Result<std::shared_ptr<Database>> Open(
      const std::filesystem::path& path, rocksdb::DBOptions options,
      const rocksdb::ColumnFamilyOptions& family_options,
      std::vector<rocksdb::ColumnFamilyDescriptor> special,
      const std::shared_ptr<rocksdb::FileSystem>& base);

  ~Database();
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  rocksdb::DB& db() const { return *db_; }
  RocksFileSystem& file_system() const { return *file_system_; }
  // For a shutdown: the memtables still have all that a damaged WAL file has lost. Reads the WAL.
  // One that cannot be read counts as damaged.
  bool HasDamagedWal() const;

  // The families that Open found, each to be taken once.
  static std::vector<std::shared_ptr<Family>> TakeFamilies(
      const std::shared_ptr<Database>& database);

 private:
  Database() = default;
  rocksdb::Status OpenPastDamage(const std::filesystem::path& path, rocksdb::DBOptions options,
                                 const std::vector<rocksdb::ColumnFamilyDescriptor>& families);

  std::shared_ptr<RocksFileSystem> file_system_;
  std::shared_ptr<FlushGate> env_;
  std::unique_ptr<rocksdb::DB> db_;
  std::vector<rocksdb::ColumnFamilyHandle*> opened_;  // not taken yet
};

// Reads all of a column family, with its checksums. kCorrupt: a file is damaged or missing.
Status VerifyColumnFamily(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family);

// Family is a column family of a database that it keeps open. RocksDB demands that all handles go
// before the database does. Threads: any.
class Family {
 public:
  Family(std::shared_ptr<Database> database, rocksdb::ColumnFamilyHandle* handle)
      : database_(std::move(database)), handle_(handle) {}
  ~Family();
  Family(const Family&) = delete;
  Family& operator=(const Family&) = delete;

  rocksdb::DB& db() const { return database_->db(); }
  RocksFileSystem& file_system() const { return database_->file_system(); }
  rocksdb::ColumnFamilyHandle* handle() const { return handle_; }
  const std::string& name() const { return handle_->GetName(); }
  std::uint32_t id() const { return handle_->GetID(); }
  // What its compactions go by, once the store has made them known to its filter factory.
  const std::shared_ptr<FilterRules>& rules() const { return rules_; }
  // What of it is not RocksDB's yet.
  SegmentList& segments() { return segments_; }
  const SegmentList& segments() const { return segments_; }
  const TableList& tables() const { return tables_; }

 private:
  friend class FamilyClaim;
  std::shared_ptr<Database> database_;
  rocksdb::ColumnFamilyHandle* handle_;
  const std::shared_ptr<FilterRules> rules_ = std::make_shared<FilterRules>();
  std::atomic<bool> claimed_ = false;
  std::atomic<std::uint32_t> refused_claims_ = 0;
  SegmentList segments_;
  TableList tables_;
};

// FamilyClaim is the right to rewrite files of a family by CompactFiles: of two such jobs on the
// same files one would fail. RocksDB's own compactions claim nothing; CompactFiles answers Aborted
// or InvalidArgument when they have taken or moved a file: try again later.
// Threads: any; a claim belongs to one at a time.
class FamilyClaim {
 public:
  // Nothing while somebody else has it.
  static std::optional<FamilyClaim> Try(std::shared_ptr<Family> family, bool is_urgent = true) {
    if (!family->claimed_.exchange(true, std::memory_order_acquire))
      return FamilyClaim(std::move(family));
    if (is_urgent) ++family->refused_claims_;
    return std::nullopt;
  }
  // How often an urgent Try has failed. It rises while somebody waits.
  static std::uint32_t Refusals(const Family& family) { return family.refused_claims_; }
  ~FamilyClaim() {
    if (family_ != nullptr) family_->claimed_.store(false, std::memory_order_release);
  }
  FamilyClaim(FamilyClaim&& other) noexcept : family_(std::move(other.family_)) {}
  FamilyClaim& operator=(FamilyClaim&&) = delete;

 private:
  explicit FamilyClaim(std::shared_ptr<Family> family) : family_(std::move(family)) {}

  std::shared_ptr<Family> family_;  // null: moved from
};

}  // namespace gneiss::engine
