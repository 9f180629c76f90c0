// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "protocol/gen/testing/message_case.h"
#include "protocol/messages/scan_plans.h"

namespace gneiss::protocol {
namespace {

// The fields that a scanner reports if the bytes arrive in pieces. It has to consume them all.
std::string ScanInPieces(const wire::ScanStep* plan, const std::string& message,
                         std::size_t piece) {
  using enum wire::Scanner::Outcome;
  wire::Scanner scanner(plan);
  std::string fields;
  for (std::size_t consumed = 0, arrived = 0;;) {
    auto input = AsBytes(message).first(arrived).subspan(consumed);
    const auto outcome = scanner.Next(input);
    consumed = arrived - input.size();
    if (outcome == kField) {
      fields.append(AsText(scanner.field().value)) += ',';
    } else if (outcome == kNeedsInput && arrived < message.size()) {
      arrived = std::min(arrived + piece, message.size());
    } else {
      EXPECT_EQ(outcome, kEnd);
      EXPECT_EQ(consumed, message.size());
      return fields;
    }
  }
}

TEST(ScanPlansTest, EveryVersionOfEveryMessageIsWalkedToItsEndInAnyPieces) {
  testing::RandomFill random(1);
  std::size_t messages = 0;
  for (const testing::MessageCase& type : testing::AllMessages()) {
    const auto api = std::ranges::find(BrokerApiPlans(), type.api_key, &wire::ApiPlans::key);
    if (api == BrokerApiPlans().end()) continue;
    ++messages;
    for (std::int16_t version = type.min_version; version <= type.max_version; ++version) {
      SCOPED_TRACE(std::string(type.name) + " v" + std::to_string(version));
      const auto* const plan =
          type.name.ends_with("Request") ? api->Of(version)->request : api->Of(version)->response;
      for (int round = 0; round < 10; ++round) {
        wire::Writer out;
        if (version >= type.first_flexible && type.name != "ApiVersionsResponse")
          out.WriteRaw(AsBytes("\1\7\2hi"));  // a tagged field of the header
        ASSERT_TRUE(type.Random(random, version)->Encode(out, version));
        const std::string bytes = out.TakeString();
        ASSERT_EQ(ScanInPieces(plan, bytes, 1), ScanInPieces(plan, bytes, bytes.size()));
      }
    }
  }
  EXPECT_EQ(messages, 2 * BrokerApiPlans().size());
}

}  // namespace
}  // namespace gneiss::protocol
