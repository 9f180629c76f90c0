// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/peer_directories.h"

#include <algorithm>
#include <string>

#include "server/base/text.h"
#include "server/cluster/controller/node_properties.h"
#include "server/metadata/lost_replicas.h"

namespace gneiss::server {

PeerDirectories::PeerDirectories(engine::MetadataLog& log, BrokerId self) : log_(log), self_(self) {
  const std::string text = log.GetProperty(kPeerDirectoriesProperty).value_or("");
  for (const auto& [broker, directory] : SplitPairs(text).value_or(Pairs())) {
    const auto id = ParseNumber<std::int32_t>(broker);
    const Result<Uuid> uuid = Uuid::Parse(directory);
    if (id && uuid) stored_[BrokerId(*id)].push_back(*uuid);
  }
  known_ = stored_;
}

void PeerDirectories::Update(const MetadataImage& image) {
  const MutexLock lock(mutex_);
  for (const auto& [id, broker] : image.brokers()) {
    if (id == self_) continue;
    std::vector<Uuid>& known = known_[id];
    if (known != broker.log_dirs && (known.empty() || IsInSyncWith(image, id)))
      known = broker.log_dirs;
  }
  if (known_ == stored_) return;
  std::string text;
  for (const auto& [id, directories] : known_) {
    for (const Uuid& directory : directories) {
      text += (text.empty() ? "" : ",") + std::to_string(id.value()) + ":" + directory.ToString();
    }
  }
  if (log_.SetProperty(kPeerDirectoriesProperty, text)) stored_ = known_;  // else the next time
}

bool PeerDirectories::IsInSyncWith(const MetadataImage& image, BrokerId other) const {
  for (const auto& [name, topic] : image.topics()) {
    for (const PartitionImage& partition : topic->partitions) {
      const bool is_common = partition.HasReplica(self_) && partition.HasReplica(other);
      if (is_common && (!partition.IsInSync(self_) || !partition.IsInSync(other))) return false;
    }
  }
  return true;
}

bool PeerDirectories::IsInNewDirectory(const PartitionImage& partition, BrokerId replica) const {
  const Uuid directory = DirectoryOf(partition, replica);
  const MutexLock lock(mutex_);
  const auto known = known_.find(replica);
  return !IsReservedDirectory(directory) && known != known_.end() &&
         std::ranges::find(known->second, directory) == known->second.end();
}

}  // namespace gneiss::server
