// SPDX-License-Identifier: Apache-2.0
// MirrorState between a model of upstream's log and one of the local log, under seeded faults.
#include <algorithm>
#include <map>
#include <random>
#include <string>

#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "protocol/records/batch_builder.h"
#include "server/upstream/mirror/mirror_state.h"

namespace gneiss::server {
namespace {

// What happens to upstream's log, besides writes and clean elections.
enum class Hazard : std::uint8_t { kRetention, kTruncation, kCompaction, kCompactedTruncation };

// The safeguard that the simulated fetcher keeps from working.
enum class Defeated : std::uint8_t {
  kNone,
  kCrc,
  kLastBatch,
  kVerifyAfterElection,
  kTruncationCheck,
  kEndProbe,
  kSecondOutOfRange,
  kLogStart,
  kFullTruncation,
  kCompactedComparison,
  kTombstoneAge,
  kStoredCaughtUpAt,
};

constexpr std::int64_t kDeleteRetentionMs = 86'400'000;

struct ModelRecord {
  Offset offset;
  std::string key;
  std::optional<std::string> value;
};

struct ModelBatch {
  int id = 0;
  int previous_id = 0;  // of the batch that was the last one when this was written
  Offset base;
  Offset next;
  TimestampMs time;
  std::vector<ModelRecord> content{};
  TimestampMs delete_horizon = INT64_MAX;  // set by the first compaction

  std::string Encode(LeaderEpoch epoch) const {
    records::BatchBuilder builder({.base_offset = base, .leader_epoch = epoch});
    for (const ModelRecord& record : content) {
      builder.AddAt(record.offset, {.timestamp = time, .key = record.key, .value = record.value});
    }
    builder.SetLastOffset(next - 1);
    return builder.Build().value();
  }
};

struct ModelLog {
  Offset start{0};
  std::vector<ModelBatch> batches{};

  Offset end() const { return batches.empty() ? start : batches.back().next; }

  void AdvanceStart(Offset to) {
    start = std::max(start, to);
    std::erase_if(batches, [this](const ModelBatch& batch) { return batch.next <= start; });
  }

  void LoseBatches(int count) {
    for (; count > 0 && !batches.empty(); --count) batches.pop_back();
  }

  // As in Kafka, the last batch stays even without records.
  void Compact(TimestampMs now) {
    std::map<std::string, Offset> newest;
    for (const ModelBatch& batch : batches) {
      for (const ModelRecord& record : batch.content) newest[record.key] = record.offset;
    }
    for (ModelBatch& batch : batches) {
      std::erase_if(batch.content, [&](const ModelRecord& record) {
        return record.offset < newest[record.key] || (!record.value && batch.delete_horizon < now);
      });
      batch.delete_horizon = std::min(batch.delete_horizon, now + kDeleteRetentionMs);
    }
    std::erase_if(batches, [last = end()](const ModelBatch& batch) {
      return batch.content.empty() && batch.next != last;
    });
  }

  std::map<std::string, std::string> Table() const {
    std::map<std::string, std::string> table;
    for (const ModelBatch& batch : batches) {
      for (const ModelRecord& record : batch.content) {
        table.erase(record.key);
        if (record.value) table[record.key] = *record.value;
      }
    }
    return table;
  }
};

class MirrorSimulation {
 public:
  MirrorSimulation(std::uint32_t seed, Hazard hazard, Defeated defeated)
      : random_(seed), hazard_(hazard), defeated_(defeated) {}

  // The first violated guarantee, or nothing.
  std::string Run() {
    for (int steps = 20 + Below(300); steps > 0 && IsRunning(); --steps) Step();
    is_faulty_ = false;
    high_watermark_ = upstream_.end();
    for (std::size_t i = 0; i < upstream_.batches.size() + 5 && IsRunning(); ++i) Fetch();
    return violation_.empty() ? Verdict() : violation_;
  }

 private:
  int Below(std::int64_t bound) {
    return static_cast<int>(random_() % static_cast<std::uint64_t>(bound));
  }
  bool Fault(int one_in) { return is_faulty_ && Below(one_in) == 0; }
  bool IsRunning() const { return violation_.empty() && !state_.divergence(); }

  void Step() {
    now_ = now_ + 1 + Below(1000);
    if (Fault(2)) Write();
    if (Fault(2)) high_watermark_ = upstream_.end();
    if (Fault(15)) Elect();
    if (Fault(20)) ApplyHazard();
    if (Fault(40)) Outage();
    if (Fault(20)) Restart();
    Fetch();
  }

  void Write() {
    ModelBatch batch{.id = ++last_id_,
                     .previous_id = upstream_.batches.empty() ? 0 : upstream_.batches.back().id,
                     .base = upstream_.end(),
                     .next = upstream_.end() + 1 + Below(3),
                     .time = now_};
    for (Offset offset = batch.base; offset < batch.next; offset = offset + 1) {
      batch.content.push_back({offset, std::to_string(Below(30)), std::to_string(batch.id)});
      if (Below(4) == 0) batch.content.back().value.reset();
    }
    upstream_.batches.push_back(std::move(batch));
  }

  // The new leader's high watermark may lag.
  void Elect() {
    ModelLog known = upstream_;
    known.LoseBatches(Below(4));
    high_watermark_ = std::min(high_watermark_, std::max(known.end(), settled_));
    if (defeated_ != Defeated::kVerifyAfterElection) state_.RequireVerification();
  }

  void ApplyHazard() {
    if (hazard_ == Hazard::kRetention) {
      upstream_.AdvanceStart(upstream_.start + Below(high_watermark_ - upstream_.start + 1));
    } else if (hazard_ == Hazard::kCompaction) {
      high_watermark_ = upstream_.end();
      if (Fault(3)) local_.Compact(now_);
      upstream_.Compact(now_);
    } else {
      upstream_.LoseBatches(Below(4));
      settled_ = std::min(settled_, upstream_.end());
      may_diverge_ |= upstream_.end() < local_.end();
      Elect();
      for (int count = Below(5); count > 0; --count) Write();
    }
  }

  void Outage() {
    for (int count = Below(15); count > 0; --count) Write();
    high_watermark_ = upstream_.end();
    if (Fault(3)) {
      if (hazard_ == Hazard::kCompaction && Fault(2)) ApplyHazard();
      now_ = now_ + 2 * kDeleteRetentionMs;
      settled_ = upstream_.end();
      may_diverge_ |= hazard_ == Hazard::kCompaction;
    }
    if (Fault(2)) ApplyHazard();
    state_.RequireVerification();
  }

  void Restart() {
    // A power cut. It cannot lose what was written before a compaction or a long outage.
    if (hazard_ != Hazard::kCompaction) local_.LoseBatches(Below(3));
    const TimestampMs stored = std::exchange(state_, {}).caught_up_at();
    if (defeated_ != Defeated::kStoredCaughtUpAt) state_.RestoreCaughtUpAt(stored);
  }

  MirrorState::Log DescribeLocalLog() const {
    MirrorState::Log log{.start = local_.start, .end = local_.end()};
    const auto last = std::find_if(local_.batches.rbegin(), local_.batches.rend(),
                                   [](const ModelBatch& batch) { return !batch.content.empty(); });
    if (last != local_.batches.rend() && defeated_ != Defeated::kLastBatch) {
      log.last_batch = SplitUpstreamBatches(SharedBytes::Own(last->Encode(LeaderEpoch(0))))->at(0);
    }
    if (hazard_ >= Hazard::kCompaction && defeated_ != Defeated::kCompactedComparison) {
      log.delete_retention_ms =
          kDeleteRetentionMs * (defeated_ == Defeated::kTombstoneAge ? 1000 : 1);
    }
    return log;
  }

  void Fetch() {
    const MirrorState::Log log = DescribeLocalLog();
    const Offset offset = state_.FetchOffset(log);
    if (offset > upstream_.end() && defeated_ == Defeated::kTruncationCheck) return;
    const Offset limit = defeated_ == Defeated::kEndProbe ? high_watermark_ : upstream_.end();
    const bool is_spurious = hazard_ != Hazard::kRetention && state_.is_verified() && Fault(30);
    if (is_spurious && defeated_ == Defeated::kSecondOutOfRange) OutOfRange(log);
    if (offset < upstream_.start || offset > limit || is_spurious) return OutOfRange(log);

    auto batches = SplitUpstreamBatches(ReadUpstream(offset));
    if (!batches) return state_.RequireVerification();
    if (defeated_ == Defeated::kCrc && !batches->empty()) {
      batches->back().bytes = MaybeDamaged(std::string(batches->back().bytes.text()));
    }
    for (const SharedBytes& bytes :
         state_.OnFetched(log, {upstream_.start, high_watermark_, *batches}, now_)) {
      Append(bytes);
    }
    if (state_.is_verified() && defeated_ != Defeated::kLogStart) {
      local_.AdvanceStart(state_.upstream_start());
    }
  }

  void OutOfRange(const MirrorState::Log& log) {
    if (state_.OnOutOfRange(log, upstream_.start) && defeated_ != Defeated::kFullTruncation) {
      if (upstream_.start <= local_.end()) violation_ = "destroyed";
      local_ = {.start = upstream_.start};
    }
  }

  // A response may have no room for the partition, or end within a batch.
  SharedBytes ReadUpstream(Offset offset) {
    std::string bytes;
    int count = Fault(8) ? 0 : 1 + Below(4);
    for (const ModelBatch& batch : upstream_.batches) {
      if (batch.next <= offset) continue;
      if (batch.next > high_watermark_ || count-- == 0) break;
      bytes += batch.Encode(LeaderEpoch(7));
    }
    if (!bytes.empty() && Fault(8)) bytes.resize(bytes.size() - 1 - random_() % 60);
    return MaybeDamaged(std::move(bytes));
  }

  SharedBytes MaybeDamaged(std::string bytes) {
    if (!bytes.empty() && Fault(20)) bytes.back() ^= 1;
    return SharedBytes::Own(std::move(bytes));
  }

  void Append(const SharedBytes& bytes) {
    const Offset base = records::BatchHeader::Parse(bytes.view())->base_offset;
    const auto source = std::ranges::find(upstream_.batches, base, &ModelBatch::base);
    if (source == upstream_.batches.end() || source->Encode(LeaderEpoch(7)) != bytes.text()) {
      violation_ = "damaged";
      return;
    }
    if (source->next <= local_.end()) violation_ = "duplicated";
    if (hazard_ != Hazard::kCompaction) {
      if (base > local_.end()) violation_ = "skipped";
      if (!local_.batches.empty() && source->previous_id != 0 &&
          source->previous_id != local_.batches.back().id) {
        violation_ = "mixed histories";
      }
    }
    local_.batches.push_back(*source);
  }

  std::string Verdict() const {
    if (state_.divergence()) return may_diverge_ ? "" : "stopped needlessly";
    if (local_.end() > upstream_.end()) return "truncation unnoticed";
    if (local_.end() < upstream_.end() || !state_.is_verified()) return "stuck";
    if (local_.start != upstream_.start) return "other log start";
    return local_.Table() == upstream_.Table() ? "" : "other keys";
  }

  std::mt19937 random_;
  const Hazard hazard_;
  const Defeated defeated_;
  bool is_faulty_ = true;
  bool may_diverge_ = false;
  TimestampMs now_{1'700'000'000'000};
  ModelLog upstream_;
  Offset high_watermark_{0};  // upstream's
  Offset settled_{0};         // a high watermark that all replicas have known for days
  int last_id_ = 0;
  ModelLog local_;
  MirrorState state_;
  std::string violation_;
};

TEST(MirrorSimulationTest, TheCopyEqualsUpstreamOrStopsForAReason) {
  ForEachSeed("GNEISS_MIRROR", 150, [](std::uint32_t seed) {
    for (const Hazard hazard : {Hazard::kRetention, Hazard::kTruncation, Hazard::kCompaction,
                                Hazard::kCompactedTruncation}) {
      EXPECT_EQ(MirrorSimulation(seed, hazard, Defeated::kNone).Run(), "")
          << "hazard " << static_cast<int>(hazard);
    }
  });
}

bool LeadsTo(Defeated defeated, const std::string& violation, Hazard hazard) {
  for (std::uint32_t seed = 1; seed <= 2000; ++seed) {
    if (MirrorSimulation(seed, hazard, defeated).Run() == violation) return true;
  }
  return false;
}

TEST(MirrorSimulationTest, EverySafeguardIsNeeded) {
  EXPECT_TRUE(LeadsTo(Defeated::kCrc, "damaged", Hazard::kRetention));
  EXPECT_TRUE(LeadsTo(Defeated::kLastBatch, "mixed histories", Hazard::kTruncation));
  EXPECT_TRUE(LeadsTo(Defeated::kVerifyAfterElection, "mixed histories", Hazard::kTruncation));
  EXPECT_TRUE(LeadsTo(Defeated::kTruncationCheck, "truncation unnoticed", Hazard::kTruncation));
  EXPECT_TRUE(LeadsTo(Defeated::kEndProbe, "stopped needlessly", Hazard::kRetention));
  EXPECT_TRUE(LeadsTo(Defeated::kSecondOutOfRange, "stopped needlessly", Hazard::kCompaction));
  EXPECT_TRUE(LeadsTo(Defeated::kLogStart, "other log start", Hazard::kRetention));
  EXPECT_TRUE(LeadsTo(Defeated::kFullTruncation, "stuck", Hazard::kRetention));
  EXPECT_TRUE(LeadsTo(Defeated::kCompactedComparison, "stopped needlessly", Hazard::kCompaction));
  EXPECT_TRUE(LeadsTo(Defeated::kTombstoneAge, "other keys", Hazard::kCompaction));
  EXPECT_TRUE(LeadsTo(Defeated::kStoredCaughtUpAt, "other keys", Hazard::kCompaction));
}

}  // namespace
}  // namespace gneiss::server
