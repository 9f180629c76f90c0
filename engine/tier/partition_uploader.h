// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>

#include "engine/tier/partition_bucket.h"
#include "engine/tier/upload_backlog.h"

namespace gneiss::engine::tier {

// PartitionUploader is one turn of uploads of a leader that has claimed the manifest: it fsyncs the
// log, puts objects, and commits them with one write. kWouldBlock: the log has changed under it.
// Blocks. Threads: one.
class PartitionUploader {
 public:
  using View = RocksPartitionLog::TierView;

  PartitionUploader(RocksPartitionLog& log, const View& view, PartitionBucket& bucket,
                    TimestampMs now)
      : log_(log), view_(view), bucket_(bucket), now_(now), next_(*bucket.manifest()) {}

  // Adds the objects that are due, up to about 64 MiB. Returns the bytes of the new batches.
  Result<std::int64_t> Extend(const UploadBacklog& backlog, std::chrono::milliseconds interval);
  // Replaces all objects by the stable part of the log, while log compaction pauses.
  Status ReplaceAll();

 private:
  Result<bool> HasBatchBefore(Offset end) const;
  Status LoadProducers();
  bool ReplacesLast(const UploadBacklog& backlog) const;
  Result<std::int64_t> AddObject(Offset bound, bool replaces_last);
  Status Commit();

  RocksPartitionLog& log_;
  const View& view_;
  PartitionBucket& bucket_;
  const TimestampMs now_;
  Manifest next_;
  format::Producers producers_;  // at the end of next_
};

}  // namespace gneiss::engine::tier
