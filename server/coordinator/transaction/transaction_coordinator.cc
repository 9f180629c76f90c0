// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/transaction_coordinator.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <glog/logging.h>

#include "engine/api/partition_log.h"
#include "server/base/loops/await_callback.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/loops/storage_pool.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/producer_id_allocator.h"
#include "server/coordinator/runtime/coordinator_log.h"
#include "server/coordinator/runtime/java_string.h"
#include "server/coordinator/runtime/loop_alarm.h"
#include "server/coordinator/transaction/state/transaction_records.h"
#include "server/coordinator/transaction/transaction_calls.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

// Reads a partition of __transaction_state from its start to its end. Blocks.
Result<TransactionShard::Snapshots> ReadTransactions(const engine::PartitionLog& log) {
  TransactionReplay replay;
  GNEISS_RETURN_IF_ERROR(ForEachBatch(
      log, [&replay](const records::RecordBatchView& batch) { return replay.Add(batch); }));
  return replay.Take();
}

asio::awaitable<void> TakeProducerId(ProducerIdAllocator* ids,
                                     TransactionShard::Answer<Result<ProducerId>> answer) {
  Result<ProducerId> id = co_await ids->Next();
  answer(std::move(id));
}

asio::awaitable<void> EndInPartitions(TransactionMarkers* markers, TransactionMarker marker,
                                      std::vector<TopicPartition> partitions,
                                      std::optional<CoordinatorAppend> completion,
                                      TransactionShard::Answer<std::vector<ErrorCode>> answer) {
  std::vector<ErrorCode> codes =
      co_await markers->WriteMarkers(marker, std::move(partitions), std::move(completion));
  answer(std::move(codes));
}

// Partitions are told of fencing in their own words: theirs can be mended by the client.
ErrorCode ForPartition(ErrorCode error) {
  return error == ErrorCode::kProducerFenced ? ErrorCode::kInvalidProducerEpoch : error;
}

}  // namespace

TransactionCoordinator::TransactionCoordinator(const Parts& parts)
    : parts_(parts), shards_(std::make_shared<const Shards>()) {}

TransactionCoordinator::~TransactionCoordinator() = default;

// --- start and stop ---

void TransactionCoordinator::Start() {
  const MetadataImagePtr image = parts_.metadata.image();
  FollowVersion(*image);
  FollowTopic(image->FindTopic(kTransactionTopic).get());
  parts_.metadata.Subscribe([this](const MetadataImage& before, const MetadataImage& after) {
    FollowVersion(after);
    const std::shared_ptr<const TopicImage> topic = after.FindTopic(kTransactionTopic);
    if (topic != before.FindTopic(kTransactionTopic)) FollowTopic(topic.get());
  });
  abort_alarm_ = std::make_unique<LoopAlarm>(parts_.loop, [this] {
    parts_.storage.Post([shards = shards()] {
      for (const ShardPtr& shard : shards->by_partition) {
        if (shard != nullptr) shard->AbortLate();
      }
    });
    ScheduleAborts();
  });
  expiry_alarm_ = std::make_unique<LoopAlarm>(parts_.loop, [this] {
    parts_.storage.Post([shards = shards()] {
      for (const ShardPtr& shard : shards->by_partition) {
        if (shard != nullptr) shard->ExpireIdle();
      }
    });
    ScheduleExpiry();
  });
  ScheduleAborts();
  ScheduleExpiry();
}

void TransactionCoordinator::Stop() {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(stopped_, true)) return;
  }
  if (abort_alarm_ != nullptr) abort_alarm_->Cancel();
  if (expiry_alarm_ != nullptr) expiry_alarm_->Cancel();
  for (const ShardPtr& shard : shards()->by_partition) {
    if (shard != nullptr) shard->Close(ErrorCode::kCoordinatorNotAvailable);
  }
}

void TransactionCoordinator::ScheduleAborts() {
  abort_alarm_->WakeAt(parts_.clock.Now() + parts_.config.transaction_abort_interval);
}

void TransactionCoordinator::ScheduleExpiry() {
  expiry_alarm_->WakeAt(parts_.clock.Now() + parts_.config.transaction_expiry_interval);
}

// --- metadata ---

void TransactionCoordinator::FollowVersion(const MetadataImage& image) {
  const auto version = image.features().find(std::string(kTransactionVersionFeature));
  cluster_version_ = version == image.features().end() ? kTransactionV0 : version->second;
}

void TransactionCoordinator::FollowTopic(const TopicImage* topic) {
  const ShardsPtr before = shards();
  const bool is_same =
      topic != nullptr && !before->by_partition.empty() && before->topic_id == topic->id;
  if (topic == nullptr && before->by_partition.empty()) return;
  auto after = std::make_shared<Shards>();
  if (topic != nullptr) {
    after->topic_id = topic->id;
    after->by_partition.resize(is_same ? before->by_partition.size() : topic->partitions.size());
    after->epochs.resize(after->by_partition.size(), kNoLeaderEpoch);
  }
  bool is_changed = !is_same;
  for (std::size_t i = 0; i < after->by_partition.size(); ++i) {
    const PartitionImage& partition = topic->partitions[i];
    if (partition.leader == parts_.config.node_id) after->epochs[i] = partition.leader_epoch;
    if (is_same && after->epochs[i] == before->epochs[i]) {
      after->by_partition[i] = before->by_partition[i];
      continue;
    }
    is_changed = true;
    if (after->epochs[i] == kNoLeaderEpoch) continue;
    after->by_partition[i] = MakeShard(PartitionId(static_cast<std::int32_t>(i)), after->epochs[i]);
  }
  if (!is_changed) return;
  {
    const MutexLock lock(mutex_);
    if (!stopped_) shards_ = after;
  }
  for (const ShardPtr& shard : before->by_partition) {
    const bool is_kept = std::ranges::find(after->by_partition, shard) != after->by_partition.end();
    if (shard != nullptr && !is_kept) shard->Close(ErrorCode::kNotCoordinator);
  }
}

TransactionCoordinator::ShardPtr TransactionCoordinator::MakeShard(PartitionId partition,
                                                                   LeaderEpoch epoch) {
  // Longer than the failover of a follower, shorter than a client's request.timeout.ms.
  constexpr std::chrono::seconds kWriteTimeout{15};
  TransactionShard::Settings settings{.wait_max = parts_.config.transaction_wait_max,
                                      .idle_max = parts_.config.transactional_id_expiration};
  if (parts_.config.quorum) settings.write_timeout = kWriteTimeout;
  auto shard = std::make_shared<TransactionShard>(settings, PartsOfShard(partition, epoch));
  shard->set_alarm(
      std::make_unique<LoopAlarm>(parts_.loop, [weak = std::weak_ptr<TransactionShard>(shard)] {
        if (const ShardPtr alive = weak.lock()) alive->Tick();
      }));
  LoadShard(shard, partition);
  return shard;
}

TransactionShard::Parts TransactionCoordinator::PartsOfShard(PartitionId partition,
                                                             LeaderEpoch epoch) {
  return {.clock = parts_.clock,
          .partition =
              [&partitions = parts_.partitions, partition, epoch] {
                PartitionPtr found = partitions.Find(kTransactionTopic, partition);
                return found != nullptr && found->leader_epoch == epoch ? found : nullptr;
              },
          .cluster_version = [this] { return cluster_version_.load(); },
          .exists =
              [&metadata = parts_.metadata](const TopicPartition& tp) {
                const std::shared_ptr<const TopicImage> topic =
                    metadata.image()->FindTopic(tp.topic);
                return topic != nullptr &&
                       static_cast<std::size_t>(tp.partition.value()) < topic->partitions.size();
              },
          .new_producer_id =
              [this](TransactionShard::Answer<Result<ProducerId>> answer) {
                Supervise(parts_.tasks, parts_.loop, "producer id",
                          TakeProducerId(&parts_.producer_ids, std::move(answer)));
              },
          .write_markers =
              [this](TransactionMarker marker, std::vector<TopicPartition> partitions,
                     std::optional<CoordinatorAppend> completion,
                     TransactionShard::Answer<std::vector<ErrorCode>> answer) {
                Supervise(parts_.tasks, parts_.loop, "transaction markers",
                          EndInPartitions(&parts_.markers, marker, std::move(partitions),
                                          std::move(completion), std::move(answer)));
              }};
}

void TransactionCoordinator::LoadShard(const ShardPtr& shard, PartitionId partition) {
  const PartitionPtr found = parts_.partitions.Find(kTransactionTopic, partition);
  if (found == nullptr) return shard->Close(ErrorCode::kNotCoordinator);
  const engine::LogOffsets offsets = found->log->offsets();
  if (offsets.log_start == offsets.log_end) return shard->Start({});
  {
    const MutexLock lock(mutex_);
    ++unsettled_;
  }
  auto load = [this, shard, partition, log = found->log] {
    Result<TransactionShard::Snapshots> stored = ReadTransactions(*log);
    if (!stored.has_value()) {
      LOG(ERROR) << "transactions could not be loaded partition=" << kTransactionTopic << '-'
                 << partition << " error=" << stored.error().detail;
      shard->Close(ErrorCode::kNotCoordinator);
      stored = TransactionShard::Snapshots();
    }
    shard->Start(std::move(*stored), [this] { EndSettling(); });
  };
  WhenReplicated(*found->log, [&storage = parts_.storage, load = std::move(load)]() mutable {
    storage.Post(std::move(load));
  });
}

void TransactionCoordinator::EndSettling() {
  const MutexLock lock(mutex_);
  if (--unsettled_ == 0) all_settled_.NotifyAll();
}

bool TransactionCoordinator::WaitUntilSettled(std::chrono::milliseconds timeout) const {
  const TimePoint deadline = parts_.clock.Now() + timeout;
  const MutexLock lock(mutex_);
  while (unsettled_ > 0) {
    const auto left = deadline - parts_.clock.Now();
    if (left.count() <= 0) return false;
    all_settled_.WaitFor(mutex_, left);
  }
  return true;
}

// --- routing ---

TransactionCoordinator::ShardsPtr TransactionCoordinator::shards() const {
  const MutexLock lock(mutex_);
  return shards_;
}

std::optional<PartitionId> TransactionCoordinator::PartitionOf(
    const std::string& transactional_id) const {
  const ShardsPtr present = shards();
  if (present->by_partition.empty()) return std::nullopt;
  return PartitionId(CoordinatorPartition(transactional_id,
                                          static_cast<std::int32_t>(present->by_partition.size())));
}

TransactionCoordinator::Route TransactionCoordinator::RouteTo(
    const std::string& transactional_id) const {
  if (transactional_id.empty()) return {ErrorCode::kInvalidRequest, nullptr};
  const ShardsPtr present = shards();
  if (present->by_partition.empty()) return {ErrorCode::kNotCoordinator, nullptr};
  const std::int32_t partition = CoordinatorPartition(
      transactional_id, static_cast<std::int32_t>(present->by_partition.size()));
  ShardPtr shard = present->by_partition[static_cast<std::size_t>(partition)];
  if (shard == nullptr) return {ErrorCode::kNotCoordinator, nullptr};
  return {ErrorCode::kNone, std::move(shard)};
}

std::optional<BrokerId> TransactionCoordinator::FindElsewhere(
    const std::string& transactional_id) const {
  const std::optional<PartitionId> partition = PartitionOf(transactional_id);
  const std::shared_ptr<const TopicImage> topic =
      parts_.metadata.image()->FindTopic(kTransactionTopic);
  if (!partition || topic == nullptr) return std::nullopt;
  const auto index = static_cast<std::size_t>(partition->value());
  if (index >= topic->partitions.size()) return std::nullopt;
  const BrokerId leader = topic->partitions[index].leader;
  return leader.value() < 0 || leader == parts_.config.node_id ? std::nullopt
                                                               : std::optional(leader);
}

// --- calls ---

asio::awaitable<ProducerAnswer> TransactionCoordinator::Init(
    std::string transactional_id, std::chrono::milliseconds timeout,
    std::optional<ProducerIdentity> caller) {
  Route route = RouteTo(transactional_id);
  auto start = [route = std::move(route), id = std::move(transactional_id), timeout,
                caller](auto done) mutable {
    if (route.error != ErrorCode::kNone) return done(ProducerAnswer{.error = route.error});
    route.shard->Init(std::move(id), timeout, caller, std::move(done));
  };
  return AwaitCallback<ProducerAnswer>(std::move(start));
}

asio::awaitable<ErrorCode> TransactionCoordinator::AddPartitions(
    std::string transactional_id, ProducerIdentity caller, std::vector<TopicPartition> partitions,
    std::int16_t version) {
  Route route = RouteTo(transactional_id);
  if (route.error != ErrorCode::kNone) co_return route.error;
  auto start = [shard = std::move(route.shard), id = std::move(transactional_id), caller,
                partitions = std::move(partitions), version](auto done) mutable {
    shard->AddPartitions(std::move(id), caller, std::move(partitions), version, std::move(done));
  };
  const ProducerAnswer answer = co_await AwaitCallback<ProducerAnswer>(std::move(start));
  co_return answer.error;
}

void TransactionCoordinator::AddForBroker(std::string transactional_id,
                                          const ProducerIdentity& caller,
                                          std::vector<TopicPartition> partitions,
                                          TransactionShard::Answer<ErrorCode> answer) {
  const Route route = RouteTo(transactional_id);
  if (route.error != ErrorCode::kNone) return answer(route.error);
  route.shard->AddPartitions(
      std::move(transactional_id), caller, std::move(partitions), kTransactionV2,
      [answer = std::move(answer)](const ProducerAnswer& added) mutable { answer(added.error); },
      TransactionShard::WhileBusy::kGiveUp);
}

asio::awaitable<ProducerAnswer> TransactionCoordinator::End(std::string transactional_id,
                                                            ProducerIdentity caller,
                                                            TransactionResult result,
                                                            std::int16_t version) {
  Route route = RouteTo(transactional_id);
  auto start = [route = std::move(route), id = std::move(transactional_id), caller, result,
                version](auto done) mutable {
    if (route.error != ErrorCode::kNone) return done(ProducerAnswer{.error = route.error});
    route.shard->End(std::move(id), caller, result, version, std::move(done));
  };
  return AwaitCallback<ProducerAnswer>(std::move(start));
}

std::vector<ErrorCode> TransactionCoordinator::Verify(
    const std::string& transactional_id, const ProducerIdentity& caller,
    const std::vector<TopicPartition>& partitions) const {
  const Route route = RouteTo(transactional_id);
  if (route.error != ErrorCode::kNone) {
    return std::vector<ErrorCode>(partitions.size(), route.error);
  }
  return route.shard->Verify(transactional_id, caller, partitions);
}

asio::awaitable<std::vector<ErrorCode>> TransactionCoordinator::AddOrVerifyPartitions(
    std::string transactional_id, ProducerIdentity caller, std::vector<TopicPartition> partitions,
    Admission admission) {
  std::vector<ErrorCode> codes;
  const std::optional<BrokerId> elsewhere =
      parts_.others == nullptr ? std::nullopt : FindElsewhere(transactional_id);
  if (elsewhere) {
    codes = co_await parts_.others->AddOrVerifyPartitions(*elsewhere, std::move(transactional_id),
                                                          caller, std::move(partitions), admission);
  } else if (admission == Admission::kVerify) {
    codes = Verify(transactional_id, caller, partitions);
  } else {
    const std::size_t count = partitions.size();
    const ErrorCode error = co_await AddPartitions(std::move(transactional_id), caller,
                                                   std::move(partitions), kTransactionV2);
    codes.assign(count, error);
  }
  std::ranges::transform(codes, codes.begin(), ForPartition);
  co_return codes;
}

// --- what people and metrics see ---

TransactionDescription TransactionCoordinator::Describe(const std::string& transactional_id) const {
  const Route route = RouteTo(transactional_id);
  if (route.error != ErrorCode::kNone) return {.error = route.error};
  return route.shard->Describe(transactional_id);
}

TransactionList TransactionCoordinator::List() const {
  TransactionList list;
  for (const ShardPtr& shard : shards()->by_partition) {
    if (shard == nullptr) continue;
    TransactionList part = shard->List();
    // A shard that was closed just now is listed elsewhere.
    if (part.error != ErrorCode::kNone && part.error != ErrorCode::kNotCoordinator) {
      return {.error = part.error};
    }
    std::ranges::move(part.transactions, std::back_inserter(list.transactions));
  }
  return list;
}

std::size_t TransactionCoordinator::Count() const {
  std::size_t count = 0;
  for (const ShardPtr& shard : shards()->by_partition) {
    if (shard != nullptr) count += shard->Count();
  }
  return count;
}

TransactionMetrics TransactionCoordinator::Metrics() const {
  TransactionMetrics metrics;
  for (const ShardPtr& shard : shards()->by_partition) {
    if (shard != nullptr) shard->AddMetrics(metrics);
  }
  return metrics;
}

bool TransactionCoordinator::IsLoading() const {
  const ShardsPtr present = shards();
  return std::ranges::any_of(present->by_partition, [](const ShardPtr& shard) {
    return shard != nullptr && shard->IsLoading();
  });
}

}  // namespace gneiss::server
