// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/partition_tasks.h"

#include <glog/logging.h>
#include <algorithm>

#include "protocol/base/backoff.h"

namespace gneiss::engine::tier {
namespace {

constexpr std::chrono::seconds kUrgentGap{1};
constexpr std::chrono::seconds kCopierIdleMax{90};
constexpr std::chrono::milliseconds kOrderRetryGap{100};
constexpr int kOrderFailuresMax = 3;

}  // namespace

PartitionTasks::PartitionTasks(TieredPartition::Services services, std::size_t threads)
    : services_(std::move(services)),
      copiers_("remote-copy", {threads, SIZE_MAX, kCopierIdleMax}),
      urgent_("remote-adopt", {threads, SIZE_MAX, kCopierIdleMax}),
      requested_("remote-request", {threads, SIZE_MAX, kCopierIdleMax}),
      timers_("remote-timers", {threads, SIZE_MAX, kCopierIdleMax}),
      offsets_("remote-offsets", {threads, SIZE_MAX, kCopierIdleMax}) {}

void PartitionTasks::RequestStop() {
  for (Worker* const worker : {&copiers_, &urgent_, &requested_, &timers_, &offsets_})
    worker->RequestStop();
}

void PartitionTasks::Stop() {
  for (Worker* const worker : {&copiers_, &urgent_, &requested_, &timers_, &offsets_})
    worker->Stop();
}

void PartitionTasks::Follow(const std::vector<TierHost::Replica>& replicas) {
  const MutexLock lock(mutex_);
  for (auto& [key, task] : tasks_) task->is_assigned = false;
  for (const TierHost::Replica& replica : replicas) {
    const auto log = std::static_pointer_cast<RocksPartitionLog>(replica.log);
    const RemoteRole role = RemoteRoleOf(*log, log->GetTierView());
    auto found = tasks_.find({log.get(), role});
    if (found == tasks_.end()) {
      TieredPartition::Services services = services_;
      if (replica.uploads_at_once) services.upload_interval = {};
      Task task{log, std::make_unique<TieredPartition>(services, log, role)};
      task.backup = task.partition->Describe();
      found =
          tasks_.emplace(std::pair(log.get(), role), std::make_shared<Task>(std::move(task))).first;
    }
    found->second->is_assigned = true;
    found->second->policy = replica.policy;
  }
  std::erase_if(tasks_, [](const auto& entry) {
    return !entry.second->is_assigned && entry.second.use_count() == 1;
  });
}

void PartitionTasks::Schedule(bool is_due) {
  const TimePoint now = Clock::System().Now();
  const MutexLock lock(mutex_);
  for (const auto& [key, task] : tasks_) {
    if (task->is_running || !task->is_assigned) continue;
    if (now >= task->urgent_after && task->queued < 2 && task->partition->IsUrgent()) {
      task->urgent_after = now + kUrgentGap;
      Post(urgent_, task);
    } else if (is_due && task->queued == 0) {
      Post(copiers_, task);
    }
  }
}

std::optional<Result<bool>> PartitionTasks::RunTurn(
    Task& task, const std::function<Result<bool>(TimestampMs)>& work) {
  {
    const MutexLock lock(mutex_);
    if (copiers_.is_stopping() || std::exchange(task.is_running, true)) return std::nullopt;
    task.partition->SetPolicy(task.policy);
  }
  const auto view = task.log->GetTierView();
  const bool was_attached = services_.owner.is_attached();  // or the catalog's error says why
  Result<bool> result = work(Clock::System().WallMs());
  if (!result && was_attached && !copiers_.is_stopping() &&
      result.error().code != Errc::kNotLeader) {
    LOG_EVERY_T(ERROR, 10) << "tiered storage: a partition waits partition="
                           << task.log->topic_partition() << " error=" << result.error().detail;
  }
  const MutexLock lock(mutex_);
  task.usage = task.partition->usage();
  task.backup = task.partition->Describe();
  task.led_in = view.leads ? std::optional(view.leader_epoch) : std::nullopt;
  task.is_running = false;
  return result;
}

Worker& PartitionTasks::WorkerOf(const Task& task, Worker& usual) {
  if (task.policy.has_group_offsets) return offsets_;
  return task.policy.delay_target.empty() ? usual : timers_;
}

// A partition with a backlog queues again, behind the others.
void PartitionTasks::Post(Worker& worker, const TaskPtr& task) {
  Worker::Task run = [this, task] {
    const auto has_more =
        RunTurn(*task, std::bind_front(&TieredPartition::Run, task->partition.get()));
    const MutexLock lock(mutex_);
    --task->queued;
    if (has_more && has_more->value_or(false) && task->is_assigned &&
        !std::exchange(task->is_wanted, false) && task->queued == 0)
      Post(copiers_, task);
  };
  if (WorkerOf(*task, worker).Post(std::move(run))) ++task->queued;
}

// ---- Requests ----

// What the last turn has found is enough for a status, and if no transaction can be left to upload.
std::vector<PartitionTasks::OrderPtr> PartitionTasks::MakeOrders(const BackupRequest& request) {
  using enum BackupRequest::Kind;
  const auto shared = std::make_shared<const BackupRequest>(request);
  std::vector<OrderPtr> orders;
  const MutexLock lock(mutex_);
  for (const auto& [key, task] : tasks_) {
    const PartitionBackup& backup = task->backup;
    if (!task->is_assigned ||
        (!request.topics.empty() && !request.topics.contains(backup.tp.topic)))
      continue;
    const auto view = task->log->GetTierView();
    if (!view.leads && view.need != RocksPartitionLog::TierNeed::kCheck) continue;
    Order& order = *orders.emplace_back(std::make_shared<Order>(shared, task));
    const bool is_known = task->led_in == view.leader_epoch && backup.problem.empty() &&
                          backup.stored.end != kNoOffset;
    const bool is_uploaded = !request.producers.empty() && backup.stored.end >= view.local.log_end;
    if ((is_known && (request.kind == kStatus || is_uploaded)) ||
        (!view.leads && task->policy.source != nullptr) ||
        (!request.producers.empty() && task->policy.has_group_offsets))
      order.result = Status();
  }
  return orders;
}

void PartitionTasks::Post(const OrderPtr& order) {
  Task& task = *order->task;
  task.is_wanted = task.is_running;
  if (task.is_running) return;
  Worker& worker =
      WorkerOf(task, order->request->kind == BackupRequest::Kind::kVerify ? copiers_ : requested_);
  Worker::Task run = [this, weak = std::weak_ptr(order)] {
    if (const OrderPtr wanted = weak.lock()) RunOrder(*wanted);
  };
  order->is_queued = worker.Post(std::move(run)).has_value();
}

void PartitionTasks::RunOrder(Order& order) {
  TieredPartition::Cursor cursor = order.cursor;  // nobody else changes it
  const auto done = RunTurn(*order.task, [&](TimestampMs now) {
    return order.task->partition->Serve(*order.request, cursor, now);
  });
  const MutexLock lock(mutex_);
  order.is_queued = false;
  if (!done) return;
  const bool has_advanced = std::exchange(order.cursor, cursor).bytes != cursor.bytes;
  if (!has_advanced) order.retry_at = Clock::System().Now() + kOrderRetryGap;
  order.failures = *done ? 0 : order.failures + 1;
  if (done->value_or(false)) order.result = Status();
  if (order.failures == kOrderFailuresMax) order.result = Status(std::unexpected(done->error()));
}

std::vector<PartitionBackup> PartitionTasks::Serve(
    const BackupRequest& request, const std::function<bool(const BackupProgress&)>& goes_on) {
  const std::vector<OrderPtr> orders = MakeOrders(request);
  Backoff poll(std::chrono::milliseconds(1), std::chrono::milliseconds(20));
  BackupProgress progress;
  do {
    const MutexLock lock(mutex_);
    if (copiers_.is_stopping()) break;
    progress = {.total = orders.size()};
    for (const OrderPtr& order : orders) {
      progress.bytes += order->cursor.bytes;
      if (order->result) ++progress.done;
      if (!order->result && !order->is_queued && Clock::System().Now() >= order->retry_at)
        Post(order);
    }
  } while (goes_on(progress) && progress.done < progress.total && poll.Sleep());

  std::vector<PartitionBackup> backups;
  const MutexLock lock(mutex_);
  for (const OrderPtr& order : orders) {
    const auto view = order->task->log->GetTierView();
    PartitionBackup& backup = backups.emplace_back(order->task->backup);
    backup.is_importing =
        order->task->policy.source != nullptr && (!view.leads || backup.import_end == kNoOffset ||
                                                  view.local.high_watermark < backup.import_end);
    backup.log_end = view.leads ? view.local.high_watermark : view.local.log_end;
    if (!order->result && backup.problem.empty()) backup.problem = "it was not finished in time";
    if (order->result && !*order->result) backup.problem = order->result->error().detail;
    if (order->result && *order->result && !request.producers.empty()) backup.problem.clear();
    if (backup.problem.empty() && backup.stored.end >= backup.log_end)
      backup.complete_at = Clock::System().WallMs();
  }
  return backups;
}

void PartitionTasks::AddUsage(RemoteStats& stats) const {
  const MutexLock lock(mutex_);
  for (const auto& [key, task] : tasks_) {
    RemoteUsage& sum = stats.topics[task->backup.tp.topic];
    for (const auto field : {&RemoteUsage::bytes, &RemoteUsage::objects, &RemoteUsage::lag_bytes,
                             &RemoteUsage::dropped_bytes, &RemoteUsage::lost_objects,
                             &RemoteUsage::failing_partitions, &RemoteUsage::waiting_partitions})
      sum.*field += task->usage.*field;
    sum.lag_seconds = std::max(sum.lag_seconds, task->usage.lag_seconds);
  }
}

void PartitionTasks::AddLogEnds(BrokerReport& report) const {
  const MutexLock lock(mutex_);
  for (const auto& [key, task] : tasks_)
    report.log_ends[{task->log->topic_id(), task->backup.tp.partition}] =
        task->log->offsets().high_watermark;
}

}  // namespace gneiss::engine::tier
