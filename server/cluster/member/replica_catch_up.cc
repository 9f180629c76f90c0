// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/replica_catch_up.h"

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/cluster/controller/node_properties.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/recovery_plan.h"

namespace gneiss::server {

const PartitionImage* ReplicaCatchUp::Find(const MetadataImage& image, const Replica& replica) {
  const auto topic = image.FindTopic(replica.topic_id);
  const auto index = static_cast<std::size_t>(replica.partition.value());
  return topic != nullptr && index < topic->partitions.size() ? &topic->partitions[index] : nullptr;
}

Status ReplicaCatchUp::Begin(const MetadataImage& image, const MetadataImage& previous,
                             const std::function<Stored(const Replica&)>& stored) {
  const Result<std::string> text = log_.GetProperty(kBlankReplicasProperty);
  if (!text && text.error().code != Errc::kNotFound) return std::unexpected(text.error());
  stored_ = text.value_or("");
  std::set<Replica> blank;
  for (const auto& [topic, partition] : SplitPairs(stored_).value_or(Pairs())) {
    GNEISS_ASSIGN_OR_RETURN(const Uuid topic_id, Uuid::Parse(topic));
    blank.insert({topic_id, PartitionId(ParseNumber<std::int32_t>(partition).value_or(-1))});
  }

  Pending pending;
  for (const auto& [name, topic] : image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      if (!topic->partitions[i].HasReplica(self_)) continue;
      const Replica replica{topic->id, PartitionId(static_cast<std::int32_t>(i))};
      const bool is_blank = blank.contains(replica) || (ShouldExist(image, previous, replica) &&
                                                        stored(replica) == Stored::kNothing);
      pending[replica] = is_blank ? State::kBlank : State::kBehind;
      if (!is_blank && stored(replica) == Stored::kOffline) pending[replica] = State::kMissing;
    }
  }
  MarkRefetched(image, pending);
  GNEISS_RETURN_IF_ERROR(StoreBlank(pending));
  const MutexLock lock(mutex_);
  pending_ = std::move(pending);
  return {};
}

// A replica without records leaves no trace in the stores, so only the metadata can tell.
bool ReplicaCatchUp::ShouldExist(const MetadataImage& image, const MetadataImage& previous,
                                 const Replica& replica) const {
  const PartitionImage& partition = *Find(image, replica);
  const PartitionImage* const before = Find(previous, replica);
  if (before != nullptr && before->HasReplica(self_)) return false;
  if (HasReplacedDirectory(image, partition, self_) || IsLost(partition, self_)) return true;
  // Recovered metadata may lack the reassignment that has removed it.
  return HasUnknownIsr(partition) && (before != nullptr || previous.brokers().empty());
}

void ReplicaCatchUp::Follow(const MetadataImage& image) {
  Pending left = pending();
  const std::size_t ended = std::erase_if(left, [&](const auto& entry) {
    const PartitionImage* const partition = Find(image, entry.first);
    if (partition == nullptr || !partition->HasReplica(self_)) return true;
    return partition->leader >= BrokerId(0) && partition->IsInSync(self_) &&
           !HasReplacedDirectory(image, *partition, self_);
  });
  if (!MarkRefetched(image, left) && ended == 0) return;
  const Status stored = StoreBlank(left);
  LOG_IF(WARNING, !stored) << "cluster: cannot record which replicas are blank error="
                           << stored.error().detail;
  const MutexLock lock(mutex_);
  pending_ = std::move(left);
}

bool ReplicaCatchUp::MarkRefetched(const MetadataImage& image, Pending& pending) {
  bool has_changed = false;
  for (auto& [replica, state] : pending) {
    const PartitionImage* const partition = Find(image, replica);
    CHECK(partition != nullptr) << "a deleted partition is still pending";
    if (state != State::kMissing || partition->leader < BrokerId(0)) continue;
    state = State::kBlank;
    has_changed = true;
  }
  return has_changed;
}

Status ReplicaCatchUp::StoreBlank(const Pending& pending) {
  std::string text;
  for (const auto& [replica, state] : pending) {
    if (state != State::kBlank) continue;
    text += (text.empty() ? "" : ",") + replica.topic_id.ToString() + ":" +
            std::to_string(replica.partition.value());
  }
  if (text == stored_) return {};
  GNEISS_RETURN_IF_ERROR(log_.SetProperty(kBlankReplicasProperty, text));
  stored_ = std::move(text);
  return {};
}

bool ReplicaCatchUp::IsBlank(const Replica& replica) const {
  const MutexLock lock(mutex_);
  const auto found = pending_.find(replica);
  return found != pending_.end() && found->second == State::kBlank;
}

ReplicaCatchUp::Pending ReplicaCatchUp::pending() const {
  const MutexLock lock(mutex_);
  return pending_;
}

}  // namespace gneiss::server
