// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/directory_reports.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "protocol/error_codes.h"
#include "server/metadata/lost_replicas.h"

namespace gneiss::server {
namespace {

using protocol::AssignReplicasToDirsRequest;
using protocol::AssignReplicasToDirsResponse;

constexpr std::chrono::milliseconds kReportCallMax{10'000};
constexpr std::chrono::seconds kRetryPause{1};
// In one request; Kafka's brokers send as many.
constexpr std::size_t kReplicasMax = 2250;
// Between two handovers after which the replica rejoins the ISR: all replicas may be as bad.
constexpr std::chrono::minutes kHandOverPause{10}, kHandOverPauseWithIntactPeer{1};

// Between the replicas of a partition, so that each sees whether another has left the ISR.
constexpr std::chrono::seconds kLeaveStagger{1};
// Added where leaving is unlikely to help.
constexpr std::chrono::seconds kLeaveReluctance{20};

bool HasMinIsrWithout(const PartitionImage& partition, BrokerId self,
                      const DirectoryReports::LocalReplica& local) {
  const auto others =
      std::ranges::count_if(partition.isr, [self](BrokerId id) { return id != self; });
  return partition.leader >= BrokerId(0) &&
         std::cmp_greater_equal(others, local.min_insync_replicas);
}

// Followers go first: if all disks are slow, the leader stays.
std::chrono::seconds LeaveDelay(const PartitionImage& partition, BrokerId self) {
  const auto goes_earlier = [&](BrokerId id) {
    return id != partition.leader && (id < self || self == partition.leader);
  };
  const auto delay = kLeaveStagger * (1 + std::ranges::count_if(partition.isr, goes_earlier));
  // Java leaders, and those of 0.3.0, take an idle replica back although its directory is lost.
  return IsLost(partition, self) ? delay + kLeaveReluctance : delay;
}

bool CanBeLedWithout(const PartitionImage& partition, BrokerId self) {
  return std::ranges::any_of(partition.isr,
                             [&](BrokerId id) { return id != self && !IsLost(partition, id); });
}

}  // namespace

DirectoryReports::DirectoryReports(ActiveController& quorum, PeerOptions options, BrokerId self,
                                   std::vector<Uuid> directories,
                                   std::function<std::int64_t()> epoch)
    : self_(self),
      directories_(std::move(directories)),
      epoch_(std::move(epoch)),
      channel_(quorum, std::move(options)) {
  worker_.Start([this] { Run(); });
}

DirectoryReports::~DirectoryReports() { Stop(); }

void DirectoryReports::Compare(const MetadataImage& before, const MetadataImage& after,
                               const ReplicaOf& replica_of, TimePoint now) {
  Found found;
  for (const TopicChange& change : ChangedTopics(before, after)) {
    if (change.after == nullptr) continue;
    const TopicImage& topic = *change.after;
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      if (!topic.partitions[i].HasReplica(self_)) continue;
      const PartitionId id(static_cast<std::int32_t>(i));
      if (const auto local = replica_of(topic, id)) Judge(topic, id, *local, now, found);
    }
  }
  Log(found, before.topics().empty());
  if (found.differing.empty() && found.right.empty()) return;
  {
    const MutexLock lock(mutex_);
    for (const Replica& replica : found.right) {
      to_report_.erase(replica);
      on_the_way_.erase(replica);
    }
    for (const auto& [replica, lies_in] : found.differing) to_report_[replica] = lies_in;
  }
  worker_.Wake();
}

void DirectoryReports::Judge(const TopicImage& topic, PartitionId id, const LocalReplica& local,
                             TimePoint now, Found& found) {
  const Replica replica{topic.id, id};
  const PartitionImage& partition = topic.partitions[static_cast<std::size_t>(id.value())];
  const auto hand_over = [&] {
    found.handed_over.Add(topic, id);
    found.differing[replica] = kLostDirectory;
  };
  if (local.fitness == StoreFitness::kFailed) {
    if (IsLost(partition, self_) && !partition.IsInSync(self_)) {
      found.right.push_back(replica);
      return;
    }
    if (CanBeLedWithout(partition, self_)) return hand_over();
    if (local.log_dir) found.kept.Add(topic, id);
  }
  if (LeavesIsr(replica, partition, local, now)) return hand_over();
  if (local.fitness != StoreFitness::kFit && IsLost(partition, self_) &&
      HasMinIsrWithout(partition, self_, local)) {
    found.right.push_back(replica);  // it goes on fetching, and stays out of the ISR
    return;
  }
  if (!local.log_dir || *local.log_dir >= directories_.size()) {
    found.right.push_back(replica);  // there is nothing to tell
    return;
  }
  const Uuid& lies_in = directories_[*local.log_dir];
  // All who are in sync may have given it up at once. The controllers elect by what they knew
  // before a report, so one that tells them nothing new may bring the leader.
  // Not while they wait for another replica: older controllers clear the ELR with any report.
  const std::vector<BrokerId>& eligible = partition.eligible_leader_replicas;
  const bool may_be_elected = partition.leader < BrokerId(0) &&
                              (eligible.empty() || std::ranges::count(eligible, self_) > 0);
  if (!may_be_elected && DirectoryOf(partition, self_) == lies_in) {
    found.right.push_back(replica);
  } else {
    found.differing[replica] = lies_in;
  }
}

// A replica that cannot write leaves if that lets acks=all go on. Otherwise, and for damage, only a
// leader leaves, and rejoins as a follower.
bool DirectoryReports::LeavesIsr(const Replica& replica, const PartitionImage& partition,
                                 const LocalReplica& local, TimePoint now) {
  const bool is_hung = local.fitness == StoreFitness::kHung;
  const bool cannot_write = is_hung || local.fitness == StoreFitness::kFull;
  // Also from outside the ISR: the leader may be about to add it.
  const bool is_replaced =
      local.needs_replacement && (partition.IsInSync(self_) || !IsLost(partition, self_));
  const bool stays_out = (is_replaced || (cannot_write && partition.IsInSync(self_))) &&
                         (HasMinIsrWithout(partition, self_, local) ||
                          (!IsInIsrOrElr(partition, self_) && partition.leader >= BrokerId(0)));
  const bool hands_over = (cannot_write || local.is_damaged) && partition.leader == self_;
  if ((!stays_out && !hands_over) || !CanBeLedWithout(partition, self_)) {
    leaving_since_.erase(replica);
    return false;
  }
  const auto waited = now - leaving_since_.try_emplace(replica, now).first->second;
  if (waited < LeaveDelay(partition, self_)) return false;
  if (stays_out) return true;
  if (is_hung && waited < kLeaveReluctance) return false;
  TimePoint& last = handed_over_at_.try_emplace(replica, now).first->second;
  if (now - last >= (local.has_intact_peer ? kHandOverPauseWithIntactPeer : kHandOverPause))
    last = now;
  return now - last < waited;  // the same handover, until the metadata show it
}

void DirectoryReports::Some::Add(const TopicImage& topic, PartitionId partition) {
  if (count++ == 0) first = topic.name + "-" + std::to_string(partition.value());
}

void DirectoryReports::Log(const Found& found, bool is_of_all) {
  if (found.handed_over.count > 0) {
    LOG_EVERY_T(WARNING, 5) << "partitions fail over to other brokers: their store is not writable "
                               "or is damaged partitions="
                            << found.handed_over.count << " first=" << found.handed_over.first;
  }
  if (!is_of_all || std::exchange(kept_, found.kept.count) == found.kept.count) return;
  LOG_IF(WARNING, found.kept.count > 0)
      << "partitions are read-only: their store is not writable and no other replica is in"
      << " the ISR partitions=" << found.kept.count << " first=" << found.kept.first;
}

void DirectoryReports::Run() {
  while (!worker_.is_stopping()) {
    Places places;
    {
      const MutexLock lock(mutex_);
      while (!to_report_.empty() && on_the_way_.size() < kReplicasMax) {
        on_the_way_.insert(to_report_.extract(to_report_.begin()));
      }
      places = on_the_way_;
    }
    if (places.empty()) {
      worker_.Wait();
      continue;
    }
    const bool is_told = Send(places);
    {
      const MutexLock lock(mutex_);
      const Places left = std::exchange(on_the_way_, {});
      if (is_told) continue;
      to_report_.insert(left.begin(), left.end());  // what was noted meanwhile is newer and stays
    }
    worker_.WaitFor(kRetryPause);
  }
}

AssignReplicasToDirsRequest DirectoryReports::MakeRequest(const Places& places) const {
  std::map<Uuid, std::map<Uuid, std::vector<PartitionId>>> by_directory;
  for (const auto& [replica, lies_in] : places) {
    by_directory[lies_in][replica.first].push_back(replica.second);
  }
  AssignReplicasToDirsRequest request;
  request.broker_id = self_.value();
  request.broker_epoch = epoch_();
  for (const auto& [directory, topics] : by_directory) {
    auto& in_directory = request.directories.emplace_back();
    in_directory.id = directory;
    for (const auto& [topic, partitions] : topics) {
      auto& of_topic = in_directory.topics.emplace_back();
      of_topic.topic_id = topic;
      for (const PartitionId id : partitions) of_topic.partitions.push_back({id.value()});
    }
  }
  return request;
}

bool DirectoryReports::Send(const Places& places) {
  const auto response =
      channel_.Call<AssignReplicasToDirsResponse>(MakeRequest(places), kReportCallMax);
  if (!response) return false;
  // Refusals of single replicas are of those that are gone by now: metadata will say so.
  if (response->error_code == 0) return true;
  LOG(WARNING) << "cluster: the controller rejected AssignReplicasToDirs answer="
               << ToString(protocol::ErrorCodeFromWire(response->error_code));
  return false;
}

void DirectoryReports::Stop() {
  worker_.RequestStop();
  channel_.Stop();
  worker_.Stop();
}

}  // namespace gneiss::server
