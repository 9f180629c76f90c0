// SPDX-License-Identifier: Apache-2.0
#include "server/testing/replication_simulation.h"

#include <cstdint>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "server/testing/simulation_seeds.h"

// Each test but the first takes out one rule, and some run has to notice: else the simulation
// proves nothing about that rule.

namespace gneiss::server::replication_simulation {
namespace {

TEST(ReplicationSimulationTest, NothingIsLostTornOrDoubledWhateverFails) {
  std::size_t acknowledged = 0;
  std::size_t runs = 0;
  testing::ForEachSeed("GNEISS_REPLICATION", 3000, [&](std::uint32_t seed) {
    Simulation simulation(seed, Rule::kNone);
    EXPECT_EQ(simulation.Run(), "");
    acknowledged += simulation.acknowledged();
    ++runs;
  });
  EXPECT_GT(acknowledged, runs * 10 / 3);  // else it has tried nothing
}

class BrokenRuleTest : public ::testing::TestWithParam<std::pair<const char*, Rule>> {};

TEST_P(BrokenRuleTest, IsNoticed) {
  for (std::uint64_t seed = 1; seed <= 20'000; ++seed) {
    Simulation simulation(seed, GetParam().second);
    if (const std::string& problem = simulation.Run(); !problem.empty()) {
      RecordProperty("seed", static_cast<int>(seed));
      RecordProperty("problem", problem);
      EXPECT_EQ(Simulation(seed, Rule::kNone).Run(), "") << "it is not for the rule";
      return;
    }
  }
  FAIL() << "nothing goes wrong without the rule";
}

INSTANTIATE_TEST_SUITE_P(
    Each, BrokenRuleTest,
    ::testing::Values(std::pair("WatermarkNeedsMinInSync", Rule::kWatermarkNeedsMinInSync),
                      std::pair("SmallerIsrOnceMade", Rule::kSmallerIsrOnceMade),
                      std::pair("LargerIsrOnceProposed", Rule::kLargerIsrOnceProposed),
                      std::pair("ProposalNamesLives", Rule::kProposalNamesLives),
                      std::pair("JoinsAtWatermark", Rule::kJoinsAtWatermark),
                      std::pair("JoinsAtEpochStart", Rule::kJoinsAtEpochStart),
                      std::pair("ProgressOfTheSameLog", Rule::kProgressOfTheSameLog),
                      std::pair("TruncateToDivergingEpoch", Rule::kCutWhereEpochsPart),
                      std::pair("AppendNamesItsEpoch", Rule::kAppendNamesItsEpoch),
                      std::pair("NoRoleBeforeRegistration", Rule::kNoRoleBeforeRegistration),
                      std::pair("LeaderKeepsWatermark", Rule::kLeaderKeepsWatermark),
                      std::pair("AnswerOfTheLastRequest", Rule::kAnswerOfTheLastRequest),
                      std::pair("MoreWhenWritten", Rule::kMoreWhenWritten),
                      std::pair("NoFillingOfGaps", Rule::kNoFillingOfGaps),
                      std::pair("ProofOfCleanStop", Rule::kProofOfCleanStop),
                      std::pair("OnlyLeadersExpire", Rule::kOnlyLeadersExpire),
                      std::pair("ProducersFollowCuts", Rule::kProducersFollowCuts)),
    [](const auto& tested) { return std::string(tested.param.first); });

}  // namespace
}  // namespace gneiss::server::replication_simulation
