// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/messages/data/voters_record.h"
#include "protocol/records/batch_builder.h"
#include "server/cluster/raft/raft_types.h"

namespace gneiss::server {

// SnapshotBuilder encodes a KRaft snapshot: a header, batches of records, and a footer.
// Threads: one.
class SnapshotBuilder {
 public:
  // `epoch` and `timestamp` are those of the last record that the snapshot covers. Without
  // `voters`, it is that of a static quorum.
  SnapshotBuilder(Offset end_offset, LeaderEpoch epoch, TimestampMs timestamp,
                  const protocol::VotersRecord& voters = {});

  void Add(std::string_view record);
  RaftSnapshot Finish();  // once

 private:
  void FinishBatch();

  const Offset end_offset_;
  const LeaderEpoch epoch_;
  const TimestampMs timestamp_;
  std::int64_t record_count_ = 0;
  std::optional<records::BatchBuilder> batch_;
  std::string data_;
};

}  // namespace gneiss::server
