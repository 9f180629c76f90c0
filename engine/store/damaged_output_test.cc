// SPDX-License-Identifier: Apache-2.0
// An SST is damaged before the flush or compaction that writes it has added it to the MANIFEST.
#include <gtest/gtest.h>

#include <atomic>

#include "engine/api/disk_health.h"
#include "engine/testing/log_fixture.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

class OutputDamagingFileSystem : public rocksdb::FileSystemWrapper {
 public:
  enum class Fault { kNone, kDelete, kTruncate, kIoError };

  OutputDamagingFileSystem() : rocksdb::FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "OutputDamagingFileSystem"; }

  void InjectOnce(Fault fault) { fault_ = fault; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    if (IsDue(Fault::kIoError, name)) return rocksdb::IOStatus::IOError(name, "Input/output error");
    rocksdb::IOStatus created = target()->NewWritableFile(name, options, file, debug);
    if (IsDue(Fault::kDelete, name)) fs::remove(name);
    return created;
  }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& name,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    if (IsDue(Fault::kTruncate, name)) fs::resize_file(name, fs::file_size(name) / 2);
    return target()->NewRandomAccessFile(name, options, file, debug);
  }

 private:
  bool IsDue(Fault fault, const std::string& name) {
    return name.ends_with(".sst") && fault_.compare_exchange_strong(fault, Fault::kNone);
  }

  std::atomic<Fault> fault_ = Fault::kNone;
};

class DamagedOutputTest : public testing::LogFixture {
 protected:
  using Fault = OutputDamagingFileSystem::Fault;

  DamagedOutputTest() : LogFixture(std::make_shared<OutputDamagingFileSystem>()) {
    engine_options_.segments.busy_bytes = std::size_t{1} << 40;
    Reopen();
    Append({"flushed"});
    Flush();
    Append({"in the WAL"});
  }

  void Inject(Fault fault) {
    static_cast<OutputDamagingFileSystem&>(*file_system_).InjectOnce(fault);
  }
  void ExpectReadOnly() { EXPECT_FALSE(StartAppend(testing::BatchOf({"refused"})).get()); }
  void FailFlush(Fault fault) {
    Inject(fault);
    EXPECT_FALSE(store().db().Flush({}, family()).ok());
    ExpectReadOnly();
  }
  void ExpectRepairByRestart() {
    EXPECT_FALSE(FindDamageForRestart(*engine_));
    EXPECT_FALSE(engine_->Close());
    Abandon();
    Open();
    EXPECT_TRUE(FindDamageForRestart(*engine_));
    Append({"later"});
    EXPECT_EQ(ReadAll(), (testing::Values{"flushed", "in the WAL", "later"}));
  }
};

TEST_F(DamagedOutputTest, ARestartRepairsADeletedFlushOutput) {
  FailFlush(Fault::kDelete);
  ExpectRepairByRestart();
}

TEST_F(DamagedOutputTest, ARestartRepairsATruncatedFlushOutput) {
  FailFlush(Fault::kTruncate);
  ExpectRepairByRestart();
}

TEST_F(DamagedOutputTest, ARestartRepairsADeletedCompactionOutput) {
  rocksdb::ColumnFamilyMetaData files;
  store().db().GetColumnFamilyMetaData(family(), &files);
  const std::string input = files.levels.at(0).files.at(0).name;
  Inject(Fault::kDelete);
  EXPECT_FALSE(store().db().CompactFiles({}, family(), {input}, 0).ok());
  ExpectReadOnly();
  ExpectRepairByRestart();
}

TEST_F(DamagedOutputTest, AnIoErrorAsksForNoRestart) {
  FailFlush(Fault::kIoError);
  EXPECT_TRUE(FindDamageForRestart(*engine_));
  Abandon();
}

TEST_F(DamagedOutputTest, AMissingDirectoryAsksForNoRestart) {
  FailFlush(Fault::kDelete);
  fs::rename(store().path(), dir_ / "unmounted");
  EXPECT_TRUE(FindDamageForRestart(*engine_));
  Abandon();
}

}  // namespace
}  // namespace gneiss::engine
