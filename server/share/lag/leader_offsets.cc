// SPDX-License-Identifier: Apache-2.0
#include "server/share/lag/leader_offsets.h"

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <utility>

#include "engine/api/log_gaps.h"
#include "engine/api/partition_log.h"
#include "protocol/messages/offset_for_leader_epoch.h"
#include "server/base/error_mapping.h"
#include "server/cluster/member/peer_calls.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/replica/partitions/copy_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

LeaderOffset LocalLeaderOffset(const engine::PartitionLog& log, TimestampMs timestamp) {
  const engine::LogOffsets offsets = log.offsets();
  if (timestamp == LeaderOffsetQuery::kLatest) return offsets.high_watermark.value();
  if (timestamp == LeaderOffsetQuery::kLastStable) return offsets.last_stable.value();
  if (timestamp == LeaderOffsetQuery::kEarliest) return offsets.log_start.value();
  const auto found = log.FindTimestamp(timestamp, offsets.high_watermark);
  if (!found) return std::unexpected(ToKafka(found.error().code));
  return found->value_or(engine::TimestampOffset{.offset = kNoOffset}).offset.value();
}

// Threads: each leader's response touches only its own results.
class LeaderOffsetsCall : public std::enable_shared_from_this<LeaderOffsetsCall> {
 public:
  LeaderOffsetsCall(const ShareLagSources& sources, LeaderOffsetsDone done)
      : sources_(sources), done_(std::move(done)) {}

  void Start(const std::vector<LeaderOffsetQuery>& queries) {
    for (const LeaderOffsetQuery& query : queries) results_.push_back(ReadOrDefer(query));
    remaining_ = remote_.size() + remote_epochs_.size() + copies_.size() + 1;
    for (const auto& [index, copy] : copies_) {
      sources_.copies->ListOffset(
          copy, queries[index].timestamp,
          [self = shared_from_this(), i = index](std::optional<Offset> found) {
            if (found) self->results_[i] = found->value();
            self->FinishOne();
          });
    }
    for (const auto& [key, indexes] : remote_) AskLeader(key.first, key.second, indexes);
    for (const auto& [key, indexes] : remote_epochs_)
      AskForEpochEnds(key.first, key.second, indexes);
    FinishOne();
  }

 private:
  using Indexes = std::map<TopicPartition, std::vector<std::size_t>>;  // into results_

  LeaderOffset ReadOrDefer(const LeaderOffsetQuery& query) {
    const auto index = static_cast<std::size_t>(query.partition.value());
    const auto topic = sources_.metadata.image()->FindTopic(query.topic_id);
    if (topic == nullptr || index >= topic->partitions.size()) return -1;
    if (query.end_of != kNoLeaderEpoch)
      return EpochEndOrDefer({topic->name, query.partition}, topic->partitions[index],
                             query.end_of);
    if (const PartitionPtr local = sources_.partitions.Find(topic->name, query.partition)) {
      if (!NeedsUpstream(*local, query.timestamp))
        return LocalLeaderOffset(*local->log, query.timestamp);
      copies_[results_.size()] = local;
      return std::unexpected(ErrorCode::kLeaderNotAvailable);
    }
    const BrokerId leader = topic->partitions[index].leader;
    if (sources_.peers != nullptr && leader.value() >= 0)
      remote_[{leader, query.timestamp}][{topic->name, query.partition}].push_back(results_.size());
    return std::unexpected(ErrorCode::kLeaderNotAvailable);  // until the leader responds
  }

  LeaderOffset EpochEndOrDefer(const TopicPartition& tp, const PartitionImage& partition,
                               LeaderEpoch epoch) {
    const PartitionPtr local = sources_.partitions.Find(tp.topic, tp.partition);
    if (epoch >= (local != nullptr ? local->leader_epoch : partition.leader_epoch)) return -1;
    if (local != nullptr) {
      const auto end = engine::EndOfEpochForConsumer(*local->log, epoch, engine::ReadTier::kMemory);
      return end.value_or(local->log->EndOffsetForEpoch(epoch)).end_offset.value();
    }
    if (sources_.peers != nullptr && partition.leader.value() >= 0)
      remote_epochs_[{partition.leader, epoch}][tp].push_back(results_.size());
    return std::unexpected(ErrorCode::kLeaderNotAvailable);
  }

  void AskForEpochEnds(BrokerId leader, LeaderEpoch epoch, const Indexes& indexes) {
    using Request = protocol::OffsetForLeaderEpochRequest;
    using Response = protocol::OffsetForLeaderEpochResponse;
    Request request{.replica_id = client::kConsumerReplica, .topics = {}};
    for (const auto& [tp, unused] : indexes) {
      EntryFor(request.topics, tp.topic, &Request::OffsetForLeaderTopic::topic)
          .partitions.push_back({.partition = tp.partition.value(), .leader_epoch = epoch.value()});
    }
    auto done = [self = shared_from_this(), &indexes](Result<Response> result) {
      const Response response = std::move(result).value_or(Response());
      for (const auto& topic : response.topics) {
        for (const auto& end : topic.partitions) {
          const auto asked = indexes.find({topic.topic, PartitionId(end.partition)});
          if (asked == indexes.end() || end.error_code != 0) continue;
          for (const std::size_t i : asked->second) self->results_[i] = end.end_offset;
        }
      }
      self->FinishOne();
    };
    sources_.peers->Send<Response>(leader, std::move(request), std::move(done));
  }

  bool NeedsUpstream(const Partition& partition, TimestampMs timestamp) const {
    if (sources_.copies == nullptr || !partition.config->link.IsCopy()) return false;
    const CopyStatus status = sources_.copies->StatusOf(partition);
    return status.is_behind || (status.is_partial && timestamp != LeaderOffsetQuery::kLatest);
  }

  void AskLeader(BrokerId leader, TimestampMs timestamp, const Indexes& indexes) {
    client::ListOffsets call;
    if (timestamp == LeaderOffsetQuery::kLastStable) {
      call.isolation_level = kReadCommitted;
      timestamp = client::kLatest;
    }
    for (const auto& [tp, unused] : indexes) call.partitions.push_back({tp, timestamp});
    sources_.peers->Send(leader, std::move(call),
                         [self = shared_from_this(), &indexes](const auto& reply) {
                           if (reply) self->OnOffsets(indexes, *reply);
                           self->FinishOne();
                         });
  }

  void OnOffsets(const Indexes& indexes, const client::ListOffsets::Reply& reply) {
    auto listed = reply.begin();
    for (const auto& [tp, positions] : indexes) {
      const ErrorCode error = protocol::ErrorCodeFromWire(listed->error_code);
      for (const std::size_t i : positions)
        results_[i] =
            error == ErrorCode::kNone ? LeaderOffset(listed->offset) : std::unexpected(error);
      ++listed;
    }
  }

  void FinishOne() {
    if (--remaining_ == 0) done_(std::move(results_));
  }

  const ShareLagSources sources_;
  LeaderOffsetsDone done_;
  std::vector<LeaderOffset> results_;
  // One request for each timestamp, since a request may name a partition only once.
  std::map<std::pair<BrokerId, TimestampMs>, Indexes> remote_;
  std::map<std::pair<BrokerId, LeaderEpoch>, Indexes> remote_epochs_;
  std::map<std::size_t, PartitionPtr> copies_;  // by index into results_
  std::atomic<std::size_t> remaining_ = 0;
};

}  // namespace

void ListLeaderOffsets(const ShareLagSources& sources,
                       const std::vector<LeaderOffsetQuery>& queries, LeaderOffsetsDone done) {
  std::make_shared<LeaderOffsetsCall>(sources, std::move(done))->Start(queries);
}

}  // namespace gneiss::server
