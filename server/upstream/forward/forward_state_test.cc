// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_state.h"

#include <gtest/gtest.h>

#include "server/testing/forward_models.h"

namespace gneiss::server {
namespace {

constexpr ForwardCursor kPendingCursor{.offset = Offset(10),
                                       .producer_id = ProducerId(3),
                                       .sequence = 4,
                                       .pending = {Offset(20), 8},
                                       .batch = {Offset(15), 5},
                                       .floor = Offset(0),
                                       .upstream_partition = PartitionId(1),
                                       .dropped = 6};

TEST(ForwardCursorTest, ReadsItsTextAndRefusesImpossibleValues) {
  const std::string text =
      "producer=3 sequence=4 pending=8 pending_end=20 batch=5 batch_end=15 floor=0 "
      "topic_id=AAAAAAAAAAAAAAAAAAAAAA partition=1 dropped=6 doubtful=0 pending_doubtful=0";
  EXPECT_EQ(FormatForwardCursor(kPendingCursor), text);
  EXPECT_EQ(ParseForwardCursor(Offset(10), text + " future=1"), kPendingCursor);
  for (const char* field :
       {" batch=9", " sequence=2147483647", " pending_end=10", " dropped=-1", " floor=x"}) {
    EXPECT_FALSE(ParseForwardCursor(Offset(10), text + field)) << field;
  }
}

TEST(ForwardStateTest, APartitionKeepsItsTargetUntilTheTopicIsRecreated) {
  ForwardState state({}, Offset(0));
  const Uuid id = Uuid::Random();
  state.Route(PartitionId(5), id, 3);
  state.Route(PartitionId(5), id, 8);
  EXPECT_EQ(state.cursor().upstream_partition, PartitionId(2));
  state.Route(PartitionId(5), Uuid::Random(), 4);
  EXPECT_EQ(state.cursor().upstream_partition, PartitionId(1));
}

TEST(ForwardStateTest, BatchesGrowWhileResponsesAreFast) {
  ForwardState state({}, Offset(0));
  const auto send = [&state](int seconds) {
    const ForwardRead read = state.NextRead(Offset(100), [] { return ProducerId(1); }).value();
    state.OnRead({.range = {read.from + 1, 1}, .plain_bytes = read.bytes_max}, 0);
    state.OnSent(SendOutcome::kAcknowledged, read.from, {},
                 TimePoint(std::chrono::seconds(seconds)));
    return read.bytes_max;
  };
  for (int i = 0; i < 6; ++i) EXPECT_EQ(send(1), kForwardBatchBytesInitial << i);
  EXPECT_EQ(send(6), kForwardBatchBytesMax);
  EXPECT_EQ(send(1), kForwardBatchBytesMax / 2);
}

TEST(ForwardStateTest, AnUncheckedRepeatIsDoubtfulOnceAndOnlyIfItIsOld) {
  ForwardState state(kPendingCursor, Offset(20));
  state.OnChecked({.bytes_read = 63 << 20}, kNoOffset);
  EXPECT_TRUE(state.needs_check());
  state.OnChecked({.bytes_read = 1 << 20}, kNoOffset);
  EXPECT_FALSE(state.needs_check());
  for (const TimestampMs age : {1000, 4'000'000, 5'000'000}) {
    EXPECT_TRUE(state.OnRead({.range = kPendingCursor.batch, .max_timestamp = 0}, age));
    EXPECT_EQ(state.cursor().doubtful, age == 1000 ? 0 : 5);
  }
}

TEST(ForwardStateTest, ALostBatchIsHalvedUncheckedAndRestoredIfItHadArrived) {
  ForwardState state(kPendingCursor, Offset(20));
  state.SuspectSize();
  state.OnChecked({.arrival = Arrival::kUnknown}, kNoOffset);
  EXPECT_EQ(state.NextRead(Offset(20), {}).value().records_max, 2);
  EXPECT_TRUE(state.OnRead({.range = {Offset(12), 2}, .max_timestamp = 0}, 0));
  state.OnSent(SendOutcome::kOutOfSequence, kNoOffset, {}, {});
  state.Reconcile(Offset(0));
  EXPECT_EQ(state.cursor(), kPendingCursor);
}

TEST(ArrivalCheckTest, GapsAndGarbageDoNotProveAbsence) {
  testing::ForwardSourceLog log;
  log.Add({"a"});
  log.Add({"b"});
  const auto search = [](std::span<const std::byte> bytes, int end) {
    return SearchFetched(kPendingCursor, bytes, Offset(end)).arrival;
  };
  EXPECT_EQ(search(log.batches[0].bytes.view(), 1), Arrival::kAbsent);
  EXPECT_EQ(search(log.batches[0].bytes.view(), 2), Arrival::kUnchecked);
  EXPECT_EQ(search(log.batches[1].bytes.view(), 2), Arrival::kUnknown);
  EXPECT_EQ(search(AsBytes(std::string(100, '\0')), 2), Arrival::kUnknown);
}

}  // namespace
}  // namespace gneiss::server
