// SPDX-License-Identifier: Apache-2.0
#include "server/broker/idle_trim.h"

#include <cstddef>
#include <memory>
#include <vector>

#include <gtest/gtest.h>
#include "protocol/base/process_memory.h"

namespace gneiss::server {
namespace {

// As after ten thousand partitions were deleted by one request.
TEST(FreedMemoryTest, MuchOfItIsWorthGivingBackOnce) {
  FreedMemory freed;
  freed.GiveBack();
  EXPECT_FALSE(freed.HasGrown());
  constexpr std::size_t kPiece = 1000;
  std::vector<std::unique_ptr<char[]>> pieces;
  for (std::size_t bytes = 0; bytes < 2 * FreedMemory::kWorthwhileBytes; bytes += kPiece) {
    pieces.push_back(std::make_unique<char[]>(kPiece));
  }
  const auto last = std::make_unique<char[]>(kPiece);  // or all goes back at once
  pieces.clear();
  if (FreeHeapBytes() == 0) GTEST_SKIP() << "another malloc";
  EXPECT_TRUE(freed.HasGrown());
  freed.GiveBack();
  EXPECT_FALSE(freed.HasGrown());
}

}  // namespace
}  // namespace gneiss::server
