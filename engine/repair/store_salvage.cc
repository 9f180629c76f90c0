// SPDX-License-Identifier: Apache-2.0
#include "engine/repair/store_salvage.h"

#include <glog/logging.h>
#include <rocksdb/metadata.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <system_error>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/files/unreadable_table.h"
#include "engine/format/format.h"
#include "engine/repair/cut_manifest.h"
#include "engine/rocks/rocks_logger.h"
#include "engine/rocks/rocks_options.h"
#include "engine/rocks/rocksdb_releases.h"

// How a damaged store is built anew beside the old one:
//
//  1. Check reads all tables, logs and segments. If all are whole and RocksDB opens the store,
//     there is nothing to do.
//  2. LinkTables gives the whole tables a second name in the new store, where RocksDB collects
//     them without a MANIFEST. Nothing is copied.
//  3. SalvageTables copies what can still be read of the damaged ones, the newest first, for it
//     has the last word on a fact.
//  4. ReadBindings finds out which partition a number in the write-ahead log means. Then
//     ReplayWals can apply the log.
//  5. SalvageSegments adds the newest batches of busy partitions, which lie behind all others.
//  6. ReportFamily tells for each partition which records are lost, and NoteDamage has the
//     next start rebuild its state from its log.
//
// The old store stays as it is until the new one is complete.

namespace gneiss::engine {
namespace {

constexpr std::uint32_t kStateFamilyId = 1;  // the first that a store makes

// A file of another size or with other offsets has taken the name.
bool IsAnotherTable(const std::filesystem::path& file, const TableScan& scan,
                    const ManifestScan::Table& listed) {
  std::error_code error;
  if (!scan.damage.empty()) return false;
  if (std::filesystem::file_size(file, error) != listed.bytes) return true;
  const auto first = format::DecodeBatchKey(listed.smallest_key);
  const auto last = format::DecodeBatchKey(listed.largest_key);
  return scan.batches && first && last &&
         (scan.batches->max_offset < *first || scan.batches->max_offset > *last);
}

rocksdb::DBOptions QuietOptions() {
  rocksdb::DBOptions options = StoreDbOptions(StoreBudget());
  options.info_log = std::make_shared<RocksLogger>("repair");
  return options;
}

}  // namespace

// Applies one record of the WAL to the new store.
class StoreSalvage::Replay : public rocksdb::WriteBatch::Handler {
 public:
  Replay(StoreSalvage& salvage, std::uint64_t sequence) : salvage_(salvage), sequence_(sequence) {}

  rocksdb::Status PutCF(std::uint32_t id, const rocksdb::Slice& key,
                        const rocksdb::Slice& value) override {
    if (salvage_.cuts_.IsDeletedLater(id, ToText(key), sequence_)) return Skip();
    if (id != kStateFamilyId && !salvage_.dropped_.contains(id)) {
      const auto family = salvage_.FamilyOf(id);
      if (family && salvage_.IsFlushed(id, (*family)->name(), ToText(key))) return Skip();
    }
    return Add(id, [&](auto* family) { return batch_.Put(family, key, value); });
  }
  rocksdb::Status DeleteCF(std::uint32_t id, const rocksdb::Slice& key) override {
    if (id != kStateFamilyId && !salvage_.FilesAreToBeCut(id)) return Skip();
    return Add(id, [&](auto* family) { return batch_.Delete(family, key); });
  }
  rocksdb::Status DeleteRangeCF(std::uint32_t id, const rocksdb::Slice& begin,
                                const rocksdb::Slice& end) override {
    if (id != kStateFamilyId && !salvage_.FilesAreToBeCut(id)) return Skip();
    return Add(id, [&](auto* family) { return batch_.DeleteRange(family, begin, end); });
  }
  void LogData(const rocksdb::Slice&) override {}

  rocksdb::WriteBatch& batch() { return batch_; }

 private:
  rocksdb::Status Skip() {
    ++sequence_;
    return rocksdb::Status::OK();
  }
  template <class Operation>
  rocksdb::Status Add(std::uint32_t id, Operation operation) {
    const std::uint64_t sequence = sequence_++;
    // What the files hold is newer than what a part of the WAL says. Batches have one version only,
    // but for those that were cut off.
    if (id == kStateFamilyId && sequence <= salvage_.state_flushed_) return rocksdb::Status::OK();
    if (salvage_.dropped_.contains(id)) return rocksdb::Status::OK();
    const auto family = salvage_.FamilyOf(id);
    if (!family) return rocksdb::Status::Aborted(family.error().detail);
    return operation((*family)->handle());
  }

  StoreSalvage& salvage_;
  std::uint64_t sequence_;
  rocksdb::WriteBatch batch_;
};

namespace {

// The number of the first operation in a record of the WAL.
std::uint64_t SequenceOf(const rocksdb::WriteBatch& record) {
  std::uint64_t sequence = 0;  // the first 8 bytes, little-endian
  std::copy_n(record.Data().data(), sizeof sequence, reinterpret_cast<char*>(&sequence));
  return sequence;
}

// Collects the bindings that a record of the WAL writes and erases, and what it deletes of logs.
class BindingReader : public rocksdb::WriteBatch::Handler {
 public:
  BindingReader(const std::function<void(std::string_view, std::string_view)>& binding,
                WalCuts& cuts, std::uint64_t sequence)
      : binding_(binding), cuts_(cuts), sequence_(sequence) {}

  rocksdb::Status PutCF(std::uint32_t id, const rocksdb::Slice& key,
                        const rocksdb::Slice& value) override {
    ++sequence_;
    if (id != kStateFamilyId) return rocksdb::Status::OK();
    binding_(ToText(key), ToText(value));
    cuts_.NoteFact(ToText(key), ToText(value));
    return rocksdb::Status::OK();
  }
  rocksdb::Status DeleteCF(std::uint32_t id, const rocksdb::Slice& key) override {
    if (id != kStateFamilyId) cuts_.NoteDeleted(id, ToText(key), sequence_);
    if (id == kStateFamilyId) binding_(ToText(key), {});
    ++sequence_;
    return rocksdb::Status::OK();
  }
  rocksdb::Status DeleteRangeCF(std::uint32_t id, const rocksdb::Slice& begin,
                                const rocksdb::Slice&) override {
    if (id != kStateFamilyId) cuts_.NoteDeletedFrom(id, ToText(begin), sequence_);
    ++sequence_;
    return rocksdb::Status::OK();
  }
  void LogData(const rocksdb::Slice&) override {}

 private:
  const std::function<void(std::string_view, std::string_view)>& binding_;
  WalCuts& cuts_;
  std::uint64_t sequence_;
};

std::map<std::string, format::DamageNote> UnacceptedLosses(rocksdb::DB& db,
                                                           rocksdb::ColumnFamilyHandle* state) {
  std::map<std::string, format::DamageNote> notes;
  const std::string prefix = format::DamageNoteKey("");
  const std::unique_ptr<rocksdb::Iterator> it(db.NewIterator(rocksdb::ReadOptions(), state));
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    const auto note = format::DecodeDamageNote(ToText(it->value()));
    if (note && note->cause == format::LossCause::kDamage && !note->lost.empty())
      notes.emplace(ToText(it->key()).substr(prefix.size()), *note);
  }
  return notes;
}

bool IsBindingKey(std::string_view key) {
  return !key.empty() && key[0] == static_cast<char>(format::KeySpace::kBinding);
}

}  // namespace

StoreSalvage::StoreSalvage(std::filesystem::path source, std::filesystem::path target)
    : source_(std::move(source)),
      target_(std::move(target)),
      table_options_(rocksdb::DBOptions(), PartitionFamilyOptions(StoreBudget())) {}

// Without obsolete ones, and without those that a killed process was writing.
Result<StoreSalvage::Tables> StoreSalvage::CheckTables() {
  Tables tables;
  GNEISS_ASSIGN_OR_RETURN(const auto files, ListNumberedFiles(source_, ".sst"));
  std::uint64_t oldest_wal = UINT64_MAX;
  for (const auto& [name, size] : logs_.wal_sizes)
    oldest_wal = std::min(oldest_wal, FileNumberOf(name));
  for (const std::filesystem::path& file : files) {
    const auto listed = manifest_.tables.find(file.filename());
    const bool is_listed = listed != manifest_.tables.end();
    if (is_listed ? listed->second.family.empty() : is_manifest_intact_) continue;
    TableScan scan = CheckTable(file);
    if (!is_listed && scan.is_unfinished && FileNumberOf(file.filename()) > oldest_wal) continue;
    if (is_listed && IsAnotherTable(file, scan, listed->second)) {
      replaced_.insert(file.filename());
    } else {
      tables.emplace(file, std::move(scan));
    }
  }
  return tables;
}

Result<bool> StoreSalvage::Check() {
  GNEISS_ASSIGN_OR_RETURN(manifest_, ScanManifests(source_));
  GNEISS_ASSIGN_OR_RETURN(logs_, CheckLogFiles(source_));
  if (logs_.of_manifest.empty()) {
    GNEISS_ASSIGN_OR_RETURN(const bool is_cut, HasCutManifest(source_));
    GNEISS_ASSIGN_OR_RETURN(const auto manifests, ManifestsOf(source_));
    if (is_cut) logs_.of_manifest.push_back({manifests.back().filename(), "the file is truncated"});
  }
  GNEISS_ASSIGN_OR_RETURN(const auto unnamed, UnnamedTables(source_, manifest_));
  is_manifest_intact_ = logs_.of_manifest.empty() && !manifest_.families.empty() &&
                        (logs_.has_synced_sizes || std::ranges::none_of(unnamed, IsReadableTable));
  GNEISS_ASSIGN_OR_RETURN(Tables tables, CheckTables());
  TellImported(tables);
  for (auto& [file, scan] : tables) {
    if (scan.damage.empty() && scan.imported) {
      imported_.emplace(file, std::move(scan));
    } else if (scan.damage.empty()) {
      if (scan.family == format::kStateFamily) newest_state_ = file;
      whole_.push_back(file);
    } else {
      damaged_.emplace(file, std::move(scan));
    }
  }
  GNEISS_RETURN_IF_ERROR(CheckSegments());
  if (!damaged_.empty() || !replaced_.empty() || !segment_damage_.empty()) return true;
  return !logs_.ToStatus(source_) || !Opens() || !noted_losses_.empty();
}

// Of one that opens it is known whose it is, and most of it can be read as a rule.
bool StoreSalvage::IsUnreadable() const {
  return whole_.empty() && imported_.empty() && damaged_.size() > 1 &&
         std::ranges::all_of(damaged_, [](const auto& file) { return file.second.family.empty(); });
}

// What was a segment has got its name from RocksDB in any case. Where the MANIFEST does not tell
// whose it is, it is taken for a clone's when there may be clones.
void StoreSalvage::TellImported(Tables& tables) const {
  bool clones = false;
  std::set<std::string> segments;
  for (const auto& [file, scan] : tables) {
    clones = clones || scan.imported;
    clones = clones || (!scan.segment.empty() && !segments.insert(scan.segment).second);
  }
  for (auto& [file, scan] : tables) {
    if (scan.segment.empty()) continue;
    const auto owner = manifest_.tables.find(file.filename());
    scan.imported = owner == manifest_.tables.end() ? clones : owner->second.family != scan.family;
  }
}

bool StoreSalvage::Opens() {
  std::unique_ptr<rocksdb::DB> db;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  std::vector<std::string> names;
  rocksdb::Status opened = rocksdb::DB::ListColumnFamilies(QuietOptions(), source_, &names);
  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
  rocksdb::ColumnFamilyOptions options = table_options_;
  options.num_levels = kLevelsOfAnyDatabase;
  for (const std::string& name : names) descriptors.emplace_back(name, options);
  if (opened.ok()) {
    opened =
        rocksdb::DB::OpenForReadOnly(QuietOptions(), source_, descriptors, &handles, OutDb(db));
  }
  for (rocksdb::ColumnFamilyHandle* handle : handles) {
    if (handle->GetName() == format::kStateFamily) noted_losses_ = UnacceptedLosses(*db, handle);
    delete handle;
  }
  return opened.ok();
}

Status StoreSalvage::Build(RepairReport& report, bool accepts_loss) {
  for (auto& [file, scan] : imported_) GNEISS_RETURN_IF_ERROR(NoteOwner(file, scan));
  for (auto& [file, scan] : damaged_) {
    GNEISS_RETURN_IF_ERROR(NoteOwner(file, scan));
    if (scan.family == format::kStateFamily) state_damaged_ = true;
    if (scan.family.empty()) state_damaged_ = unknown_damage_ = true;
    if (scan.batches) {
      suspects_[scan.family].files.emplace_back(scan.batches->min_offset, scan.batches->max_offset);
    }
    report.files.push_back({file.filename(), scan.family, scan.damage});
  }
  NoteMissing(report);
  for (const auto* found : {&logs_.of_wal, &logs_.of_manifest}) {
    for (const LogCheck::Damage& damage : *found)
      report.files.push_back({damage.file, "", damage.what});
  }
  GNEISS_RETURN_IF_ERROR(LinkTables());
  GNEISS_RETURN_IF_ERROR(OpenTarget());
  GNEISS_RETURN_IF_ERROR(SalvageTables());
  GNEISS_RETURN_IF_ERROR(ReadBindings());
  GNEISS_RETURN_IF_ERROR(FindCompacted());
  GNEISS_RETURN_IF_ERROR(ReplayWals());
  GNEISS_RETURN_IF_ERROR(SalvageSegments(report));
  // Of some nothing may be left at all: their checkpoints still tell what is lost.
  for (const auto& [name, old_id] : bound_ids_) {
    if (const auto family = FamilyNamed(name); !family) return std::unexpected(family.error());
  }
  for (const auto& [id, name] : manifest_.families) {
    if (is_manifest_intact_ && MayLackFacts()) GNEISS_RETURN_IF_ERROR(FamilyNamed(name));
  }
  GNEISS_RETURN_IF_ERROR(WriteBindings());
  noted_losses_ = UnacceptedLosses(database_->db(), families_.at(format::kStateFamily)->handle());
  for (const auto& [name, note] : noted_losses_) {
    if (!families_.contains(name)) GNEISS_RETURN_IF_ERROR(NoteDamage(name, report, accepts_loss));
  }
  for (const auto& [name, family] : families_) {
    if (name == format::kStateFamily || name == rocksdb::kDefaultColumnFamilyName) continue;
    if (!bound_ids_.contains(name)) report.unowned.push_back(name);
    GNEISS_RETURN_IF_ERROR(ReportFamily(*family, report));
    GNEISS_RETURN_IF_ERROR(NoteDamage(name, report, accepts_loss));
  }
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  for (const auto& [name, family] : families_) handles.push_back(family->handle());
  const rocksdb::Status flushed = database_->db().Flush(rocksdb::FlushOptions(), handles);
  families_.clear();
  database_.reset();
  return FromRocks(flushed, "flush the repaired store");
}

// A file tells for which family it was written. That is not the one that it belongs to when a clone
// has imported it.
Status StoreSalvage::NoteOwner(const std::filesystem::path& file, TableScan& scan) const {
  const auto owner = manifest_.tables.find(file.filename());
  if (owner != manifest_.tables.end() && (scan.imported || !owner->second.family.empty())) {
    scan.family = owner->second.family;
    const auto first = format::DecodeBatchKey(owner->second.smallest_key);
    const auto last = format::DecodeBatchKey(owner->second.largest_key);
    if (!scan.batches && first && last && scan.family != format::kStateFamily) {
      scan.batches = BatchProperties{.min_offset = *first, .max_offset = *last};
    }
  } else if (scan.imported) {
    return Fail(Errc::kCorrupt,
                file.string() +
                    " was made by a clone, and the MANIFEST, the only record of its partition, "
                    "cannot be read: restore this store from a snapshot.");
  }
  return {};
}

// What the MANIFEST names and is not there. A damaged one also names files that were compacted
// away.
void StoreSalvage::NoteMissing(RepairReport& report) {
  if (!is_manifest_intact_) return;
  std::error_code error;
  for (const auto& [name, table] : manifest_.tables) {
    if (table.family.empty()) continue;
    if (std::filesystem::exists(source_ / name, error) && !replaced_.contains(name)) continue;
    const auto first = format::DecodeBatchKey(table.smallest_key);
    const auto last = format::DecodeBatchKey(table.largest_key);
    if (table.family == format::kStateFamily) {
      state_damaged_ = true;
    } else if (first && last) {
      suspects_[table.family].files.emplace_back(*first, *last);
    }
    report.files.push_back(
        {name, table.family,
         replaced_.contains(name) ? "another file has taken its name" : "the file is missing"});
  }
}

// RocksDB finds out from the files themselves what they are, without a MANIFEST.
Status StoreSalvage::LinkTables() {
  std::error_code error;
  for (const std::filesystem::path& file : whole_) {
    std::filesystem::create_hard_link(file, target_ / file.filename(), error);
    if (error) return FromSystem(error, "link " + file.string());
  }
  if (whole_.empty()) return {};
  rocksdb::DBOptions options = QuietOptions();
  return FromRocks(rocksdb::RepairDB(target_, options,
                                     {{rocksdb::kDefaultColumnFamilyName, DefaultFamilyOptions()}},
                                     PartitionFamilyOptions(StoreBudget())),
                   "collect the files of " + source_.string());
}

Status StoreSalvage::OpenTarget() {
  GNEISS_ASSIGN_OR_RETURN(
      database_,
      Database::Open(target_, StoreDbOptions(StoreBudget()), PartitionFamilyOptions(StoreBudget()),
                     {{rocksdb::kDefaultColumnFamilyName, DefaultFamilyOptions()},
                      {format::kStateFamily, StateFamilyOptions()}},
                     rocksdb::FileSystem::Default()));
  for (auto& family : Database::TakeFamilies(database_)) {
    rocksdb::ColumnFamilyMetaData files;
    database_->db().GetColumnFamilyMetaData(family->handle(), &files);
    Offset end{0};
    for (const auto& level : files.levels) {
      for (const auto& file : level.files) {
        if (family->name() == format::kStateFamily) {
          state_flushed_ = std::max(state_flushed_, file.largest_seqno);
        } else if (const auto last = format::DecodeBatchKey(file.largestkey)) {
          end = std::max(end, *last + 1);
        }
      }
    }
    suspects_[family->name()].wal_from = end;
    families_.emplace(family->name(), std::move(family));
  }
  for (const auto& [file, scan] : imported_) {
    Offset& end = suspects_[scan.family].wal_from;
    if (scan.batches) end = std::max(end, scan.batches->max_offset + 1);
  }
  for (auto& [name, suspects] : suspects_) {
    for (const auto& [first, last] : suspects.files)
      suspects.wal_from = std::max(suspects.wal_from, last + 1);
  }
  // With a part of it lost the files are no proof any more that the WAL's state is older.
  if (state_damaged_) state_flushed_ = 0;
  return {};
}

Status StoreSalvage::SalvageTables() {
  for (const auto& [file, scan] : imported_) {
    GNEISS_RETURN_IF_ERROR(SalvageInto(scan.family, file, /*overwrite=*/false));
  }
  // The newest first: of a fact that several have it is the last word.
  for (auto damaged = damaged_.rbegin(); damaged != damaged_.rend(); ++damaged) {
    const auto& [file, scan] = *damaged;
    GNEISS_RETURN_IF_ERROR(SalvageInto(scan.family, file, /*overwrite=*/false));
  }
  // And of one that a whole but older file has.
  for (const auto& [file, scan] : damaged_) {
    if (scan.family != format::kStateFamily || ByNumber()(file, newest_state_)) continue;
    GNEISS_RETURN_IF_ERROR(SalvageInto(scan.family, file, /*overwrite=*/true));
  }
  return {};
}

// What is of no family is left out.
Status StoreSalvage::SalvageInto(const std::string& family, const std::filesystem::path& file,
                                 bool overwrite) {
  if (family.empty()) return {};
  Status put;
  const auto skipped =
      SalvageTable(file, table_options_, [&](std::string_view key, std::string_view value) {
        if (put) put = Put(family, key, value, overwrite);
      });
  // Other gaps in the file are those of log compaction.
  const auto damaged = damaged_.find(file);
  if (skipped && !skipped->empty() && damaged != damaged_.end() && damaged->second.batches) {
    const BatchProperties& all = *damaged->second.batches;
    auto& suspects = suspects_[family].files;
    std::erase(suspects, std::pair(all.min_offset, all.max_offset));
    for (const auto& [begin, end] : *skipped) suspects.emplace_back(begin, end - 1);
  }
  return put;
}

Status StoreSalvage::Put(const std::string& name, std::string_view key, std::string_view value,
                         bool overwrite) {
  GNEISS_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family, FamilyNamed(name));
  rocksdb::DB& db = database_->db();
  std::string known;
  if (!overwrite && db.Get(rocksdb::ReadOptions(), family->handle(), key, &known).ok()) return {};
  return FromRocks(db.Put(rocksdb::WriteOptions(), family->handle(), key, value),
                   "write to " + name);
}

// Which family an id of the WAL means. Bindings tell; what a family's first batch brings along is
// in the same record of the WAL.
Status StoreSalvage::ReadBindings() {
  GNEISS_ASSIGN_OR_RETURN(const auto state, FamilyNamed(format::kStateFamily));
  const std::unique_ptr<rocksdb::Iterator> it(
      database_->db().NewIterator(rocksdb::ReadOptions(), state->handle()));
  const std::string first = format::BindingKey("");
  for (it->Seek(first); it->Valid() && IsBindingKey(ToText(it->key())); it->Next()) {
    NoteBinding(ToText(it->key()), ToText(it->value()));
  }
  GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "read the bindings"));
  const std::function<void(std::string_view, std::string_view)> note =
      [this](std::string_view key, std::string_view value) {
        if (IsBindingKey(key)) NoteBinding(key, value);
      };
  for (const std::filesystem::path& file : WalFiles()) {
    const auto scanned = ScanWal(file, [&](std::string_view record) -> Status {
      const rocksdb::WriteBatch batch{std::string(record)};
      BindingReader reader(note, cuts_, SequenceOf(batch));
      return FromRocks(batch.Iterate(&reader), "read the WAL");
    });
    if (!scanned) return std::unexpected(scanned.error());
  }
  // Damage may have taken the erasure of a binding.
  for (std::uint32_t id = 1; is_manifest_intact_ && id <= manifest_.newest_family; ++id) {
    if (!manifest_.families.contains(id)) dropped_.insert(id);
  }
  std::erase_if(bound_ids_, [this](const auto& bound) { return dropped_.contains(bound.second); });
  return {};
}

Status StoreSalvage::FindCompacted() {
  for (auto& [name, suspects] : suspects_) {
    const auto id = bound_ids_.find(name);
    suspects.may_be_compacted = MayLackFacts() || id == bound_ids_.end();
    if (suspects.may_be_compacted) continue;
    const std::string key = format::FirstDirtyKey(partitions_.at(id->second));
    GNEISS_ASSIGN_OR_RETURN(const auto stored, StateValue(key));
    suspects.may_be_compacted = stored || cuts_.LastValue(key);
  }
  return {};
}

// Log compaction never removes the last batch. The WAL may still replace what a damaged file has
// lost, if that was never compacted.
bool StoreSalvage::IsFlushed(std::uint32_t old_id, const std::string& family,
                             std::string_view key) {
  const Offset offset = format::DecodeBatchKey(key).value_or(kNoOffset);
  Suspects& suspects = suspects_[family];
  suspects.wal_to = std::max(suspects.wal_to, offset + 1);
  if (offset >= suspects.wal_from) return false;
  if (const auto cut = FilesAreToBeCut(old_id); cut && offset >= *cut) return false;
  return suspects.may_be_compacted || std::ranges::none_of(suspects.files, [&](const auto& file) {
           return file.first <= offset && offset <= file.second;
         });
}

// An empty value: the binding is erased.
void StoreSalvage::NoteBinding(std::string_view key, std::string_view value) {
  const std::string name(key.substr(1));
  if (const auto before = bound_ids_.find(name); before != bound_ids_.end()) {
    dropped_.insert(before->second);
    bound_ids_.erase(before);
  }
  const auto binding = format::DecodeBinding(value);
  if (value.empty() || !binding) return;
  bound_ids_[name] = binding->family_id;
  names_[binding->family_id] = name;
  partitions_[binding->family_id] = binding->partition;
  dropped_.erase(binding->family_id);
}

Status StoreSalvage::ReplayWals() {
  for (const std::filesystem::path& file : WalFiles()) {
    const auto scanned = ScanWal(file, [&](std::string_view record) -> Status {
      rocksdb::WriteBatch old{std::string(record)};
      Replay replay(*this, SequenceOf(old));
      GNEISS_RETURN_IF_ERROR(FromRocks(old.Iterate(&replay), "replay " + file.string()));
      return FromRocks(database_->db().Write(rocksdb::WriteOptions(), &replay.batch()),
                       "write the repaired store");
    });
    if (!scanned) return std::unexpected(scanned.error());
  }
  return {};
}

// Those of a clone were cut before anybody could write to it.
std::optional<Offset> StoreSalvage::FilesAreToBeCut(std::uint32_t old_id) const {
  const auto partition = partitions_.find(old_id);
  if (partition == partitions_.end()) return std::nullopt;
  std::optional<std::string> fact = cuts_.LastValue(format::CutKey(partition->second));
  if (!fact) fact = StateValue(format::CutKey(partition->second)).value_or(std::nullopt);
  const auto cut = format::DecodeCut(fact.value_or(""));
  if (!cut || cut->left == format::LeftInFiles::kNothing) return std::nullopt;
  return cut->end;
}

std::vector<std::filesystem::path> StoreSalvage::WalFiles() const {
  std::vector<std::filesystem::path> files = logs_.OwnWals(source_);
  std::erase_if(files, [this](const std::filesystem::path& file) {
    return FileNumberOf(file.filename()) < manifest_.oldest_wal;
  });
  return files;
}

Result<std::shared_ptr<Family>> StoreSalvage::FamilyOf(std::uint32_t old_id) {
  if (old_id == kStateFamilyId) return FamilyNamed(format::kStateFamily);
  if (old_id == 0) return FamilyNamed(rocksdb::kDefaultColumnFamilyName);
  if (const auto name = names_.find(old_id); name != names_.end()) return FamilyNamed(name->second);
  // Its binding is lost: what it holds is kept for somebody who knows.
  const auto name = manifest_.families.find(old_id);
  return FamilyNamed(name == manifest_.families.end() ? "unknown-" + std::to_string(old_id)
                                                      : name->second);
}

Result<std::shared_ptr<Family>> StoreSalvage::FamilyNamed(const std::string& name) {
  if (const auto known = families_.find(name); known != families_.end()) return known->second;
  rocksdb::ColumnFamilyHandle* handle = nullptr;
  GNEISS_RETURN_IF_ERROR(FromRocks(
      database_->db().CreateColumnFamily(PartitionFamilyOptions(StoreBudget()), name, &handle),
      "create column family " + name));
  return families_.emplace(name, std::make_shared<Family>(database_, handle)).first->second;
}

Result<std::optional<std::string>> StoreSalvage::StateValue(const std::string& key) const {
  std::string value;
  const auto& state = families_.at(format::kStateFamily);
  const rocksdb::Status known =
      database_->db().Get(rocksdb::ReadOptions(), state->handle(), key, &value);
  if (known.IsNotFound()) return std::nullopt;
  GNEISS_RETURN_IF_ERROR(FromRocks(known, "read the repaired state"));
  return value;
}

Result<std::optional<format::PartitionRef>> StoreSalvage::PartitionOf(
    const std::string& family) const {
  GNEISS_ASSIGN_OR_RETURN(const auto value, StateValue(format::BindingKey(family)));
  if (!value) return std::nullopt;
  GNEISS_ASSIGN_OR_RETURN(const format::Binding binding, format::DecodeBinding(*value));
  return binding.partition;
}

// The families of the new store have ids of their own.
Status StoreSalvage::WriteBindings() {
  GNEISS_ASSIGN_OR_RETURN(const auto state, FamilyNamed(format::kStateFamily));
  for (const auto& [old_id, name] : names_) {
    if (bound_ids_.contains(name)) continue;
    GNEISS_RETURN_IF_ERROR(FromRocks(
        database_->db().Delete(rocksdb::WriteOptions(), state->handle(), format::BindingKey(name)),
        "unbind " + name));
  }
  for (const auto& [name, old_id] : bound_ids_) {
    const auto family = families_.find(name);
    if (family == families_.end() || family->second->id() == old_id) continue;
    const std::string key = format::BindingKey(name);
    GNEISS_ASSIGN_OR_RETURN(const auto value, StateValue(key));
    if (!value) continue;  // erased, in a part of the WAL that cannot be read
    GNEISS_ASSIGN_OR_RETURN(format::Binding binding, format::DecodeBinding(*value));
    binding.family_id = family->second->id();
    GNEISS_RETURN_IF_ERROR(FromRocks(database_->db().Put(rocksdb::WriteOptions(), state->handle(),
                                                         key, format::EncodeBinding(binding)),
                                     "bind " + name));
  }
  return {};
}

}  // namespace gneiss::engine
