// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/transaction_coordinator.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <glog/logging.h>

#include "engine/api/partition_log.h"
#include "server/base/loops/await_callback.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/loops/work_queues.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/producer_id_allocator.h"
#include "server/config/effective_config.h"
#include "server/coordinator/runtime/coordinator_runtime.h"
#include "server/coordinator/runtime/shard_replay.h"
#include "server/coordinator/transaction/state/transaction_records.h"
#include "server/coordinator/transaction/transaction_calls.h"
#include "server/coordinator/transaction/transaction_sync.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

std::size_t ReplayedBytes(const TransactionReplay& replay) {
  std::size_t bytes = 0;
  for (const auto& [id, state] : replay.snapshots()) bytes += TransactionShard::BytesOf(id, state);
  return bytes;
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
    : parts_(parts),
      runtime_(std::make_unique<Runtime>(
          Runtime::Parts{.topic = kTransactionTopic,
                         .kind = StateKind::kTransactions,
                         .node_id = parts.config.node_id,
                         .clock = parts.clock,
                         .metadata = parts.metadata,
                         .partitions = parts.partitions,
                         .queues = parts.queues,
                         .timers = parts.loop,
                         .make_shard = std::bind_front(&TransactionCoordinator::MakeShard, this),
                         .make_loader = std::bind_front(&TransactionCoordinator::MakeLoader, this),
                         .shed_load = parts.shed_load})) {}

TransactionCoordinator::~TransactionCoordinator() = default;

// --- start and stop ---

void TransactionCoordinator::Start() {
  // Ahead of the runtime, so that a new shard sees the version of the image that created it.
  FollowVersion(*parts_.metadata.image());
  parts_.metadata.Subscribe(
      [this](const MetadataImage&, const MetadataImage& after) { FollowVersion(after); });
  runtime_->Start();
  runtime_->RunEvery(parts_.config.transaction_abort_interval, &TransactionShard::AbortLate);
  runtime_->RunEvery(parts_.config.transaction_expiry_interval, &TransactionShard::ExpireIdle);
}

void TransactionCoordinator::Stop() { runtime_->Stop(); }

// --- metadata ---

void TransactionCoordinator::FollowVersion(const MetadataImage& image) {
  const auto version = image.features().find(std::string(kTransactionVersionFeature));
  cluster_version_ = version == image.features().end() ? kTransactionV0 : version->second;
}

TransactionCoordinator::ShardPtr TransactionCoordinator::MakeShard(
    Runtime::FindPartition find_partition) {
  // Longer than the failover of a follower, shorter than a client's request.timeout.ms.
  constexpr std::chrono::seconds kWriteTimeout{15};
  TransactionShard::Settings settings{.wait_max = parts_.config.transaction_wait_max,
                                      .idle_max = TransactionalIdExpirationOf(parts_.config)};
  if (parts_.config.quorum) settings.write_timeout = kWriteTimeout;
  auto shard =
      std::make_shared<TransactionShard>(settings, PartsOfShard(std::move(find_partition)));
  shard->set_alarm(runtime_->MakeAlarm(shard));
  return shard;
}

TransactionShard::Parts TransactionCoordinator::PartsOfShard(
    Runtime::FindPartition find_partition) {
  const auto sync =
      std::make_shared<TransactionSync>(parts_.config, parts_.metadata, parts_.partitions);
  decltype(TransactionShard::Parts::shares_wal) shares_wal;
  if (!parts_.config.quorum) shares_wal = std::bind_front(&TransactionSync::SharesWal, sync);
  return {.clock = parts_.clock,
          .partition = std::move(find_partition),
          .cluster_version = [this] { return cluster_version_.load(); },
          .uses_random_ids = [this] { return parts_.producer_ids.uses_random_ids(); },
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
              },
          .needs_sync = std::bind_front(&TransactionSync::IsNeeded, sync),
          .sync = std::bind_front(&TransactionSync::Sync, sync),
          .shares_wal = std::move(shares_wal)};
}

TransactionCoordinator::Runtime::Loader TransactionCoordinator::MakeLoader(const ShardPtr& shard) {
  {
    const MutexLock lock(mutex_);
    ++unsettled_;
  }
  return [this, shard](const engine::PartitionLog& log) {
    TransactionReplay replay;
    const auto finish = [&](const Status& read) {
      if (!read) {
        LOG(ERROR) << "failed to load transaction state partition=" << log.topic_partition()
                   << " error=" << read.error().detail;
        shard->Close(ErrorCode::kNotCoordinator);
      }
      shard->Start(replay.Take(), [this] { EndSettling(); });
    };
    return ReplayIfItFits(log, {.kind = StateKind::kTransactions,
                                .is_loading = [&] { return shard->IsLoading(); },
                                .add = std::bind_front(&TransactionReplay::Add, &replay),
                                .measure = [&] { return ReplayedBytes(replay); },
                                .finish = finish});
  };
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

std::optional<PartitionId> TransactionCoordinator::PartitionOf(
    const std::string& transactional_id) const {
  return runtime_->PartitionOf(transactional_id);
}

TransactionCoordinator::Route TransactionCoordinator::RouteTo(
    const std::string& transactional_id) const {
  if (transactional_id.empty()) return {ErrorCode::kInvalidRequest, nullptr};
  ShardPtr shard = runtime_->ShardOf(transactional_id);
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

bool TransactionCoordinator::MayLackPartitions(const std::string& transactional_id) const {
  const ShardPtr shard = RouteTo(transactional_id).shard;
  return shard != nullptr && shard->MayLackPartitions(transactional_id);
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
    const ShardPtr shard = RouteTo(transactional_id).shard;
    if (shard != nullptr && shard->MayLackPartitions(transactional_id)) {
      auto start = [&](auto done) {
        shard->RestorePartitions(transactional_id, caller, partitions, std::move(done));
      };
      const ProducerAnswer answer = co_await AwaitCallback<ProducerAnswer>(std::move(start));
      codes.assign(partitions.size(), answer.error);
    } else {
      codes = Verify(transactional_id, caller, partitions);
    }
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
  list.transactions.reserve(Count());
  for (const ShardPtr& shard : runtime_->Shards()) {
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
  for (const ShardPtr& shard : runtime_->Shards()) count += shard->Count();
  return count;
}

TransactionMetrics TransactionCoordinator::Metrics() const {
  TransactionMetrics metrics;
  for (const ShardPtr& shard : runtime_->Shards()) shard->AddMetrics(metrics);
  return metrics;
}

bool TransactionCoordinator::IsLoading() const { return runtime_->IsLoading(); }

}  // namespace gneiss::server
