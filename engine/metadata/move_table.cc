// SPDX-License-Identifier: Apache-2.0
#include "engine/metadata/move_table.h"

#include <glog/logging.h>

#include <memory>
#include <string>

#include "engine/base/rocks_status.h"

namespace gneiss::engine {
namespace {

// Only sizes beyond 4 GB fail.
void Put(rocksdb::WriteBatch& batch, const std::string& key, const std::string& value) {
  const rocksdb::Status status = batch.Put(key, value);
  CHECK(status.ok()) << status.ToString();
}
void Delete(rocksdb::WriteBatch& batch, const std::string& key) {
  const rocksdb::Status status = batch.Delete(key);
  CHECK(status.ok()) << status.ToString();
}

}  // namespace

Status MoveTable::Load() {
  const std::unique_ptr<rocksdb::Iterator> it(metadata_.db().NewIterator(rocksdb::ReadOptions()));
  const std::string moves = format::MovesBegin(), copies = format::CopiesBegin();
  MutexLock lock(mutex_);
  for (it->Seek(moves); it->Valid() && it->key().starts_with(moves); it->Next()) {
    GNEISS_ASSIGN_OR_RETURN(const auto ref, format::DecodeMoveKey(ToText(it->key())));
    GNEISS_ASSIGN_OR_RETURN(wanted_[ref], format::DecodeMove(ToText(it->value())));
  }
  for (it->Seek(copies); it->Valid() && it->key().starts_with(copies); it->Next()) {
    GNEISS_ASSIGN_OR_RETURN(const auto copy, format::DecodeCopyKey(ToText(it->key())));
    copies_.insert(copy);
  }
  return FromRocks(it->status(), "read the moves");
}

Status MoveTable::Record(const Wishes& wishes) {
  rocksdb::WriteBatch batch;
  {
    MutexLock lock(mutex_);
    for (const auto& [ref, directory_id] : wishes) {
      if (directory_id) {
        Put(batch, format::MoveKey(ref), format::EncodeMove(*directory_id));
      } else if (wanted_.contains(ref)) {
        Delete(batch, format::MoveKey(ref));
      }
    }
  }
  if (batch.Count() == 0) return {};
  GNEISS_RETURN_IF_ERROR(metadata_.Write(batch, "record moves"));
  MutexLock lock(mutex_);
  for (const auto& [ref, directory_id] : wishes) {
    wanted_.erase(ref);
    if (directory_id) wanted_.emplace(ref, *directory_id);
  }
  return {};
}

std::map<format::PartitionRef, Uuid> MoveTable::Wanted() const {
  MutexLock lock(mutex_);
  return wanted_;
}

Status MoveTable::AddCopy(const format::Copy& copy) {
  rocksdb::WriteBatch batch;
  Put(batch, format::CopyKey(copy), format::EncodeCopy());
  GNEISS_RETURN_IF_ERROR(metadata_.Write(batch, "record a future replica"));
  MutexLock lock(mutex_);
  copies_.insert(copy);
  return {};
}

void MoveTable::ForgetCopy(const format::Copy& copy) {
  rocksdb::WriteBatch batch;
  Delete(batch, format::CopyKey(copy));
  if (const Status written = metadata_.Write(batch, "delete the entry of a future replica", false);
      !written) {
    LOG(WARNING) << "cannot delete the entry of a dropped future replica error="
                 << written.error().detail;
  }
  MutexLock lock(mutex_);
  copies_.erase(copy);
}

bool MoveTable::HasCopy(const format::Copy& copy) const {
  MutexLock lock(mutex_);
  return copies_.contains(copy);
}

std::vector<format::Copy> MoveTable::Copies() const {
  MutexLock lock(mutex_);
  return {copies_.begin(), copies_.end()};
}

Status MoveTable::EnsureWritable() {
  const MutexLock lock(metadata_.write_mutex());
  return metadata_.EnsureWritable("switch a placement");
}

Status MoveTable::Switch(const format::PartitionRef& ref, const format::Placement& from,
                         const format::Placement& to) {
  const format::Copy left{.partition = ref, .place = from}, filled{.partition = ref, .place = to};
  rocksdb::WriteBatch batch;
  Put(batch, format::PlacementKey(ref), format::EncodePlacement(to));
  Put(batch, format::CopyKey(left), format::EncodeCopy());
  Delete(batch, format::CopyKey(filled));
  GNEISS_RETURN_IF_ERROR(metadata_.Write(batch, "switch a placement"));
  MutexLock lock(mutex_);
  copies_.insert(left);
  copies_.erase(filled);
  return {};
}

}  // namespace gneiss::engine
