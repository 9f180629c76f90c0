// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/add_partitions_to_txn.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/base/loops/completions.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/handlers/common/late_request.h"
#include "server/handlers/common/loop_share.h"
#include "server/handlers/common/transactional_answer.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using AskedTransaction = AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
using Topics = std::vector<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>;
using EntryCodes = std::vector<ErrorCode>;

constexpr std::int16_t kFirstAddPartitionsWithFencedCode = 2;
constexpr std::int16_t kFirstForBrokers = 4;

// As if it were the only one of a broker's request.
AskedTransaction OfClient(AddPartitionsToTxnRequest& request) {
  return {.transactional_id = std::move(request.v3_and_below_transactional_id),
          .producer_id = request.v3_and_below_producer_id,
          .producer_epoch = request.v3_and_below_producer_epoch,
          .verify_only = false,
          .topics = std::move(request.v3_and_below_topics)};
}

std::vector<TopicPartition> PartitionsOf(const Topics& topics) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : topics) {
    for (const std::int32_t index : topic.partitions) {
      partitions.push_back({topic.name, PartitionId(index)});
    }
  }
  return partitions;
}

// Why a partition cannot be added, by its place alone. Offsets join by AddOffsetsToTxn.
ErrorCode CheckPlace(const MetadataImage& image, const Access& access, const TopicPartition& tp,
                     std::int16_t version) {
  if (version < kFirstForBrokers &&
      (IsInternalTopic(tp.topic) || !access.MayTopic(AclOperation::kWrite, tp.topic))) {
    return ErrorCode::kTopicAuthorizationFailed;
  }
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(tp.topic);
  const auto index = static_cast<std::size_t>(tp.partition.value());  // negative: very large
  const bool exists = topic != nullptr && index < topic->partitions.size();
  return exists ? ErrorCode::kNone : ErrorCode::kUnknownTopicOrPartition;
}

// If one cannot be added, the others are not attempted. Empty if all can.
EntryCodes CheckPlaces(const MetadataImage& image, const Access& access,
                       const std::vector<TopicPartition>& partitions, std::int16_t version) {
  EntryCodes codes;
  for (const TopicPartition& tp : partitions)
    codes.push_back(CheckPlace(image, access, tp, version));
  const auto is_good = [](ErrorCode code) { return code == ErrorCode::kNone; };
  if (std::ranges::all_of(codes, is_good)) return {};
  std::ranges::replace(codes, ErrorCode::kNone, ErrorCode::kOperationNotAttempted);
  return codes;
}

ProducerIdentity CallerOf(const AskedTransaction& asked) {
  return {ProducerId(asked.producer_id), asked.producer_epoch};
}

// The codes that are known without a change of the transaction; none: it is to be changed.
std::optional<EntryCodes> CodesAtOnce(RequestContext& ctx, const AskedTransaction& asked,
                                      const std::vector<TopicPartition>& partitions) {
  const Broker& broker = ctx.broker();
  const Access access = AccessOf(ctx);
  if (ctx.version() < kFirstForBrokers &&
      !access.MayTransact(AclOperation::kWrite, asked.transactional_id)) {
    return EntryCodes(partitions.size(), ErrorCode::kTransactionalIdAuthorizationFailed);
  }
  EntryCodes codes = CheckPlaces(*broker.metadata().image(), access, partitions, ctx.version());
  if (!codes.empty()) return codes;
  if (!asked.verify_only) return std::nullopt;
  return broker.transactions().Verify(asked.transactional_id, CallerOf(asked), partitions);
}

asio::awaitable<EntryCodes> AddForClient(RequestContext& ctx, const AskedTransaction& asked) {
  std::vector<TopicPartition> partitions = PartitionsOf(asked.topics);
  if (std::optional<EntryCodes> codes = CodesAtOnce(ctx, asked, partitions))
    co_return std::move(*codes);
  if (MayBeLate(ctx, ConnectionFences::Kind::kAdd, asked.transactional_id, CallerOf(asked)))
    co_return EntryCodes(partitions.size(), ErrorCode::kConcurrentTransactions);
  const std::size_t count = partitions.size();
  const ErrorCode error = co_await ctx.broker().transactions().AddPartitions(
      asked.transactional_id, CallerOf(asked), std::move(partitions), kTransactionV0);
  co_return EntryCodes(count, error);
}

// All at the same time: each may wait until other brokers have it.
asio::awaitable<std::vector<EntryCodes>> AddForBroker(RequestContext& ctx,
                                                      const std::vector<AskedTransaction>& all) {
  const auto codes = Completions<EntryCodes>::Create(all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    const AskedTransaction& asked = all[i];
    auto done = codes->Slot(i);
    std::vector<TopicPartition> partitions = PartitionsOf(asked.topics);
    if (std::optional<EntryCodes> at_once = CodesAtOnce(ctx, asked, partitions)) {
      done(std::move(*at_once));
      continue;
    }
    const std::size_t count = partitions.size();
    ctx.broker().transactions().AddForBroker(
        asked.transactional_id, CallerOf(asked), std::move(partitions),
        [count, done = std::move(done)](ErrorCode error) mutable {
          done(EntryCodes(count, error));
        });
  }
  co_return co_await All(codes);
}

std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult> ToResults(
    Topics topics, const EntryCodes& codes, std::int16_t version) {
  std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult> results;
  std::size_t next = 0;
  for (auto& topic : topics) {
    auto& result = results.emplace_back();
    result.name = std::move(topic.name);
    for (const std::int32_t index : topic.partitions) {
      result.results_by_partition.push_back(
          {index, ToWire(ForClient(codes[next++], version, kFirstAddPartitionsWithFencedCode))});
    }
  }
  return results;
}

std::size_t CountPartitions(const AskedTransaction& transaction) {
  std::size_t count = 1;
  for (const auto& topic : transaction.topics) count += 1 + topic.partitions.size();
  return count;
}

}  // namespace

asio::awaitable<AddPartitionsToTxnHandler::Response> AddPartitionsToTxnHandler::Handle(
    RequestContext& ctx, Request request) {
  Response response;
  LoopShare share(ctx);
  if (ctx.version() < kFirstForBrokers) {
    AskedTransaction asked = OfClient(request);
    if (!share.Take(CountPartitions(asked))) co_return response;
    const EntryCodes codes = co_await AddForClient(ctx, asked);
    response.results_by_topic_v3_and_below =
        ToResults(std::move(asked.topics), codes, ctx.version());
    co_return response;
  }
  if (!AccessOf(ctx).MayCluster(AclOperation::kClusterAction)) {
    co_return UnauthorizedForCluster<Response>();
  }
  for (const AskedTransaction& asked : request.transactions) {
    if (!share.Take(CountPartitions(asked))) co_return response;
  }
  const std::vector<EntryCodes> codes = co_await AddForBroker(ctx, request.transactions);
  for (std::size_t i = 0; i < codes.size(); ++i) {
    AskedTransaction& asked = request.transactions[i];
    auto& result = response.results_by_transaction.emplace_back();
    result.topic_results = ToResults(std::move(asked.topics), codes[i], ctx.version());
    result.transactional_id = std::move(asked.transactional_id);
  }
  co_return response;
}

}  // namespace gneiss::server
