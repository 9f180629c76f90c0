// SPDX-License-Identifier: Apache-2.0
// A process with few descriptors: more clients than it has any for, and more partitions.

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "server/net/http/control_client.h"
#include "server/testing/process_calls.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

using testing::PortIn;
using testing::ProduceToEach;
using testing::RawClient;

constexpr int kDescriptors = 300;

int StatusOf(const std::filesystem::path& data_dir, const std::string& page) {
  const auto answer = AskBroker(data_dir, "GET", page);
  return answer ? answer->status : 0;
}

TEST(IdleClientsTest, TakeNoDescriptorFromTheStoresAndShowInReadyz) {
  const engine::testing::TempDir dir;
  const std::filesystem::path data = dir / "data";
  testing::Process broker({"--data_dir=" + data.string(), testing::kAnyPort}, kDescriptors);
  const std::string ready = broker.ReadLine();
  ASSERT_TRUE(ready.starts_with("ready ")) << ready << broker.Errors();
  const std::uint16_t port = PortIn(ready);
  RawClient producer(port);
  testing::CreateTopic(producer, "before", 4);
  EXPECT_EQ(StatusOf(data, "/readyz"), 200);
  {
    std::vector<RawClient> idle;
    for (int i = 0; i < kDescriptors; ++i) idle.emplace_back(port);
    // The kernel has taken them; the broker comes to them one by one.
    while (StatusOf(data, "/readyz") == 200) {
    }
    EXPECT_EQ(StatusOf(data, "/readyz"), 503);
    EXPECT_EQ(StatusOf(data, "/healthz"), 200);
    testing::CreateTopic(producer, "meanwhile", 20);
    EXPECT_EQ(ProduceToEach(producer, "before", "a"), 0);
    EXPECT_EQ(ProduceToEach(producer, "meanwhile", std::string(500'000, 'x')), 0);
  }
  RawClient next(port);
  EXPECT_EQ(ProduceToEach(next, "before", "b"), 0);
  while (StatusOf(data, "/readyz") != 200) {
  }
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
}

TEST(FewDescriptorsTest, TooFewOfThemAreOneSentence) {
  const engine::testing::TempDir dir;
  for (const int descriptors : {20, 50, 100}) {
    testing::Process broker({"--data_dir=" + (dir / "data").string(), testing::kAnyPort},
                            static_cast<rlim_t>(descriptors));
    EXPECT_EQ(broker.Wait(), 1);
    EXPECT_TRUE(broker.Errors().starts_with("gneiss: The process may open " +
                                            std::to_string(descriptors) + " files, but needs"));
  }
}

TEST(FewDescriptorsTest, ALoadOnManyPartitionsGoesThrough) {
  constexpr int kPartitions = 250;
  const engine::testing::TempDir dir;
  testing::Process broker({"--data_dir=" + (dir / "data").string(), testing::kAnyPort},
                          kDescriptors);
  RawClient client(PortIn(broker.ReadLine()));
  testing::CreateTopic(client, "many", kPartitions);
  // Each becomes busy, and gets a file of its own.
  EXPECT_EQ(ProduceToEach(client, "many", std::string(70'000, 'x'), kPartitions), 0);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(ProduceToEach(client, "many", "x", kPartitions), 0);
  broker.Signal(SIGTERM);
  EXPECT_EQ(broker.Wait(), 0);
}

}  // namespace
}  // namespace gneiss::server
