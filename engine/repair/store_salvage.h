// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/write_batch.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/database/database.h"
#include "engine/database/log_check.h"
#include "engine/files/manifest_scan.h"
#include "engine/files/numbered_files.h"
#include "engine/files/wal_scan.h"
#include "engine/format/format.h"
#include "engine/repair/repair.h"
#include "engine/repair/table_scan.h"
#include "engine/repair/wal_cuts.h"
#include "engine/segment/journal_replay.h"
#include "engine/segment/segment_scan.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// StoreSalvage builds a new store from what can be read of a damaged one. Threads: one at a time.
class StoreSalvage {
 public:
  // `target` is an empty directory on the same file system.
  StoreSalvage(std::filesystem::path source, std::filesystem::path target);

  // Looks for damage: reads every file. True if there is any, or if RocksDB does not open the
  // store.
  Result<bool> Check();

  // Whether no table can even be opened, and there are several: one alone may be damaged.
  // REQUIRES: Check found damage.
  bool IsUnreadable() const;

  // REQUIRES: Check found damage.
  // Each column family gets a damage note. Unless `accepts_loss`, a partition without other
  // replicas that has lost records stays offline.
  Status Build(RepairReport& report, bool accepts_loss);

 private:
  // An operation of the WAL on a family of the damaged store.
  class Replay;
  // Where the WAL's data of a family begins in the partition: everything below lies in files.
  struct Suspects {
    std::vector<std::pair<Offset, Offset>> files;  // of damaged files: [min, max]
    Offset wal_from;
    Offset wal_to;
    bool may_be_compacted = false;
    int unwritten_ranges = 0;  // damage in segments that a power cut explains
  };

  using Tables = std::map<std::filesystem::path, TableScan, ByNumber>;
  void TellImported(Tables& tables) const;
  Result<Tables> CheckTables();
  // Also reads the losses that earlier starts have found.
  bool Opens();
  Status FindCompacted();
  // Whether the SSTs have this batch of the WAL already, or had it before log compaction.
  bool IsFlushed(std::uint32_t old_id, const std::string& family, std::string_view key);
  // Whose file it is. Errors: kCorrupt when that cannot be told.
  Status NoteOwner(const std::filesystem::path& file, TableScan& scan) const;
  void NoteMissing(RepairReport& report);
  Status LinkTables();
  Status OpenTarget();
  Status SalvageTables();
  Status SalvageInto(const std::string& family, const std::filesystem::path& file, bool overwrite);
  Status ReadBindings();
  Status ReplayWals();
  Status WriteBindings();
  Status ReportFamily(const Family& family, RepairReport& report) const;
  Status NoteDamage(const std::string& family, RepairReport& report, bool accepts_loss);
  Status ReportTail(const Family& family, Offset end, RepairReport& report) const;
  bool IsSuspect(const std::string& family, Offset from, Offset to) const;
  Result<std::shared_ptr<Family>> FamilyOf(std::uint32_t old_id);
  Result<std::shared_ptr<Family>> FamilyNamed(const std::string& name);
  Status Put(const std::string& family, std::string_view key, std::string_view value,
             bool overwrite);
  std::vector<std::filesystem::path> WalFiles() const;  // but for obsolete ones
  // What the new store's state family has; and whose family it is by that.
  Result<std::optional<std::string>> StateValue(const std::string& key) const;
  Result<std::optional<format::PartitionRef>> PartitionOf(const std::string& family) const;
  void NoteBinding(std::string_view key, std::string_view value);
  // From which offset on files may still hold batches that the WAL deletes.
  std::optional<Offset> FilesAreToBeCut(std::uint32_t old_id) const;

  // ---- Segments (store_salvage_segments.cc) ----
  using SegmentFiles = std::vector<SegmentFile>;
  Status CheckSegments();
  Status SalvageSegments(RepairReport& report);
  Status SalvageSegmentsOf(Family& family, const SegmentFiles& files, Offset begin,
                           Offset log_start);
  // Whether the state may lack what it had.
  bool MayLackFacts() const { return state_damaged_ || !logs_.of_wal.empty(); }

  const std::filesystem::path source_;
  const std::filesystem::path target_;
  const rocksdb::Options table_options_;
  ManifestScan manifest_;
  std::vector<std::filesystem::path> whole_;  // SSTs without damage
  std::filesystem::path newest_state_;        // of those
  Tables imported_;                           // by clones, without damage
  Tables damaged_;
  LogCheck logs_;
  bool is_manifest_intact_ = false;
  std::set<std::string> replaced_;  // SSTs that are readable, but not the ones that were written
  std::map<std::string, format::DamageNote> noted_losses_;  // by column family
  JournaledTails tails_;  // only in a dry run, which does not replay the journal
  std::map<std::uint32_t, SegmentFiles> segments_;  // by id of the family, oldest first
  struct SegmentDamage {
    SegmentFile file;
    std::string what;
    bool may_be_power_cut = false;
  };
  std::vector<SegmentDamage> segment_damage_;
  bool state_damaged_ = false;
  bool unknown_damage_ = false;  // in a file of which nothing can be told

  std::shared_ptr<Database> database_;
  std::map<std::string, std::shared_ptr<Family>> families_;  // of the new store
  std::uint64_t state_flushed_ = 0;  // the sequence number up to which the files hold the state
  std::map<std::uint32_t, std::string> names_;      // of the damaged store's families, by id
  std::map<std::string, std::uint32_t> bound_ids_;  // family -> id of its present binding
  std::set<std::uint32_t> dropped_;                 // ids that were bound once and are no more
  std::map<std::uint32_t, format::PartitionRef> partitions_;  // by id of the family
  WalCuts cuts_;
  std::map<std::string, Suspects> suspects_;
};

}  // namespace gneiss::engine
