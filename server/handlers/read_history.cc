// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/read_history.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "server/base/limits.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/charge.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/key_indexer.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/replica/replication/replica_set.h"

namespace gneiss::server {
namespace {

using protocol::ReadHistoryRequest;
using protocol::ReadHistoryResponse;

constexpr std::int64_t kHistoryScanBytesMax = 16 << 20;

ReadHistoryResponse HistoryError(ErrorCode code, std::string message) {
  ReadHistoryResponse response;
  response.error_code = ToWire(code);
  response.detail = std::move(message);
  response.end = kNoOffset.value();
  return response;
}

ReadHistoryResponse ConfirmEpoch(const Partition& replica, LeaderEpoch epoch) {
  if (std::max(replica.leader_epoch, replica.log->leader_epoch()) <= epoch) return {};
  return HistoryError(ErrorCode::kFencedLeaderEpoch, "the partition has a new leader");
}

std::optional<ReadHistoryResponse> WhyNoHistory(const Partition& partition, Offset end) {
  if (!partition.config->events.has_conditions)
    return HistoryError(ErrorCode::kInvalidTopicException, "the topic has no conditions");
  // A replica outside the ISR could then have been elected.
  if (LacksReplicas(partition.replicas))
    return HistoryError(ErrorCode::kNotEnoughReplicas, "too few replicas are in sync");
  // A new leader's high watermark may still be below acknowledged records (KIP-207).
  if (partition.replicas != nullptr) end = std::max(end, partition.replicas->epoch_start());
  const engine::LogOffsets offsets = partition.log->offsets();
  if (offsets.high_watermark < end)
    return HistoryError(ErrorCode::kLeaderNotAvailable, "the partition has a new leader");
  const Offset indexed =
      std::max(engine::IndexedEndOf(*partition.log).value_or(Offset(0)), offsets.log_start);
  if (offsets.last_stable - indexed > engine::KeyTailLimits().bulk_offsets)
    return HistoryError(ErrorCode::kOffsetNotAvailable,
                        "the key index is catching up with the log");
  return std::nullopt;
}

std::optional<SharedBytes> CopyOfField(std::optional<std::string_view> field) {
  return field.transform([](std::string_view bytes) { return SharedBytes::CopyOf(bytes); });
}

ErrorCode HistoryErrorCode(Errc code) {
  if (code == Errc::kWouldBlock) return ErrorCode::kUnstableOffsetCommit;
  return code == Errc::kResourceExhausted ? ErrorCode::kOperationNotAttempted : ToKafka(code);
}

// Adds the size of the records to `bytes`.
ReadHistoryResponse ReadHistoryPage(engine::KeyIndex& index, const Partition& partition,
                                    const ReadHistoryRequest& request, std::size_t& bytes) {
  if (auto refusal = WhyNoHistory(partition, Offset(request.end))) return std::move(*refusal);
  const Offset end =
      request.end < 0 ? partition.log->offsets().high_watermark : Offset(request.end);
  ReadHistoryResponse response;
  const auto add = [&](const records::RecordView& record) {
    bytes += record.size_of_fields();
    auto& added = response.records.emplace_back();
    added.offset = record.offset.value();
    added.timestamp = record.timestamp;
    added.value = CopyOfField(record.value);
    for (const auto& [key, value] : record.headers)
      added.headers.push_back({SharedBytes::CopyOf(key), CopyOfField(value)});
  };
  const auto limit =
      static_cast<std::size_t>(std::clamp(request.limit, 1, limits::kHistoryRecordsMax));
  engine::ScanBudget budget{kHistoryScanBytesMax};
  const Result<engine::HistoryPage> page =
      index.ReadHistory(*partition.log, request.key.text(),
                        {Offset(std::max<std::int64_t>(request.from, 0)), end, limit},
                        limits::kHistoryPageBytes, budget, add);
  if (page) {
    response.next = page->next.value_or(kNoOffset).value();
    response.newest = page->newest.value();
    response.leader_epoch = partition.leader_epoch.value();
    if (partition.replicas != nullptr) {
      for (const BrokerId id : partition.replicas->Electable())
        response.followers.push_back(id.value());
    }
  } else {
    response = HistoryError(HistoryErrorCode(page.error().code), page.error().detail);
  }
  response.end = end.value();
  return response;
}

}  // namespace

boost::asio::awaitable<ReadHistoryResponse> ReadHistoryHandler::Handle(RequestContext& ctx,
                                                                       Request request) {
  Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  const PartitionFinder finder(broker.partitions(), broker.metadata().image(),
                               broker.config().node_id, access, AclOperation::kRead);
  const PartitionId id(request.partition);
  const bool confirms = request.confirmed_epoch >= 0;
  const PartitionLookup found =
      confirms ? finder.FindReplica(request.topic, id) : finder.Find(request.topic, id);
  if (found.partition == nullptr) co_return HistoryError(found.error, "");
  if (found.partition->topic_id != request.topic_id)
    co_return HistoryError(ErrorCode::kInconsistentTopicId, "");
  if (confirms) co_return ConfirmEpoch(*found.partition, LeaderEpoch(request.confirmed_epoch));
  std::size_t bytes = 0;
  const auto read = [&] {
    const ThreadTime time(ctx);
    return ReadHistoryPage(broker.key_indexer()->index(), *found.partition, request, bytes);
  };
  Response response = co_await broker.queues()
                          .log_dir(found.partition->log->log_dir_index())
                          .reads.Run(read, ClaimOf(ctx));
  // The log may have been truncated under the read, or have got its first follower.
  const PartitionPtr current = broker.partitions().Find(request.topic, id);
  if (current == nullptr || current->log != found.partition->log ||
      current->leader_epoch != found.partition->leader_epoch ||
      current->replicas != found.partition->replicas || HasLeadershipEnded(current->replicas))
    co_return HistoryError(ErrorCode::kNotLeaderOrFollower, "");
  Charge(ctx, QuotaKind::kFetch, static_cast<double>(bytes));
  co_return response;
}

}  // namespace gneiss::server
