// SPDX-License-Identifier: Apache-2.0
// How partitions get their families in a Store, and how they lose them.
#include <glog/logging.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "engine/database/flush.h"
#include "engine/rocks/rocks_options.h"
#include "engine/state/holes.h"
#include "engine/store/store.h"

namespace gneiss::engine {
namespace {

bool IsEmpty(const Family& family) {
  const std::unique_ptr<rocksdb::Iterator> it(
      family.db().NewIterator(rocksdb::ReadOptions(), family.handle()));
  it->SeekToFirst();
  return !it->Valid() && it->status().ok();
}

// Each erased partition leaves a range deletion and a few point deletions. After each new range the
// next read sorts all ranges of the memtable again, and a seek steps over all erased keys. They are
// too small to ever fill the memtable, so it is flushed; compaction then drops them.
void FlushManyDeletions(const Family& state) {
  constexpr std::uint64_t kDeletionsMax = 400;
  std::uint64_t deletions = 0;
  state.db().GetIntProperty(state.handle(), rocksdb::DB::Properties::kNumDeletesActiveMemTable,
                            &deletions);
  if (deletions < kDeletionsMax) return;
  rocksdb::FlushOptions options = FlushAtOnce();
  options.wait = false;
  FlushFamily(state, options).PermitUncheckedError();  // the next drop tries again
}

}  // namespace

Status Store::BindFamilies(const std::map<std::string, std::shared_ptr<Family>>& by_name) {
  for (const auto& [name, family] : by_name) {
    names_.insert(name);
    std::string value;
    const rocksdb::Status status =
        db().Get(rocksdb::ReadOptions(), state_->handle(), format::BindingKey(name), &value);
    if (status.ok()) {
      GNEISS_ASSIGN_OR_RETURN(const format::Binding binding, format::DecodeBinding(value));
      if (binding.family_id == family->id()) {
        families_.emplace(binding.partition, family);
        filters_->SetRules(family->id(), family->rules());
        continue;
      }
    } else if (!status.IsNotFound()) {
      return FromRocks(status, "read the binding of " + name);
    }
    // The binding comes with the first batch, so an unbound family was made and never used, unless
    // damage has taken its binding; that of a clone comes when its family is filled.
    GNEISS_ASSIGN_OR_RETURN(const auto damage, ReadDamageNote(*state_, name));
    if (!damage && (IsEmpty(*family) || clones_.HasFamily(name))) {
      GNEISS_FAULT_POINT("family.before_drop_unused");
      GNEISS_RETURN_IF_ERROR(
          FromRocks(db().DropColumnFamily(family->handle()), "drop unused " + name));
      names_.erase(name);
    } else {
      ownerless_.emplace(name, family);
    }
  }
  return {};
}

Result<std::shared_ptr<Family>> Store::ClaimFamily(const TopicPartition& tp,
                                                   const format::PartitionRef& ref) {
  MutexLock lock(mutex_);
  if (const auto known = families_.find(ref); known != families_.end()) return known->second;
  auto found = ownerless_.extract(format::FamilyName(tp, ref.topic_id));
  if (!found) found = ownerless_.extract(format::FamilyName(tp));
  if (!found) return nullptr;
  std::shared_ptr<Family> family = std::move(found.mapped());
  const format::StateFact binding = BindingFact(*family, ref);
  rocksdb::WriteOptions options;
  options.sync = true;  // the next start finds no damage any more
  // Where that fails the next start finds it by its name again. Without a family the partition
  // would begin anew.
  const rocksdb::Status bound = db().Put(options, state_->handle(), binding.key, *binding.value);
  LOG(WARNING) << "column family is bound to a partition by its name family=" << found.key()
               << " topic_id=" << ref.topic_id << (bound.ok() ? "" : " error=" + bound.ToString());
  families_.emplace(ref, family);
  filters_->SetRules(family->id(), family->rules());
  return family;
}

bool Store::LacksState(const format::PartitionRef& ref) const {
  const std::string prefix = format::PartitionPrefix(ref);
  const std::unique_ptr<rocksdb::Iterator> it(
      db().NewIterator(rocksdb::ReadOptions(), state_->handle()));
  it->Seek(prefix);
  if (!it->status().ok() || options_.was_repaired) return false;
  return !it->Valid() || !it->key().starts_with(prefix);
}

void Store::EndClaims() {
  std::map<std::string, std::shared_ptr<Family>> left;
  {
    MutexLock lock(mutex_);
    left.swap(ownerless_);
  }
  for (const auto& [name, family] : left) {
    LOG_IF(ERROR, !IsEmpty(*family))
        << "column family without an owner stays offline store=" << options_.path.string()
        << " family=" << name;
  }
}

std::string Store::TakeName(const TopicPartition& tp, const Uuid& topic_id) {
  std::string name = format::FamilyName(tp);
  MutexLock lock(mutex_);
  if (names_.contains(name)) name = format::FamilyName(tp, topic_id);
  names_.insert(name);
  return name;
}

void Store::MakeFamily(const TopicPartition& tp, const Uuid& topic_id, FamilyMaker::Made made) {
  const format::PartitionRef ref{topic_id, tp.partition};
  const std::string name = TakeName(tp, topic_id);
  maker_->Create(
      name, ref,
      [this, ref, name, made = std::move(made)](Result<std::shared_ptr<Family>> family) mutable {
        {
          MutexLock lock(mutex_);
          if (family) {
            families_[ref] = *family;
            filters_->SetRules((*family)->id(), (*family)->rules());
          } else {
            names_.erase(name);
          }
        }
        made(std::move(family));
      });
}

Result<std::shared_ptr<Family>> Store::ImportFamily(
    const TopicPartition& tp, const Uuid& topic_id,
    const rocksdb::ExportImportFilesMetaData& files) {
  const format::PartitionRef ref{topic_id, tp.partition};
  const std::string name = TakeName(tp, topic_id);
  Status ready = clones_.Begin(ref, name, *committer_);
  GNEISS_FAULT_POINT("clone.pending");
  if (ready && options_.on_create) ready = options_.on_create({&ref, 1});
  GNEISS_FAULT_POINT("clone.placed");
  Result<std::shared_ptr<Family>> family =
      ready ? CreateFrom(files, name) : std::unexpected(std::move(ready.error()));
  if (!family) {
    Erase(ref);
    MutexLock lock(mutex_);
    // On a full disk RocksDB may have one of that name that it could not drop again.
    if (family.error().code != Errc::kDiskFull) names_.erase(name);
    return family;
  }
  MutexLock lock(mutex_);
  families_[ref] = *family;
  filters_->SetRules((*family)->id(), (*family)->rules());
  return family;
}

// Durable when it returns, also while others put fsyncs of the MANIFEST off. The links come before
// it: a MANIFEST that names files which are not there does not open.
Result<std::shared_ptr<Family>> Store::CreateFrom(const rocksdb::ExportImportFilesMetaData& files,
                                                  const std::string& name) {
  const std::string doing = "import column family " + name;
  MutexLock turn(database_->file_system().faults().manifest_turn());
  GNEISS_RETURN_IF_ERROR(FromRocks(db().DisableFileDeletions(), doing));
  database_->file_system().DeferManifestSyncs();
  rocksdb::ColumnFamilyHandle* handle = nullptr;
  rocksdb::ImportColumnFamilyOptions options;
  options.move_files = true;  // by hard links; nothing is read or copied
  const rocksdb::Status status =
      files.files.empty()  // which RocksDB does not take for a family
          ? db().CreateColumnFamily(FamilyOptions(), name, &handle)
          : db().CreateColumnFamilyWithImport(FamilyOptions(), name, options, files, &handle);
  std::shared_ptr<Family> family =
      handle == nullptr ? nullptr : std::make_shared<Family>(database_, handle);
  // The links of the files.
  rocksdb::Status synced = SyncNames(database_->file_system(), options_.path);
  const rocksdb::Status manifest_synced = database_->file_system().SyncManifest();
  if (synced.ok()) synced = manifest_synced;
  // Nobody knows which files the MANIFEST on disk names, so none is deleted.
  if (!synced.ok()) database_->file_system().faults().KeepFilesUntilResumed(db());
  database_->file_system().ResumeDeletions(db()).PermitUncheckedError();
  if (!synced.ok()) {
    committer_->ReportFailure(status.IsNoSpace() ? status : synced);
    return std::unexpected(FromRocks(status.ok() ? synced : status, doing).error());
  }
  GNEISS_RETURN_IF_ERROR(FromRocks(status, doing));
  GNEISS_FAULT_POINT("clone.imported");
  return family;
}

format::StateFact Store::BindingFact(const Family& family, const format::PartitionRef& ref) {
  return {format::BindingKey(family.name()),
          format::EncodeBinding({.partition = ref, .family_id = family.id()})};
}

void Store::Erase(const format::PartitionRef& ref) {
  std::shared_ptr<Family> family;
  {
    MutexLock lock(mutex_);
    const auto at = families_.find(ref);
    if (at != families_.end()) {
      family = std::move(at->second);
      families_.erase(at);
    }
  }
  if (family == nullptr) {
    clones_.End(ref, *committer_);
    if (options_.on_erased) options_.on_erased(ref);
    return;
  }
  EraseFamily(ref, std::move(family));
}

// Behind everything that is queued: a write to a family that is gone would fail its whole group.
// A reassignment may bring the partition back, so no crash may leave its batches without their
// state, or the state without the batches. Hence one fsynced write erases the state and turns the
// column family into an unbound pending clone, which every start drops.
void Store::EraseFamily(const format::PartitionRef& ref, std::shared_ptr<Family> family) {
  Result<Admission> admission = committer_->Admit(0);
  if (!admission) return EraseWhenWritable(ref, std::move(family));
  Commit commit;
  commit.admission = *admission;
  commit.family = family;
  commit.erase_prefix = format::PartitionPrefix(ref);
  commit.facts = {{format::BindingKey(family->name()), std::nullopt},
                  {format::DamageNoteKey(family->name()), std::nullopt},
                  {format::LossMarkerKey(family->name()), std::nullopt},
                  {format::ReplicaMarksKey(ref), std::nullopt},
                  {format::PendingCloneKey(ref), format::EncodePendingClone(family->name())}};
  commit.sync = true;
  commit.done = [this, ref, family](const Status& status) {
    status ? DropFamily(ref, family) : EraseWhenWritable(ref, family);
  };
  committer_->Enqueue(std::move(commit));
}

// Topics are deleted to make room on a full disk. A store that never takes writes again erases at
// the next start.
void Store::EraseWhenWritable(const format::PartitionRef& ref, std::shared_ptr<Family> family) {
  MutexLock lock(mutex_);
  postponed_.emplace_back(ref, std::move(family));
}

void Store::ErasePostponed() {
  std::vector<std::pair<format::PartitionRef, std::shared_ptr<Family>>> postponed;
  {
    MutexLock lock(mutex_);
    postponed.swap(postponed_);
  }
  for (auto& [ref, family] : postponed) EraseFamily(ref, std::move(family));
}

void Store::DropFamily(const format::PartitionRef& ref, std::shared_ptr<Family> family) {
  const std::string name = family->name();
  filters_->SetRules(family->id(), nullptr);
  family->segments().Drop();
  if (sealer_ != nullptr) sealer_->Add(family);  // it may not have heard of it yet
  maker_->Drop(family, [this, ref, name, family](const Status& dropped) {
    if (dropped) {
      EraseBinding(ref, name);
      clones_.End(ref, *committer_);  // not before: it tells the next start to drop the family
      GNEISS_FAULT_POINT("family.before_forget");
      {
        MutexLock lock(mutex_);
        names_.erase(name);
      }
      if (options_.on_erased) options_.on_erased(ref);
      // A flush creates a WAL, and RocksDB aborts if that fails (docs/rocksdb-bugs.md).
      const bool is_disk_low = options_.disk != nullptr && options_.disk->low();
      if (!is_disk_low && committer_->health()) FlushManyDeletions(*state_);
    } else if (dropped.error().code == Errc::kDiskFull) {
      EraseWhenWritable(ref, family);
    } else {
      LOG(WARNING) << "column family is not dropped until the next start family=" << name
                   << " error=" << dropped.error().detail;
    }
  });
}

void Store::EraseBinding(const format::PartitionRef& ref, const std::string& family_name) {
  Result<Admission> admission = committer_->Admit(0);
  if (!admission) return;  // a binding of no family does no harm
  Commit commit;
  commit.admission = *admission;
  commit.facts.push_back({format::BindingKey(family_name), std::nullopt});
  commit.facts.push_back({format::PendingCloneKey(ref), std::nullopt});
  commit.done = [](const Status&) {};
  committer_->Enqueue(std::move(commit));
}

}  // namespace gneiss::engine
