// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/commit_relay.h"

#include <gtest/gtest.h>

#include <string>

#include <boost/asio/post.hpp>

namespace gneiss::server {
namespace {

struct RecordingCommitter final : engine::CommitBurst::Sleeper {
  void WakeUp() override { events += "wake "; }
  std::string events;
};

TEST(CommitRelayTest, RequestsOfOneTurnWakeTheCommitterOnce) {
  asio::io_context loop(1);
  CommitRelay& relay = CommitRelay::Of(loop.get_executor());
  RecordingCommitter committer;
  const auto request = [&] {
    engine::CommitBurst burst;
    committer.events += "append ";
    EXPECT_TRUE(engine::CommitBurst::TakeOver(committer));
    relay.WakeAfterTurn(burst);
  };
  asio::post(loop, request);
  asio::post(loop, request);
  loop.run();
  EXPECT_EQ(committer.events, "append append wake ");
}

TEST(CommitRelayTest, CompletionsOfOneGroupRunInOrderAsOneHandler) {
  asio::io_context loop(1);
  CommitRelay& relay = CommitRelay::Of(loop.get_executor());
  std::string completed;
  {
    const engine::CommitBurst group;
    relay.Post([&] { completed += 'a'; });
    EXPECT_EQ(loop.poll(), 0u);
    relay.Post([&] { completed += 'b'; });
  }
  loop.restart();
  EXPECT_EQ(loop.run(), 1u);
  EXPECT_EQ(completed, "ab");
}

}  // namespace
}  // namespace gneiss::server
