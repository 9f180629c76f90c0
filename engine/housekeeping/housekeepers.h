// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <deque>
#include <memory>

#include "engine/housekeeping/housekeeper.h"

namespace gneiss::engine {

// Housekeepers has a Housekeeper for each log directory, so that a hung one does not stop retention
// in the others. Threads: any; Stop comes before the stores stop.
class Housekeepers {
 public:
  Housekeepers(const Housekeeper::Options& options, std::size_t log_dirs);
  ~Housekeepers();
  Housekeepers(const Housekeepers&) = delete;
  Housekeepers& operator=(const Housekeepers&) = delete;

  const std::shared_ptr<AttentionLists>& attention() const { return attention_; }
  // For a log that is new, or has moved.
  void Add(const std::shared_ptr<RocksPartitionLog>& log);
  void Stop();

  // Housekeeper::LookAtAll, and all compression that is due.
  void LookAtAll();
  HousekeepingStats stats() const;

 private:
  const std::shared_ptr<AttentionLists> attention_;
  const std::unique_ptr<FileCompressor> compressor_;
  std::deque<Housekeeper> by_log_dir_;
};

}  // namespace gneiss::engine
