// SPDX-License-Identifier: Apache-2.0
#include "server/tools/controller_log.h"

#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/record_iterator.h"
#include "server/metadata/metadata_records.h"
#include "server/tools/cluster_calls.h"

namespace gneiss::tools {
namespace {

constexpr std::int32_t kLogFetchBytes = 8 << 20;
constexpr std::int32_t kLeaderUnchanged = -2;

template <class T>
T Decoded(Result<T> result) {
  if (!result) throw CommandFailed("Cannot read the metadata log: " + result.error().detail);
  return std::move(*result);
}

class PartitionReplay {
 public:
  PartitionReplay(Cluster& controllers, std::int32_t leader_epoch)
      : controllers_(controllers), leader_epoch_(leader_epoch) {}

  std::map<TopicPartition, PartitionState> ReadUpTo(std::int64_t end) {
    while (next_ < end) Fetch(end);
    std::map<TopicPartition, PartitionState> partitions;
    for (const auto& [id, topic] : topics_) {
      for (const auto& [index, one] : topic.partitions) partitions[{topic.name, index}] = one;
    }
    return partitions;
  }

 private:
  struct LoggedTopic {
    std::string name;
    std::map<std::int32_t, PartitionState> partitions;
  };

  void Fetch(std::int64_t end) {
    protocol::FetchRequest request;
    request.max_bytes = kLogFetchBytes;
    auto& topic = request.topics.emplace_back();
    topic.topic = server::kMetadataTopic;
    topic.topic_id.bytes.back() = 1;
    auto& wanted = topic.partitions.emplace_back();
    wanted.current_leader_epoch = leader_epoch_;
    wanted.fetch_offset = next_;
    wanted.last_fetched_epoch = last_epoch_;
    const auto response = controllers_.Call<protocol::FetchResponse>(request);
    Check(response.error_code);
    const auto& log = response.responses.at(0).partitions.at(0);
    Check(log.error_code);
    if (log.snapshot_id.end_offset >= 0) {
      LoadSnapshot(log.snapshot_id);
    } else if (log.records) {
      ApplyBatches(log.records->Contiguous().view(), end);
    }
    if (next_ <= wanted.fetch_offset) throw Failure::NoResponse("The metadata log ends early.");
  }

  void LoadSnapshot(const protocol::FetchResponse::SnapshotId& id) {
    protocol::FetchSnapshotRequest request;
    request.max_bytes = kLogFetchBytes;
    request.topics.emplace_back().name = server::kMetadataTopic;
    auto& wanted = request.topics.back().partitions.emplace_back();
    wanted.current_leader_epoch = leader_epoch_;
    wanted.snapshot_id = {id.end_offset, id.epoch};
    std::string bytes;
    for (std::int64_t size = 1; wanted.position < size; wanted.position = std::ssize(bytes)) {
      const auto response = controllers_.Call<protocol::FetchSnapshotResponse>(request);
      Check(response.error_code);
      const auto& piece = response.topics.at(0).partitions.at(0);
      bytes += piece.unaligned_records.Contiguous().text();
      if (piece.error_code != 0 || std::ssize(bytes) == wanted.position)
        throw Failure::NoResponse("The metadata snapshot is no longer available.");
      size = piece.size;
    }
    topics_.clear();
    ApplyBatches(AsBytes(bytes), INT64_MAX);
    next_ = id.end_offset;
    last_epoch_ = id.epoch;
  }

  void ApplyBatches(std::span<const std::byte> bytes, std::int64_t end) {
    records::BatchScanner scanner(bytes);
    while (const auto batch = Decoded(scanner.Next())) {
      if (next_ >= end) return;
      next_ = batch->header().next_offset().value();
      last_epoch_ = batch->header().leader_epoch.value();
      if (batch->header().is_control()) continue;
      auto iterator = Decoded(records::RecordIterator::Open(*batch));
      while (const auto record = Decoded(iterator.Next())) {
        const auto value = AsBytes(record->value.value_or(""));
        if (!server::IsForOthers(value)) Apply(Decoded(server::DecodeMetadataRecord(value)));
      }
    }
  }

  void Apply(const server::MetadataRecord& record) {
    if (const auto* topic = std::get_if<protocol::TopicRecord>(&record)) {
      topics_[topic->topic_id].name = topic->name;
    } else if (const auto* removed = std::get_if<protocol::RemoveTopicRecord>(&record)) {
      topics_.erase(removed->topic_id);
    } else if (const auto* added = std::get_if<protocol::PartitionRecord>(&record)) {
      topics_[added->topic_id].partitions[added->partition_id] = {
          .leader = added->leader, .replicas = added->replicas, .isr = added->isr};
    } else if (const auto* change = std::get_if<protocol::PartitionChangeRecord>(&record)) {
      PartitionState& partition = topics_[change->topic_id].partitions[change->partition_id];
      if (change->leader != kLeaderUnchanged) partition.leader = change->leader;
      if (change->replicas) partition.replicas = *change->replicas;
      if (change->isr) partition.isr = *change->isr;
    }
  }

  Cluster& controllers_;
  std::int32_t leader_epoch_;
  std::int64_t next_ = 0;
  std::int32_t last_epoch_ = 0;
  std::map<Uuid, LoggedTopic> topics_;
};

}  // namespace

std::map<TopicPartition, PartitionState> ReadPartitionsFromLog(Cluster& controllers) {
  const auto quorum = DescribeQuorum(controllers).topics.front().partitions.front();
  if (quorum.high_watermark <= 0) throw Failure::NoResponse("The controller is not ready.");
  return PartitionReplay(controllers, quorum.leader_epoch).ReadUpTo(quorum.high_watermark);
}

}  // namespace gneiss::tools
