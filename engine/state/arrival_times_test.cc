// SPDX-License-Identifier: Apache-2.0
#include "engine/state/arrival_times.h"

#include <algorithm>
#include <random>
#include <vector>

#include <gtest/gtest.h>

namespace gneiss::engine {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;
constexpr TimestampMs kStart = 1'700'000'000'000;

void AddRecord(ArrivalTimes& times, TimestampMs now, std::int64_t lag_ms) {
  times.Add(times.end() + 1, {now, lag_ms}, now);
}

TEST(ArrivalTimesTest, RecordsWithPresentTimestampsShareOneRunAndAgeByThem) {
  ArrivalTimes times;
  for (int day = 0; day < 100; ++day) AddRecord(times, kStart + day * kDayMs, 5);
  EXPECT_EQ(times.runs().size(), 1U);
  EXPECT_EQ(times.AgeFrom(Offset(0), Offset(1), kStart - 5), kStart);
}

TEST(ArrivalTimesTest, ABackfillAgesFromItsArrivalAndDelaysNoOtherRecord) {
  ArrivalTimes times;
  AddRecord(times, kStart, 0);
  AddRecord(times, kStart + kDayMs, 30 * kDayMs);
  AddRecord(times, kStart + 2 * kDayMs, 0);
  EXPECT_EQ(times.AgeFrom(Offset(0), Offset(1), kStart), kStart);
  EXPECT_EQ(times.AgeFrom(Offset(1), Offset(2), kStart - 29 * kDayMs), kStart + kDayMs);
  EXPECT_EQ(times.AgeFrom(Offset(0), Offset(2), kStart), kStart + kDayMs);
  EXPECT_EQ(times.Of(Offset(1), Offset(2)), (Arrival{kStart + kDayMs, 30 * kDayMs}));
}

TEST(ArrivalTimesTest, AFileBoundsAnUnknownArrival) {
  ArrivalTimes times;
  times.Add(Offset(10), {kStart, Arrival::kUnknownLag}, kStart);
  EXPECT_EQ(times.AgeFrom(Offset(0), Offset(5), 0), kStart);
  EXPECT_EQ(times.AgeFrom(Offset(0), Offset(5), 0, kStart - kDayMs), kStart - kDayMs);
}

TEST(ArrivalTimesTest, AnArrivalUnderAClockThatWasAheadIsTakenBack) {
  ArrivalTimes times;
  AddRecord(times, kStart + 365 * kDayMs, 365 * kDayMs);
  AddRecord(times, kStart + 1, 0);
  EXPECT_EQ(times.AgeFrom(Offset(0), Offset(1), kStart), kStart + 1);
}

TEST(ArrivalTimesTest, TruncationAndRetentionKeepTheRunsOfTheRemainingRecords) {
  ArrivalTimes times;
  for (int i = 1; i <= 3; ++i)
    times.Add(Offset(10L * i), {kStart + i * kDayMs, kStart}, 2 * kStart);
  times.TruncateFrom(Offset(15));
  EXPECT_EQ(times.end(), Offset(15));
  EXPECT_EQ(times.Of(Offset(14), Offset(15)).time, kStart + 2 * kDayMs);
  times.ForgetBelow(Offset(9));
  EXPECT_EQ(times.runs().size(), 2U);
  times.ForgetBelow(Offset(15));
  EXPECT_EQ(times.end(), Offset(15));
}

TEST(ArrivalTimesTest, NoRecordAgesFromBeforeItsArrivalOrFromMuchLater) {
  std::mt19937_64 random(1);
  ArrivalTimes times;
  struct Record {
    TimestampMs timestamp, arrival;
  };
  std::vector<Record> records;
  for (TimestampMs now = kStart; now < kStart + 7 * kDayMs;
       now += static_cast<std::int64_t>(random() % 60000)) {
    const auto lag_ms = static_cast<std::int64_t>(random() % (random() % 2 ? 30 * kDayMs : 100));
    records.push_back({now - lag_ms, now});
    AddRecord(times, now, lag_ms);
  }
  EXPECT_LE(times.runs().size(), 32U);
  for (Offset offset(0); const Record& record : records) {
    const TimestampMs from = times.AgeFrom(offset, offset + 1, record.timestamp);
    ASSERT_GE(from, record.arrival);
    ASSERT_LE(from, record.arrival + kDayMs);
    offset = offset + 1;
  }
}

}  // namespace
}  // namespace gneiss::engine
