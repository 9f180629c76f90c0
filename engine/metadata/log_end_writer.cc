// SPDX-License-Identifier: Apache-2.0
#include "engine/metadata/log_end_writer.h"

#include <glog/logging.h>

#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "engine/base/rocks_status.h"
#include "protocol/base/thread_name.h"

namespace gneiss::engine {

LogEndWriter::LogEndWriter(RocksMetadataLog& metadata, const Clock& clock,
                           std::chrono::milliseconds interval, ReadBackup read_backup)
    : metadata_(metadata),
      interval_(interval),
      read_backup_(read_backup),
      clock_(metadata, clock),
      thread_([this] { Run(); }) {}

LogEndWriter::~LogEndWriter() { Stop(); }

void LogEndWriter::Stop() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    wake_.NotifyOne();
  }
  if (thread_.joinable()) thread_.join();
}

Result<LogEnds> ReadLogEnds(rocksdb::DB& metadata) {
  const std::string begin = format::LogEndsBegin();
  const std::unique_ptr<rocksdb::Iterator> it(metadata.NewIterator(rocksdb::ReadOptions()));
  LogEnds ends;
  for (it->Seek(begin); it->Valid() && it->key().starts_with(begin); it->Next()) {
    GNEISS_ASSIGN_OR_RETURN(const auto ref, format::DecodeLogEndKey(ToText(it->key())));
    GNEISS_ASSIGN_OR_RETURN(ends[ref], format::DecodeLogEnd(ToText(it->value())));
  }
  GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "read log end offsets"));
  return ends;
}

Status LogEndWriter::Load() {
  GNEISS_ASSIGN_OR_RETURN(const LogEnds ends, ReadLogEnds(metadata_.db()));
  const std::unique_ptr<rocksdb::Iterator> it(metadata_.db().NewIterator(rocksdb::ReadOptions()));
  MutexLock lock(mutex_);
  for (const auto& [ref, end] : ends) entries_[ref].end = end;
  const std::string backups = format::StateBackupsBegin();
  for (it->Seek(backups); it->Valid() && it->key().starts_with(backups); it->Next()) {
    GNEISS_ASSIGN_OR_RETURN(const auto ref, format::DecodeStateBackupKey(ToText(it->key())));
    GNEISS_ASSIGN_OR_RETURN(entries_[ref].backup, format::DecodeStateBackup(ToText(it->value())));
  }
  return FromRocks(it->status(), "read state backups");
}

format::StateBackup LogEndWriter::BackupOf(const format::PartitionRef& ref) const {
  const MutexLock lock(mutex_);
  const auto known = entries_.find(ref);
  return known == entries_.end() ? format::StateBackup() : known->second.backup;
}

format::Checkpoint LogEndWriter::EndOf(const format::PartitionRef& ref) const {
  MutexLock lock(mutex_);
  const auto known = entries_.find(ref);
  return known == entries_.end() ? format::Checkpoint() : known->second.end;
}

void LogEndWriter::Add(const std::shared_ptr<PartitionLog>& log) {
  MutexLock lock(mutex_);
  entries_[{log->topic_id(), log->topic_partition().partition}].log = log;
}

void LogEndWriter::Forget(const format::PartitionRef& ref) {
  {
    MutexLock lock(mutex_);
    if (entries_.erase(ref) == 0) return;
  }
  rocksdb::WriteBatch batch;
  batch.Delete(format::LogEndKey(ref)).PermitUncheckedError();  // it cannot be too large
  batch.Delete(format::StateBackupKey(ref)).PermitUncheckedError();
  // One that stays is replaced when a later replica of the partition is written to.
  // Without an fsync: a topic may have thousands, and they go one by one.
  if (const Status erased = metadata_.Write(batch, "delete a log end offset", false); !erased) {
    VLOG(1) << erased.error().detail;
  }
}

Status LogEndWriter::RecordNow(bool are_synced) {
  MutexLock recording(record_mutex_);
  GNEISS_RETURN_IF_ERROR(are_synced ? clock_.Save() : clock_.SaveIfDue());
  rocksdb::WriteBatch batch;
  const auto put = [&batch](const std::string& key, const std::string& value) {
    batch.Put(key, value).PermitUncheckedError();  // it cannot be too large
  };
  std::vector<std::tuple<format::PartitionRef, format::Checkpoint, format::StateBackup>> moved;
  {
    MutexLock lock(mutex_);
    for (const auto& [ref, entry] : entries_) {
      const std::shared_ptr<PartitionLog> log = entry.log.lock();
      if (log == nullptr) continue;
      const LogOffsets now = log->offsets();
      const format::Checkpoint end{.log_end = now.log_end, .high_watermark = now.high_watermark};
      format::StateBackup backup = read_backup_(*log);
      const Offset synced_end = std::max(backup.synced_end, entry.backup.synced_end);
      backup.synced_end = are_synced ? end.log_end : std::min(end.log_end, synced_end);
      if (end != entry.end) put(format::LogEndKey(ref), format::EncodeLogEnd(end));
      if (backup != entry.backup)
        put(format::StateBackupKey(ref), format::EncodeStateBackup(backup));
      if (end != entry.end || backup != entry.backup) moved.emplace_back(ref, end, backup);
    }
    if (moved.empty()) return {};
  }
  GNEISS_RETURN_IF_ERROR(metadata_.Write(batch, "checkpoint log end offsets"));
  MutexLock lock(mutex_);
  for (const auto& [ref, end, backup] : moved) {
    const auto entry = entries_.find(ref);
    if (entry == entries_.end()) continue;
    entry->second.end = end;
    entry->second.backup = backup;
  }
  return {};
}

void LogEndWriter::Run() {
  NameThisThread("log-end-writer");
  while (true) {
    {
      MutexLock lock(mutex_);
      if (!stopping_) wake_.WaitFor(mutex_, interval_);
      if (stopping_) return;
    }
    if (const Status recorded = RecordNow(); !recorded) {
      LOG_EVERY_T(WARNING, 60) << "cannot checkpoint log end offsets error="
                               << recorded.error().detail;
    }
  }
}

}  // namespace gneiss::engine
