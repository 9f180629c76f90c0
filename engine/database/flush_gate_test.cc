// SPDX-License-Identifier: Apache-2.0
#include "engine/database/flush_gate.h"

#include <glog/logging.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <latch>
#include <memory>
#include <string>
#include <vector>

#include "engine/database/database.h"
#include "engine/database/full_disk.h"
#include "engine/files/passing_errors.h"
#include "engine/rocks/rocks_options.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/fault_file_system.h"
#include "engine/testing/temp_dir.h"

namespace gneiss::engine {
namespace {

using On = testing::FaultFileSystem::On;
using testing::ComesTrue;

// Ends the process, since a thread that hangs cannot be joined.
template <typename T>
void ExpectReady(const std::future<T>& future) {
  CHECK(future.wait_for(std::chrono::seconds(60)) == std::future_status::ready) << "it hangs";
}

// Occupies all threads of the flush pool, as the flushes of other stores may.
class BusyPool {
 public:
  BusyPool() {
    const auto occupy = [](void* arg) {
      const std::unique_ptr<std::shared_ptr<State>> state(
          static_cast<std::shared_ptr<State>*>(arg));
      (*state)->occupied.count_down();
      (*state)->released.wait();
    };
    for (int i = 0; i < Threads(); ++i)
      rocksdb::Env::Default()->Schedule(occupy, new std::shared_ptr(state_), rocksdb::Env::HIGH);
    state_->occupied.wait();
  }
  // Returns when the pool has started the jobs that were queued meanwhile.
  ~BusyPool() {
    state_->released.count_down();
    EXPECT_TRUE(ComesTrue([] { return Queued() == 0; }));
  }
  BusyPool(const BusyPool&) = delete;
  BusyPool& operator=(const BusyPool&) = delete;

  static unsigned Queued() {
    return rocksdb::Env::Default()->GetThreadPoolQueueLen(rocksdb::Env::HIGH);
  }

 private:
  static int Threads() { return rocksdb::Env::Default()->GetBackgroundThreads(rocksdb::Env::HIGH); }
  struct State {
    std::latch occupied{Threads()};
    std::latch released{1};
  };
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

class FlushGateTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const rocksdb::ColumnFamilyOptions options;
    const auto database = Database::Open(
        directory_.path(), StoreDbOptions({}), options,
        {{rocksdb::kDefaultColumnFamilyName, options}, {"a", options}, {"b", options}},
        std::make_shared<PassingErrors>(disk_));
    ASSERT_TRUE(database.has_value());
    database_ = *database;
    families_ = Database::TakeFamilies(*database);
    recovery_ = std::make_unique<FullDiskRecovery>(db(), families_[0]->handle(),
                                                   (*database)->file_system());
    ASSERT_TRUE(WriteToAll("first").ok());
  }

  rocksdb::DB& db() const { return families_[0]->db(); }
  rocksdb::Status WriteToAll(const std::string& key) {
    rocksdb::WriteBatch batch;
    for (const auto& family : families_) EXPECT_TRUE(batch.Put(family->handle(), key, "v").ok());
    return db().Write({}, &batch);
  }
  rocksdb::Status Flush(const Family& family, bool wait) {
    rocksdb::FlushOptions options = FlushAtOnce();
    options.wait = wait;
    return db().Flush(options, family.handle());
  }
  void RequestFlushes() {
    for (const auto& family : families_) Flush(*family, false).PermitUncheckedError();
  }
  void SetDisk(const rocksdb::IOStatus& status) {
    for (const On files : {On::kWal, On::kOthers}) disk_->FailWrites(files, status);
  }
  void FailAWrite() {
    SetDisk(rocksdb::IOStatus::NoSpace("full"));
    ASSERT_TRUE(WriteToAll("refused").IsNoSpace());
  }
  void FailBeforeFlushJobsStart() {
    const BusyPool pool;
    RequestFlushes();
    FailAWrite();
  }

  // A lost job would make this or a later flush wait for ever.
  void ExpectRecovery(const std::string& key) {
    SetDisk(rocksdb::IOStatus::OK());
    std::future<void> recovered = std::async(std::launch::async, [&] {
      ASSERT_TRUE(ComesTrue([&] { return recovery_->Resume().ok(); }));
      ASSERT_TRUE(WriteToAll(key).ok());
      for (const auto& family : families_) {
        ASSERT_TRUE(Flush(*family, true).ok());
        std::string value;
        EXPECT_TRUE(db().Get({}, family->handle(), "first", &value).ok());
        EXPECT_TRUE(db().Get({}, family->handle(), "refused", &value).IsNotFound());
      }
    });
    ExpectReady(recovered);
  }

  testing::TempDir directory_;
  std::shared_ptr<testing::FaultFileSystem> disk_ = std::make_shared<testing::FaultFileSystem>();
  std::weak_ptr<Database> database_;
  std::vector<std::shared_ptr<Family>> families_;
  std::unique_ptr<FullDiskRecovery> recovery_;
};

TEST_F(FlushGateTest, FlushesThatWereQueuedBeforeAFailedWriteDoNotPreventTheRecovery) {
  FailBeforeFlushJobsStart();
  ExpectRecovery("second");
}

TEST_F(FlushGateTest, NorIfTheFirstAttemptsFindTheDiskStillFull) {
  FailBeforeFlushJobsStart();
  for (int attempt = 0; attempt < 2; ++attempt) EXPECT_TRUE(recovery_->Resume().IsNoSpace());
  ExpectRecovery("second");
}

TEST_F(FlushGateTest, NorIfTheFailureRacesWithTheirStart) {
  for (int round = 0; round < 10; ++round) {
    ASSERT_TRUE(WriteToAll("before").ok());
    RequestFlushes();
    // Only the WAL, because a failed flush sleeps for a second.
    disk_->FailWalWrites(rocksdb::IOStatus::NoSpace("full"));
    ASSERT_TRUE(WriteToAll("refused").IsNoSpace());
    ASSERT_NO_FATAL_FAILURE(ExpectRecovery(std::to_string(round)));
  }
}

// Stands for a flush that fails just before Resume is in progress.
TEST_F(FlushGateTest, NorIfResumeDoesNotKnowOfAnErrorThatTheGateSaw) {
  const auto listener = FlushGate::Of(db()).NewListener();
  rocksdb::Status error(rocksdb::Status::NoSpace(), rocksdb::Status::kHardError);
  FailAWrite();
  SetDisk(rocksdb::IOStatus::OK());
  std::future<rocksdb::Status> resumed;
  {
    const BusyPool pool;
    resumed = std::async(std::launch::async, [&] { return FlushGate::Of(db()).Resume(); });
    EXPECT_TRUE(ComesTrue([] { return BusyPool::Queued() > 0; }));
    listener->OnBackgroundError(rocksdb::BackgroundErrorReason::kFlush, &error);
  }
  ExpectReady(resumed);
  EXPECT_TRUE(resumed.get().ok());
}

TEST_F(FlushGateTest, ResumeDoesNotSleepForEachRequestThatFails) {
  for (int i = 0; i < 300; ++i) {
    rocksdb::ColumnFamilyHandle* handle = nullptr;
    ASSERT_TRUE(db().CreateColumnFamily({}, std::to_string(i), &handle).ok());
    families_.push_back(std::make_shared<Family>(database_.lock(), handle));
  }
  ASSERT_TRUE(WriteToAll("first").ok());
  FailBeforeFlushJobsStart();
  std::future<rocksdb::Status> resumed =
      std::async(std::launch::async, [&] { return recovery_->Resume(); });
  ExpectReady(resumed);
  EXPECT_TRUE(resumed.get().IsNoSpace());
}

// A snapshot waits for them while it keeps the committer from calling Resume.
TEST_F(FlushGateTest, JobsThatDeleteObsoleteFilesAreNotHeld) {
  std::unique_ptr<rocksdb::Iterator> reader(db().NewIterator({}, families_[1]->handle()));
  ASSERT_TRUE(Flush(*families_[1], true).ok());
  FailAWrite();
  ASSERT_TRUE(db().DisableFileDeletions().ok());
  reader.reset();
  std::future<rocksdb::Status> listed = std::async(std::launch::async, [&] {
    rocksdb::VectorLogPtr files;
    return db().GetSortedWalFiles(files);
  });
  ExpectReady(listed);
}

TEST_F(FlushGateTest, WhoWaitsForAHeldJobGetsTheError) {
  std::future<rocksdb::Status> flushed;
  {
    const BusyPool pool;
    flushed = std::async(std::launch::async, [&] { return Flush(*families_[1], true); });
    EXPECT_TRUE(ComesTrue([] { return BusyPool::Queued() > 0; }));
    FailAWrite();
  }
  EXPECT_TRUE(flushed.get().IsNoSpace());
  ExpectRecovery("second");
}

TEST_F(FlushGateTest, HeldJobsLeaveThePoolToOtherDatabasesAndDoNotPreventClosing) {
  FailBeforeFlushJobsStart();
  {
    const BusyPool all_threads_are_free;
  }
  recovery_.reset();
  families_.clear();
  EXPECT_TRUE(database_.expired());
}

}  // namespace
}  // namespace gneiss::engine
