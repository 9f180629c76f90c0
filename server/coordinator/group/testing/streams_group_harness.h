// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "server/coordinator/group/streams/streams_group.h"
#include "server/coordinator/group/testing/consumer_group_harness.h"
#include "server/coordinator/group/testing/streams_requests.h"

namespace gneiss::server {

// A streams group with one standby replica and no delays, the topics of CountingTopology with two
// partitions, and a compacted log.
class StreamsGroupHarness : public ::testing::Test {
 protected:
  StreamsGroupHarness() {
    SetPartitions(2);
    context_.group = "g";
    context_.topics = topics_;
    context_.record_bytes_max = 100'000;
    context_.now.wall_ms = 1'000'000;
    context_.config.standby_replicas = 1;
    context_.config.initial_rebalance_delay = std::chrono::milliseconds(0);
    context_.config.assignment_interval = std::chrono::milliseconds(0);
  }

  void SetPartitions(std::int32_t count) {
    topics_->Set("in", 1, count);
    topics_->Set("rep", 2, count);
    topics_->Set("log", 3, count);
  }
  StreamsHeartbeatResult Send(const StreamsHeartbeatRequest& request) {
    StreamsHeartbeatResult result = group_.Heartbeat(request, context_);
    Persist();
    return result;
  }
  void Pass(std::int64_t ms) {
    context_.now.steady += std::chrono::milliseconds(ms);
    context_.now.wall_ms += ms;
    group_.Tick(context_);
    Persist();
  }
  // Also checks that the log had the whole state.
  void FailOver() {
    StreamsGroupData restored = DecodeStreamsRecords(log_).value_or(StreamsGroupData());
    EXPECT_EQ(restored.topology, group_.data().topology);
    EXPECT_EQ(restored.metadata, group_.data().metadata);
    EXPECT_EQ(restored.target, group_.data().target);
    ASSERT_EQ(restored.members.all().size(), group_.data().members.all().size());
    for (const auto& [id, member] : group_.data().members.all()) {
      EXPECT_EQ(restored.members.at(id).metadata, member.metadata);
      EXPECT_EQ(restored.members.at(id).current, member.current);
      EXPECT_EQ(restored.members.at(id).target, member.target);
    }
    group_ = StreamsGroup(std::move(restored), context_);
  }

  std::shared_ptr<FakeTopics> topics_ = std::make_shared<FakeTopics>();
  StreamsGroupContext context_;
  StreamsGroup group_;
  std::map<std::string, std::string> log_;
  std::size_t records_written_ = 0;

 private:
  void Persist() {
    const EncodedChanges encoded = EncodeStreamsRecords(
        "g", &group_.data(), group_.TakeChanges().records, context_.record_bytes_max);
    EXPECT_TRUE(encoded.is_whole);
    records_written_ += encoded.records.size();
    for (const auto& [key, value] : encoded.records) {
      log_.erase(key);
      if (value) log_[key] = *value;
    }
  }
};

}  // namespace gneiss::server
