// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/log_ends.h"

#include "server/net/client/calls/list_offsets.h"

namespace gneiss::server {

Result<std::map<TopicPartition, LogEnds>> AskForLogEnds(PeerConnection& leader, BrokerId own_id,
                                                        const std::vector<LogEndsWanted>& wanted) {
  std::map<TopicPartition, LogEnds> ends;
  // A request names each partition only once. The start is asked for first: it may move up
  // meanwhile, but never above the end.
  for (const TimestampMs which : {client::kEarliest, client::kLatest}) {
    client::ListOffsets call{.replica_id = own_id.value()};  // so the latest is the log end
    for (const LogEndsWanted& one : wanted)
      call.partitions.push_back({one.tp, which, one.leader_epoch});
    GNEISS_ASSIGN_OR_RETURN(const auto reply, leader.Call(call));
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      LogEnds& end = ends[wanted[i].tp];
      if (reply[i].error_code != 0) end.error = protocol::ErrorCodeFromWire(reply[i].error_code);
      (which == client::kLatest ? end.log_end : end.log_start) = Offset(reply[i].offset);
    }
  }
  return ends;
}

}  // namespace gneiss::server
