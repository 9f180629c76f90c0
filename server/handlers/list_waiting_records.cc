// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/list_waiting_records.h"

#include <algorithm>
#include <vector>

#include "server/delay/delay_service.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/claim.h"
#include "server/replica/partitions/key_indexer.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/share/share_partition_manager.h"

namespace gneiss::server {
namespace {

using protocol::ListWaitingRecordsResponse;

constexpr std::int32_t kWaitingRecordsMax = 1000;
constexpr int kIndexStepsBeforeListing = 4;

ListWaitingRecordsResponse ListPendingTimers(const KeyIndexer& indexer, const Partition& partition,
                                             std::size_t limit) {
  engine::KeyIndex& index = indexer.index();
  const engine::PartitionLog& log = *partition.log;
  // The caller may just have set a timer.
  bool is_behind = partition.config->events.delay_target && !indexer.IsDiskFull(log);
  for (int step = 0; is_behind && step < kIndexStepsBeforeListing; ++step)
    is_behind = index.Update(log).value_or(false);
  const auto timers = index.ListTimers(log, limit);
  const auto count = index.CountTimers(log);
  if (!count || !timers)
    return {.error_code = ToWire(ErrorCode::kOffsetNotAvailable), .entries = {}, .problems = {}};
  ListWaitingRecordsResponse response{.total = count->pending, .entries = {}, .problems = {}};
  for (const engine::TimestampOffset& timer : *timers)
    response.entries.push_back(
        {.offset = timer.offset.value(), .deliver_at = timer.timestamp, .member_id = {}});
  return response;
}

// Nothing is in flight in a share partition that is not loaded.
ListWaitingRecordsResponse ListBlockingRecords(const SharePartitionLeaderPtr& leader,
                                               std::size_t limit) {
  if (leader == nullptr) return {};
  std::vector<BlockingRecord> blocking = leader->BlockingRecords();
  ListWaitingRecordsResponse response{.total = std::ssize(blocking), .entries = {}, .problems = {}};
  std::ranges::sort(blocking, {},
                    [](const BlockingRecord& one) { return std::pair(-one.waiting, one.offset); });
  blocking.resize(std::min(blocking.size(), limit));
  for (const BlockingRecord& one : blocking) {
    response.entries.push_back({.offset = one.offset,
                                .waiting = one.waiting,
                                .delivery_count = one.delivery_count,
                                .member_id = one.member.value_or("")});
  }
  return response;
}

}  // namespace

boost::asio::awaitable<ListWaitingRecordsResponse> ListWaitingRecordsHandler::Handle(
    RequestContext& ctx, Request request) {
  Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  const PartitionFinder finder(broker.partitions(), broker.metadata().image(),
                               broker.config().node_id, access, AclOperation::kRead);
  const PartitionId id(request.partition);
  const PartitionLookup found = finder.Find(request.topic_id, id);
  if (found.partition == nullptr)
    co_return Response{.error_code = ToWire(found.error), .entries = {}, .problems = {}};
  const auto limit = static_cast<std::size_t>(std::clamp(request.limit, 1, kWaitingRecordsMax));
  if (request.group_id.empty()) {
    const auto list = [&] {
      Response response = ListPendingTimers(*broker.key_indexer(), *found.partition, limit);
      const bool shows_details =
          access.AllowsTopic(AclOperation::kDescribeConfigs, found.partition->tp.topic);
      const auto failure = broker.key_indexer()->FailureOf(*found.partition->log);
      for (auto& [reason, detail] : broker.delays()->ProblemsOf(*found.partition)) {
        if (failure && reason == DelayProblem::Reason::kKeyIndex)
          detail = "the key index cannot be updated: " + *failure;
        response.problems.push_back({std::string(ToString(reason)), shows_details ? detail : ""});
      }
      return response;
    };
    co_return co_await broker.queues()
        .log_dir(found.partition->log->log_dir_index())
        .reads.Run(list, ClaimOf(ctx));
  }
  if (!access.MayGroup(AclOperation::kDescribe, request.group_id))
    co_return Response{
        .error_code = ToWire(ErrorCode::kGroupAuthorizationFailed), .entries = {}, .problems = {}};
  co_return ListBlockingRecords(
      broker.share_partitions().Find(request.group_id, {request.topic_id, id}), limit);
}

}  // namespace gneiss::server
