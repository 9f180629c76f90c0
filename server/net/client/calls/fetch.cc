// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/calls/fetch.h"

#include <utility>

namespace gneiss::client {

std::int16_t Fetch::version_max() const { return VersionMaxFor(partitions, /*last_by_name=*/12); }

Fetch::Request Fetch::Build(std::int16_t version) const {
  constexpr std::int16_t kFirstWithReplicaState = 15;
  Request request;
  (version < kFirstWithReplicaState ? request.replica_id : request.replica_state.replica_id) =
      replica_id;
  request.max_wait_ms = wait_ms;
  request.min_bytes = bytes_min;
  request.max_bytes = bytes_max;
  request.isolation_level = isolation_level;
  request.session_id = session_id;
  request.session_epoch = session_epoch;
  request.rack_id = rack;
  for (const Partition& partition : partitions) {
    auto& entry = TopicEntryFor(request.topics, partition, &Request::FetchTopic::topic)
                      .partitions.emplace_back();
    entry.partition = partition.tp.partition.value();
    entry.current_leader_epoch = partition.leader_epoch.value();
    entry.fetch_offset = partition.offset.value();
    entry.partition_max_bytes = partition_bytes_max;
  }
  for (const Partition& partition : forgotten) {
    TopicEntryFor(request.forgotten_topics_data, partition, &Request::ForgottenTopic::topic)
        .partitions.push_back(partition.tp.partition.value());
  }
  return request;
}

Fetch::Reply Fetch::Read(Response response, std::int16_t /*version*/) const {
  using Topic = Response::FetchableTopicResponse;
  Reply reply{InOrderOf(partitions, response.responses, &Topic::partitions, &Topic::topic),
              response.throttle_time_ms};
  if (response.error_code != 0) {
    for (Fetched& fetched : reply.partitions) fetched.error_code = response.error_code;
  }
  return reply;
}

FetchedBatches BatchesOf(const Fetch::Fetched& fetched) {
  FetchedBatches batches;
  if (fetched.records) batches.bytes = fetched.records->Contiguous();
  if (fetched.aborted_transactions)
    batches.aborted = records::AbortedFilter(*fetched.aborted_transactions);
  return batches;
}

}  // namespace gneiss::client
