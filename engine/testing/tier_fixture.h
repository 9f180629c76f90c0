// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/testing/comes_true.h"
#include "engine/testing/faulty_disk_fixture.h"
#include "engine/testing/manual_clock.h"
#include "engine/tier/tiered_partition.h"

namespace gneiss::engine::testing {

// A directory store whose writes fail on demand. Threads: one writes, any read.
class FaultyStore final : public ObjectStore {
 public:
  enum class Fault : std::uint8_t { kNone, kRefused, kResponseLost, kLate };

  explicit FaultyStore(const std::filesystem::path& root) : store_(MakeDirectoryStore(root)) {}

  Result<Object> Get(const std::string& key, std::optional<Range> range) override {
    ++requests;
    return store_->Get(key, range);
  }
  Result<std::vector<std::string>> List(const std::string& prefix) override {
    ++requests;
    return store_->List(prefix);
  }
  Status Put(const std::string& key, const Body& body) override {
    GNEISS_ASSIGN_OR_RETURN(const std::string bytes, Collect(body()));
    EXPECT_TRUE(bytes == Collect(body()).value_or(bytes));
    return Write([=, this] { return store_->Put(key, BodyOf(bytes)); });
  }
  Result<std::string> PutIf(const std::string& key, std::string_view bytes,
                            const std::string& etag) override {
    if (ignores_conditions) return "any";
    return Write([=, this, copy = std::string(bytes)] { return store_->PutIf(key, copy, etag); });
  }
  Status Delete(const std::string& key) override {
    return Write([=, this] { return store_->Delete(key); });
  }

  void DeliverLateWrites() {
    for (const auto& write : std::exchange(late_, {})) write();
  }

  std::function<Fault()> next_fault = [] { return Fault::kNone; };
  bool ignores_conditions = false;
  std::atomic<int> requests = 0;

 private:
  static Result<std::string> Collect(const Pieces& next) {
    for (std::string bytes;;) {
      GNEISS_ASSIGN_OR_RETURN(const std::string_view piece, next());
      if (piece.empty()) return bytes;
      bytes += piece;
    }
  }
  template <class Call>
  std::invoke_result_t<Call> Write(const Call& call) {
    ++requests;
    const Fault fault = next_fault();
    if (fault == Fault::kNone) return call();
    if (fault == Fault::kResponseLost) std::ignore = call();
    if (fault == Fault::kLate) late_.emplace_back([call] { std::ignore = call(); });
    return Fail(Errc::kStorage, "injected");
  }

  const std::shared_ptr<ObjectStore> store_;
  std::vector<std::function<void()>> late_;
};

// One tiered partition that uploads all it has at each Tier(), and keeps nothing locally.
class TierFixture : public FaultyDiskFixture {
 protected:
  using Fault = FaultyStore::Fault;

  TierFixture() {
    config_.tiering = Tiering::kOn;
    config_.local_retention_bytes = 0;
    log_->SetConfig(config_);
    OpenTier();
  }
  ~TierFixture() override { CloseTier(); }

  void OpenTier() {
    EXPECT_TRUE(log_->BecomeLeader(LeaderEpoch(++epoch_)));
    cache_ = std::make_shared<tier::DownloadCache>(16 << 20, 2, clock_);
    owner_.emplace(*bucket_, engine_->metadata_log(), dir_.path(), "url");
    EXPECT_TRUE(owner_->Load(is_read_only_));
    partition_.emplace(tier::TieredPartition::Services{bucket_, cache_, *owner_, clock_, {}},
                       std::static_pointer_cast<RocksPartitionLog>(log_));
  }
  void CloseTier() {
    cache_->Stop();
    partition_.reset();
  }
  void RestartAfterPowerCut() {
    CloseTier();
    LosePower();
    OpenTier();
  }

  Status TryTier() {
    if (!owner_->is_attached() && !owner_->is_detached()) GNEISS_RETURN_IF_ERROR(owner_->Attach());
    Result<bool> ran = partition_->Run(clock_.WallMs());
    engine_->housekeeper().LookAtAll();
    GNEISS_RETURN_IF_ERROR(ran);
    return {};
  }
  void Tier() {
    const Status ran = TryTier();
    ASSERT_TRUE(ran) << ran.error().detail;
  }
  // An object for each value.
  void AppendTiered(const Values& values) {
    for (const std::string& value : values) {
      Append({value});
      Tier();
    }
  }

  template <class Call>
  static std::invoke_result_t<Call> Downloaded(const Call& call) {
    std::invoke_result_t<Call> result;
    EXPECT_TRUE(ComesTrue([&] {
      result = call();
      return result || result.error().code != Errc::kRemotePending;
    }));
    return result;
  }
  Result<ReadView> ReadAt(Offset from, std::size_t bytes = 1 << 20) const {
    return Downloaded([&] { return Read(from, {bytes, log_->offsets().log_end}); });
  }
  Values ReadBothTiers() const {
    Values values;
    for (Offset next = log_->offsets().log_start; next < log_->offsets().log_end;) {
      const Result<ReadView> view = ReadAt(next);
      if (!view || view->batches.empty()) return {view ? "empty" : view.error().detail};
      std::ranges::copy(ValuesOf(*view), std::back_inserter(values));
      next = records::BatchHeader::Parse(view->batches.back().view())->next_offset();
    }
    return values;
  }

  std::filesystem::path ManifestPath() const { return remote_ / tier::ManifestKey(prefix_); }
  // By offset.
  std::vector<std::filesystem::path> Objects() const {
    std::vector<std::filesystem::path> paths;
    for (const auto& entry : std::filesystem::directory_iterator(remote_ / prefix_)) {
      if (entry.path() != ManifestPath()) paths.push_back(entry.path());
    }
    std::ranges::sort(paths);
    return paths;
  }

  TempDir remote_;
  const std::string prefix_ = tier::PartitionPrefix(tp_, topic_id_);
  const std::shared_ptr<FaultyStore> bucket_ = std::make_shared<FaultyStore>(remote_.path());
  ManualClock clock_;
  int epoch_ = 0;
  bool is_read_only_ = false;
  std::shared_ptr<tier::DownloadCache> cache_;
  std::optional<tier::BucketOwner> owner_;
  std::optional<tier::TieredPartition> partition_;
};

}  // namespace gneiss::engine::testing
