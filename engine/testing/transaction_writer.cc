// SPDX-License-Identifier: Apache-2.0
//
// transaction_writer DIR TOPIC_ID PARTITIONS BUSY_BYTES SEED: runs transactions until it is killed,
// some of them at the same time. Each writes to some partitions, always to the last, and ends in
// all of them at once, committed or aborted, with an epoch of its own. Transactions that an earlier
// life has left open are aborted first. Writes a line for each one that has ended.
// The value of a record is "PRODUCER:EPOCH", which names its transaction.
#include <glog/logging.h>
#include <unistd.h>

#include <cstdlib>
#include <future>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "engine/api/engine.h"
#include "engine/api/joint_append.h"
#include "engine/testing/batches.h"

namespace gneiss::engine::testing {
namespace {

constexpr std::int64_t kProducers = 4;

using Log = std::shared_ptr<PartitionLog>;
using Answer = std::future<Result<AppendResult>>;

class Writer {
 public:
  Writer(std::vector<Log> logs, unsigned seed) : logs_(std::move(logs)), random_(seed) {}

  [[noreturn]] void RunForEver() {
    AbortWhatIsOpen();
    while (true) {
      // The transactions of all producers overlap, and end in any order.
      for (std::int64_t producer = 1; producer <= kProducers; ++producer) Begin(producer);
      for (std::int64_t producer = kProducers; producer >= 1; --producer) {
        End(producer,
            random_() % 2 == 0 ? records::ControlType::kCommit : records::ControlType::kAbort);
      }
    }
  }

 private:
  void AbortWhatIsOpen() {
    for (const Log& log : logs_) {
      for (const ActiveProducer& producer : log->ActiveProducers()) {
        const std::int64_t id = producer.producer_id.value();
        epochs_[id] = std::max(epochs_[id], producer.producer_epoch);
        if (producer.current_txn_start_offset != kNoOffset) open_[id].push_back(log);
      }
    }
    for (auto& [id, epoch] : epochs_) End(id, records::ControlType::kAbort);
  }

  void Begin(std::int64_t producer) {
    const std::int16_t epoch = epochs_[producer];
    const std::string value = std::to_string(producer) + ":" + std::to_string(epoch);
    std::vector<Answer> answers;
    for (const Log& log : logs_) {
      const int batches = static_cast<int>(random_() % 3) + (log == logs_.back() ? 1 : 0);
      for (int i = 0; i < batches; ++i) {
        answers.push_back(StartAppend(
            *log, BatchOf({value}, {producer, epoch, /*sequence=*/i, /*transactional=*/true})));
      }
      if (batches > 0) open_[producer].push_back(log);
    }
    for (Answer& answer : answers) {
      const Result<AppendResult> appended = answer.get();
      CHECK(appended.has_value()) << appended.error().detail;
    }
  }

  void End(std::int64_t producer, records::ControlType type) {
    const auto epoch = static_cast<std::int16_t>(epochs_[producer] + 1);
    while (!TryEnd(producer, epoch, type)) {
    }
    epochs_[producer] = epoch;
    const std::string line = std::to_string(producer) + "\n";
    CHECK(::write(STDOUT_FILENO, line.data(), line.size()) == static_cast<ssize_t>(line.size()));
    open_[producer].clear();
  }

  // False: one of the partitions could not take part just now.
  bool TryEnd(std::int64_t producer, std::int16_t epoch, records::ControlType type) {
    std::vector<JointAppend> markers;
    std::vector<Answer> answers;
    for (const Log& log : open_[producer]) {
      std::promise<Result<AppendResult>> promise;
      answers.push_back(promise.get_future());
      markers.push_back(
          {.log = log,
           .batch = MarkerOf(type, {.producer_id = producer, .epoch = epoch}),
           .terms = {.transaction_version = 2},
           .done = [promise = std::move(promise)](Result<AppendResult> result) mutable {
             promise.set_value(std::move(result));
           }});
    }
    AppendTogether(std::move(markers));
    bool ended = true;
    for (Answer& answer : answers) {
      const Result<AppendResult> appended = answer.get();
      ended = appended.has_value();
      CHECK(ended || appended.error().code == Errc::kWouldBlock) << appended.error().detail;
    }
    return ended;
  }

  const std::vector<Log> logs_;
  std::mt19937 random_;
  std::map<std::int64_t, std::int16_t> epochs_;
  std::map<std::int64_t, std::vector<Log>> open_;  // by producer: where its transaction writes
};

}  // namespace
}  // namespace gneiss::engine::testing

int main(int argc, char** argv) {
  using namespace gneiss;
  google::InitGoogleLogging(argv[0]);
  FLAGS_logtostderr = true;
  CHECK_EQ(argc, 6) << "usage: transaction_writer DIR TOPIC_ID PARTITIONS BUSY_BYTES SEED";
  engine::EngineOptions options;
  options.data_dirs = {argv[1]};
  options.metadata_dir = argv[1];
  options.segments = {.busy_bytes = static_cast<std::size_t>(std::atoi(argv[4])),
                      .quiet_bytes = 50'000,
                      .look_interval = std::chrono::milliseconds(20),
                      .full_bytes_max = 200'000,
                      .unindexed_bytes_max = 100'000};
  auto opened = engine::Engine::Open(std::move(options));
  CHECK(opened.has_value()) << opened.error().detail;
  std::vector<std::shared_ptr<engine::PartitionLog>> logs;
  for (int i = 0; i < std::atoi(argv[3]); ++i) {
    auto log = (*opened)->OpenPartition({"crash", PartitionId(i)}, *Uuid::Parse(argv[2]),
                                        engine::testing::kForEver);
    CHECK(log.has_value()) << log.error().detail;
    logs.push_back(*log);
  }
  const auto seed = static_cast<unsigned>(std::atoi(argv[5]));
  engine::testing::Writer(std::move(logs), seed).RunForEver();
}
