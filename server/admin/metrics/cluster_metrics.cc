// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/cluster_metrics.h"
#include "server/replica/disks/disk_monitor.h"

#include <cstdint>
#include "server/metadata/metadata_recovery.h"

namespace gneiss::server {

void AddClusterMetrics(const MetadataImage& image, BrokerId self, const ControllerContact& contact,
                       MetricFamilies& out) {
  std::uint64_t led = 0, offline = 0, fenced = 0;
  for (const auto& [name, topic] : image.topics()) {
    for (const PartitionImage& partition : topic->partitions) {
      if (partition.leader == self) ++led;
      if (partition.leader < BrokerId(0)) ++offline;
    }
  }
  for (const auto& [id, broker] : image.brokers()) fenced += broker.fenced ? 1 : 0;
  out.Gauge("gneiss_leader_partitions", "Partitions that this broker leads.").Add({}, led);
  out.Gauge("gneiss_offline_partitions", "Partitions of the cluster without a leader.")
      .Add({}, offline);
  out.Gauge("gneiss_metadata_recovery",
            "1: retention is suspended until an operator ends a recovery.")
      .Add({}, IsInRecovery(image) ? 1.0 : 0.0);
  out.Gauge("gneiss_fenced_brokers", "Registered brokers of the cluster that are fenced.")
      .Add({}, fenced);
  out.Gauge("gneiss_broker_fenced", "1: this broker is fenced.")
      .Add({}, contact.is_fenced ? 1.0 : 0.0);
  out.Gauge("gneiss_controller_connected",
            "1: the active controller accepts this broker's heartbeats.")
      .Add({}, contact.is_connected ? 1.0 : 0.0);
}

void AddDiskMetrics(const DiskStats& stats, MetricFamilies& out) {
  out.Gauge("gneiss_hung_log_dirs", "Log directories in which a read, write or fsync hangs.")
      .Add({}, stats.hung_log_dirs);
  out.Gauge("gneiss_damaged_replicas",
            "Replicas with unreadable records that are not repaired yet.")
      .Add({}, stats.damaged_replicas);
  out.Counter("gneiss_replica_repairs_total", "Times that a damaged replica was repaired.")
      .Add({}, stats.repairs);
  out.Counter("gneiss_log_scan_bytes_total", "Bytes that the checksum scan has verified.")
      .Add({}, stats.scanned_bytes);
  out.Counter("gneiss_log_scans_total", "Completed checksum scans of all replicas.")
      .Add({}, stats.scans);
}

}  // namespace gneiss::server
