// SPDX-License-Identifier: Apache-2.0
// A process with little memory, to which much more is written than it may have.

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <latch>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <sys/resource.h>

#include "engine/rocks/rocksdb_releases.h"
#include "engine/testing/temp_dir.h"
#include "server/testing/process_calls.h"
#include "server/testing/topic_calls.h"

namespace gneiss::server {
namespace {

constexpr std::uint64_t kMegabyte = 1 << 20;
constexpr std::uint64_t kBudget = 64 * kMegabyte;
constexpr int kPartitions = 200;
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
constexpr bool kIsSanitized = true;  // most of its memory is the sanitizer's
#else
constexpr bool kIsSanitized = false;
#endif

// Without mapped files, which are the page cache's.
std::uint64_t PrivateBytes(pid_t pid) {
  std::ifstream status("/proc/" + std::to_string(pid) + "/status");
  std::string word;
  while (status >> word && word != "RssAnon:") {
  }
  std::uint64_t kilobytes = 0;
  status >> kilobytes;
  return kilobytes << 10;
}

std::uint64_t WalBytes(const std::filesystem::path& store) {
  std::uint64_t bytes = 0;
  for (const auto& file : std::filesystem::directory_iterator(store)) {
    std::error_code deleted;
    const std::uint64_t size = file.file_size(deleted);
    if (!deleted && file.path().extension() == ".log") bytes += size;
  }
  return bytes;
}

TEST(MemoryBudgetTest, MemoryAndWriteAheadLogDoNotGrowWithWhatIsWritten) {
  const engine::testing::TempDir dir;
  testing::Process broker({"--data_dir=" + (dir / "data").string(), testing::kAnyPort,
                           "--set=gneiss.memory.max.bytes=" + std::to_string(kBudget)});
  testing::RawClient client(testing::PortIn(broker.ReadLine()));
  testing::CreateTopic(client, "many", kPartitions);
  const std::string value(4000, 'x');
  std::uint64_t memory = 0;
  std::uint64_t wal = 0;
  for (std::uint64_t written = 0; written < 8 * kBudget; written += kPartitions * value.size()) {
    ASSERT_EQ(testing::ProduceToEach(client, "many", value, kPartitions), 0);
    memory = std::max(memory, PrivateBytes(broker.pid()));
    wal = std::max(wal, WalBytes(dir / "data" / "store-00"));
  }
  EXPECT_GT(memory, 0U);
  EXPECT_TRUE(kIsSanitized || memory < kBudget) << memory;
  EXPECT_GT(wal, 0U);
  EXPECT_LT(wal, kBudget);
}

// The kernel does not enforce this limit, but the broker keeps to it as to that of a container.
class ResidentLimit {
 public:
  explicit ResidentLimit(rlim_t bytes) {
    ::getrlimit(RLIMIT_RSS, &before_);
    const rlimit limit{.rlim_cur = bytes, .rlim_max = before_.rlim_max};
    ::setrlimit(RLIMIT_RSS, &limit);
  }
  ResidentLimit(const ResidentLimit&) = delete;
  ResidentLimit& operator=(const ResidentLimit&) = delete;
  ~ResidentLimit() { ::setrlimit(RLIMIT_RSS, &before_); }

 private:
  rlimit before_{};
};

TEST(MemoryBudgetTest, BurstsOfLargeRequestsToTenThousandPartitionsStayWithin512Megabytes) {
  if (kIsSanitized) GTEST_SKIP() << "partitions alone take more";
  constexpr std::uint64_t kLimit = (512 * kMegabyte) + (10'000 * engine::kFamilyBytesAdded);
  constexpr int kTopics = 10, kPartitionsOfTopic = 1000, kProducers = 20;
  const engine::testing::TempDir dir;
  const ResidentLimit limit(kLimit);
  testing::Process broker({"--data_dir=" + (dir / "data").string(), testing::kAnyPort});
  const std::uint16_t port = testing::PortIn(broker.ReadLine());
  testing::RawClient admin(port);
  for (int t = 0; t < kTopics; ++t) {
    testing::CreateTopic(admin, std::to_string(t), kPartitionsOfTopic);
    ASSERT_EQ(testing::ProduceToEach(admin, std::to_string(t), "first", kPartitionsOfTopic), 0);
  }
  const auto produce = [port](int topic) {
    testing::RawClient client(port);
    client.set_timeout(std::chrono::minutes(2));
    for (const std::size_t bytes : {8'000U, 100U, 8'000U}) {
      EXPECT_EQ(testing::ProduceToEach(client, std::to_string(topic), std::string(bytes, 'x'),
                                       kPartitionsOfTopic),
                0);
    }
  };
  std::vector<std::future<void>> producers;
  producers.reserve(kProducers);
  for (int p = 0; p < kProducers; ++p) {
    producers.push_back(std::async(std::launch::async, produce, p % kTopics));
  }
  std::uint64_t memory = 0;
  for (const std::future<void>& producer : producers) {
    do {
      memory = std::max(memory, PrivateBytes(broker.pid()));
    } while (producer.wait_for(std::chrono::milliseconds(5)) != std::future_status::ready);
  }
  EXPECT_GT(memory, 0U);
  EXPECT_LT(memory, kLimit * 9 / 10);
}

protocol::FetchRequest PatientFetch(const std::string& name, int partitions, int min_bytes) {
  protocol::FetchRequest request;
  request.min_bytes = min_bytes;
  request.max_wait_ms = 600'000;
  auto& topic = request.topics.emplace_back();
  topic.topic = name;
  topic.partitions.resize(static_cast<std::size_t>(partitions));
  for (int p = 0; auto& partition : topic.partitions) {
    partition.partition = p++;
    partition.partition_max_bytes = 1 << 20;
  }
  return request;
}

TEST(MemoryBudgetTest, FetchesOfMorePartitionsThanThereIsMemoryForTakeTurns) {
  // A sanitized broker is beyond any limit, and takes seconds for each turn.
  constexpr std::uint64_t kLimit = (kIsSanitized ? 1 : 128) * kMegabyte;
  constexpr std::size_t kReaders = kIsSanitized ? 4 : 80;
  const engine::testing::TempDir dir;
  const ResidentLimit limit(kLimit);
  testing::Process broker({"--data_dir=" + (dir / "data").string(), testing::kAnyPort});
  const std::uint16_t port = testing::PortIn(broker.ReadLine());
  testing::RawClient writer(port);
  testing::CreateTopic(writer, "one", 1);
  // Partitions that are not there take memory all the same.
  const protocol::FetchRequest request = PatientFetch("one", 10'000, 1);
  // Who is not parked is turned away, or has a look and finds no records yet.
  std::latch many_are_turned_away(kReaders / 2);
  std::atomic<std::size_t> turned_away = 0;
  const auto read = [&] {
    testing::RawClient client(port);
    client.set_timeout(std::chrono::minutes(2));
    const auto fetch = [&] {
      return client.Call<protocol::FetchRequest, protocol::FetchResponse>(request, 11);
    };
    protocol::FetchResponse response = fetch();
    while (response.responses.empty() || response.responses[0].partitions[0].records->size() == 0) {
      if (response.throttle_time_ms > 0 && ++turned_away <= kReaders / 2) {
        many_are_turned_away.count_down();
      }
      response = fetch();
    }
  };
  std::vector<std::jthread> readers;
  readers.reserve(kReaders);
  for (std::size_t i = 0; i < kReaders; ++i) readers.emplace_back(read);
  many_are_turned_away.wait();
  EXPECT_TRUE(kIsSanitized || PrivateBytes(broker.pid()) < kLimit) << PrivateBytes(broker.pid());
  EXPECT_EQ(testing::ProduceToEach(writer, "one", "each reader gets this"), 0);
}

TEST(MemoryBudgetTest, AProcessBeyondItsLimitIsSlowAndStillServes) {
  const engine::testing::TempDir dir;
  const ResidentLimit limit(kMegabyte);
  testing::Process broker({"--data_dir=" + (dir / "data").string(), testing::kAnyPort,
                           "--set=gneiss.memory.max.bytes=" + std::to_string(kBudget)});
  testing::RawClient client(testing::PortIn(broker.ReadLine()));
  testing::CreateTopic(client, "many", kPartitions);
  ASSERT_EQ(testing::ProduceToEach(client, "many", std::string(15'000, 'x'), kPartitions), 0);

  // An answer has fewer partitions now, and must not wait for more than these have.
  const protocol::FetchRequest request = PatientFetch("many", kPartitions, 2 << 20);
  const auto response = client.Call<protocol::FetchRequest, protocol::FetchResponse>(request, 11);
  const auto served = std::ranges::count_if(
      response.responses.at(0).partitions,
      [](const auto& partition) { return partition.records && partition.records->size() > 0; });
  EXPECT_GT(served, 0);
  EXPECT_LT(served, kPartitions);
}

}  // namespace
}  // namespace gneiss::server
