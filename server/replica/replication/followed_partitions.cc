// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/followed_partitions.h"

#include <algorithm>
#include <string>
#include <utility>

namespace gneiss::server {
namespace {

// Each is a session at the leader, which keeps so many for one follower (ReplicaFeeds).
constexpr int kLinksPerLeaderMax = 16;

}  // namespace

void FollowedPartitions::BecomeFollower(const PartitionPtr& partition,
                                        const PartitionImage& image) {
  const BrokerId leader = image.leader;
  const PartitionKey key{partition->topic_id, partition->tp.partition};
  const MutexLock lock(mutex_);
  if (stopped_) return;
  const auto found = followed_.find(key);
  if (found != followed_.end()) {
    Followed& known = found->second;
    const bool same = known.leader == leader && known.partition->log == partition->log &&
                      known.partition->leader_epoch == partition->leader_epoch;
    if (same) {  // its settings have changed, or who is in sync
      known.progress->SetThrottle(ThrottleOf(*partition, image));
      known.progress->SetInIsr(image.IsInSync(options_.own_id));
      return;
    }
    if (known.link != nullptr && known.leader != leader) known.link->Forget(key);
  }
  auto progress = std::make_shared<FollowProgress>();
  progress->SetThrottle(ThrottleOf(*partition, image));
  progress->SetInIsr(image.IsInSync(options_.own_id));
  ReplicaFetcher* const link = LinkFor(key, leader);
  followed_.insert_or_assign(key, Followed{leader, partition, progress, link});
  if (link != nullptr) link->BecomeFollower(partition, std::move(progress));
}

void FollowedPartitions::Forget(const Uuid& topic_id, PartitionId partition) {
  const PartitionKey key{topic_id, partition};
  const MutexLock lock(mutex_);
  const auto found = followed_.find(key);
  if (found == followed_.end()) return;
  if (found->second.link != nullptr) found->second.link->Forget(key);
  followed_.erase(found);
}

void FollowedPartitions::SetLinksPerLeader(int links) {
  const MutexLock lock(mutex_);
  if (stopped_) return;
  links_per_leader_ = std::clamp(links, 1, kLinksPerLeaderMax);
  for (auto& [key, followed] : followed_) {
    ReplicaFetcher* const before = std::exchange(followed.link, LinkFor(key, followed.leader));
    if (followed.link == before || followed.is_with_another) continue;
    followed.is_with_another = true;
    before->LetGo(key, followed.progress);
  }
}

void FollowedPartitions::GoOn(const PartitionKey& key, const FollowProgress* progress) {
  const MutexLock lock(mutex_);
  const auto found = followed_.find(key);
  if (found == followed_.end()) return;
  Followed& followed = found->second;
  // It may follow anew since, and another link has to let go.
  if (followed.progress.get() != progress || !followed.is_with_another) return;
  followed.is_with_another = false;
  followed.link->BecomeFollower(followed.partition, followed.progress);
}

FollowProgress::Throttle FollowedPartitions::ThrottleOf(const Partition& partition,
                                                        const PartitionImage& image) const {
  using Throttle = FollowProgress::Throttle;
  if (!partition.config->follower_throttled.Has(partition.tp.partition)) return Throttle::kNone;
  const bool in_sync = image.IsInSync(options_.own_id);
  return in_sync ? Throttle::kCounts : Throttle::kWaits;
}

// Partitions of one topic are spread evenly.
ReplicaFetcher* FollowedPartitions::LinkFor(const PartitionKey& key, BrokerId leader) {
  if (leader < BrokerId(0)) return nullptr;
  const auto links = static_cast<std::size_t>(links_per_leader_);
  const int number = static_cast<int>(PartitionKeyHash()(key) % links);
  std::unique_ptr<ReplicaFetcher>& link = links_[{leader, number}];
  if (link == nullptr) link = MakeLink(leader, number);
  return link.get();
}

std::unique_ptr<ReplicaFetcher> FollowedPartitions::MakeLink(BrokerId leader, int number) {
  PeerOptions peer = options_.peer;
  peer.client_id += "-" + std::to_string(number);
  return std::make_unique<ReplicaFetcher>(ReplicaFetcher::Options{
      .leader = leader,
      .own_id = options_.own_id,
      .broker_epoch = options_.broker_epoch,
      .address = [find = options_.address, leader] { return find(leader); },
      .settings = options_.settings,
      .peer = std::move(peer),
      .patience = options_.patience,
      .throttle = options_.throttle,
      .distrusts_leader = options_.distrusts_leader,
      .read_producers = options_.read_producers,
      .has_let_go = [this](const PartitionKey& key,
                           const FollowProgress* progress) { GoOn(key, progress); }});
}

std::vector<FollowedLeader> FollowedPartitions::Report() const {
  const TimePoint now = Clock::System().Now();
  std::map<BrokerId, FollowedLeader> leaders;
  const MutexLock lock(mutex_);
  for (const auto& [place, link] : links_) {
    FollowedLeader& leader = leaders[place.first];
    leader.connected = leader.connected || link->connected();
    leader.ships = leader.ships || link->ships();
    leader.refused += link->refused();
    leader.cut_records += link->cut_records();
  }
  for (const auto& [key, followed] : followed_) {
    FollowedLeader& leader = leaders[followed.leader];
    ++leader.partitions;
    leader.connected = leader.connected && followed.link != nullptr && followed.link->connected();
    leader.ships = leader.ships && followed.link != nullptr && followed.link->ships();
    const std::int64_t records =
        followed.progress->records(followed.partition->log->offsets().log_end);
    if (records == 0) continue;
    ++leader.behind;
    leader.lag_records_max = std::max(leader.lag_records_max, records);
    leader.lag_time_max = std::max(leader.lag_time_max, followed.progress->time(now));
  }
  std::vector<FollowedLeader> report;
  for (auto& [id, leader] : leaders) {
    leader.leader = id;
    report.push_back(leader);
  }
  return report;
}

void FollowedPartitions::Stop() {
  Links links;
  {
    const MutexLock lock(mutex_);
    stopped_ = true;
    followed_.clear();
    links.swap(links_);
  }
  for (const auto& [place, link] : links) link->BeginStop();  // all at once, then wait for each
}

}  // namespace gneiss::server
