// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server/controller_metrics.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace gneiss::server {
namespace {

constexpr std::pair<RaftRole, const char*> kRaftStateNames[] = {
    {RaftRole::kUnattached, "unattached"}, {RaftRole::kObserver, "observer"},
    {RaftRole::kFollower, "follower"},     {RaftRole::kCandidate, "candidate"},
    {RaftRole::kLeader, "leader"},         {RaftRole::kOffline, "offline"}};

template <class Number>
void AddValue(MetricFamilies::Family family, Number value) {
  family.Add({}, static_cast<double>(value));
}

void AddImageMetrics(const MetadataImage& image, MetricFamilies& out) {
  std::size_t partitions = 0, offline = 0, imbalanced = 0, fenced = 0;
  for (const auto& [name, topic] : image.topics()) {
    partitions += topic->partitions.size();
    for (const PartitionImage& partition : topic->partitions) {
      if (partition.leader < BrokerId(0)) ++offline;
      if (!partition.replicas.empty() && partition.leader != partition.replicas.front())
        ++imbalanced;
    }
  }
  for (const auto& [id, broker] : image.brokers()) fenced += broker.fenced ? 1 : 0;
  AddValue(out.Gauge("gneiss_controller_active_brokers", "Registered brokers that are not fenced."),
           image.brokers().size() - fenced);
  AddValue(out.Gauge("gneiss_controller_fenced_brokers", "Registered brokers that are fenced."),
           fenced);
  AddValue(out.Gauge("gneiss_controller_topics", "Topics of the cluster."), image.topics().size());
  AddValue(out.Gauge("gneiss_controller_partitions", "Partitions of the cluster."), partitions);
  AddValue(out.Gauge("gneiss_controller_offline_partitions", "Partitions without a leader."),
           offline);
  AddValue(out.Gauge("gneiss_controller_imbalanced_partitions",
                     "Partitions that their preferred replica does not lead."),
           imbalanced);
}

}  // namespace

void AddRaftMetrics(const RaftStatus& status, MetricFamilies& out) {
  auto state = out.Gauge("gneiss_raft_state", "1 for the state that this controller is in.");
  for (const auto& [role, name] : kRaftStateNames)
    state.Add({{"state", name}}, role == status.role ? 1.0 : 0.0);
  AddValue(out.Gauge("gneiss_raft_leader", "Node id of the leader; -1: unknown."),
           status.leader.id.value());
  AddValue(out.Gauge("gneiss_raft_epoch", "Epoch of the quorum."), status.leader.epoch.value());
  AddValue(out.Gauge("gneiss_raft_voters", "Size of the voter set."),
           std::ranges::count_if(status.nodes, &RaftNodeStatus::is_voter));
  AddValue(out.Gauge("gneiss_raft_high_watermark", "High watermark of the metadata log."),
           status.high_watermark.value());
  AddValue(out.Gauge("gneiss_raft_log_end_offset", "End offset of the metadata log."),
           status.log_end_offset.value());
  AddValue(out.Gauge("gneiss_raft_snapshot_end_offset", "End offset of the latest snapshot."),
           status.snapshot_end_offset.value());
  AddValue(out.Gauge("gneiss_raft_snapshot_bytes", "Size of the latest snapshot."),
           status.snapshot_bytes);
  AddValue(
      out.Counter("gneiss_raft_leader_changes_total", "Leader changes that this node has seen."),
      status.leader_changes);
}

void AddControllerMetrics(const ControllerStats& stats, const MetadataImage& image,
                          MetricFamilies& out) {
  AddValue(out.Gauge("gneiss_controller_active", "1: this is the active controller."),
           stats.is_active);
  AddValue(out.Counter("gneiss_controller_activations_total",
                       "Times that this controller became active."),
           stats.activations);
  AddValue(out.Gauge("gneiss_controller_pending_requests",
                     "Requests that are queued or wait for a commit."),
           stats.pending_requests);
  AddValue(out.Counter("gneiss_controller_expired_sessions_total",
                       "Brokers fenced after broker.session.timeout.ms."),
           stats.expired_sessions);
  AddValue(out.Counter("gneiss_controller_dead_brokers_total",
                       "Brokers fenced early because their process had ended."),
           stats.dead_brokers);
  AddValue(out.Counter("gneiss_controller_unclean_elections_total", "Unclean leader elections."),
           stats.unclean_elections);
  AddValue(out.Counter("gneiss_controller_metadata_errors_total",
                       "Changes whose records could not be encoded or replayed."),
           stats.metadata_errors);
  AddImageMetrics(image, out);
}

}  // namespace gneiss::server
