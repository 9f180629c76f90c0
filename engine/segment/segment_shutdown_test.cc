// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>

#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine {
namespace {

// An engine that has no time to ingest segments when it closes.
class SegmentShutdownTest : public testing::SegmentedFixture {
 protected:
  SegmentShutdownTest() {
    engine_options_.segments.close_time_max = std::chrono::milliseconds(0);
    Reopen();
    Next("a");
    Next("b");
  }
};

TEST_F(SegmentShutdownTest, SegmentsLeftByACleanShutdownSurviveAPowerCut) {
  Close();
  EXPECT_FALSE(std::filesystem::is_empty(SegmentsDir()));
  LosePower();
  EXPECT_EQ(ReadAll(), (testing::Values{"a", "b"}));
  ExpectSequenceGoesOn("b");
}

TEST_F(SegmentShutdownTest, CloseFailsIfASegmentCannotBeFsynced) {
  disk().FailSyncs(On::kSegments, rocksdb::IOStatus::IOError("injected"));
  EXPECT_FALSE(engine_->Close());
}

TEST_F(SegmentShutdownTest, ShutdownWithEnoughTimeIngestsWhatAnEarlierOneLeft) {
  engine_options_.segments.close_time_max = std::chrono::hours(1);
  Reopen();
  EXPECT_EQ(Segments(), 1u);
  Close();
  EXPECT_TRUE(std::filesystem::is_empty(SegmentsDir()));
  Open();
  EXPECT_EQ(ReadAll(), (testing::Values{"a", "b"}));
  ExpectSequenceGoesOn("b");
}

}  // namespace
}  // namespace gneiss::engine
