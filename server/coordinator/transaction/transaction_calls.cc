// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/transaction_calls.h"

#include <algorithm>
#include <map>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "server/base/loops/await_callback.h"

namespace gneiss::server {
namespace {

using Codes = std::vector<ErrorCode>;

// Between two questions for a producer whose transaction before is still being ended, which takes
// milliseconds.
constexpr std::chrono::milliseconds kBusyPauseMin{2}, kBusyPauseMax{20};

// A request names each topic once, with its partitions; `partitions_of` is their list in it.
template <class Topic, class PartitionsOf>
std::vector<Topic> ByTopic(const std::vector<TopicPartition>& partitions,
                           PartitionsOf partitions_of) {
  std::map<std::string, std::vector<std::int32_t>> indexes;
  for (const TopicPartition& tp : partitions) indexes[tp.topic].push_back(tp.partition.value());
  std::vector<Topic> topics;
  for (auto& [name, of_topic] : indexes) {
    Topic& topic = topics.emplace_back();
    topic.name = name;
    partitions_of(topic) = std::move(of_topic);
  }
  return topics;
}

// The codes of an answer in the order of `partitions`, which may have another; `missing` for those
// that it does not name.
Codes InOrder(const std::map<TopicPartition, std::int16_t>& answered,
              const std::vector<TopicPartition>& partitions, ErrorCode missing) {
  Codes codes;
  codes.reserve(partitions.size());
  for (const TopicPartition& tp : partitions) {
    const auto found = answered.find(tp);
    codes.push_back(found == answered.end() ? missing : protocol::ErrorCodeFromWire(found->second));
  }
  return codes;
}

}  // namespace

void TransactionCalls::WriteMarkers(BrokerId leader, const TransactionMarker& marker,
                                    const std::vector<TopicPartition>& partitions,
                                    std::move_only_function<void(Codes)> done) {
  using Topic = MarkerBatch::Request::WritableTxnMarkerTopic;
  MarkerBatch::Asked asked;
  asked.producer_id = marker.producer_id.value();
  asked.producer_epoch = marker.producer_epoch;
  asked.transaction_result = marker.committed;
  asked.coordinator_epoch = marker.coordinator_epoch;
  asked.transaction_version = static_cast<std::int8_t>(marker.transaction_version);
  asked.topics =
      ByTopic<Topic>(partitions, [](Topic& topic) -> auto& { return topic.partition_indexes; });
  markers_.Ask(leader, std::move(asked),
               [leader, partitions,
                done = std::move(done)](const Result<MarkerBatch::Answered>& answer) mutable {
                 if (!answer) {
                   LOG_EVERY_T(WARNING, 10) << "WriteTxnMarkers request failed id=" << leader
                                            << " error=" << answer.error().detail;
                   return done(Codes(partitions.size(), ErrorCode::kNotEnoughReplicas));
                 }
                 std::map<TopicPartition, std::int16_t> codes;
                 for (const auto& topic : answer->topics) {
                   for (const auto& partition : topic.partitions) {
                     codes[{topic.name, PartitionId(partition.partition_index)}] =
                         partition.error_code;
                   }
                 }
                 done(InOrder(codes, partitions, ErrorCode::kNotEnoughReplicas));
               });
}

asio::awaitable<Codes> TransactionCalls::AddOrVerifyPartitions(
    BrokerId coordinator, std::string transactional_id, ProducerIdentity caller,
    std::vector<TopicPartition> partitions, Admission admission) {
  using Topic = AdmissionBatch::Request::AddPartitionsToTxnTopic;
  AdmissionBatch::Asked asked;
  asked.transactional_id = std::move(transactional_id);
  asked.producer_id = caller.id.value();
  asked.producer_epoch = caller.epoch;
  asked.verify_only = admission == Admission::kVerify;
  asked.topics = ByTopic<Topic>(partitions, [](Topic& topic) -> auto& { return topic.partitions; });
  const TimePoint deadline = Clock::System().Now() + busy_max_;
  Backoff backoff(kBusyPauseMin, kBusyPauseMax);
  while (true) {
    Codes codes = co_await AskToAdmit(coordinator, asked, partitions);
    const bool is_busy =
        admission == Admission::kAdd &&
        std::ranges::find(codes, ErrorCode::kConcurrentTransactions) != codes.end();
    const auto pause = backoff.Next();
    if (!is_busy || Clock::System().Now() + pause > deadline) co_return codes;
    asio::steady_timer timer(co_await asio::this_coro::executor, pause);
    co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
  }
}

asio::awaitable<Codes> TransactionCalls::AskToAdmit(BrokerId coordinator,
                                                    AdmissionBatch::Asked asked,
                                                    const std::vector<TopicPartition>& partitions) {
  using Answer = Result<AdmissionBatch::Answered>;
  auto start = [this, coordinator, asked = std::move(asked)](auto done) mutable {
    admissions_.Ask(coordinator, std::move(asked), std::move(done));
  };
  const Answer answer = co_await AwaitCallback<Answer>(std::move(start));
  if (!answer) {
    LOG_EVERY_T(WARNING, 10)
        << "AddPartitionsToTxn request to the transaction coordinator failed id=" << coordinator
        << " error=" << answer.error().detail;
    co_return Codes(partitions.size(), ErrorCode::kCoordinatorNotAvailable);
  }
  std::map<TopicPartition, std::int16_t> codes;
  for (const auto& topic : answer->topic_results) {
    for (const auto& partition : topic.results_by_partition) {
      codes[{topic.name, PartitionId(partition.partition_index)}] = partition.partition_error_code;
    }
  }
  co_return InOrder(codes, partitions, ErrorCode::kCoordinatorNotAvailable);
}

}  // namespace gneiss::server
