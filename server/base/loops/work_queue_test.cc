// SPDX-License-Identifier: Apache-2.0
#include "server/base/loops/work_queue.h"

#include <future>
#include <new>
#include <thread>
#include <utility>

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include "engine/testing/comes_true.h"
#include "protocol/base/disk_wait.h"
#include "server/base/loops/event_loop.h"
#include "server/base/loops/work_queues.h"

namespace gneiss::server {
namespace {

asio::awaitable<int> Double(WorkQueue& pool, int number) {
  auto work = [number] {
    if (number < 0) throw std::bad_alloc();
    return 2 * number;
  };
  co_return co_await pool.Run(std::move(work));
}

TEST(WorkQueueTest, WhoWaitsGetsWhatTheWorkReturnsOrThrows) {
  EventLoop loop("loop");
  loop.Start();
  WorkQueue pool({"test"}, 1);
  const auto run = [&](int number) {
    return asio::co_spawn(loop.context(), Double(pool, number), asio::use_future);
  };
  EXPECT_EQ(run(2).get(), 4);
  EXPECT_THROW(run(-1).get(), std::bad_alloc);
  EXPECT_EQ(run(3).get(), 6) << "the thread goes on";
  loop.Stop();
}

TEST(WorkQueueTest, AHungLogDirectoryHoldsOnlyItsOwnThreads) {
  WorkQueues queues({"hung", "healthy"});
  queues.SetIoThreads(2);
  std::promise<void> recovery;
  WorkQueue& hung = queues.log_dir(0).reads;
  const auto read = [recovered = recovery.get_future().share()] {
    const DiskWait wait;
    recovered.wait();
  };
  for (int i = 0; i < 5; ++i) hung.Post(read);
  const auto runs = [&hung](std::uint64_t count) {
    return engine::testing::ComesTrue([&] { return hung.Stats().running == count; });
  };
  EXPECT_TRUE(runs(2));
  for (WorkQueue* const other :
       {&queues.log_dir(1).reads, &queues.log_dir(0).replica_reads, &queues.cpu()}) {
    std::packaged_task<void()> job([] {});
    const std::future<void> done = job.get_future();
    other->Post(std::move(job));
    done.wait();
  }
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return queues.ReadStall(0).count() > 0; }));
  EXPECT_EQ(queues.ReadStall(1).count(), 0);
  queues.SetIoThreads(4);
  EXPECT_TRUE(runs(4));
  recovery.set_value();
  queues.Join();
  EXPECT_EQ(hung.Stats().started, 5U);
  EXPECT_EQ(queues.ReadStall(0).count(), 0);
}

TEST(WorkQueueTest, ADiskThatCompletesOtherSlowReadsIsNotStalled) {
  WorkQueues queues({"slow"});
  std::promise<void> recovery;
  queues.log_dir(0).reads.Post([recovered = recovery.get_future()] {
    const DiskWait wait;
    recovered.wait();
  });
  EXPECT_TRUE(engine::testing::ComesTrue([&] { return queues.ReadStall(0).count() > 0; }));
  queues.log_dir(0).replica_reads.Post([] {
    const DiskWait wait;
    std::this_thread::sleep_for(WorkQueue::kUncachedWait);
  });
  queues.log_dir(0).replica_reads.Join();
  const TimePoint::duration stall = queues.ReadStall(0);
  EXPECT_LE(stall + WorkQueue::kUncachedWait, queues.log_dir(0).reads.Stall());
  recovery.set_value();
}

}  // namespace
}  // namespace gneiss::server
