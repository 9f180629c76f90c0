// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/key_indexer.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <system_error>
#include <thread>
#include <utility>

#include <glog/logging.h>

#include "server/config/event_topics.h"

namespace gneiss::server {
namespace {

// Polling keeps the index out of the produce path, and batches its writes.
constexpr std::chrono::milliseconds kKeyIndexPollInterval{50};
// A request that wakes on the indexer's core waits for its step. So under load it polls more often.
constexpr std::chrono::milliseconds kKeyIndexPollIntervalMin{5};
constexpr std::chrono::microseconds kKeyIndexStepTime{200};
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

void KeyIndexer::Stop() {
  worker_.Stop();
  index_->CancelBulkLoad();
}

void KeyIndexer::Wake() {
  if (!is_started_.exchange(true)) worker_.Start([this] { Run(); });
  worker_.Wake();
}

bool KeyIndexer::IsDiskFull(const engine::PartitionLog& log) const {
  const auto store = engine_.StoreOf(log.topic_id(), log.topic_partition().partition);
  return store && store->health == engine::StoreHealth::kDiskFull;
}

std::optional<std::string> KeyIndexer::FailureOf(const engine::PartitionLog& log) const {
  const MutexLock lock(mutex_);
  const auto found = failures_.find(&log);
  if (found == failures_.end() || !found->second.has_repeated) return std::nullopt;
  return found->second.detail;
}

// A step that has only begun a bulk load succeeds too, so a failure ends once the index has moved.
void KeyIndexer::NoteResult(const engine::PartitionLog& log, const Result<bool>& result) {
  const MutexLock lock(mutex_);
  if (result && failures_.empty()) return;
  const std::optional<Offset> end = engine::IndexedEndOf(log);
  const auto found = failures_.find(&log);
  const bool is_stuck = found != failures_.end() && found->second.indexed_end == end;
  if (!result) {
    failures_[&log] = {result.error().detail, end, is_stuck};
  } else if (!is_stuck || !*result) {
    failures_.erase(&log);
  }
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
      {
        const MutexLock lock(mutex_);
        std::erase_if(failures_, [&logs](const auto& failure) {
          return std::ranges::none_of(logs,
                                      [&](const auto& log) { return log.get() == failure.first; });
        });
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
  TimePoint::duration longest{};
  for (const auto& log : logs) {
    if (worker_.is_stopping()) break;
    const TopicPartition& tp = log->topic_partition();
    if (failed_.contains(tp) || IsDiskFull(*log)) continue;
    const TimePoint start = Clock::System().Now();
    const Result<bool> more = index_->Update(*log);
    const TimePoint::duration took = Clock::System().Now() - start;
    longest = std::max(longest, took);
    if (took > kKeyIndexStepTime / 4 && !more.value_or(false)) std::this_thread::yield();
    if (!more) failed_.insert(tp);
    NoteResult(*log, more);
    if (!more && more.error().code != Errc::kNotFound) {
      LOG_EVERY_T(WARNING, 60) << "cannot update the key index partition=" << tp
                               << " error=" << more.error().detail;
    }
    has_more = has_more || more.value_or(false);
  }
  interval_ = std::clamp<TimePoint::duration>(
      longest > kKeyIndexStepTime ? interval_ * 3 / 4 : interval_ * 4 / 3, kKeyIndexPollIntervalMin,
      kKeyIndexPollInterval);
  return has_more;
}

void KeyIndexer::Pause(const Logs& logs) {
  constexpr std::ptrdiff_t kFewLogs = 100;
  // Idle partitions must not keep a core busy, however many they are.
  const auto interval = std::ssize(logs) > kFewLogs
                            ? kKeyIndexPollInterval * (1 + std::ssize(logs) / 500)
                            : interval_;
  const bool is_unused = topics_.empty() && logs.empty();
  worker_.WaitFor(is_unused ? Worker::Duration::max() : interval);
}

}  // namespace gneiss::server
