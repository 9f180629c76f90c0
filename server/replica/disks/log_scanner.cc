// SPDX-License-Identifier: Apache-2.0
#include "server/replica/disks/log_scanner.h"

#include <algorithm>
#include <functional>
#include <random>
#include <vector>

#include "engine/api/device_scan.h"
#include "server/config/disk_keys.h"
#include "server/config/properties.h"

namespace gneiss::server {

void LogScanner::Start(const BrokerConfig& config, engine::Engine& engine, MetadataSource& metadata,
                       const PartitionTable& partitions) {
  std::chrono::milliseconds interval = std::chrono::minutes(10);
  const Properties properties(config.static_values);
  properties.Read(kScanIntervalKey, interval);
  properties.Read(kScanRateKey, bytes_per_second_);
  if (bytes_per_second_ == 0) return;
  idle_min_ = std::min(idle_min_, interval);
  worker_.Start([this, &engine, &metadata, &partitions, interval] {
    do {
      ScanLogs(metadata, partitions);
      if (worker_.is_stopping()) return;
      engine::ScanSharedFiles(engine, std::bind_front(&LogScanner::Pace, this));
      ++scans_;
    } while (worker_.Sleep(std::max<Worker::Duration>(interval, std::chrono::seconds(1))));
  });
}

void LogScanner::ScanLogs(MetadataSource& metadata, const PartitionTable& partitions) {
  std::vector<TopicPartition> replicas;
  for (const MetadataImagePtr image = metadata.image();
       const auto& [name, topic] : image->topics()) {
    for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
      if (partitions.FindReplica(name, PartitionId(i))) replicas.push_back({name, PartitionId(i)});
    }
  }
  std::erase_if(damaged_, [&](const TopicPartition& tp) {
    return !partitions.FindReplica(tp.topic, tp.partition);
  });
  damaged_replicas_ = damaged_.size();
  // The position is not stored, so frequent restarts must not always leave out the same ones.
  std::ranges::shuffle(replicas, std::mt19937(std::random_device()()));
  for (const TopicPartition& tp : replicas) {
    const PartitionPtr replica = partitions.FindReplica(tp.topic, tp.partition);
    if (replica == nullptr || worker_.is_stopping()) continue;
    const engine::LogOffsets offsets = replica->log->offsets();
    // Known damage must not seem repaired because its segment was skipped.
    const auto idle_min = damaged_.contains(tp) ? std::chrono::milliseconds() : idle_min_;
    const Status intact =
        engine::VerifyOnDevice(*replica->log, offsets.local_start, offsets.log_end,
                               std::bind_front(&LogScanner::Pace, this), idle_min);
    if (intact) {
      damaged_.erase(tp);
    } else if (intact.error().code == Errc::kCorrupt) {
      damaged_.insert(tp);
    }
    damaged_replicas_ = damaged_.size();
  }
}

Status LogScanner::Pace(std::size_t bytes) {
  constexpr std::size_t kReadCostMin = std::size_t{16} << 10;
  scanned_bytes_ += bytes;
  const std::chrono::seconds cost(std::max(bytes, kReadCostMin));
  if (worker_.Sleep(Worker::Duration(cost) / bytes_per_second_)) return {};
  return Fail(Errc::kShuttingDown, "the broker is stopping");
}

}  // namespace gneiss::server
