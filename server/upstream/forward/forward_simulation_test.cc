// SPDX-License-Identifier: Apache-2.0
// The real rounds, cursors and batches between a simulated log, coordinator, network and upstream.
#include <random>
#include <set>

#include <gtest/gtest.h>

#include "engine/testing/manual_clock.h"
#include "protocol/base/testing/simulation_seeds.h"
#include "server/testing/forward_models.h"
#include "server/upstream/forward/forward_round.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

// What happens besides crashes, power cuts, former leaders, and lost or late messages.
enum class Hazard { kNone, kNoReadAccess, kRestore, kTruncation, kDrops };

// A safeguard that the environment defeats.
enum class Defeated {
  kNone,
  kLogSync,
  kDurableCursor,
  kAbortFilter,
  kNewProducerId,
  kArrivalCheck,
  kCheckBeforeSplit,
  kFloor,
  kSplit,
  kLeaderEpoch,
  kSerial,
  kDoubtfulCount,
  kDroppedCount
};

class ForwardSimulation final : ForwardTransport, OffsetsClient {
 public:
  ForwardSimulation(std::uint32_t seed, Hazard hazard, Defeated defeated)
      : random_(seed), hazard_(hazard), defeated_(defeated) {
    log_->syncs = defeated != Defeated::kLogSync;
    log_->shows_aborted = defeated != Defeated::kAbortFilter;
  }

  // The violated guarantee, or nothing.
  std::string Run() {
    Elect();
    Serve(leader_);
    is_faulty_ = true;
    for (int step = 0; step < 250; ++step) Step();
    is_faulty_ = false;
    upstream_.batch_bytes_max = 200;
    DeliverLate();
    for (int round = 0; round < 1000 && (round < 3 || leader_.HasWork()); ++round) {
      leader_.is_loaded = false;
      Serve(leader_);
    }
    return stored_.offset == log_->end() ? Verify() : "stuck";
  }

 private:
  bool OneIn(unsigned n) { return is_faulty_ && random_() % n == 0; }

  void Step() {
    clock_.Advance(OneIn(10) ? 20'000 : 100);
    if (OneIn(2)) Write();
    if (OneIn(2)) Serve(leader_);
    if (former_ && OneIn(6)) Serve(*former_);
    if (OneIn(15)) upstream_.batch_bytes_max = 60 + random_() % 400;
    if (OneIn(8) && defeated_ != Defeated::kCheckBeforeSplit) {
      DeliverLate();  // a request that outlasts its producer's state is a documented limit
      upstream_.producers.clear();
    }
    if (OneIn(30)) {
      former_ = leader_;
      Elect();
    }
    if (OneIn(30)) CutPower();
    if (OneIn(25)) ApplyHazard();
  }

  void Write() {
    std::vector<std::string> values(1 + random_() % 6);
    for (std::string& value : values) value = std::to_string(next_value_++);
    if (OneIn(3)) return log_->AddTransaction(values, OneIn(2));
    log_->Add(values);
  }

  void Elect() {
    ++log_->epoch;
    leader_ = {.local = std::make_shared<Partition>(
                   Partition{log_->topic_partition(), Uuid(), log_->epoch, log_, nullptr})};
  }

  void CutPower() {
    log_->batches.resize(log_->synced);
    if (defeated_ == Defeated::kDurableCursor) stored_ = previous_;
    former_.reset();
    Elect();
  }

  void ApplyHazard() {
    if (hazard_ == Hazard::kNone || hazard_ == Hazard::kNoReadAccess) return;
    DeliverLate();
    log_->synced = log_->batches.size();
    if (hazard_ == Hazard::kDrops) return Drop();
    if (hazard_ == Hazard::kRestore && !snapshot_) {
      snapshot_.emplace(log_->synced, stored_);
      return;
    }
    ever_committed_.merge(CommittedValues());
    if (hazard_ == Hazard::kRestore) {
      std::tie(log_->synced, stored_) = *std::exchange(snapshot_, std::nullopt);
    } else {
      log_->synced -= std::min<std::size_t>(log_->synced, random_() % 8);
      if (log_->synced < log_->batches.size() && log_->batches[log_->synced].header.is_control())
        --log_->synced;
    }
    CutPower();
  }

  void Drop() {
    const Offset to = std::min(log_->end(), stored_.offset + 3);
    if (OneIn(2)) {
      log_->start = std::max(log_->start, to);
    } else if (!stored_.reset_from && to > stored_.offset) {
      stored_.reset_from = std::exchange(stored_.offset, to);
      ++stored_.serial;
    }
  }

  void Serve(ForwardedPartition& partition) {
    if (!partition.is_loaded && (!LoadForwardCursors(*this, {&partition}) || !partition.is_loaded))
      return;
    partition.state->Reconcile(log_->start);
    partition.state->Route(PartitionId(0), Uuid(), 1);
    // An id that depends on the data alone is used again after a restore.
    const auto new_id = [&] {
      return ProducerId(defeated_ == Defeated::kNewProducerId ? partition.cursor().offset.value()
                                                              : ++last_producer_);
    };
    if (partition.HasWork()) RunForwardRound({*this, *this, clock_, new_id}, {&partition});
    if (partition.NeedsCommit() && !OneIn(2))
      CommitForwardCursors(*this, {&partition}, clock_.Now());
  }

  void DeliverLate() {
    std::ranges::shuffle(late_, random_);
    for (const SharedBytes& batch : std::exchange(late_, {})) upstream_.Append(batch);
  }

  std::set<int> CommittedValues() const {
    std::set<int> values;
    for (const auto& batch : log_->batches) {
      if (batch.is_aborted || batch.header.is_control()) continue;
      for (const std::string& value : testing::ValuesInBatch(batch.bytes.view()))
        values.insert(std::stoi(value));
    }
    return values;
  }

  std::string Verify() {
    ever_committed_.merge(CommittedValues());
    std::set<int> missing = CommittedValues(), arrived, repeated;
    for (const auto& [offset, batch] : upstream_.batches) {
      for (const std::string& text : testing::ValuesInBatch(AsBytes(batch))) {
        const int value = std::stoi(text);
        if (!ever_committed_.contains(value)) return "uncommitted";
        missing.erase(value);
        if (!arrived.insert(value).second) {
          repeated.insert(value);
        } else if (value != *arrived.rbegin()) {
          return "reordered";
        }
      }
    }
    const ForwardCursor& cursor = leader_.cursor();
    if (std::ssize(missing) > (hazard_ == Hazard::kDrops ? cursor.dropped : 0)) return "lost";
    if (hazard_ != Hazard::kRestore &&
        std::ssize(repeated) > (hazard_ == Hazard::kNone ? 0 : cursor.doubtful))
      return "duplicated";
    return hazard_ == Hazard::kNone && cursor.doubtful + cursor.dropped > 0 ? "miscounted" : "";
  }

  std::vector<ArrivalCheck> CheckArrival(const ForwardedPartitions& partitions) override {
    const ForwardCursor& cursor = partitions[0]->cursor();
    if (OneIn(5)) return {ArrivalCheck()};
    if (hazard_ == Hazard::kNoReadAccess) return {{.arrival = Arrival::kUnknown}};
    if (defeated_ == Defeated::kArrivalCheck || defeated_ == Defeated::kCheckBeforeSplit)
      return {{.arrival = Arrival::kAbsent}};
    return {SearchFetched(cursor, upstream_.Fetch(cursor.floor), upstream_.end())};
  }

  std::vector<ForwardResponse> ListEndOffsets(const ForwardedPartitions&) override {
    if (OneIn(5)) return {ForwardResponse()};
    return {{ErrorCode::kNone, upstream_.end() + (defeated_ == Defeated::kFloor ? 1000 : 0)}};
  }

  std::vector<ForwardResponse> Produce(const ForwardedPartitions&,
                                       const std::vector<SharedBytes>& batches) override {
    if (OneIn(3)) DeliverLate();
    if (OneIn(8)) clock_.Advance(30'000);
    if (OneIn(20)) return {{ErrorCode::kNotEnoughReplicas}};
    if (OneIn(5)) {
      if (OneIn(2)) late_.push_back(batches[0]);
      return {ForwardResponse()};
    }
    const auto [error, offset] = upstream_.Append(batches[0]);
    if (OneIn(5)) return {{ErrorCode::kNotLeaderOrFollower}};
    if (defeated_ == Defeated::kSplit && error == ErrorCode::kMessageTooLarge)
      return {{ErrorCode::kNotEnoughReplicas}};
    return {{error, offset}};
  }

  Result<std::vector<StoredCursor>> ReadCursors(const std::vector<CursorKey>&) override {
    if (OneIn(8)) return Fail(Errc::kTimedOut, "simulated");
    StoredCursor cursor = stored_;
    if (defeated_ == Defeated::kLeaderEpoch) cursor.leader_epoch = kNoLeaderEpoch;
    if (defeated_ == Defeated::kDoubtfulCount && cursor.serial > 0) cursor.state += " doubtful=0";
    if (defeated_ == Defeated::kDroppedCount) cursor.reset_from.reset();
    return std::vector{cursor};
  }

  std::vector<Status> CommitCursors(const std::vector<CursorCommit>& commits) override {
    const Status failure = Fail(Errc::kTimedOut, "simulated");
    if (OneIn(15) ||
        (commits[0].cursor.serial != stored_.serial + 1 && defeated_ != Defeated::kSerial))
      return {failure};
    previous_ = std::exchange(stored_, commits[0].cursor);
    return {OneIn(15) ? failure : Status()};
  }

  Result<std::vector<Offset>> ReadShareStarts(const std::string&,
                                              const std::vector<CursorKey>&) override {
    return {};
  }
  Status RewindGroups(const std::vector<CopiedPosition>&) override { return {}; }
  Status SetShareStarts(const std::string&, const std::vector<CopiedPosition>&) override {
    return {};
  }
  Status CommitCopiedPositions(const std::string&, const std::vector<CopiedPosition>&,
                               const char*) override {
    return {};
  }

  std::mt19937 random_;
  const Hazard hazard_;
  const Defeated defeated_;
  bool is_faulty_ = false;
  engine::testing::ManualClock clock_;
  std::shared_ptr<testing::ForwardSourceLog> log_ = std::make_shared<testing::ForwardSourceLog>();
  testing::ForwardTargetLog upstream_;
  std::vector<SharedBytes> late_;
  StoredCursor stored_, previous_;
  std::optional<std::pair<std::size_t, StoredCursor>> snapshot_;
  ForwardedPartition leader_;
  std::optional<ForwardedPartition> former_;
  std::set<int> ever_committed_;
  int next_value_ = 0;
  std::int64_t last_producer_ = 0;
};

TEST(ForwardSimulationTest, RecordsArriveOnceAndInOrderOrAreCounted) {
  ForEachSeed("GNEISS_FORWARD", 60, [](std::uint32_t seed) {
    for (const Hazard hazard : {Hazard::kNone, Hazard::kNoReadAccess, Hazard::kRestore,
                                Hazard::kTruncation, Hazard::kDrops}) {
      EXPECT_EQ(ForwardSimulation(seed, hazard, Defeated::kNone).Run(), "")
          << "hazard " << static_cast<int>(hazard);
    }
  });
}

bool LeadsTo(Defeated defeated, const std::string& violation, Hazard hazard = Hazard::kNone) {
  for (std::uint32_t seed = 1; seed <= 1000; ++seed) {
    if (ForwardSimulation(seed, hazard, defeated).Run() == violation) return true;
  }
  return false;
}

TEST(ForwardSimulationTest, EverySafeguardIsNeeded) {
  EXPECT_TRUE(LeadsTo(Defeated::kLogSync, "uncommitted"));
  EXPECT_TRUE(LeadsTo(Defeated::kDurableCursor, "duplicated"));
  EXPECT_TRUE(LeadsTo(Defeated::kAbortFilter, "uncommitted"));
  EXPECT_TRUE(LeadsTo(Defeated::kNewProducerId, "lost", Hazard::kRestore));
  EXPECT_TRUE(LeadsTo(Defeated::kArrivalCheck, "duplicated"));
  EXPECT_TRUE(LeadsTo(Defeated::kCheckBeforeSplit, "duplicated"));
  EXPECT_TRUE(LeadsTo(Defeated::kFloor, "duplicated"));
  EXPECT_TRUE(LeadsTo(Defeated::kSplit, "stuck"));
  EXPECT_TRUE(LeadsTo(Defeated::kLeaderEpoch, "lost", Hazard::kTruncation));
  EXPECT_TRUE(LeadsTo(Defeated::kSerial, "duplicated"));
  EXPECT_TRUE(LeadsTo(Defeated::kDoubtfulCount, "duplicated", Hazard::kNoReadAccess));
  EXPECT_TRUE(LeadsTo(Defeated::kDroppedCount, "lost", Hazard::kDrops));
}

}  // namespace
}  // namespace gneiss::server
