// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/leader_election.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "server/cluster/controller/features.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {
namespace {

class LeaderElection {
 public:
  explicit LeaderElection(const PartitionChange& change)
      : change_(change), image_(change.image), current_(change.current), target_(change.target) {}

  // From the ISR, or from the ELR if the ISR is empty.
  std::optional<BrokerId> Clean() const {
    const auto is_valid = [this](BrokerId id) { return HasBroker(Complete(), id) && MayLead(id); };
    const BrokerId preferred = target_.replicas.front();
    if (change_.election == ElectionKind::kPreferred && is_valid(preferred)) return preferred;
    if (is_valid(current_.leader)) return current_.leader;
    return FirstReplica(is_valid);
  }

  // Without unclean elections: only if no replica is known to be complete any more.
  std::optional<BrokerId> Recovery() const {
    const auto supports = [this](BrokerId id) { return SupportsUncleanRecovery(image_, id); };
    if (!std::ranges::all_of(target_.replicas, supports)) return LastKnownLeader();
    if (target_.replicas.size() == 1 && LastKnownLeader()) return LastKnownLeader();

    const auto may_return = [this](BrokerId id) {
      return target_.HasReplica(id) && !HasReplacedDirectory(image_, current_, id);
    };
    if (std::ranges::any_of(Complete(), may_return)) return std::nullopt;
    std::vector<ReplicaLogEnd> logs;
    for (const BrokerId id : target_.replicas) {
      if (IsLost(current_, id)) continue;
      const std::optional<ReplicaLogEnd> log = LogEndOf(id);
      if (!log) return std::nullopt;
      if (log->end != kNoOffset) logs.push_back(*log);
    }
    // A log that cannot be read now may come back. Go on only if one of the others had all
    // committed records: that of the last leader, or one of any min.insync.replicas.
    const std::size_t unreadable = target_.replicas.size() - logs.size();
    const BrokerId last_leader = LastKnownLeader().value_or(kNoBrokerId);
    const bool has_last_leader = std::ranges::count(logs, last_leader, &ReplicaLogEnd::replica) > 0;
    if (logs.empty() || (unreadable >= change_.min_isr && !has_last_leader)) return std::nullopt;
    const BrokerId longest = LongestLog(image_, current_, logs);
    return IsActive(longest) ? std::optional(longest) : std::nullopt;
  }

  // The longest log of the active replicas if they can be compared, else Kafka's choice.
  std::optional<BrokerId> Unclean() const {
    std::vector<ReplicaLogEnd> logs;
    for (const BrokerId id : target_.replicas) {
      const std::optional<ReplicaLogEnd> log = LogEndOf(id);
      if (log && log->end != kNoOffset && IsActive(id)) logs.push_back(*log);
    }
    // A replica that could report and has not probably cannot open its log. It is still a better
    // guess than a replaced disk.
    const bool has_intact_log =
        std::ranges::any_of(logs, [this](const auto& log) { return MayLead(log.replica); });
    const auto is_unknown = [&](BrokerId id) {
      return MayLead(id) && !LogEndOf(id) &&
             (!has_intact_log || !SupportsUncleanRecovery(image_, id));
    };
    if (!logs.empty() && !FirstReplica(is_unknown)) return LongestLog(image_, current_, logs);
    if (const auto last = LastKnownLeader()) return last;
    return FirstReplica([this](BrokerId id) { return MayLead(id); });
  }

 private:
  // The replicas that have all committed records.
  const std::vector<BrokerId>& Complete() const {
    return target_.isr.empty() ? target_.eligible_leader_replicas : target_.isr;
  }

  bool IsActive(BrokerId id) const {
    return id != change_.leaving && (id == change_.unfencing || IsUnfenced(image_, id));
  }

  bool MayLead(BrokerId id) const {
    return target_.HasReplica(id) && IsActive(id) &&
           HasOnlineDirectory(image_.brokers().at(id), DirectoryOf(current_, id));
  }

  template <class Predicate>
  std::optional<BrokerId> FirstReplica(Predicate predicate) const {
    const auto found = std::ranges::find_if(target_.replicas, predicate);
    return found == target_.replicas.end() ? std::nullopt : std::optional(*found);
  }

  std::optional<BrokerId> LastKnownLeader() const {
    const std::vector<BrokerId>& last = target_.last_known_elr;
    if (!change_.elr_enabled || !Complete().empty() || last.size() != 1) return std::nullopt;
    return MayLead(last.front()) ? std::optional(last.front()) : std::nullopt;
  }

  std::optional<ReplicaLogEnd> LogEndOf(BrokerId id) const {
    const BrokerImage* const broker = image_.FindBroker(id);
    if (broker == nullptr || IsLost(current_, id)) return std::nullopt;
    for (const ReportedLogEnd& report : change_.log_ends) {
      if (report.replica == id && report.broker_epoch == broker->epoch &&
          report.current_leader_epoch == current_.leader_epoch) {
        ReplicaLogEnd log{.replica = id, .end = report.end, .last_epoch = report.last_epoch};
        if (report.last_epoch < LeaderEpoch(0)) log.last_epoch.reset();  // emptied by retention
        return log;
      }
    }
    return std::nullopt;
  }

  const PartitionChange& change_;
  const MetadataImage& image_;
  const PartitionImage& current_;
  const PartitionImage& target_;
};

}  // namespace

ElectedLeader ElectLeader(const PartitionChange& change) {
  if (change.target.replicas.empty()) return {};  // left behind by --standalone
  const LeaderElection election(change);
  if (const auto clean = election.Clean()) return {.leader = *clean, .is_unclean = false};
  const auto leader =
      change.election == ElectionKind::kUnclean ? election.Unclean() : election.Recovery();
  return {.leader = leader.value_or(kNoBrokerId), .is_unclean = leader.has_value()};
}

bool SupportsUncleanRecovery(const MetadataImage& image, BrokerId broker) {
  const BrokerImage* const registered = image.FindBroker(broker);
  return registered == nullptr || SupportedRange(*registered, kUncleanRecoveryFeature).max > 0;
}

}  // namespace gneiss::server
