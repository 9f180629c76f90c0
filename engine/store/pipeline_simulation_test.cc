// SPDX-License-Identifier: Apache-2.0
// The committers, segments and journal of two real stores. The seed decides what is appended,
// deleted and truncated, when each write and fsync ends, and when the power is cut.
#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <future>
#include <random>

#include "engine/api/joint_append.h"
#include "engine/testing/disk_scheduler.h"
#include "engine/testing/journal_fixture.h"
#include "engine/testing/replicated_log.h"
#include "protocol/base/testing/simulation_seeds.h"

namespace gneiss::engine {
namespace {

// What a partition was asked to do, and what it has promised. Each batch has one record, so an
// index is an offset.
struct SimulatedLog {
  struct Record {
    std::string value;
    bool is_synced = false;
    std::size_t state_records = 0;  // that were answered before it was sent, and that it builds on
  };
  std::shared_ptr<PartitionLog> log;
  std::vector<Record> sent;
  std::size_t durable = 0, deleted = 0, deletes_to = 0;
  std::deque<std::future<Result<AppendResult>>> answers;  // for the last of `sent`
  std::optional<std::size_t> truncates_to;
  // A deletion, truncation or ingestion. It returns what to note when it has ended.
  std::future<std::move_only_function<void()>> task;
  Store::WithoutSegments stays_in_wal;
};

class PipelineSimulation : public testing::JournalFixture {
 public:
  explicit PipelineSimulation(std::uint32_t seed) : random_(seed) {
    Close();
    engine_options_.stores_min = 2;
    config_ = {.retention_ms = -1, .syncs_appends = true};
    disk().BeforeEachEnds(
        [scheduler = scheduler_](const std::string& file) { Await(*scheduler, file); });
  }

  void TestBody() override {
    constexpr int kPowerCuts = 8, kStepsMax = 150, kStalledStepsMax = 60;
    for (int cuts = 0; cuts <= kPowerCuts && !HasFailure(); ++cuts) {
      ASSERT_NO_FATAL_FAILURE(Start());
      if (cuts == kPowerCuts) break;
      scheduler_->Hold();
      for (std::size_t left = Pick(kStepsMax); left > 0; --left) Step();
      if (Pick(4) > 0) OvertakeFsyncs(Pick(kStalledStepsMax));
      Crash();
    }
  }

 private:
  // Partition 0 is a coordinator's log, whose fsyncs are deferred.
  SimulatedLog& state() { return logs_.front(); }
  // The thread that appends stands for an event loop. It would also wait for itself.
  static inline thread_local bool is_appending = false;
  static void Await(testing::DiskScheduler& scheduler, const std::string& file) {
    ASSERT_FALSE(is_appending) << "the appending thread waits for " << file;
    scheduler.Await(file);
  }
  std::size_t Pick(std::size_t count) { return random_() % count; }
  static Offset At(std::size_t index) { return Offset(static_cast<std::int64_t>(index)); }
  static std::size_t IndexOf(Offset offset) { return static_cast<std::size_t>(offset.value()); }

  void Start() {
    engine_options_.segments.journal_file_bytes = Pick(20'000);
    disk().FailWrites(On::kJournal, rocksdb::IOStatus::OK());
    ASSERT_NO_FATAL_FAILURE(OpenEngine());
    for (std::int32_t i = 0; SimulatedLog& one : logs_) {
      SCOPED_TRACE(i);
      auto opened = engine_->OpenPartition({"wide", PartitionId(i++)}, wide_id_, config_);
      ASSERT_TRUE(opened) << opened.error().detail;
      one.log = *opened;
      ASSERT_NO_FATAL_FAILURE(CheckRecovered(one));
      if (!one.sent.empty()) continue;
      Send(one);  // so that it has a store and a column family
      one.answers.back().wait();
    }
    for (const auto& store : engine_->stores()) RollSomeSegmentsEarly(*store);
    // Tails are written at once, in the background, or only by a checkpoint.
    const std::size_t tails = std::array{0UZ, 20'000UZ, 1UZ << 20}.at(Pick(3));
    for (const auto& store : engine_->stores())
      store->SetBudget({.tail_memory = tails, .all_tail_memory = 10 * tails});
  }

  void RollSomeSegmentsEarly(Store& store) {
    for (const SimulatedLog& one : logs_) {
      const auto family = store.FindFamily({wide_id_, one.log->topic_partition().partition});
      if (family != nullptr && Pick(3) == 0) family->segments().SetBytesMax(5000);
    }
  }

  // The state's partition comes first.
  void CheckRecovered(SimulatedLog& one) {
    const LogOffsets offsets = one.log->offsets();
    const std::size_t start = IndexOf(offsets.log_start), end = IndexOf(offsets.log_end);
    ASSERT_GE(end, std::min(one.durable, one.truncates_to.value_or(SIZE_MAX))) << "lost records";
    ASSERT_LE(end, one.sent.size()) << "extra or revived records";
    ASSERT_GE(start, one.deleted) << "revived records";
    ASSERT_LE(start, std::max(one.deleted, one.deletes_to)) << "lost the first records";
    const auto view = one.log->Read(At(start), {.bytes_max = SIZE_MAX, .upper_bound = At(end)});
    ASSERT_TRUE(view) << view.error().detail;
    const testing::Values stored = testing::ValuesOf(*view);
    ASSERT_EQ(stored.size(), end - start);
    for (std::size_t i = start; i < end; ++i) {
      ASSERT_TRUE(stored[i - start] == one.sent[i].value) << "wrong record at " << i;
      ASSERT_LE(one.sent[i].state_records, state_recovered_) << "without its state at " << i;
    }
    if (&one == &state()) state_recovered_ = end;
    one.sent.resize(end);
    one.durable = end;
    one.deleted = one.deletes_to = start;
    one.truncates_to.reset();
  }

  void Step() {
    SimulatedLog& one = logs_.at(Pick(logs_.size()));
    const std::size_t what = Pick(100);
    const bool may_begin_task = !one.task.valid() && &one != &state();
    if (what < 60 && scheduler_->EndOne(random_())) {
    } else if (what < 94) {
      if (!one.truncates_to && one.answers.size() < 5) Send(one);
    } else if (what == 94) {
      disk().FailWrites(On::kJournal,
                        Pick(3) == 0 ? rocksdb::IOStatus::NoSpace() : rocksdb::IOStatus::OK());
    } else if (what == 95 && may_begin_task) {
      Ingest(one);
    } else if (what == 96 && may_begin_task) {
      Delete(one);
    } else if (what == 97 && may_begin_task && one.answers.empty()) {
      Truncate(one);
    } else {
      one.stays_in_wal.reset();
    }
    Settle();
  }

  void Settle() {
    EXPECT_TRUE(testing::DiskScheduler::AwaitQuiet());
    for (SimulatedLog& each : logs_) Observe(each);
  }

  // No fsync of one kind of file ends any more, and all else does. A missing wait for such an
  // fsync would otherwise show only if the power were cut within a few steps.
  void OvertakeFsyncs(std::size_t steps) {
    constexpr std::array kKinds{On::kWal, On::kSegments, On::kJournal};
    stalled_kind_ = kKinds.at(Pick(kKinds.size()));
    stalled_->Hold();
    disk().BeforeSync(stalled_kind_, [stalled = stalled_] { Await(*stalled, "an fsync"); });
    for (; steps > 0; --steps) Step();
    while (scheduler_->EndOne(random_())) Settle();
  }

  void Send(SimulatedLog& one) {
    const bool is_state = &one == &state();
    const AppendTerms terms{.may_skip_sync = Pick(12) == 0, .defers_sync = is_state};
    const bool is_transactional = !is_state && Pick(8) == 0;
    const std::size_t bytes = !is_state && Pick(15) == 0 ? kJournaledBytesMax : Pick(3000);
    const bool follows_state = is_transactional && CanJoin(*state().log, *one.log);
    one.sent.push_back(
        {.value = std::to_string(++count_) + std::string(bytes, 'x'),
         .is_synced = is_transactional || (!is_state && !terms.may_skip_sync),
         .state_records = follows_state ? IndexOf(state().log->offsets().high_watermark) : 0});
    const testing::From from{.producer_id = is_transactional ? count_ : -1,
                             .transactional = is_transactional};
    is_appending = true;
    one.answers.push_back(
        testing::StartAppend(*one.log, testing::BatchOf({one.sent.back().value}, from), terms));
    is_appending = false;
  }

  // Afterwards the partition writes to the WAL for a while.
  void Ingest(SimulatedLog& one) {
    one.task = std::async(std::launch::async, [this, &one] -> std::move_only_function<void()> {
      Result<Store::WithoutSegments> kept;
      for (const auto& store : engine_->stores()) {
        const auto family = store->FindFamily({wide_id_, one.log->topic_partition().partition});
        if (family != nullptr) kept = store->TakeSegmentsOver(family);
      }
      return [&one, kept] { one.stays_in_wal = kept.value_or(nullptr); };
    });
  }

  void Delete(SimulatedLog& one) {
    const std::size_t to = one.deleted + Pick(((one.durable - one.deleted) / 2) + 1);
    one.deletes_to = to;
    one.task = std::async(std::launch::async, [&one, to] -> std::move_only_function<void()> {
      return [&one, to, moved = testing::AdvanceLogStartAndWait(*one.log, At(to))] {
        EXPECT_TRUE(moved) << moved.error().detail;
        one.deleted = to;
      };
    });
  }

  void Truncate(SimulatedLog& one) {
    const std::size_t to = one.sent.size() - Pick(std::min(one.sent.size() - one.deleted, 8UZ) + 1);
    one.truncates_to = to;
    one.task = std::async(std::launch::async, [&one, to] -> std::move_only_function<void()> {
      const LeaderEpoch epoch = one.log->leader_epoch() + 1;
      Status done = one.log->BecomeFollower(epoch);
      if (done) done = testing::TruncateAndWait(*one.log, epoch, At(to));
      if (done) done = one.log->BecomeLeader(epoch + 1);
      return [&one, to, done] {
        EXPECT_TRUE(done) << done.error().detail;
        one.sent.resize(to);
        one.durable = std::min(one.durable, to);
        one.truncates_to.reset();
      };
    });
  }

  // A synced batch is promised as soon as a consumer can see it, and so is all before it.
  static void Observe(SimulatedLog& one) {
    if (testing::IsReady(one.task)) one.task.get()();
    for (; !one.answers.empty() && testing::IsReady(one.answers.front()); one.answers.pop_front()) {
      const Result<AppendResult> answer = one.answers.front().get();
      const Offset expected = At(one.sent.size() - one.answers.size());
      EXPECT_EQ(answer ? answer->base_offset : Offset(-1), expected);
      EXPECT_GT(one.log->offsets().high_watermark, expected);
    }
    const std::size_t visible = IndexOf(one.log->offsets().high_watermark);
    for (std::size_t i = one.durable; i < visible; ++i) {
      if (one.sent.at(i).is_synced) one.durable = i + 1;
    }
  }

  void Crash() {
    disk().CutPower();
    scheduler_->Release();
    stalled_->Release();
    disk().BeforeSync(stalled_kind_, nullptr);
    for (SimulatedLog& one : logs_) {
      one.task = {};  // waits for it
      one.answers.clear();
      one.stays_in_wal.reset();
      one.log.reset();
    }
    CutPower();
  }

  std::mt19937 random_;
  const std::shared_ptr<testing::DiskScheduler> scheduler_ =
      std::make_shared<testing::DiskScheduler>();
  const std::shared_ptr<testing::DiskScheduler> stalled_ =
      std::make_shared<testing::DiskScheduler>();
  On stalled_kind_ = On::kWal;
  const Uuid wide_id_ = Uuid::Random();
  std::array<SimulatedLog, 6> logs_;
  std::size_t state_recovered_ = 0;
  std::int64_t count_ = 0;
};

TEST(PipelineSimulationTest, NothingIsLostAddedOrRevivedWhateverEndsFirst) {
  ForEachSeed("GNEISS_PIPELINE", 3,
              [](std::uint32_t seed) { PipelineSimulation(seed).TestBody(); });
}

}  // namespace
}  // namespace gneiss::engine
