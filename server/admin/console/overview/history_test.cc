// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/history.h"

#include <gtest/gtest.h>
#include <boost/json/value.hpp>

namespace gneiss::server::console {
namespace {

CounterReading ReadingAt(int second, double bytes_in) {
  return {.time = TimePoint() + std::chrono::seconds(second),
          .timestamp = second,
          .topics = {{"orders", {.bytes_in = bytes_in}}}};
}

TEST(HistoryTest, RatesSurviveARecreatedTopic) {
  History history;
  history.Add(ReadingAt(0, 1000));
  EXPECT_EQ(history.RatesOf("orders").bytes_in, 0);
  history.Add(ReadingAt(2, 1100));
  EXPECT_EQ(history.RatesOf("orders").bytes_in, 50);
  history.Add(ReadingAt(4, 20));
  EXPECT_EQ(history.RatesOf("orders").bytes_in, 10);
}

TEST(HistoryTest, LatenciesAreThoseOfTheInterval) {
  History history;
  for (int second = 0; second < 3; ++second) {
    CounterReading reading = ReadingAt(second, 0);
    reading.produce_latency[0] = 1000;
    reading.produce_latency[6] = second == 0 ? 0 : 10;  // from 5 to 10 ms
    history.Add(reading);
  }
  const boost::json::value samples = history.ToJson().at("samples");
  EXPECT_DOUBLE_EQ(samples.at(0).at("produce_p50_ms").as_double(), 7.5);
  EXPECT_TRUE(samples.at(1).at("produce_p50_ms").is_null());
}

TEST(HistoryTest, KeepsTheNewestSamples) {
  History history;
  for (int second = 0; second <= 1000; ++second) history.Add(ReadingAt(second, 0));
  const boost::json::array samples = history.ToJson().at("samples").as_array();
  EXPECT_EQ(samples.size(), kSamplesMax);
  EXPECT_EQ(samples.back().at("timestamp").as_int64(), 1000);
}

}  // namespace

}  // namespace gneiss::server::console
