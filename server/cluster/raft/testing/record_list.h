// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <glog/logging.h>

#include "protocol/records/record_iterator.h"
#include "server/cluster/raft/raft_listener.h"

namespace gneiss::server {

// The values of all records in `batches`, except control records.
inline std::vector<std::string> RecordValuesIn(const SharedBytes& batches) {
  std::vector<std::string> values;
  records::BatchScanner scanner(batches.view());
  while (const auto batch = scanner.Next().value()) {
    CHECK(batch->VerifyCrc());
    if (batch->header().is_control()) continue;
    auto iterator = records::RecordIterator::Open(*batch);
    while (const auto record = iterator->Next().value()) values.emplace_back(*record->value);
  }
  return values;
}

// A state machine whose state is the list of all records.
struct RecordList : RaftListener {
  Status OnSnapshot(const RaftSnapshot& snapshot) override {
    if (leader.is_self) return Fail(Errc::kInternal, "a snapshot for the leader");
    values = RecordValuesIn(snapshot.data);
    end_offset = snapshot.end_offset;
    return {};
  }
  Status OnCommit(const RaftBatch& batch) override {
    if (batch.base_offset != end_offset) return Fail(Errc::kInternal, "a gap in the offsets");
    if (leader.is_self && batch.epoch != leader.epoch) {
      return Fail(Errc::kInternal, "another leader's batch for the leader");
    }
    for (const std::string& value : RecordValuesIn(batch.data)) values.push_back(value);
    end_offset = batch.end_offset;
    return on_commit ? on_commit(batch) : Status();
  }
  void OnLeaderChange(const RaftLeader& now) override {
    leader = now;
    if (on_leader_change) on_leader_change(now);
  }
  Status WriteSnapshot(SnapshotBuilder& snapshot) override {
    for (const std::string& value : values) snapshot.Add(value);
    return {};
  }

  std::vector<std::string> values;
  Offset end_offset{0};
  RaftLeader leader;
  std::function<Status(const RaftBatch&)> on_commit;
  std::function<void(const RaftLeader&)> on_leader_change;
};

}  // namespace gneiss::server
