// SPDX-License-Identifier: Apache-2.0
// The RemoteTier: gives each partition a turn per task interval, and keeps the catalog and the
// broker's report.

#include <algorithm>

#include <glog/logging.h>

#include "engine/api/remote_tier.h"
#include "engine/tier/broker_reports.h"
#include "engine/tier/catalog_writer.h"
#include "engine/tier/metered_store.h"
#include "engine/tier/partition_tasks.h"
#include "protocol/base/worker.h"

namespace gneiss::engine {
namespace tier {
namespace {

using std::chrono::milliseconds;

// The least times between two turns that were asked for.
constexpr milliseconds kScheduleGap{50}, kCatalogGap{1000};

milliseconds CheckIntervalOf(const RemoteTier::Options& options) {
  constexpr int kUploadsPerCheck = 24;
  return std::clamp<milliseconds>(
      kUploadsPerCheck * std::max(options.upload_interval, options.task_interval),
      std::chrono::seconds(10), std::chrono::days(1));
}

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
        writer_(*store_, owner_, std::bind_front(&TierHost::DeleteDelayOf, options_.host)),
        tasks_(
            {.store = store_,
             .cache = cache_,
             .owner = owner_,
             .clock = Clock::System(),
             .upload_interval = options_.upload_interval,
             .wake = [scheduler = scheduler_] { scheduler->Wake(); },
             .on_checked = std::bind_front(&TierHost::OnChecked, options_.host),
             .check_interval = CheckIntervalOf(options_),
             .upload_transactions = std::bind_front(&TierHost::UploadTransactions, options_.host),
             .upload_topic = std::bind_front(&TierHost::UploadTopic, options_.host)},
            options_.copier_threads) {}

  ~TierScheduler() override { TierScheduler::Stop(); }

  void Stop() override {
    const auto workers = {scheduler_.get(), keeper_.get(), &reporter_};
    for (Worker* const worker : workers) worker->RequestStop();
    tasks_.RequestStop();
    store_->Interrupt();
    for (Worker* const worker : workers) worker->Stop();
    tasks_.Stop();
    cache_->Stop();
  }

  Status Prepare() {
    const MutexLock lock(catalog_mutex_);
    if (owner_.Follow(options_.host->membership()) && !owner_.has_bucket() &&
        !owner_.is_detached()) {
      GNEISS_ASSIGN_OR_RETURN(const auto update, options_.host->PendingCatalog());
      Status attached =
          update ? writer_.Publish(*update, Clock::System().WallMs()) : owner_.Refresh();
      if (!attached && attached.error().code == Errc::kInvalidArgument) return attached;
    }
    Follow();
    return {};
  }

  void Start() override {
    Repeat(*scheduler_, kScheduleGap, [this](bool is_due) {
      cache_->EvictIdle();
      Follow();
      tasks_.Schedule(has_just_attached_.exchange(false) || is_due);
    });
    Repeat(*keeper_, kCatalogGap, [this, kept_at = Clock::System().Now()](bool is_due) mutable {
      const Status kept = NoteCatalog(KeepCatalog(is_due));
      const TimePoint now = Clock::System().Now();
      if (kept) kept_at = now;
      if (kept || keeper_->is_stopping()) return;
      // A broker's metadata lag behind another's for a moment after each change.
      if (kept.error().code == Errc::kWouldBlock && now - kept_at < std::chrono::seconds(30))
        return;
      LOG_EVERY_T(ERROR, 60) << "tiered storage: " << kept.error().detail;
    });
    reporter_.Start([this] {
      do {
        Report(false);
      } while (reporter_.WaitFor(report_interval_));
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
    stats.is_writable = CheckWritable() ? 1 : 0;
    stats.cache_bytes = cache_->bytes();
    stats.downloads = cache_->waits();
    tasks_.AddUsage(stats);
    return stats;
  }

  std::vector<PartitionBackup> Serve(
      const BackupRequest& request,
      const std::function<bool(const BackupProgress&)>& goes_on) override {
    Follow();
    scheduler_->Wake();
    return tasks_.Serve(request, goes_on);
  }

  Status SyncCatalog() override {
    {
      const MutexLock lock(catalog_mutex_);
      writer_.Invalidate();
      std::optional<CatalogUpdate> update;
      GNEISS_RETURN_IF_ERROR(NoteCatalog(Publish(true, update)));
    }
    Follow();
    Report(false);
    return CheckWritable();
  }

  Status CheckWritable() const override {
    if (owner_.is_detached())
      return Fail(Errc::kStorage, "it only reads the bucket: see \"read-only\" in its log");
    const MutexLock lock(status_mutex_);
    if (!catalog_status_ || owner_.is_attached()) return catalog_status_;
    return Fail(Errc::kWouldBlock, "it has not reached the catalog yet");
  }

  bool is_detached() const override { return owner_.is_detached(); }
  std::shared_ptr<const Catalog> catalog() const override {
    const auto stored = owner_.catalog();
    return {stored, &stored->catalog};
  }
  std::shared_ptr<ObjectStore> store() const override { return store_; }
  const std::string& url() const override { return options_.url; }
  void ReportStop() override { Report(true); }

 private:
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

  // `update` is set if this broker writes the catalog. With `checks_head` it always makes a
  // request.
  Status Publish(bool checks_head, std::optional<CatalogUpdate>& update) REQUIRES(catalog_mutex_) {
    GNEISS_RETURN_IF_ERROR(owner_.Follow(options_.host->membership()));
    if (owner_.is_detached()) return {};
    const bool was_attached = owner_.is_attached();
    GNEISS_ASSIGN_OR_RETURN(update, options_.host->PendingCatalog());
    const Status head = checks_head || !CheckWritable() ? owner_.Refresh() : Status();
    if (const TimePoint now = Clock::System().Now(); !update || !head || now >= check_due_) {
      writer_.Invalidate();
      check_due_ = now + CheckIntervalOf(options_);
    }
    GNEISS_RETURN_IF_ERROR(update ? writer_.Publish(*update, Clock::System().WallMs())
                                  : Status(head));
    if (!was_attached && owner_.is_attached()) {
      has_just_attached_ = true;
      scheduler_->Wake();
      reporter_.Wake();
    }
    return {};
  }

  Status KeepCatalog(bool is_due) EXCLUDES(catalog_mutex_) {
    std::optional<CatalogUpdate> update;
    {
      const MutexLock lock(catalog_mutex_);
      GNEISS_RETURN_IF_ERROR(Publish(is_due, update));
    }
    if (!update) return {};
    Status noted = options_.host->OnCatalog(owner_.owner(), update->deleted);
    const MutexLock lock(catalog_mutex_);
    GNEISS_RETURN_IF_ERROR(writer_.Purge(Clock::System()));
    return noted;
  }

  Status NoteCatalog(const Status& status) EXCLUDES(status_mutex_) {
    const MutexLock lock(status_mutex_);
    return catalog_status_ = status;
  }

  // Only beside the catalog, since a report marks this bucket as the right one.
  void Report(bool has_stopped) EXCLUDES(report_mutex_) try {
    const MutexLock lock(report_mutex_);
    has_stopped_ = has_stopped_ || has_stopped;
    if (!owner_.Verify()) return;  // the keeper logs why
    BrokerReport report{{owner_.owner(), catalog()->head.serial},
                        Clock::System().WallMs(),
                        has_stopped_ ? 0 : static_cast<std::int32_t>(report_interval_.count())};
    tasks_.AddLogEnds(report);
    const Status written =
        Overwrite(*store_, kReportsPrefix + std::to_string(options_.broker_id.value()),
                  EncodeBrokerReport(report));
    if (written || reporter_.is_stopping()) return;
    LOG_EVERY_T(WARNING, 60) << "tiered storage: cannot write this broker's report: "
                             << written.error().detail;
  } catch (const std::bad_alloc&) {  // the next one does the same
  }

  void Follow() EXCLUDES(follow_mutex_) {
    const MutexLock lock(follow_mutex_);
    const TierHost::Assignment assignment = options_.host->Assigned();
    store_->SetRates(assignment.upload_bytes_per_second, assignment.download_bytes_per_second);
    tasks_.Follow(assignment.replicas);
  }

  const Options options_;
  const milliseconds report_interval_ =
      std::clamp(options_.task_interval, kReportIntervalMin, kReportIntervalMax);
  const std::shared_ptr<MeteredStore> store_;
  const std::shared_ptr<DownloadCache> cache_;
  BucketOwner owner_;

  Mutex catalog_mutex_;  // held during requests, as is report_mutex_
  CatalogWriter writer_ GUARDED_BY(catalog_mutex_);
  TimePoint check_due_ GUARDED_BY(catalog_mutex_);
  mutable Mutex status_mutex_;
  Status catalog_status_ GUARDED_BY(status_mutex_);
  Mutex report_mutex_;
  bool has_stopped_ GUARDED_BY(report_mutex_) = false;
  Mutex follow_mutex_;
  std::atomic<bool> has_just_attached_ = false;

  // Logs and subscribers wake them, also after they have stopped.
  const std::shared_ptr<Worker> scheduler_ = std::make_shared<Worker>("remote-tier");
  const std::shared_ptr<Worker> keeper_ = std::make_shared<Worker>("remote-catalog");
  Worker reporter_{"remote-report"};
  PartitionTasks tasks_;
};

}  // namespace
}  // namespace tier

Result<std::unique_ptr<RemoteTier>> RemoteTier::Open(MetadataLog& metadata, Options options) {
  auto scheduler = std::make_unique<tier::TierScheduler>(metadata, std::move(options));
  GNEISS_RETURN_IF_ERROR(scheduler->Prepare());
  return std::unique_ptr<RemoteTier>(std::move(scheduler));
}

}  // namespace gneiss::engine
