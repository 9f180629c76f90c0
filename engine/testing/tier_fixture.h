// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/await_log.h"
#include "engine/cleaner/cleaner_pool.h"
#include "engine/testing/comes_true.h"
#include "engine/testing/faulty_disk_fixture.h"
#include "engine/testing/manual_clock.h"
#include "engine/tier/catalog_writer.h"
#include "engine/tier/tiered_partition.h"

namespace gneiss::engine::testing {

// A directory store whose writes fail on demand. Threads: one writes, any read.
class FaultyStore final : public ObjectStore {
 public:
  enum class Fault : std::uint8_t { kNone, kRefused, kResponseLost, kLate };

  explicit FaultyStore(const std::filesystem::path& root) : store_(MakeDirectoryStore(root)) {}

  Result<Object> Get(const std::string& key, std::optional<Range> range) override {
    ++requests;
    if (on_get) on_get(key);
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
  std::function<void(const std::string&)> on_get;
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
 public:
  using Fault = FaultyStore::Fault;

  // `peer`: another replica of the partition, whose bucket it shares.
  explicit TierFixture(const TierFixture* peer = nullptr)
      : bucket_(std::make_shared<FaultyStore>((peer != nullptr ? peer : this)->remote_.path())) {
    if (peer != nullptr) {
      is_standalone_ = false;
      topic_id_ = peer->topic_id_;
      membership_ = peer->membership_;
      Reopen();
    }
    config_.tiering = Tiering::kOn;
    config_.local_retention_bytes = 0;
    log_->SetConfig(config_);
    OpenTier();
  }
  ~TierFixture() override { CloseTier(); }

  void OpenTier() {
    if (is_standalone_) EXPECT_TRUE(log_->BecomeLeader(LeaderEpoch(++epoch_)));
    cache_ = std::make_shared<tier::DownloadCache>(16 << 20, 2, clock_);
    owner_.emplace(engine_->metadata_log(), RemoteTier::Options{.store = bucket_,
                                                                .url = "url",
                                                                .metadata_dir = dir_.path(),
                                                                .is_standalone = is_standalone_,
                                                                .is_read_only = is_read_only_});
    EXPECT_TRUE(owner_->Follow(membership_));
    writer_.emplace(*bucket_, *owner_,
                    [](const auto&, const auto&) { return std::chrono::seconds(10); });
    Configure();
  }
  // Applies config_.
  void Configure() {
    log_->SetConfig(config_);
    const tier::RemoteRole role = tier::RemoteRoleOf(*log(), log()->GetTierView());
    update_.content.topics = {{role.topic, {tp_.topic, role.use}}};
    partition_.emplace(
        tier::TieredPartition::Services{bucket_, cache_, *owner_, clock_, upload_interval_}, log(),
        role);
    partition_->SetPolicy(policy_);
  }
  void UseAsBackup(bool is_compacted = false) {
    config_.tiering = Tiering::kOff;
    config_.cleanup_compact = is_compacted;
    config_.min_cleanable_dirty_ratio = 1;  // until Compact
    config_.segment_ms = 0;                 // so that no object is replaced for being small
    Configure();
  }
  void Compact() {
    Flush();
    CleanerOptions options;
    options.threads = 0;
    CleanerPool pool(options, Clock::System(), [this] { return std::vector{log()}; });
    config_.min_cleanable_dirty_ratio = 0;
    log_->SetConfig(config_);
    EXPECT_TRUE(ComesTrue([&] {  // the engine's own cleaner may get there first
      pool.CleanDirtiest();
      return log_->offsets().clean_end == log_->offsets().log_end;
    }));
  }
  // Serves the request to its end.
  PartitionBackup Serve(const BackupRequest& request) {
    tier::TieredPartition::Cursor cursor;
    EXPECT_TRUE(ComesTrue(
        [&] { return partition_->Serve(request, cursor, clock_.WallMs()).value_or(true); }));
    return partition_->Describe();
  }
  PartitionBackup Verify() { return Serve({BackupRequest::Kind::kVerify, CheckDepth::kAllBytes}); }
  std::shared_ptr<RocksPartitionLog> log() const {
    return std::static_pointer_cast<RocksPartitionLog>(log_);
  }
  Status Publish() { return writer_->Publish(update_, clock_.WallMs()); }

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
    if (!owner_->is_detached())
      GNEISS_RETURN_IF_ERROR(is_standalone_ ? Publish() : owner_->Refresh());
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

  // What read_committed sees.
  Values ReadCommitted() const {
    Values values;
    for (Offset next = log_->offsets().log_start; next < log_->offsets().last_stable;) {
      const ReadView view = ReadAt(next, 1).value();
      const auto header = records::BatchHeader::Parse(view.batches.front().view()).value();
      if (!header.is_control() && !IsAbortedBatch(*log_, view, header))
        std::ranges::copy(ValuesOf(view), std::back_inserter(values));
      next = header.next_offset();
    }
    return values;
  }

  std::filesystem::path ManifestPath() const { return remote_ / tier::ManifestKey(prefix_); }
  // By offset.
  std::vector<std::filesystem::path> Objects() const {
    std::vector<std::filesystem::path> paths;
    std::error_code none;
    for (const auto& entry : std::filesystem::directory_iterator(remote_ / prefix_, none)) {
      if (entry.path() != ManifestPath()) paths.push_back(entry.path());
    }
    std::ranges::sort(paths);
    return paths;
  }

  TempDir remote_;
  const std::string prefix_ = tier::PartitionPrefix(tp_, {topic_id_});
  const std::shared_ptr<FaultyStore> bucket_;
  RemoteMembership membership_{RemoteOwner{Uuid::Random()}};
  CatalogUpdate update_;
  ReplicaPolicy policy_;
  std::chrono::milliseconds upload_interval_{0};
  bool is_standalone_ = true;
  ManualClock clock_;
  int epoch_ = 0;
  bool is_read_only_ = false;
  std::shared_ptr<tier::DownloadCache> cache_;
  std::optional<tier::BucketOwner> owner_;
  std::optional<tier::CatalogWriter> writer_;
  std::optional<tier::TieredPartition> partition_;
};

// The partition of a TierFixture on another broker.
class TierReplica final : public TierFixture {
 public:
  explicit TierReplica(const TierFixture& peer) : TierFixture(&peer) { Follow(peer.epoch_); }

  using TierFixture::Append;
  using TierFixture::config_;
  using TierFixture::TryAppend;

  LeaderEpoch epoch() const { return LeaderEpoch(epoch_); }
  void Follow(int epoch) { EXPECT_TRUE(log_->BecomeFollower(LeaderEpoch(epoch_ = epoch))); }
  void Lead(int epoch) { EXPECT_TRUE(log_->BecomeLeader(LeaderEpoch(epoch_ = epoch))); }
  void LeadUncleanly(int next) {
    Follow(next);
    EXPECT_FALSE(log_->CheckAgainstTier(epoch()));
    Tier();
    EXPECT_TRUE(log_->CheckAgainstTier(epoch()));
    Lead(next);
  }
  Result<PartitionBackup> Restore(bool takes_over) {
    GNEISS_ASSIGN_OR_RETURN(BucketRestore restore, BucketRestore::Open(bucket_, "url"));
    if (takes_over) GNEISS_RETURN_IF_ERROR(restore.TakeOver());
    const RemoteUse use = restore.catalog().content.topics.at({topic_id_}).use;
    BucketRestore::Partition partition{log(), {tp_, {topic_id_}, use}};
    GNEISS_RETURN_IF_ERROR(restore.Restore({&partition, 1}));
    return partition.backup;
  }
  void Adopt() {
    log_->AdoptTier(epoch());
    Tier();
  }
  // Fetches up to the leader's log end.
  void CopyFrom(const TierFixture& leader) {
    const Offset end = leader.log()->offsets().log_end;
    while (log_->offsets().log_end < end) {
      const ReadView view = leader.ReadAt(log_->offsets().log_end, 1).value();
      ASSERT_TRUE(
          log()->AppendRecovered(epoch(), {SharedBytes::CopyOf(view.batches.front().view())}));
    }
    log_->ReplicatedTo(epoch(), end);
  }
  Status Truncate(Offset to) {
    return AwaitLog([&](auto done) { log_->Truncate(epoch(), to, std::move(done)); });
  }

 private:
  void TestBody() override {}
};

}  // namespace gneiss::engine::testing
