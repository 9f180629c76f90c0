// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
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

  // `before_upload` has to succeed before new records are put. Log compaction pauses meanwhile.
  PartitionUploader(RocksPartitionLog& log, const View& view, PartitionBucket& bucket,
                    std::function<Status()> before_upload)
      : log_(log), view_(view), bucket_(bucket), before_upload_(std::move(before_upload)) {}

  // Adds the objects that are due, up to about 64 MiB. Returns the bytes of the new batches.
  Result<std::int64_t> Extend(const UploadBacklog& backlog, std::chrono::milliseconds interval);
  // Replaces all objects by the stable part of the log. After a loss they stay for the delay.
  Status ReplaceAll();
  // Uploads the first lost object whose records the log has, or the local part of a placeholder.
  // Returns whether there was one. REQUIRES: the log was never compacted.
  Result<bool> Repair();
  // Uploads from the manifest's end to the high watermark; see unstable_objects.h.
  Status AddUnstable();

 private:
  Result<bool> HasBatchBefore(Offset end) const;
  Status Prepare(Offset clean_end_max);
  Status LoadProducers();
  bool ReplacesLast(const UploadBacklog& backlog) const;
  Result<std::int64_t> AddObject(Offset bound, bool replaces_last);
  Status Commit();

  RocksPartitionLog& log_;
  const View& view_;
  PartitionBucket& bucket_;
  const std::function<Status()> before_upload_;
  const FilterRules::CleaningHold hold_{*view_.family->rules()};
  const TimestampMs now_ = bucket_.now();
  Manifest next_ = *bucket_.manifest();
  format::Producers producers_;                          // at the end of next_
  std::optional<std::vector<AbortedTransaction>> open_;  // set by AddUnstable
};

}  // namespace gneiss::engine::tier
