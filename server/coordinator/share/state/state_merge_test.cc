// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/state/state_merge.h"

#include <algorithm>
#include <limits>
#include <map>
#include <random>

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

TEST(StateMergeTest, CoalescesNeighborsAndDropsInvalidBatches) {
  ShareState state{.start_offset = 11, .batches = {{11, 19, 0, 2}}};
  constexpr std::int64_t kHighest = std::numeric_limits<std::int64_t>::max();
  MergeShareState(
      state, {.batches = {{20, 21, 0, 2}, {12, 13, 2, 1}, {40, 30, 2, 1}, {0, kHighest, 2, 9}}});
  EXPECT_EQ(state, (ShareState{.start_offset = 11, .batches = {{11, 21, 0, 2}}}));
}

TEST(StateMergeTest, AgreesWithAMergeOffsetByOffset) {
  using ByOffset = std::map<std::int64_t, std::pair<std::int16_t, std::int8_t>>;
  const auto add = [](ByOffset& offsets, const std::vector<ShareStateBatch>& batches) {
    for (const ShareStateBatch& batch : batches) {
      for (std::int64_t at = batch.first_offset; at <= batch.last_offset; ++at) {
        offsets[at] = std::max(offsets[at], std::pair(batch.delivery_count, batch.delivery_state));
      }
    }
  };
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&random](unsigned end) { return static_cast<std::int8_t>(random() % end); };
    ShareState state;
    ByOffset expected;
    for (std::int64_t start = 0; start < 60; start += below(8)) {
      ShareState update{.start_offset = start};
      while (below(3) != 0) {
        const std::int64_t first = start / 2 + below(80);
        update.batches.push_back({first, first + below(12), below(5), below(4)});
      }
      MergeShareState(state, update);
      add(expected, update.batches);
      expected.erase(expected.begin(), expected.lower_bound(start));
      ByOffset actual;
      add(actual, state.batches);
      ASSERT_EQ(actual, expected) << "seed " << seed;
      for (std::size_t i = 1; i < state.batches.size(); ++i) {
        ASSERT_LT(state.batches[i - 1].last_offset, state.batches[i].first_offset);
      }
    }
  }
}

}  // namespace
}  // namespace gneiss::server
