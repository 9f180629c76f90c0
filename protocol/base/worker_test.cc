// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/worker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>

#include <array>
#include <future>
#include <latch>
#include <memory>
#include <system_error>
#include <vector>

namespace gneiss {
namespace {

TEST(WorkerTest, RunsQueuedTasksInOrderDuringStop) {
  std::vector<int> order;
  Worker worker("test");
  worker.Start([&] { EXPECT_FALSE(worker.Wait()); });
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(worker.Post([&order, i] { order.push_back(i); }));
  worker.Stop();
  EXPECT_THAT(order, ::testing::ElementsAre(0, 1, 2));
}

TEST(WorkerTest, RefusesTasksWhenFullOrStopped) {
  std::latch running(1);
  Worker worker("test", {.queued_max = 1});
  worker.Start([&] {
    running.count_down();
    worker.Wait();
  });
  running.wait();
  EXPECT_TRUE(worker.Post([] {}));
  Worker::Task refused = [] { ADD_FAILURE(); };
  const auto post = [&] { return worker.Post(std::move(refused)); };
  EXPECT_EQ(post().error().code, Errc::kResourceExhausted);
  EXPECT_TRUE(worker.Start([] {}));
  worker.RequestStop();
  EXPECT_EQ(post().error().code, Errc::kShuttingDown);
  EXPECT_FALSE(worker.Start([] { ADD_FAILURE(); }));
  EXPECT_TRUE(refused);
}

TEST(WorkerTest, WakeOutlastsSleepAndEndsOneWait) {
  constexpr std::chrono::milliseconds kTime(5);
  Worker worker("test");
  worker.Wake();
  const TimePoint began = Clock::System().Now();
  EXPECT_TRUE(worker.Sleep(kTime));
  EXPECT_TRUE(worker.Wait());
  EXPECT_TRUE(worker.WaitFor(kTime));
  EXPECT_GE(Clock::System().Now() - began, 2 * kTime);
  EXPECT_TRUE(worker.Wait(TimePoint::min()));
}

TEST(WorkerTest, StopEndsTheWaitsOfAllThreads) {
  std::latch running(3);
  Worker worker("test", {.threads_max = 3});
  for (int i = 0; i < 3; ++i) {
    worker.Start([&] {
      running.count_down();
      EXPECT_FALSE(worker.Sleep(Worker::Duration::max()));
    });
  }
  running.wait();
  const std::jthread other([&] { worker.Stop(); });
  worker.Stop();
}

// ThreadSanitizer does not see how set_value_at_thread_exit synchronizes.
struct ReportAtExit {
  ~ReportAtExit() {
    std::array<char, 16> name{};
    ::pthread_getname_np(::pthread_self(), name.data(), name.size());
    thread_name.set_value(name.data());
  }
  std::promise<std::string> thread_name;
};

TEST(WorkerTest, IdleThreadEndsAndAnotherStarts) {
  Worker worker("a-name-that-is-too-long", {.idle_max = {}});
  for (int i = 0; i < 100; ++i) {
    std::promise<std::string> exited;
    std::future<std::string> name = exited.get_future();
    ASSERT_TRUE(worker.Post([&] { thread_local ReportAtExit report{std::move(exited)}; }));
    EXPECT_EQ(name.get(), "a-name-that-is-");
  }
}

TEST(WorkerTest, LosesNoTaskWhileThreadsEnd) {
  std::atomic<int> done = 0;
  Worker worker("test", {.threads_max = 2, .idle_max = {}});
  for (int i = 0; i < 1000; ++i) {
    worker.Start([&] {
      ++done;
      done.notify_one();
    });
    done.wait(i);
  }
  EXPECT_EQ(done, 1000);
}

TEST(WorkerTest, DestructorOfATaskMayUseTheWorker) {
  Worker worker("test");
  worker.Start([guard = std::shared_ptr<Worker>(&worker, [](Worker* same) { same->Wake(); })] {});
  EXPECT_TRUE(worker.Wait());
}

TEST(WorkerTest, ReportsThatNoThreadCanStart) {
  pthread_attr_t usual, impossible;
  ::pthread_getattr_default_np(&usual);
  ::pthread_attr_init(&impossible);
  ::pthread_attr_setstacksize(&impossible, std::size_t{1} << 60);
  ASSERT_EQ(::pthread_setattr_default_np(&impossible), 0);
  Worker worker("test");
  const Status posted = worker.Post([] { ADD_FAILURE(); });
  EXPECT_THROW(worker.Start([] { ADD_FAILURE(); }), std::system_error);
  ::pthread_setattr_default_np(&usual);

  ASSERT_FALSE(posted);
  EXPECT_EQ(posted.error().code, Errc::kResourceExhausted);
  EXPECT_TRUE(worker.Post([] {}));
}

}  // namespace
}  // namespace gneiss
