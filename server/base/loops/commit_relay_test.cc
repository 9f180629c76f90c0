// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/commit_relay.h"

#include <gtest/gtest.h>

#include <array>
#include <future>
#include <string>

#include <boost/asio/post.hpp>

#include "server/base/loops/event_loop.h"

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

struct HangingCommitter final : engine::CommitBurst::Sleeper {
  void WakeUp() override {
    EXPECT_TRUE(DiskWait::AdmitWrite());
    {
      const DiskWait wait;
      hangs.set_value();
      EXPECT_EQ(recovers.get_future().wait_for(std::chrono::seconds(30)),
                std::future_status::ready);
    }
    EXPECT_FALSE(DiskWait::AdmitWrite()) << "its completions may have posted";
    ended.set_value(events + "written");
  }
  std::promise<void> hangs, recovers;
  std::promise<std::string> ended;
  std::string events;
};

TEST(CommitRelayTest, TheLoopServesOthersWhileItsWriteHangs) {
  std::array<HangingCommitter, 2> committers;
  EventLoop loop("loop");
  CommitRelay& relay = CommitRelay::Of(loop.executor());
  loop.Start();
  for (HangingCommitter& committer : committers) {
    asio::post(loop.context(), [&] {
      EXPECT_FALSE(DiskWait::AdmitWrite()) << "not within any handler";
      engine::CommitBurst burst;
      engine::CommitBurst::TakeOver(committer);
      relay.WakeAfterTurn(burst);
    });
    committer.hangs.get_future().wait();
    relay.Post([&committer] {
      committer.recovers.set_value();
      EXPECT_FALSE(DiskWait::AdmitWrite());
      committer.events += "served ";  // the writer waits for this handler's end
    });
    EXPECT_EQ(committer.ended.get_future().get(), "served written");
  }
}

}  // namespace
}  // namespace gneiss::server
