// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_session_cache.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include <glog/logging.h>

namespace gneiss::server {
namespace {

// `before` is null for a new session.
ShareSessionPartitions UpdatedPartitions(const ShareSessionPartitions& before,
                                         const ShareSessionUpdate& update) {
  const auto is_known = [&before](const ShareTopicPartition& partition) {
    return std::ranges::binary_search(*before, partition);
  };
  if (before != nullptr && update.forgotten.empty() &&
      std::ranges::all_of(update.added, is_known)) {
    return before;
  }
  std::set<ShareTopicPartition> all(update.added.begin(), update.added.end());
  if (before != nullptr) {
    all.insert(before->begin(), before->end());
    for (const ShareTopicPartition& partition : update.forgotten) all.erase(partition);
  }
  return std::make_shared<const std::vector<ShareTopicPartition>>(all.begin(), all.end());
}

}  // namespace

std::expected<ShareSessionPartitions, ErrorCode> ShareSessionCache::Update(
    const ShareSessionKey& key, ShareSessionUpdate update) {
  auto found = sessions_.find(key);
  const bool exists = found != sessions_.end();
  const bool opens = update.epoch == kInitialShareEpoch;
  if (!opens && (!exists || found->second.connection.expired())) {
    return std::unexpected(ErrorCode::kShareSessionNotFound);
  }
  const std::size_t others = partition_count_ - (exists ? found->second.partitions->size() : 0);
  if (update.epoch == kFinalShareEpoch) return found->second.partitions;
  if (!opens && update.epoch != found->second.next_epoch) {
    return std::unexpected(ErrorCode::kInvalidShareSessionEpoch);
  }
  ShareSessionPartitions partitions =
      UpdatedPartitions(opens ? nullptr : found->second.partitions, update);
  if ((!exists && sessions_.size() >= limits_.sessions) ||
      others + partitions->size() > limits_.partitions) {
    return std::unexpected(ErrorCode::kShareSessionLimitReached);
  }
  if (!exists) found = sessions_.try_emplace(key).first;
  const bool wraps = update.epoch == std::numeric_limits<std::int32_t>::max();
  found->second = {.next_epoch = wraps ? 1 : update.epoch + 1,
                   .partitions = partitions,
                   .connection = std::move(update.connection)};
  partition_count_ = others + partitions->size();
  return partitions;
}

std::map<ShareSessionKey, ShareSessionPartitions> ShareSessionCache::RemoveDisconnected() {
  std::map<ShareSessionKey, ShareSessionPartitions> removed;
  std::erase_if(sessions_, [&](const auto& entry) {
    if (!entry.second.connection.expired()) return false;
    partition_count_ -= entry.second.partitions->size();
    removed.emplace(entry.first, entry.second.partitions);
    return true;
  });
  CHECK(!sessions_.empty() || partition_count_ == 0);
  return removed;
}

void ShareSessionCache::Remove(const ShareSessionKey& key) {
  if (const auto node = sessions_.extract(key)) {
    CHECK_GE(partition_count_, node.mapped().partitions->size());
    partition_count_ -= node.mapped().partitions->size();
  }
}

bool ShareSessionCache::HasGroup(const std::string& group) const {
  const auto first = sessions_.lower_bound({.group = group, .member = {}});
  return first != sessions_.end() && first->first.group == group;
}

}  // namespace gneiss::server
