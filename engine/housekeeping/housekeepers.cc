// SPDX-License-Identifier: Apache-2.0
#include "engine/housekeeping/housekeepers.h"

#include <algorithm>
#include <cstdint>

#include "engine/housekeeping/file_compressor.h"

namespace gneiss::engine {

Housekeepers::Housekeepers(const Housekeeper::Options& options, std::size_t log_dirs)
    : attention_(std::make_shared<AttentionLists>(log_dirs)),
      compressor_(std::make_unique<FileCompressor>(*options.clock)) {
  for (int index = 0; AttentionList& list : *attention_)
    by_log_dir_.emplace_back(options, index++, list, *compressor_);
}

Housekeepers::~Housekeepers() { Stop(); }

void Housekeepers::Add(const std::shared_ptr<RocksPartitionLog>& log) {
  for (Housekeeper& one : by_log_dir_) one.Add(log);
}

void Housekeepers::Stop() {
  for (Housekeeper& one : by_log_dir_) one.Stop();
  compressor_->Stop();
}

void Housekeepers::LookAtAll() {
  for (Housekeeper& one : by_log_dir_) one.LookAtAll();
  compressor_->CompressAll();
}

HousekeepingStats Housekeepers::stats() const {
  using Stats = HousekeepingStats;
  Stats total{.rounds = UINT64_MAX};
  for (const Housekeeper& one : by_log_dir_) {
    const Stats part = one.stats();
    total.rounds = std::min(total.rounds, part.rounds);
    for (const auto count :
         {&Stats::log_starts_moved, &Stats::bytes_expired, &Stats::flushes, &Stats::files_dropped,
          &Stats::bytes_dropped, &Stats::drop_bytes_read, &Stats::drop_bytes_written,
          &Stats::merges, &Stats::files_merged, &Stats::merge_bytes_read,
          &Stats::merge_bytes_written, &Stats::postponed})
      total.*count += part.*count;
  }
  compressor_->AddStats(total);
  return total;
}

}  // namespace gneiss::engine
