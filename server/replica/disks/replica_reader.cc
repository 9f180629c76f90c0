// SPDX-License-Identifier: Apache-2.0
#include "server/replica/disks/replica_reader.h"

#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/replica/replication/fetched_batches.h"

namespace gneiss::server {
namespace {

// Followers serve the debugging replica id up to their log end offset, and a consumer with a rack
// at its isolation level. No broker has this rack, so a leader does not redirect.
Result<engine::ReplicaBatches> CallRefetch(client::Route replica, const Partition& partition,
                                           Offset from, bool read_committed) {
  client::Fetch call{.partitions = {{partition.tp, from, kNoLeaderEpoch, partition.topic_id}}};
  if (read_committed) {
    call.isolation_level = kReadCommitted;
    call.rack = "gneiss-refetch";
  } else {
    call.replica_id = client::kDebuggingReplica;
  }
  GNEISS_ASSIGN_OR_RETURN(auto reply, replica.Call(call));
  // A replica that is short of response memory waits for half a second, and then returns nothing.
  constexpr int kAttemptsMax = 20;
  for (int attempt = 1; attempt < kAttemptsMax; ++attempt) {
    const auto& last = reply.partitions[0];
    const Offset end(read_committed ? last.last_stable_offset : last.high_watermark);
    if (last.error_code != 0 || from >= end || (last.records && !last.records->empty())) break;
    GNEISS_ASSIGN_OR_RETURN(reply, replica.Call(call));
  }
  const auto& data = reply.partitions[0];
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
  auto read = CallRefetch(peers.To(replica), *partition, from, read_committed);
  if (!read) read.error().detail.insert(0, "broker " + std::to_string(replica.value()) + ": ");
  return read;
}

Status ReadWholeReplica(PeerCalls& peers, BrokerId replica, const PartitionPtr& partition) {
  const client::ListOffsets call{.partitions = {{partition->tp, client::kEarliestLocal}},
                                 .replica_id = client::kDebuggingReplica};
  GNEISS_ASSIGN_OR_RETURN(const auto start, peers.To(replica).Call(call));
  // After an error it is -1, and the fetch decides.
  for (Offset next(start[0].offset), end(INT64_MAX); next < end;) {
    next = std::max(next, partition->log->offsets().local_start);
    GNEISS_ASSIGN_OR_RETURN(const auto read, ReadReplica(peers, replica, partition, next, false));
    end = std::min(end, read.high_watermark);
    if (next >= end) break;
    if (read.batches.empty()) return Fail(Errc::kNotFound, "a replica returns no records");
    GNEISS_ASSIGN_OR_RETURN(const auto last,
                            records::BatchHeader::Parse(read.batches.back().view()));
    next = std::max(last.next_offset(), next + 1);
  }
  return {};
}

}  // namespace gneiss::server
