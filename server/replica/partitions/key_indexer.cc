// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/key_indexer.h"

#include <cstdint>
#include <functional>
#include <system_error>
#include <utility>

#include <glog/logging.h>

#include "server/config/event_topics.h"

namespace gneiss::server {
namespace {

// Polling keeps the index out of the produce path, and batches its writes.
constexpr std::chrono::milliseconds kKeyIndexPollInterval{50};
constexpr std::chrono::seconds kKeyIndexRetryInterval{5};

}  // namespace

bool HasKeyIndex(const MetadataImage& image, const std::string& topic) {
  const ConfigMap& configs = image.Configs(ConfigResourceType::kTopic, topic);
  return IsTrueIn(configs, "gneiss.key.index") || ReadEventConfig(configs).has_conditions;
}

KeyIndexer::KeyIndexer(const std::filesystem::path& data_dir, const engine::Engine& engine,
                       MetadataSource& metadata, const PartitionTable& partitions)
    : directory_(data_dir / engine::kKeyIndexDirectory),
      engine_(engine),
      topics_(metadata, partitions, HasKeyIndex),
      index_(engine::MakeKeyIndex(directory_)) {}

void KeyIndexer::Start() {
  topics_.Start([this] { Wake(); });
  std::error_code error;
  // To remove it, if no topic wants it any more.
  if (std::filesystem::exists(directory_, error)) Wake();
}

void KeyIndexer::Wake() {
  if (!is_started_.exchange(true)) worker_.Start([this] { Run(); });
  worker_.Wake();
}

bool KeyIndexer::IsDiskFull(const engine::PartitionLog& log) const {
  const auto store = engine_.StoreOf(log.topic_id(), log.topic_partition().partition);
  return store && store->health == engine::StoreHealth::kDiskFull;
}

void KeyIndexer::Run() {
  Logs retained;
  TimePoint retry_at{};
  while (!worker_.is_stopping()) {
    Logs logs;
    for (const PartitionPtr& replica : topics_.Replicas()) logs.push_back(replica->log);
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

bool KeyIndexer::Update(const Logs& logs) {
  bool has_more = false;
  for (const auto& log : logs) {
    if (worker_.is_stopping()) break;
    const TopicPartition& tp = log->topic_partition();
    if (failed_.contains(tp) || IsDiskFull(*log)) continue;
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
  const bool is_unused = topics_.empty() && logs.empty();
  worker_.WaitFor(is_unused ? Worker::Duration::max() : interval);
}

}  // namespace gneiss::server
