// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/transaction_sync.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "engine/api/joint_append.h"
#include "server/base/loops/once_callback.h"
#include "server/config/effective_config.h"

namespace gneiss::server {

bool TransactionSync::IsNeeded(const std::set<TopicPartition>& partitions) {
  const MetadataImagePtr image = metadata_.image();
  const MutexLock lock(mutex_);
  if (std::exchange(cached_image_, image).lock() != image) is_synced_.clear();
  for (const TopicPartition& tp : partitions) {
    const auto [entry, is_new] = is_synced_.try_emplace(tp.topic);
    if (is_new) {
      const auto& overrides = image->Configs(ConfigResourceType::kTopic, tp.topic);
      entry->second = ResolveTopicConfig(config_, *image, overrides).is_durable();
    }
    if (entry->second) return true;
  }
  return false;
}

bool TransactionSync::SharesWal(const Partition& state,
                                const std::set<TopicPartition>& partitions) const {
  PartitionTable::Cursor cursor;
  return state.config->syncs_appends && std::ranges::all_of(partitions, [&](const auto& tp) {
           const PartitionPtr led =
               table_.FindNext(cursor, tp.topic, tp.partition, /*must_lead=*/true);
           return led != nullptr && led->config->is_durable() &&
                  engine::CanJoin(*state.log, *led->log);
         });
}

void TransactionSync::Sync(const std::set<TopicPartition>& partitions,
                           std::move_only_function<void(Status)> done) const {
  const auto left = std::make_shared<std::atomic<int>>(1);
  const auto once = std::make_shared<OnceCallback<Status>>(std::move(done));
  const auto finish_one = [left, once](const Status& status) {
    if (!status || --*left == 0) once->Call(status);
  };
  PartitionTable::Cursor cursor;
  for (const TopicPartition& tp : partitions) {
    const PartitionPtr led = table_.FindNext(cursor, tp.topic, tp.partition, /*must_lead=*/true);
    if (led == nullptr || led->config->is_durable()) continue;
    ++*left;
    led->log->Sync(finish_one);
  }
  finish_one({});
}

}  // namespace gneiss::server
