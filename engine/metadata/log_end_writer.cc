// SPDX-License-Identifier: Apache-2.0
#include "engine/metadata/log_end_writer.h"

#include <glog/logging.h>

#include <string>
#include <utility>
#include <vector>

#include "engine/base/rocks_status.h"

namespace gneiss::engine {

LogEndWriter::LogEndWriter(RocksMetadataLog& metadata, std::chrono::milliseconds interval)
    : metadata_(metadata), interval_(interval), thread_([this] { Run(); }) {}

LogEndWriter::~LogEndWriter() { Stop(); }

void LogEndWriter::Stop() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    wake_.NotifyOne();
  }
  if (thread_.joinable()) thread_.join();
}

Status LogEndWriter::Load() {
  const std::string begin = format::LogEndsBegin();
  const std::unique_ptr<rocksdb::Iterator> it(metadata_.db().NewIterator(rocksdb::ReadOptions()));
  MutexLock lock(mutex_);
  for (it->Seek(begin); it->Valid() && it->key().starts_with(begin); it->Next()) {
    GNEISS_ASSIGN_OR_RETURN(const auto ref, format::DecodeLogEndKey(ToText(it->key())));
    GNEISS_ASSIGN_OR_RETURN(const auto end, format::DecodeLogEnd(ToText(it->value())));
    entries_[ref].end = end;
  }
  return FromRocks(it->status(), "read log end offsets");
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
  // One that stays is replaced when a later replica of the partition is written to.
  // Without an fsync: a topic may have thousands, and they go one by one.
  if (const Status erased = metadata_.Write(batch, "delete a log end offset", false); !erased) {
    VLOG(1) << erased.error().detail;
  }
}

Status LogEndWriter::RecordNow() {
  MutexLock recording(record_mutex_);
  std::vector<std::pair<format::PartitionRef, format::Checkpoint>> moved;
  {
    MutexLock lock(mutex_);
    for (const auto& [ref, entry] : entries_) {
      const std::shared_ptr<PartitionLog> log = entry.log.lock();
      if (log == nullptr) continue;
      const LogOffsets now = log->offsets();
      const format::Checkpoint end{.log_end = now.log_end, .high_watermark = now.high_watermark};
      if (end != entry.end) moved.emplace_back(ref, end);
    }
  }
  if (moved.empty()) return {};
  rocksdb::WriteBatch batch;
  for (const auto& [ref, end] : moved) {
    GNEISS_RETURN_IF_ERROR(FromRocks(batch.Put(format::LogEndKey(ref), format::EncodeLogEnd(end)),
                                     "encode log end offsets"));
  }
  GNEISS_RETURN_IF_ERROR(metadata_.Write(batch, "checkpoint log end offsets"));
  MutexLock lock(mutex_);
  for (const auto& [ref, end] : moved) {
    if (const auto entry = entries_.find(ref); entry != entries_.end()) entry->second.end = end;
  }
  return {};
}

void LogEndWriter::Run() {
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
