// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/key_indexer.h"

#include <cstdint>
#include <functional>
#include <system_error>
#include <utility>

#include <glog/logging.h>

#include "server/config/config_schema.h"

namespace gneiss::server {
namespace {

// Polling keeps the index out of the produce path, and batches its writes.
constexpr std::chrono::milliseconds kKeyIndexPollInterval{50};
constexpr std::chrono::seconds kKeyIndexRetryInterval{5};

}  // namespace

bool HasKeyIndex(const MetadataImage& image, const std::string& topic) {
  const ConfigMap& configs = image.Configs(ConfigResourceType::kTopic, topic);
  const auto found = configs.find("gneiss.key.index");
  return found != configs.end() && ConfigBoolean(found->second);
}

KeyIndexer::KeyIndexer(const std::filesystem::path& data_dir, const engine::Engine& engine,
                       MetadataSource& metadata, const PartitionTable& partitions)
    : directory_(data_dir / engine::kKeyIndexDirectory),
      engine_(engine),
      metadata_(metadata),
      partitions_(partitions),
      index_(engine::MakeKeyIndex(directory_)) {}

void KeyIndexer::Start() {
  OnMetadataChange(MetadataImage(), *metadata_.image());
  metadata_.Subscribe(std::bind_front(&KeyIndexer::OnMetadataChange, this));
  std::error_code error;
  if (!std::filesystem::exists(directory_, error)) return;
  const MutexLock lock(mutex_);
  Wake();  // to remove it, if no topic wants it any more
}

void KeyIndexer::OnMetadataChange(const MetadataImage& before, const MetadataImage& after) {
  for (const auto& [type, name] : ChangedConfigs(before, after)) {
    if (type != ConfigResourceType::kTopic) continue;
    const MutexLock lock(mutex_);
    if (!HasKeyIndex(after, name)) {
      topics_.erase(name);
    } else if (topics_.insert(name).second) {
      Wake();
    }
  }
}

void KeyIndexer::Wake() {
  if (!std::exchange(is_started_, true)) worker_.Start([this] { Run(); });
  worker_.Wake();
}

void KeyIndexer::Run() {
  Logs retained;
  TimePoint retry_at{};
  while (!worker_.is_stopping()) {
    const Logs logs = IndexedLogs();
    if (logs != retained || Clock::System().Now() >= retry_at) {
      if (const Status status = index_->Retain(logs); !status) {
        LOG_EVERY_T(WARNING, 60) << "cannot use the key index error=" << status.error().detail;
      }
      retained = logs;
      failed_.clear();
      retry_at = Clock::System().Now() + kKeyIndexRetryInterval;
    }
    if (!Update(logs)) Pause(logs);
  }
}

KeyIndexer::Logs KeyIndexer::IndexedLogs() {
  std::set<std::string> names;
  {
    const MutexLock lock(mutex_);
    names = topics_;
  }
  const MetadataImagePtr image = metadata_.image();
  Logs logs;
  for (const std::string& name : names) {
    const auto topic = image->FindTopic(name);
    if (topic == nullptr) continue;
    for (std::int32_t i = 0; std::cmp_less(i, topic->partitions.size()); ++i) {
      const PartitionPtr replica = partitions_.FindReplica(name, PartitionId(i));
      if (replica != nullptr) logs.push_back(replica->log);
    }
  }
  return logs;
}

bool KeyIndexer::Update(const Logs& logs) {
  bool has_more = false;
  for (const auto& log : logs) {
    if (worker_.is_stopping()) break;
    const TopicPartition& tp = log->topic_partition();
    if (failed_.contains(tp)) continue;
    // The last free space is left to the stores.
    const auto store = engine_.StoreOf(log->topic_id(), tp.partition);
    if (store && store->health == engine::StoreHealth::kDiskFull) continue;
    const Result<bool> more = index_->Update(*log);
    if (!more) failed_.insert(tp);
    if (!more && more.error().code != Errc::kNotFound) {
      LOG_EVERY_T(WARNING, 60) << "cannot update the key index partition=" << tp
                               << " error=" << more.error().detail;
    }
    has_more = has_more || more.value_or(false);
  }
  return has_more;
}

void KeyIndexer::Pause(const Logs& logs) {
  // Idle partitions must not keep a core busy, however many they are.
  const auto interval = kKeyIndexPollInterval * (1 + std::ssize(logs) / 500);
  bool is_unused = false;
  {
    const MutexLock lock(mutex_);
    is_unused = topics_.empty() && logs.empty();
  }
  worker_.WaitFor(is_unused ? Worker::Duration::max() : interval);
}

}  // namespace gneiss::server
