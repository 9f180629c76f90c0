// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/fetch_messages.h"

#include <memory>
#include <utility>

#include "server/base/error_mapping.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

using protocol::FetchRequest;

namespace {

constexpr std::int16_t kFirstFetchWithLeaderHints = 12;
constexpr std::int16_t kFirstVersionWithEndpoints = 16;
constexpr std::int16_t kFirstVersionWithStorageError = 6;

}  // namespace

FetchSessionRequest ReadFetchSession(const FetchRequest& request, std::int16_t version) {
  FetchSessionRequest out{
      .session_id = request.session_id,
      .session_epoch = request.session_epoch,
      .naming = version >= kFirstFetchWithTopicIds ? TopicNaming::kById : TopicNaming::kByName,
      .wanted = {},
      .forgotten = {}};
  for (const FetchRequest::FetchTopic& topic : request.topics) {
    const auto name = std::make_shared<const FetchTopic>(FetchTopic{topic.topic, topic.topic_id});
    for (const FetchRequest::FetchPartition& partition : topic.partitions) {
      out.wanted.push_back({.topic = name,
                            .partition = PartitionId(partition.partition),
                            .current_leader_epoch = LeaderEpoch(partition.current_leader_epoch),
                            .fetch_offset = Offset(partition.fetch_offset),
                            .last_fetched_epoch = LeaderEpoch(partition.last_fetched_epoch),
                            .partition_max_bytes = partition.partition_max_bytes,
                            .log_start = Offset(partition.log_start_offset),
                            .known_watermark = Offset(partition.high_watermark)});
    }
  }
  for (const FetchRequest::ForgottenTopic& topic : request.forgotten_topics_data) {
    const auto name = std::make_shared<const FetchTopic>(FetchTopic{topic.topic, topic.topic_id});
    for (const std::int32_t partition : topic.partitions) {
      out.forgotten.push_back({.topic = name, .partition = PartitionId(partition)});
    }
  }
  return out;
}

void FetchAnswerWriter::Add(const FetchItem& item, FetchedPartition answer) {
  TopicOf(*item.target).partitions.push_back(PartitionOf(item, std::move(answer)));
}

// Partitions of one topic that follow each other share its entry; the order is kept.
FetchAnswerWriter::Topic& FetchAnswerWriter::TopicOf(const FetchTarget& target) {
  auto& topics = response_.responses;
  if (topics.empty() || topics.back().topic != target.topic->name ||
      topics.back().topic_id != target.topic->id) {
    topics.push_back({target.topic->name, target.topic->id, {}});
  }
  return topics.back();
}

FetchAnswerWriter::Partition FetchAnswerWriter::PartitionOf(const FetchItem& item,
                                                            FetchedPartition answer) {
  Partition out;
  out.partition_index = item.target->partition.value();
  out.error_code = ToWire(CodeFor(answer.error));
  out.high_watermark = answer.high_watermark.value();
  out.last_stable_offset = answer.last_stable_offset.value();
  out.log_start_offset = answer.log_start_offset.value();
  if (answer.diverging_epoch) {
    out.diverging_epoch = {answer.diverging_epoch->leader_epoch.value(),
                           answer.diverging_epoch->end_offset.value()};
  }
  out.preferred_read_replica = answer.preferred_replica.value();
  out.aborted_transactions.reset();
  if (answer.aborted) {
    auto& aborted = out.aborted_transactions.emplace();
    for (const engine::AbortedTransaction& transaction : *answer.aborted) {
      aborted.push_back({transaction.producer_id.value(), transaction.first_offset.value()});
    }
  }
  auto& records = out.records.emplace();  // never null
  for (Fragment& run : std::move(answer.view.batches).ToFragments()) records.Append(std::move(run));
  // A stale hint would send the client back here, without a refresh of its metadata.
  if ((answer.error == ErrorCode::kNotLeaderOrFollower && !item.may_be_stale) ||
      answer.error == ErrorCode::kFencedLeaderEpoch) {
    AddLeader(*item.target, out);
  }
  return out;
}

// Before v6 clients do not know the code for a broken disk.
ErrorCode FetchAnswerWriter::CodeFor(ErrorCode error) const {
  const bool old = ctx_.version() < kFirstVersionWithStorageError;
  return old && error == ErrorCode::kKafkaStorageError ? ErrorCode::kNotLeaderOrFollower : error;
}

// Tells the client where the leader is, so that it need not ask for metadata first (KIP-951).
void FetchAnswerWriter::AddLeader(const FetchTarget& target, Partition& out) {
  if (ctx_.version() < kFirstFetchWithLeaderHints) return;
  const PartitionFinder::Leader leader =
      ctx_.version() >= kFirstFetchWithTopicIds
          ? finder_.FindLeader(target.topic->id, target.partition)
          : finder_.FindLeader(target.topic->name, target.partition);
  out.current_leader = {leader.id.value(), leader.epoch.value()};
  if (ctx_.version() < kFirstVersionWithEndpoints) return;
  if (!brokers_) brokers_.emplace(ctx_, *ctx_.broker().metadata().image());
  AddNodeEndpoint(*brokers_, leader.id.value(), response_.node_endpoints);
}

}  // namespace gneiss::server
