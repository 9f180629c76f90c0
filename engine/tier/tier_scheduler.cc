// SPDX-License-Identifier: Apache-2.0
// The RemoteTier: gives each tiered partition a turn per task interval, and purges topics.
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "engine/api/remote_tier.h"
#include "engine/housekeeping/retention_clock.h"
#include "engine/tier/metered_store.h"
#include "engine/tier/tiered_partition.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {
namespace tier {
namespace {

// A purge shares the scheduler's thread, and goes on in the next turn.
constexpr std::chrono::seconds kPurgeTurn{10};

bool NeedsTier(const RemoteTier::Topic& topic) {
  return topic.is_enabled || std::ranges::any_of(topic.logs, [](const auto& log) {
           return log == nullptr || log->offsets().tiered_end != kNoOffset;
         });
}

class TierScheduler final : public RemoteTier {
 public:
  TierScheduler(MetadataLog& metadata, Options options)
      : metadata_(metadata),
        options_(std::move(options)),
        store_(std::make_shared<MeteredStore>(options_.store)),
        cache_(std::make_shared<DownloadCache>(options_.cache_bytes, options_.reader_threads,
                                               Clock::System())),
        owner_(*store_, metadata, options_.metadata_dir, options_.url),
        copiers_("remote-copy", {.threads_max = options_.copier_threads, .queued_max = SIZE_MAX}) {}

  ~TierScheduler() override {
    scheduler_.RequestStop();
    copiers_.RequestStop();
    store_->Interrupt();
    scheduler_.Stop();
    copiers_.Stop();
    cache_->Stop();
  }

  Status Start() {
    GNEISS_RETURN_IF_ERROR(owner_.Load(options_.is_read_only));
    GNEISS_ASSIGN_OR_RETURN(listed_, ReadListedTopics(metadata_));
    if (!owner_.has_bucket() && !owner_.is_detached()) {
      Status attached = owner_.Attach();
      if (!attached && attached.error().code == Errc::kInvalidArgument) return attached;
    }
    Follow(options_.assignment(listed_));
    scheduler_.Start([this] {
      do {
        try {
          RunTurn();
        } catch (const std::bad_alloc&) {  // the next turn does the same
        }
      } while (scheduler_.Sleep(options_.task_interval));
    });
    return {};
  }

  RemoteStats Stats() const override {
    RemoteStats stats = store_->Stats();
    stats.is_writable = owner_.is_attached() ? 1 : 0;
    stats.cache_bytes = cache_->bytes();
    const MutexLock lock(mutex_);
    for (const auto& [ref, task] : tasks_) {
      RemoteUsage& sum = stats.topics[task.tp.topic];
      sum.bytes += task.usage.bytes;
      sum.objects += task.usage.objects;
      sum.lag_bytes += task.usage.lag_bytes;
      sum.failing_partitions += task.usage.failing_partitions;
    }
    return stats;
  }

 private:
  // Not erased while it runs.
  struct Task {
    TopicPartition tp;
    std::unique_ptr<TieredPartition> partition;
    bool is_running = false;
    RemoteUsage usage{};
  };

  void RunTurn() {
    cache_->EvictIdle();
    if (!owner_.is_attached() && !owner_.is_detached()) Report(owner_.Attach());
    const TimestampMs now = now_ = clock_.Now();
    const Assignment assignment = options_.assignment(listed_);
    Report(UpdateList(assignment, now));
    Follow(assignment);
    {
      const MutexLock lock(mutex_);
      for (auto& [ref, task] : tasks_) {
        if (!task.is_running) Post(task);
      }
    }
    if (owner_.is_attached() || (owner_.is_detached() && !owner_.is_paused()))
      Report(Purge(assignment, now));
  }

  void Report(const Status& status) const {
    if (status || scheduler_.is_stopping()) return;
    LOG_EVERY_T(ERROR, 60) << "tiered storage: " << status.error().detail;
  }

  // The list and the topics are in one database, so a listed topic that is absent was deleted.
  Status UpdateList(const Assignment& assignment, TimestampMs now) {
    ListedTopics next = listed_;
    for (const auto& [id, topic] : assignment.topics) next[id] = {topic.name};
    for (auto& [id, topic] : next) {
      if (!assignment.topics.contains(id) && topic.deleted_at == kNoTimestamp)
        topic.deleted_at = now;
    }
    return SetList(std::move(next));
  }

  Status SetList(ListedTopics next) {
    if (next == listed_) return {};
    GNEISS_RETURN_IF_ERROR(WriteListedTopics(metadata_, next));
    listed_ = std::move(next);
    return {};
  }

  void Follow(const Assignment& assignment) EXCLUDES(mutex_) {
    store_->SetRates(assignment.upload_bytes_per_second, assignment.download_bytes_per_second);
    const TieredPartition::Services services{store_, cache_, owner_, Clock::System(),
                                             options_.upload_interval};
    const MutexLock lock(mutex_);
    std::set<Uuid> needed;
    for (const auto& [id, topic] : assignment.topics) {
      if (!listed_.contains(id) || !NeedsTier(topic)) continue;
      needed.insert(id);
      for (const auto& log : topic.logs) {
        const auto rocks = std::static_pointer_cast<RocksPartitionLog>(log);
        if (rocks == nullptr || tasks_.contains(rocks->ref())) continue;
        tasks_.emplace(rocks->ref(), Task{rocks->topic_partition(),
                                          std::make_unique<TieredPartition>(services, rocks)});
      }
    }
    std::erase_if(tasks_, [&](const auto& entry) {
      return !entry.second.is_running && !needed.contains(entry.first.topic_id);
    });
  }

  // A partition with a backlog queues again, behind the others.
  void Post(Task& task) REQUIRES(mutex_) {
    Worker::Task run = [this, &task] {
      if (copiers_.is_stopping()) return;
      const Result<bool> has_more = task.partition->Run(now_);
      if (!has_more && owner_.is_attached() && !copiers_.is_stopping()) {
        LOG_EVERY_T(ERROR, 10) << "tiered storage: uploads and expiry wait partition=" << task.tp
                               << " error=" << has_more.error().detail;
      }
      const MutexLock lock(mutex_);
      task.usage = task.partition->usage();
      task.usage.failing_partitions = has_more ? 0 : 1;
      task.is_running = false;
      if (has_more.value_or(false)) Post(task);
    };
    task.is_running = copiers_.Post(std::move(run)).has_value();
  }

  bool HasTask(const Uuid& topic_id) const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    const auto first = tasks_.lower_bound({topic_id, PartitionId(0)});
    return first != tasks_.end() && first->first.topic_id == topic_id;
  }

  // Of deleted topics after the delay, and of those whose tiering was disabled.
  Status Purge(const Assignment& assignment, TimestampMs now) {
    const TimePoint deadline = Clock::System().Now() + kPurgeTurn;
    for (const auto& [id, topic] : ListedTopics(listed_)) {
      const auto live = assignment.topics.find(id);
      const bool is_due = live != assignment.topics.end()
                              ? !NeedsTier(live->second)
                              : topic.deleted_at != kNoTimestamp &&
                                    now - topic.deleted_at >= options_.delete_delay.count();
      if (!is_due || HasTask(id)) continue;
      if (!owner_.is_detached()) {
        GNEISS_ASSIGN_OR_RETURN(const bool is_empty, Empty(TopicPrefix(topic.name, id), deadline));
        if (!is_empty) break;
      }
      ListedTopics next = listed_;
      next.erase(id);
      GNEISS_RETURN_IF_ERROR(SetList(std::move(next)));
    }
    return {};
  }

  // Manifests sort after their objects and go first, so none is left that names a deleted object.
  Result<bool> Empty(const std::string& prefix, TimePoint deadline) {
    GNEISS_RETURN_IF_ERROR(owner_.Verify());
    GNEISS_ASSIGN_OR_RETURN(auto keys, store_->List(prefix));
    std::ranges::sort(keys, std::greater());
    for (const std::string& key : keys) {
      GNEISS_RETURN_IF_ERROR(store_->Delete(key));
      if (Clock::System().Now() > deadline) return false;
    }
    LOG(INFO) << "tiered storage: purged prefix=" << prefix;
    return true;
  }

  MetadataLog& metadata_;
  const Options options_;
  const std::shared_ptr<MeteredStore> store_;
  const std::shared_ptr<DownloadCache> cache_;
  BucketOwner owner_;
  // Of the scheduler's thread.
  ListedTopics listed_;
  RetentionClock clock_{Clock::System()};
  std::atomic<TimestampMs> now_ = 0;  // as of its last turn

  mutable Mutex mutex_;
  std::map<format::PartitionRef, Task> tasks_ GUARDED_BY(mutex_);
  Worker copiers_;
  Worker scheduler_{"remote-tier"};
};

}  // namespace
}  // namespace tier

Result<std::unique_ptr<RemoteTier>> RemoteTier::Open(MetadataLog& metadata, Options options) {
  auto scheduler = std::make_unique<tier::TierScheduler>(metadata, std::move(options));
  GNEISS_RETURN_IF_ERROR(scheduler->Start());
  return std::unique_ptr<RemoteTier>(std::move(scheduler));
}

}  // namespace gneiss::engine
