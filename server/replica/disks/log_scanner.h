// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <set>

#include "engine/api/engine.h"
#include "protocol/base/worker.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// LogScanner verifies a broker's files on the device in the background, at a limited rate. A log
// remembers the damage that it finds, and in a cluster DiskMonitor repairs it.
// Threads: any, except Start and Stop.
class LogScanner {
 public:
  // The last three are used until Stop.
  void Start(const BrokerConfig& config, engine::Engine& engine, MetadataSource& metadata,
             const PartitionTable& partitions);
  void Stop() { worker_.Stop(); }

  std::uint64_t scanned_bytes() const { return scanned_bytes_; }
  std::uint64_t scans() const { return scans_; }
  // Those whose last scan has found damage.
  std::uint64_t damaged_replicas() const { return damaged_replicas_; }

 private:
  void ScanLogs(MetadataSource& metadata, const PartitionTable& partitions);
  Status Pace(std::size_t bytes);

  std::int64_t bytes_per_second_ = 4 << 20;
  std::chrono::milliseconds idle_min_{2000};
  std::set<TopicPartition> damaged_;  // of the worker
  std::atomic<std::uint64_t> scanned_bytes_ = 0, scans_ = 0, damaged_replicas_ = 0;
  Worker worker_{"disk-scan"};
};

}  // namespace gneiss::server
