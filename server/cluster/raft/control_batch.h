// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "protocol/messages/data/k_raft_version_record.h"
#include "protocol/messages/data/voters_record.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/control_record.h"
#include "protocol/wire/writer.h"

namespace gneiss::server {

// The kraft.version at which the voter set is in the log (KIP-853).
inline constexpr std::int16_t kDynamicKraftVersion = 1;

// RaftControlBatch encodes a batch of KRaft's control records, in version 0.
// Threads: one.
class RaftControlBatch {
 public:
  RaftControlBatch(Offset offset, LeaderEpoch epoch, TimestampMs timestamp)
      : builder_({.base_offset = offset, .leader_epoch = epoch, .is_control = true}),
        timestamp_(timestamp) {}

  template <class Message>
  void Add(records::ControlType type, const Message& message) {
    wire::Writer key;
    key.WriteInt16(0);
    key.WriteInt16(std::to_underlying(type));
    wire::Writer value;
    CHECK(message.Encode(value, 0));
    builder_.Add(key.TakeString(), value.TakeString(), timestamp_);
    ++record_count_;
  }

  // With the kraft.version, without which a Java broker cannot write them to its own snapshots.
  void AddVoterSets(std::span<const protocol::VotersRecord> voter_sets) {
    Add(records::ControlType::kKRaftVersion, protocol::KRaftVersionRecord{0, kDynamicKraftVersion});
    for (const auto& voters : voter_sets) Add(records::ControlType::kKRaftVoters, voters);
  }

  std::int64_t record_count() const { return record_count_; }

  std::string Build() {
    Result<std::string> batch = builder_.Build();
    CHECK(batch);
    return std::move(*batch);
  }

 private:
  records::BatchBuilder builder_;
  const TimestampMs timestamp_;
  std::int64_t record_count_ = 0;
};

}  // namespace gneiss::server
