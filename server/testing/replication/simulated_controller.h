// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "engine/api/partition_log.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/metadata_image.h"
#include "server/replica/replication/leader_state.h"

namespace gneiss::server::testing {

// What the metadata say of one partition with three replicas, and of their brokers.
struct SimulatedImage {
  PartitionImage partition;
  std::array<std::int64_t, 3> broker_epochs{};
  std::array<bool, 3> fenced{};
  bool operator==(const SimulatedImage&) const = default;
};

// The controllers as the brokers of the replication simulation see them. Threads: the test's.
class PartitionController {
 public:
  virtual ~PartitionController() = default;

  // All images, in order: each broker applies them at its own pace.
  virtual const std::vector<SimulatedImage>& images() const = 0;
  const SimulatedImage& now() const { return images().back(); }

  // The broker's heartbeats have stopped.
  virtual void Fence(int id) = 0;
  // A broker has started; its new epoch, or none if it must ask again. `previous`: that of its last
  // life if it can prove that it has lost nothing since.
  virtual std::optional<std::int64_t> Register(int id, std::optional<std::int64_t> previous) = 0;
  // A heartbeat of a broker that has applied all images.
  virtual void Unfence(int id, std::int64_t broker_epoch) = 0;
  using IsrResponder = std::function<void(const std::optional<IsrAnswer>&)>;  // none: it failed
  virtual void AlterPartition(int sender, std::int64_t broker_epoch, const IsrProposal& asked,
                              IsrResponder respond) = 0;

  // An operator moves the leadership, if that broker is in the ISR.
  virtual void Elect(int /*id*/) {}
  // AssignReplicasToDirs, with the lost directory or a real one.
  virtual bool has_lost_replicas() const { return false; }
  virtual void SetLost(int /*id*/, bool /*is_lost*/) {}

  virtual std::int32_t min_isr() const { return 2; }
  virtual bool elects_longest_log() const { return false; }
  virtual void ReportLogEnd(int /*id*/, std::int64_t /*broker_epoch*/,
                            const engine::PartitionLog& /*log*/, LeaderEpoch /*current*/) {}
  virtual void OnProcessEnded(int /*id*/) {}
  virtual void Pass(std::chrono::milliseconds /*time*/) {}
  virtual void Heal() {}  // no more faults
};

// SimulatedController decides about one partition as Kafka's controllers do: who leads it, who is
// in sync, and who may lead when nobody is (eligible leader replicas, KIP-966; when there
// is none of those either, the last leader). Threads: the test's.
class SimulatedController final : public PartitionController {
 public:
  static constexpr int kBrokers = 3;

  // `raises_epoch_on_shrink`: as levels before 3.6 do.
  SimulatedController(std::int32_t min_isr, bool raises_epoch_on_shrink)
      : min_isr_(min_isr), raises_epoch_on_shrink_(raises_epoch_on_shrink) {
    now_.partition.leader = BrokerId(0);
    for (int id = 0; id < kBrokers; ++id) {
      now_.partition.replicas.push_back(BrokerId(id));
      now_.partition.isr.push_back(BrokerId(id));
      now_.broker_epochs.at(static_cast<std::size_t>(id)) = id + 1;
    }
    images_.push_back(now_);
  }

  const std::vector<SimulatedImage>& images() const override { return images_; }
  std::int32_t min_isr() const override { return min_isr_; }

  void Fence(int id) override {
    if (fenced(id)) return;
    fenced(id) = true;
    Change(Without(now_.partition.isr, BrokerId(id)), {.gone = BrokerId(id)});
    images_.push_back(now_);
  }

  std::optional<std::int64_t> Register(int id, std::optional<std::int64_t> previous) override {
    const BrokerId broker(id);
    const bool clean = previous == epoch(id);
    fenced(id) = true;
    Change(Without(now_.partition.isr, broker),
           clean ? Reason{.gone = broker} : Reason{.unclean = broker});
    epoch(id) = ++last_epoch_;
    images_.push_back(now_);
    return epoch(id);
  }

  void Unfence(int id, std::int64_t broker_epoch) override {
    if (broker_epoch != epoch(id) || !fenced(id)) return;
    fenced(id) = false;
    if (now_.partition.leader < BrokerId(0)) {
      Change(now_.partition.isr, {.back = BrokerId(id)});
    }
    images_.push_back(now_);
  }

  void AlterPartition(int sender, std::int64_t broker_epoch, const IsrProposal& asked,
                      IsrResponder respond) override {
    respond(Alter(sender, broker_epoch, asked));
  }

  void Elect(int id) override {
    PartitionImage& partition = now_.partition;
    if (!partition.IsInSync(BrokerId(id)) || IsLost(partition, BrokerId(id))) return;
    partition.leader = BrokerId(id);
    partition.leader_epoch += 1;
    ++partition.partition_epoch;
    images_.push_back(now_);
  }

  bool has_lost_replicas() const override { return true; }
  void SetLost(int id, bool is_lost) override {
    PartitionImage& partition = now_.partition;
    const Ids others = Without(partition.isr, BrokerId(id));
    if (is_lost == IsLost(partition, BrokerId(id)) || (is_lost && others.empty())) return;
    partition.directories.resize(kBrokers);
    partition.directories[static_cast<std::size_t>(id)] = is_lost ? kLostDirectory : Uuid();
    ++partition.partition_epoch;
    if (!is_lost) partition.leader_epoch += 1;  // as our own controllers do
    Change(is_lost ? others : partition.isr, {});
    images_.push_back(now_);
  }

 private:
  IsrAnswer Alter(int sender, std::int64_t broker_epoch, const IsrProposal& asked) {
    const PartitionImage& partition = now_.partition;
    if (broker_epoch != epoch(sender)) return {.error = ErrorCode::kStaleBrokerEpoch, .isr = {}};
    if (partition.leader != BrokerId(sender) || asked.leader_epoch != partition.leader_epoch) {
      return {.error = ErrorCode::kFencedLeaderEpoch, .isr = {}};
    }
    if (asked.partition_epoch != partition.partition_epoch) {
      return {.error = ErrorCode::kInvalidUpdateVersion, .isr = {}};
    }
    std::vector<BrokerId> isr;
    for (const IsrProposal::Member& member : asked.isr) {
      const int id = member.id.value();
      const bool other_life =
          member.broker_epoch != kNoBrokerEpoch && member.broker_epoch != epoch(id);
      if (fenced(id)) {  // as our own controllers do
        ++now_.partition.partition_epoch;
        images_.push_back(now_);
      }
      if (fenced(id) || other_life) return {.error = ErrorCode::kIneligibleReplica, .isr = {}};
      isr.push_back(member.id);
    }
    Change(isr, {});
    images_.push_back(now_);
    return {.leader_epoch = partition.leader_epoch,
            .partition_epoch = partition.partition_epoch,
            .isr = partition.isr};
  }

  // Which broker is the cause of a change, if one is.
  struct Reason {
    BrokerId unclean{-1};  // it may have lost records
    BrokerId gone{-1};
    BrokerId back{-1};
  };
  using Ids = std::vector<BrokerId>;

  static bool Has(const Ids& ids, BrokerId id) { return std::ranges::find(ids, id) != ids.end(); }
  static Ids Without(Ids ids, BrokerId id) {
    std::erase(ids, id);
    return ids;
  }
  bool& fenced(int id) { return now_.fenced.at(static_cast<std::size_t>(id)); }
  std::int64_t& epoch(int id) { return now_.broker_epochs.at(static_cast<std::size_t>(id)); }

  void Change(Ids isr, const Reason& reason) {
    PartitionImage& partition = now_.partition;
    const PartitionImage before = partition;
    Ids eligible;
    if (std::ssize(isr) < min_isr_) {
      for (const BrokerId id : partition.replicas) {
        const bool was = Has(partition.eligible_leader_replicas, id) || Has(before.isr, id);
        if (was && !Has(isr, id) && id != reason.unclean) eligible.push_back(id);
      }
    }
    if (partition.leader >= BrokerId(0)) last_leader_ = partition.leader;
    const auto may_lead = [&](BrokerId id) {
      if (id < BrokerId(0) || id == reason.gone || id == reason.unclean) return false;
      if (id != reason.back && fenced(id.value())) return false;
      if (IsLost(partition, id)) return false;
      if (!isr.empty()) return Has(isr, id);
      return eligible.empty() ? id == last_leader_ : Has(eligible, id);
    };
    if (!may_lead(partition.leader)) {
      const auto next = std::ranges::find_if(partition.replicas, may_lead);
      partition.leader = next != partition.replicas.end() ? *next : BrokerId(-1);
    }
    if (partition.leader >= BrokerId(0) && !Has(isr, partition.leader)) {
      isr = {partition.leader};
      std::erase(eligible, partition.leader);
    }
    partition.eligible_leader_replicas = std::move(eligible);
    partition.isr = std::move(isr);
    const bool shrinks = std::ranges::any_of(
        before.isr, [&partition](BrokerId id) { return !Has(partition.isr, id); });
    if (partition.leader != before.leader || (shrinks && raises_epoch_on_shrink_)) {
      partition.leader_epoch += 1;
    }
    if (partition != before) ++partition.partition_epoch;
  }

  const std::int32_t min_isr_;
  const bool raises_epoch_on_shrink_;
  SimulatedImage now_;
  BrokerId last_leader_{0};
  std::int64_t last_epoch_ = 10;
  std::vector<SimulatedImage> images_;
};

}  // namespace gneiss::server::testing
