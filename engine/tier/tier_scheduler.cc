// SPDX-License-Identifier: Apache-2.0
// The RemoteTier: gives each partition a turn per task interval, and keeps the catalog.

#include <algorithm>
#include <map>
#include <set>

#include <glog/logging.h>

#include "engine/api/remote_tier.h"
#include "engine/housekeeping/retention_clock.h"
#include "engine/tier/catalog_writer.h"
#include "engine/tier/metered_store.h"
#include "engine/tier/tiered_partition.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {
namespace tier {
namespace {

using std::chrono::milliseconds;

// The least times between two turns that were asked for.
constexpr milliseconds kScheduleGap{50}, kCatalogGap{1000}, kUrgentGap{1000};
constexpr std::chrono::seconds kCopierIdleMax{90};

RemoteTier::Options WithStore(RemoteTier::Options options, std::shared_ptr<ObjectStore> store) {
  options.store = std::move(store);
  return options;
}

class TierScheduler final : public RemoteTier {
 public:
  TierScheduler(MetadataLog& metadata, Options options)
      : options_(std::move(options)),
        store_(std::make_shared<MeteredStore>(options_.store)),
        cache_(std::make_shared<DownloadCache>(options_.cache_bytes, options_.reader_threads,
                                               Clock::System())),
        owner_(metadata, WithStore(options_, store_)),
        writer_(*store_, owner_, options_.delete_delay),
        copiers_("remote-copy", {options_.copier_threads, SIZE_MAX, kCopierIdleMax}),
        urgent_("remote-adopt", {options_.copier_threads, SIZE_MAX, kCopierIdleMax}) {}

  ~TierScheduler() override {
    const auto workers = {scheduler_.get(), keeper_.get(), &copiers_, &urgent_};
    for (Worker* const worker : workers) worker->RequestStop();
    store_->Interrupt();
    for (Worker* const worker : workers) worker->Stop();
    cache_->Stop();
  }

  Status Prepare() {
    if (owner_.Follow(options_.host->membership()) && !owner_.has_bucket() &&
        !owner_.is_detached()) {
      GNEISS_ASSIGN_OR_RETURN(const auto update, options_.host->PendingCatalog());
      Status attached = update ? writer_.Publish(*update, now_) : owner_.Refresh();
      if (!attached && attached.error().code == Errc::kInvalidArgument) return attached;
    }
    Follow(options_.host->Assigned());
    return {};
  }

  void Start() override {
    Repeat(*scheduler_, kScheduleGap, [this](bool is_due) { Schedule(is_due); });
    Repeat(*keeper_, kCatalogGap, [this, kept_at = Clock::System().Now()](bool) mutable {
      const Status kept = KeepCatalog();
      has_catalog_failed_ = !kept;
      const TimePoint now = Clock::System().Now();
      if (kept) kept_at = now;
      if (kept || keeper_->is_stopping()) return;
      // A broker's metadata lag behind another's for a moment after each change.
      if (kept.error().code == Errc::kWouldBlock && now - kept_at < std::chrono::seconds(30))
        return;
      LOG_EVERY_T(ERROR, 60) << "tiered storage: " << kept.error().detail;
    });
  }

  std::function<void()> Waker() const override {
    return [scheduler = scheduler_, keeper = keeper_] {
      scheduler->Wake();
      keeper->Wake();
    };
  }

  RemoteStats Stats() const override {
    RemoteStats stats = store_->Stats();
    stats.is_writable = owner_.is_attached() && !has_catalog_failed_ ? 1 : 0;
    stats.cache_bytes = cache_->bytes();
    const MutexLock lock(mutex_);
    for (const auto& [key, task] : tasks_) {
      RemoteUsage& sum = stats.topics[key.first->topic_partition().topic];
      sum.bytes += task.usage.bytes;
      sum.objects += task.usage.objects;
      sum.lag_bytes += task.usage.lag_bytes;
      sum.lag_seconds = std::max(sum.lag_seconds, task.usage.lag_seconds);
      sum.failing_partitions += task.usage.failing_partitions;
      sum.waiting_partitions += task.usage.waiting_partitions;
    }
    return stats;
  }

 private:
  using TaskKey = std::pair<const RocksPartitionLog*, RemoteRole>;
  // Not erased while it is queued or runs.
  struct Task {
    std::unique_ptr<TieredPartition> partition;
    bool is_assigned = true;
    bool is_running = false;
    int queued = 0;  // an urgent turn overtakes one that waits behind uploads
    TimePoint urgent_after{};
    RemoteUsage usage{};
  };

  // `turn` gets true once per task interval, and false when the worker was woken.
  void Repeat(Worker& worker, milliseconds gap, std::function<void(bool)> turn) const {
    const milliseconds interval = options_.task_interval;
    worker.Start([&worker, interval, gap = std::min(gap, interval), turn = std::move(turn)] {
      TimePoint next{};
      do {
        const bool is_due = Clock::System().Now() >= next;
        try {
          turn(is_due);
        } catch (const std::bad_alloc&) {  // the next turn does the same
        }
        if (is_due) next = Clock::System().Now() + interval;
      } while (worker.Sleep(gap) && worker.Wait(next));
    });
  }

  Status KeepCatalog() {
    TierHost& host = *options_.host;
    GNEISS_RETURN_IF_ERROR(owner_.Follow(host.membership()));
    if (owner_.is_detached()) return {};
    const TimestampMs now = catalog_clock_.Now();
    const bool was_attached = owner_.is_attached();
    GNEISS_ASSIGN_OR_RETURN(const auto update, host.PendingCatalog());
    if (!update) writer_.Resign();
    if (!update && was_attached) return {};
    GNEISS_RETURN_IF_ERROR(update ? writer_.Publish(*update, now) : owner_.Refresh());
    if (!was_attached && owner_.is_attached()) {
      has_just_attached_ = true;
      scheduler_->Wake();
    }
    if (!update) return {};
    Status noted = host.OnCatalog(owner_.owner(), update->deleted);
    GNEISS_RETURN_IF_ERROR(writer_.Purge(now));
    return noted;
  }

  // Makes no request itself, so that a store that hangs does not hold it up.
  void Schedule(bool is_due) {
    const TimePoint now = Clock::System().Now();
    is_due = has_just_attached_.exchange(false) || is_due;
    now_ = clock_.Now();
    cache_->EvictIdle();
    Follow(options_.host->Assigned());
    const MutexLock lock(mutex_);
    for (auto& [key, task] : tasks_) {
      if (task.is_running) continue;
      if (now >= task.urgent_after && task.queued < 2 && task.partition->IsUrgent()) {
        task.urgent_after = now + kUrgentGap;
        Post(urgent_, *key.first, task);
      } else if (is_due && task.queued == 0) {
        Post(copiers_, *key.first, task);
      }
    }
  }

  void Follow(const TierHost::Assignment& assignment) EXCLUDES(mutex_) {
    store_->SetRates(assignment.upload_bytes_per_second, assignment.download_bytes_per_second);
    const MutexLock lock(mutex_);
    for (auto& [key, task] : tasks_) task.is_assigned = false;
    for (const TierHost::Replica& replica : assignment.replicas) {
      const auto log = std::static_pointer_cast<RocksPartitionLog>(replica.log);
      const TaskKey key{log.get(), RemoteRoleOf(*log, log->GetTierView())};
      if (const auto known = tasks_.find(key); known != tasks_.end()) {
        known->second.is_assigned = true;
        continue;
      }
      const TieredPartition::Services services{
          .store = store_,
          .cache = cache_,
          .owner = owner_,
          .clock = Clock::System(),
          .upload_interval = replica.uploads_at_once ? milliseconds(0) : options_.upload_interval,
          .wake = [scheduler = scheduler_] { scheduler->Wake(); },
          .on_checked = [this] { options_.host->OnChecked(); }};
      tasks_.emplace(key, Task{std::make_unique<TieredPartition>(services, log, key.second)});
    }
    std::erase_if(tasks_, [](const auto& entry) {
      return !entry.second.is_running && entry.second.queued == 0 && !entry.second.is_assigned;
    });
  }

  // A partition with a backlog queues again, behind the others.
  void Post(Worker& worker, const PartitionLog& log, Task& task) REQUIRES(mutex_) {
    Worker::Task run = [this, &log, &task] {
      {
        const MutexLock lock(mutex_);
        --task.queued;
        if (copiers_.is_stopping() || std::exchange(task.is_running, true)) return;
      }
      const bool was_attached = owner_.is_attached();  // or the catalog's error says why
      const Result<bool> has_more = task.partition->Run(now_);
      if (!has_more && was_attached && !copiers_.is_stopping()) {
        LOG_EVERY_T(ERROR, 10) << "tiered storage: a partition waits partition="
                               << log.topic_partition() << " error=" << has_more.error().detail;
      }
      const MutexLock lock(mutex_);
      task.usage = task.partition->usage();
      task.usage.failing_partitions = has_more ? 0 : 1;
      task.is_running = false;
      if (has_more.value_or(false) && task.is_assigned && task.queued == 0)
        Post(copiers_, log, task);
    };
    if (worker.Post(std::move(run))) ++task.queued;
  }

  const Options options_;
  const std::shared_ptr<MeteredStore> store_;
  const std::shared_ptr<DownloadCache> cache_;
  BucketOwner owner_;

  // Of the keeper's thread.
  CatalogWriter writer_;
  RetentionClock catalog_clock_{Clock::System()};
  std::atomic<bool> has_catalog_failed_ = false;
  std::atomic<bool> has_just_attached_ = false;

  // Of the scheduler's thread.
  RetentionClock clock_{Clock::System()};
  std::atomic<TimestampMs> now_ = clock_.Now();  // as of its last turn

  mutable Mutex mutex_;
  std::map<TaskKey, Task> tasks_ GUARDED_BY(mutex_);

  Worker copiers_;
  Worker urgent_;
  // Logs and subscribers wake them, also after they have stopped.
  const std::shared_ptr<Worker> scheduler_ = std::make_shared<Worker>("remote-tier");
  const std::shared_ptr<Worker> keeper_ = std::make_shared<Worker>("remote-catalog");
};

}  // namespace
}  // namespace tier

Result<std::unique_ptr<RemoteTier>> RemoteTier::Open(MetadataLog& metadata, Options options) {
  auto scheduler = std::make_unique<tier::TierScheduler>(metadata, std::move(options));
  GNEISS_RETURN_IF_ERROR(scheduler->Prepare());
  return std::unique_ptr<RemoteTier>(std::move(scheduler));
}

}  // namespace gneiss::engine
