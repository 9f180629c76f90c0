// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/sst_file_writer.h>
#include "engine/log/rocks_partition_log.h"
#include "engine/refetch/batch_source.h"

namespace gneiss::engine {

// FileRefetch repairs one damaged SST or segment of a log. An SST is replaced:
//
//  1. A new one gets the readable batches of its key range, and the others from BatchSource.
//  2. RocksDB moves the damaged one to the last level, and ingests the new one above it.
//  3. The damaged one is dropped unread. After a crash before that, the repair starts again.
//
// Offsets, epochs and producer state do not change. Threads: one.
class FileRefetch {
 public:
  FileRefetch(std::shared_ptr<RocksPartitionLog> log, const std::vector<ReplicaReader>& replicas);

  // Repairs the first damaged file that has offsets from `from` to `to`, if there is one. Once.
  Status Run(Offset from, Offset to);

  // For a start: marks the log as damaged if a crash has come between steps 2 and 3.
  static void FindInterrupted(const std::shared_ptr<RocksPartitionLog>& log);

 private:
  struct Table {
    std::string name;
    Offset first_key;
    Offset last_key;
    bool can_be_dropped = false;  // it is in the last level, and no compaction has it
  };

  BatchSource NewSource() const { return {*log_, is_compacted_, replicas_}; }
  std::vector<Table> Tables() const;
  std::optional<Table> FindDamagedTable(Offset from, Offset to) const;
  Status RestoreSegments(Offset from) const;
  Status Replace(const Table& damaged);
  Status WriteReplacement(const Table& damaged);
  Result<Offset> CopyReadable(Offset from, Offset end, rocksdb::SstFileWriter& writer) const;
  Offset FirstReadable(Offset unreadable, Offset end) const;
  bool CanBeDropped(const Table& damaged) const;
  Status Swap(const Table& damaged);
  Status InvalidateReaders(Offset from);
  Status IngestAndDrop(const Table& damaged);
  Status SetOption(const std::string& name, const std::string& value) const;
  std::filesystem::path replacement() const { return store_->path() / kRefetchFile; }

  const std::shared_ptr<RocksPartitionLog> log_;
  const std::vector<ReplicaReader>& replicas_;
  // As they were at the beginning.
  std::shared_ptr<Store> store_;
  std::shared_ptr<Family> family_;
  LogOffsets offsets_;
  std::uint64_t cuts_ = 0;
  bool is_compacted_ = false;
  bool has_gaps_ = false;  // the replacement, where the damaged file is unreadable
};

}  // namespace gneiss::engine
