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
    if (!UsesUncleanRecovery(image_, target_)) return LastKnownLeader();
    if (target_.replicas.size() == 1 && LastKnownLeader()) return LastKnownLeader();

    const auto may_return = [this](BrokerId id) {
      return target_.HasReplica(id) && !HasReplacedDirectory(image_, current_, id);
    };
    if (std::ranges::any_of(Complete(), may_return)) return std::nullopt;
    std::vector<ReplicaLogEnd> logs;
    for (const BrokerId id : target_.replicas) {
      if (IsLost(current_, id)) continue;
      const ReportedLogEnd* const report = ReportOf(id);
      if (report == nullptr && IsAwaited(id)) return std::nullopt;
      if (report != nullptr && report->state == ReplicaLogState::kStored)
        logs.push_back(LogEndIn(*report));
    }
    if (!CoverCommittedRecords(logs)) return std::nullopt;
    const BrokerId longest = LongestLog(image_, current_, logs);
    return IsActive(longest) ? std::optional(longest) : std::nullopt;
  }

  // The longest log of the active replicas if they can be compared, else Kafka's choice.
  std::optional<BrokerId> Unclean() const {
    std::vector<ReplicaLogEnd> logs;
    for (const BrokerId id : target_.replicas) {
      const ReportedLogEnd* const report = ReportOf(id);
      if (report == nullptr || report->state == ReplicaLogState::kMissing) continue;
      if (IsActive(id)) logs.push_back(LogEndIn(*report));
    }
    // A replica that could report and has not probably cannot open its log. It is still a better
    // guess than a replaced disk.
    const bool has_intact_log =
        std::ranges::any_of(logs, [this](const auto& log) { return MayLead(log.replica); });
    const auto is_unknown = [&](BrokerId id) {
      return MayLead(id) && ReportOf(id) == nullptr &&
             (!has_intact_log || !SupportsUncleanRecovery(image_, id));
    };
    if (!logs.empty() && !FirstReplica(is_unknown)) return LongestLog(image_, current_, logs);
    if (const auto last = LastKnownLeader()) return last;
    const auto was_complete = [this](BrokerId id) {
      return UsesUncleanRecovery(image_, target_) && HasBroker(target_.last_known_elr, id) &&
             MayLead(id);
    };
    if (const auto last = FirstReplica(was_complete)) return last;
    return FirstReplica([this](BrokerId id) { return MayLead(id); });
  }

 private:
  // The replicas that have all committed records.
  const std::vector<BrokerId>& Complete() const {
    return target_.isr.empty() ? target_.eligible_leader_replicas : target_.isr;
  }

  // One from outside the last known ELR has no more committed records, unless a power cut has taken
  // them from the others. So it is compared if it is there.
  bool IsAwaited(BrokerId id) const {
    const std::vector<BrokerId>& last = target_.last_known_elr;
    return last.empty() || HasUnknownIsr(target_) || HasBroker(last, id) ||
           std::ranges::count(change_.absent, id) == 0;
  }

  // Whether one of these logs had all committed records. The other replicas' disks may only be
  // unmounted. A log in another directory than the recorded one is a snapshot or an earlier disk.
  bool CoverCommittedRecords(std::vector<ReplicaLogEnd> logs) const {
    // What a reassignment adds is new, unless it is a replica that recovered metadata had
    // forgotten.
    std::erase_if(logs, [this](const ReplicaLogEnd& log) {
      return log.end == Offset(0) && HasBroker(target_.adding_replicas, log.replica) &&
             !HasBroker(target_.last_known_elr, log.replica);
    });
    if (HasUnknownIsr(target_)) return !logs.empty();
    std::erase_if(logs, [this](const ReplicaLogEnd& log) {
      return HasReplacedDirectory(image_, current_, log.replica);
    });
    const std::vector<BrokerId>& last = target_.last_known_elr;
    if (last.empty())
      return !logs.empty() && target_.replicas.size() - logs.size() < change_.min_isr;
    return std::ranges::any_of(logs, [&](const auto& log) { return HasBroker(last, log.replica); });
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
    if (!change_.elr_enabled || !Complete().empty() || last.empty()) return std::nullopt;
    return MayLead(last.back()) ? std::optional(last.back()) : std::nullopt;
  }

  const ReportedLogEnd* ReportOf(BrokerId id) const {
    const BrokerImage* const broker = image_.FindBroker(id);
    if (broker == nullptr || IsLost(current_, id)) return nullptr;
    for (const ReportedLogEnd& report : change_.log_ends) {
      if (report.replica == id && report.broker_epoch == broker->epoch &&
          report.current_leader_epoch == current_.leader_epoch) {
        return &report;
      }
    }
    return nullptr;
  }

  static ReplicaLogEnd LogEndIn(const ReportedLogEnd& report) {
    ReplicaLogEnd log{
        .replica = report.replica, .end = report.end, .last_epoch = report.last_epoch};
    if (report.last_epoch < LeaderEpoch(0)) log.last_epoch.reset();  // emptied by retention
    return log;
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

bool UsesUncleanRecovery(const MetadataImage& image, const PartitionImage& partition) {
  const auto supports = [&image](BrokerId id) { return SupportsUncleanRecovery(image, id); };
  const auto is_registered = [&image](BrokerId id) { return image.FindBroker(id) != nullptr; };
  return std::ranges::all_of(partition.replicas, supports) &&
         std::ranges::any_of(partition.replicas, is_registered);
}

}  // namespace gneiss::server
