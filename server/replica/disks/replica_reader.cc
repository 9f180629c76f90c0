// SPDX-License-Identifier: Apache-2.0
#include "server/replica/disks/replica_reader.h"
#include <future>
#include "protocol/messages/fetch.h"
#include "server/replica/replication/fetched_batches.h"

namespace gneiss::server {
namespace {

// Followers serve the debugging replica id up to their log end offset, and a consumer with a rack
// at its isolation level. No broker has this rack, so a leader does not redirect.
protocol::FetchRequest MakeRefetch(std::int16_t version, const Partition& partition, Offset from,
                                   bool read_committed) {
  constexpr std::int32_t kDebuggingReplicaId = -2, kBytesMax = 1 << 20;
  constexpr std::int16_t kReplicaStateSince = 15;
  protocol::FetchRequest request;
  request.max_bytes = kBytesMax;
  if (read_committed) {
    request.isolation_level = 1;
    request.rack_id = "gneiss-refetch";
  } else {
    (version < kReplicaStateSince ? request.replica_id : request.replica_state.replica_id) =
        kDebuggingReplicaId;
  }
  auto& topic = request.topics.emplace_back();
  topic.topic_id = partition.topic_id;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = partition.tp.partition.value();
  wanted.fetch_offset = from.value();
  wanted.partition_max_bytes = kBytesMax;
  return request;
}

Result<engine::ReplicaBatches> CallRefetch(const Result<PeerConnection*>& connection,
                                           const Partition& partition, Offset from,
                                           bool read_committed) {
  if (!connection) return std::unexpected(connection.error());
  PeerConnection& peer = **connection;
  GNEISS_ASSIGN_OR_RETURN(const std::int16_t version, peer.VersionOf<protocol::FetchRequest>());
  GNEISS_ASSIGN_OR_RETURN(const auto response, peer.Call<protocol::FetchResponse>(MakeRefetch(
                                                   version, partition, from, read_committed)));
  if (response.responses.empty() || response.responses.front().partitions.empty()) {
    return Fail(Errc::kNotFound, "the response is empty");
  }
  const auto& data = response.responses.front().partitions.front();
  if (data.error_code != 0)
    return Fail(Errc::kNotFound,
                std::string(ToString(protocol::ErrorCodeFromWire(data.error_code))));
  engine::ReplicaBatches read{.high_watermark = Offset(data.high_watermark)};
  if (!data.records) return read;
  GNEISS_ASSIGN_OR_RETURN(
      read.batches, CheckFetchedBatches(data.records->Contiguous(),
                                        {.log_end = from, .empty = true}, partition.leader_epoch));
  if (!data.aborted_transactions) return read;
  for (const auto& aborted : *data.aborted_transactions) {
    read.aborted.push_back({ProducerId(aborted.producer_id), Offset(aborted.first_offset)});
  }
  return read;
}

}  // namespace

Result<engine::ReplicaBatches> ReadReplica(PeerCalls& peers, BrokerId replica,
                                           const PartitionPtr& partition, Offset from,
                                           bool read_committed) {
  std::promise<Result<engine::ReplicaBatches>> promise;
  auto result = promise.get_future();
  peers.Enqueue(replica, [&, promise = std::move(promise)](Result<PeerConnection*> peer) mutable {
    auto read = CallRefetch(peer, *partition, from, read_committed);
    const bool is_usable = read.has_value();
    if (!read) read.error().detail.insert(0, "broker " + std::to_string(replica.value()) + ": ");
    promise.set_value(std::move(read));
    return is_usable;
  });
  return result.get();
}

}  // namespace gneiss::server
