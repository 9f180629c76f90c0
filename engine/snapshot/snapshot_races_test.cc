// SPDX-License-Identifier: Apache-2.0
// What RocksDB does to its files while a snapshot is taken of them.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <latch>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "engine/rocks/rocksdb_releases.h"
#include "engine/snapshot/engine_snapshot.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/fault_file_system.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;
using testing::BatchOf;
using testing::ComesTrue;
using testing::Values;

// No store has a table of this number, so RocksDB deletes it when it finds it.
constexpr char kStrayTable[] = "000001.sst";

class DiskThatDeletesSlowly : public testing::FaultFileSystem {
 public:
  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    if (name.ends_with(kStrayTable)) {
      deleting = true;
      go_on.wait();
    }
    return FaultFileSystem::DeleteFile(name, options, debug);
  }

  std::atomic<bool> deleting = false;
  std::latch go_on{1};
};

class SnapshotRacesTest : public testing::LogFixture {
 protected:
  SnapshotRacesTest() : LogFixture(std::make_shared<DiskThatDeletesSlowly>()) {
    engine_options_.disk_check_interval = std::chrono::milliseconds(1);
    Reopen();
    Append({"a"});
  }

  DiskThatDeletesSlowly& disk() { return static_cast<DiskThatDeletesSlowly&>(*file_system_); }

  // Its `stores` are asked for twice in each attempt, before and while writers are parked. After
  // that, `is_interrupted` is asked before each file.
  SnapshotSources Sources() {
    return {.data_dirs = {dir_.path()},
            .metadata = static_cast<RocksMetadataLog&>(engine_->metadata_log()),
            .stores = [this] {
              ++asked_for_stores_;
              return engine_->stores();
            }};
  }
  fs::path target() const { return elsewhere_ / "snapshot"; }

  Values ValuesOfTheSnapshot() const {
    EngineOptions options;
    options.data_dirs = {target()};
    options.metadata_dir = target();
    const auto copy = Engine::Open(std::move(options));
    if (!copy) return {copy.error().detail};
    const auto log = (*copy)->OpenPartition(tp_, topic_id_, config_);
    if (!log) return {log.error().detail};
    const auto view =
        (*log)->Read(Offset(0), {.bytes_max = 1 << 20, .upper_bound = (*log)->offsets().log_end});
    return view ? testing::ValuesOf(*view) : Values{view.error().detail};
  }

  bool FilesAreKept() const {
    std::uint64_t enabled = 1;
    store().db().GetIntProperty(rocksdb::DB::Properties::kIsFileDeletionsEnabled, &enabled);
    return enabled == 0;
  }

  testing::TempDir elsewhere_;
  int asked_for_stores_ = 0;
};

// RocksDB lists its logs when no deletion is under way, and before 10.9 may miss the end of one.
TEST_F(SnapshotRacesTest, WritersGoOnWhileItWaitsForADeletion) {
  std::ofstream(store().path() / kStrayTable) << "left over";
  const std::jthread deletion([&] {
    EXPECT_TRUE(store().db().DisableFileDeletions().ok());
    EXPECT_TRUE(EnableFileDeletions(store().db()).ok());
  });
  EXPECT_TRUE(ComesTrue([&] { return disk().deleting.load(); }));
  auto snapshot = std::async(std::launch::async, [&] { return TakeSnapshot(Sources(), target()); });
  EXPECT_TRUE(ComesTrue([&] { return FilesAreKept(); }));
  Values written{"a"};
  for (int i = 0; i < 100 && !HasFailure(); ++i) {
    written.push_back(std::to_string(i));
    EXPECT_EQ(StartAppend(BatchOf({written.back()})).wait_for(std::chrono::seconds(30)),
              std::future_status::ready);
  }
  disk().go_on.count_down();
  const auto report = snapshot.get();
  ASSERT_TRUE(report.has_value()) << report.error().detail;
  EXPECT_EQ(ValuesOfTheSnapshot(), written);
}

// Before 9.6 RocksDB may name a MANIFEST that is not there yet.
TEST_F(SnapshotRacesTest, ItBeginsAgainWhenTheManifestIsMissing) {
  std::string name;
  std::ifstream(store().path() / "CURRENT") >> name;
  const fs::path manifest = store().path() / name;
  const fs::path hidden = store().path() / "hidden";
  SnapshotSources sources = Sources();
  sources.stores = [&, stores = sources.stores] {
    if (asked_for_stores_ == 1) fs::rename(manifest, hidden);
    if (asked_for_stores_ == 2) fs::rename(hidden, manifest);
    return stores();
  };
  const auto report = TakeSnapshot(sources, target());
  ASSERT_TRUE(report.has_value()) << report.error().detail;
  EXPECT_EQ(asked_for_stores_, 4);
  EXPECT_EQ(ValuesOfTheSnapshot(), Values{"a"});
}

// Before 8.7 a store that resumes deletes its old logs, whoever keeps them.
TEST_F(SnapshotRacesTest, ItIsWholeThoughAFullDiskEndsMeanwhile) {
  bool resumed = false;
  SnapshotSources sources = Sources();
  sources.is_interrupted = [&] {
    if (asked_for_stores_ < 2 || std::exchange(resumed, true)) return false;
    disk().FailWalWrites(rocksdb::IOStatus::NoSpace("full"));
    EXPECT_FALSE(TryAppend(BatchOf({"refused"})).has_value());
    disk().FailWalWrites(rocksdb::IOStatus::OK());
    EXPECT_TRUE(ComesTrue([&] { return store().committer().health().has_value(); }));
    return false;
  };
  const auto report = TakeSnapshot(sources, target());
  ASSERT_TRUE(report.has_value()) << report.error().detail;
  EXPECT_TRUE(resumed);
  EXPECT_EQ(ValuesOfTheSnapshot(), Values{"a"});
  EXPECT_TRUE(ComesTrue([&] { return !FilesAreKept(); })) << "the disk fills up";
}

}  // namespace
}  // namespace gneiss::engine
