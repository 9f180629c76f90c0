// SPDX-License-Identifier: Apache-2.0
#include "server/testing/replication/broker.h"

#include <utility>

#include "server/metadata/lost_replicas.h"
#include "server/replica/partitions/log_role.h"

namespace gneiss::server::replication_simulation {
namespace {

using engine::ReplicaMark;

constexpr milliseconds kTick{100}, kLagMax{500}, kAlterPartitionTimeout{300};

}  // namespace

Broker::Broker(World& world, int id)
    : world_(world),
      id_(id),
      epoch_(world.controller.now().broker_epochs.at(static_cast<std::size_t>(id))) {
  config_->min_insync_replicas = world_.controller.min_isr();
  config_->cleanup_compact = world_.is_compacted;
  process_.after_task = [this] {
    Observe();
    if (is_up()) disk_.Wake();
  };
  disk_.Open();
  BeginIncarnation();
}

ReplicaPlan Broker::plan() const {
  return PlanForReplica(log().health(), image_.partition, BrokerId(id_), *config_, failed_repairs_);
}

bool Broker::is_settled() const {
  if (partition_ == nullptr || is_applying_ || applied_images_ < world_.controller.images().size())
    return false;
  return disk_.is_idle() && pending_appends_ == 0 &&
         observed_.high_watermark == observed_.log_end &&
         observed_.log_end >= world_.oracle.committed_end() && !plan().needs_repair() &&
         !(is_wrong_on_disk_ && partition_->leads);
}

// ---- The process ----

void Broker::Stop(Shutdown how) {
  world_.Trace("broker", id_, "stops", static_cast<int>(how));
  if (how == Shutdown::kControlled && led() != nullptr) partition_->replicas->Resign();
  disk_.Close(how);
  if (how == Shutdown::kControlled && pending_appends_ > 0)
    world_.oracle.Blame("a shutdown leaves an append without a response");
  clean_shutdown_epoch_ = how == Shutdown::kControlled ? std::optional(epoch_) : std::nullopt;
  partition_.reset();
  ++process_.incarnation;
  process_.paused_until = {};
  world_.controller.OnProcessEnded(id_);
  world_.time.After(world_.Delay(2), [this] { Start(); });
}

void Broker::Start() {
  const std::optional<std::int64_t> epoch = world_.controller.Register(id_, clean_shutdown_epoch_);
  if (!epoch) return world_.time.After(kTick, [this] { Start(); });
  epoch_ = *epoch;
  applied_images_ = world_.controller.images().size() - 1;  // none from before the registration
  disk_.Open();
  if (is_wrong_on_disk_ && !log().health().Has(ReplicaMark::kProvenWrong))
    world_.oracle.Blame("a restart forgets that a replica is wrong");
  BeginIncarnation();
}

void Broker::BeginIncarnation() {
  world_.Trace("broker", id_, "starts");
  ++process_.incarnation;
  partition_.reset();
  fetcher_.Stop();
  is_applying_ = does_log_lead_ = false;
  observed_ = {};
  loaded_end_ = log().store().end();
  last_acknowledged_ = kNoOffset;
  pending_appends_ = failed_repairs_ = 0;
  Post([this] { Tick(); });
}

void Broker::Tick() {
  world_.time.After(kTick, [this] { Tick(); }, &process_);
  if (partition_ == nullptr) return;
  const TimePoint now = world_.time.Now();
  fetcher_.CheckTimeout();
  if (partition_->leads) partition_->replicas->MaybeShrinkIsr(now);
  if (world_.time.OneIn(5)) disk_.SaveOffsets();
  if (world_.time.OneIn(20)) log().store().Sync();
  if (now < world_.CutUntil(id_, kController)) return;
  last_heartbeat_ = now;
  if (is_applying_) return;
  Repair();
  world_.controller.Unfence(id_, epoch_);
  if (image_.partition.leader < BrokerId(0))
    world_.controller.ReportLogEnd(id_, epoch_, log(), image_.partition.leader_epoch);
  // As PartitionTable::OpenDeferred.
  if ((image_.partition.leader == BrokerId(id_) && !partition_->leads) || plan().is_discarded)
    ApplyImage();
}

// As DiskMonitor and DirectoryReports.
void Broker::Repair() {
  const auto mark = [this](ReplicaMark what) { log().SetMark(what, true, [](const Status&) {}); };
  if (plan().leaves_isr && world_.time.OneIn(10))  // the replacement times out
    log().SetMark(ReplicaMark::kNeedsReplacement, false, [](const Status&) {});
  const ReplicaPlan now = plan();
  if (now.needs_repair() && !now.leaves_isr) {
    if (now.patches && world_.time.OneIn(3)) {
      if (world_.is_compacted) mark(ReplicaMark::kPatched);
      disk_.Patch();
    } else if (now.replacement == ReplicaPlan::Replacement::kDue) {
      mark(ReplicaMark::kNeedsReplacement);
    }
    ++failed_repairs_;
  }
  const bool is_lost =
      now.hands_over || (now.leaves_isr && now.replacement != ReplicaPlan::Replacement::kAwaitsIsr);
  if (is_lost != IsLost(image_.partition, BrokerId(id_))) world_.controller.SetLost(id_, is_lost);
}

void Broker::MarkWrong() {
  if (log().offsets().log_end == Offset(0)) return;
  log().SetMark(ReplicaMark::kProvenWrong, true, [this](const Status& stored) {
    if (stored && log().health().Has(ReplicaMark::kProvenWrong)) is_wrong_on_disk_ = true;
  });
}

// ---- Metadata ----

void Broker::FetchMetadata() {
  if (!is_up() || is_applying_ || applied_images_ == world_.controller.images().size()) return;
  is_applying_ = true;
  const auto apply = [this] {
    // One response may bring several changes, of which the broker sees only the result.
    applied_images_ = world_.time.Pick(applied_images_ + 1, world_.controller.images().size());
    image_ = world_.controller.images()[applied_images_ - 1];
    ApplyImage();
  };
  world_.time.At(std::max(world_.time.Now(), world_.CutUntil(id_, kController)) +
                     world_.Delay(world_.odds.metadata),
                 apply, &process_);
}

void Broker::ApplyImage() {
  if (plan().is_discarded && disk_.is_idle()) {
    ++world_.coverage.replacements;
    if (led() != nullptr) partition_->replicas->Resign();
    disk_.Replace();
    is_wrong_on_disk_ = false;
    BeginIncarnation();
  }
  const PartitionImage& image = image_.partition;
  const bool is_leader = image.leader == BrokerId(id_);
  if (is_leader && !does_log_lead_)
    world_.oracle.CheckHasCommitted("a new leader", log(), image.leader_epoch);
  const Result<bool> leads = AssumeRole(log(), image, is_leader);
  if (!leads) return world_.oracle.Blame("a partition is not served: ", leads.error().detail);
  world_.Trace("broker", id_, *leads ? "leads" : "follows", "in epoch", image.leader_epoch);
  if (is_leader && !*leads) ++world_.coverage.elections_while_truncating;
  does_log_lead_ = *leads;
  is_applying_ = true;
  // Other threads run in between.
  world_.time.After(
      world_.Delay(world_.odds.metadata), [this] { TakeRole(does_log_lead_); }, &process_);
}

// As Replication::BecomeLeader and BecomeFollower.
void Broker::TakeRole(bool leads) {
  is_applying_ = false;
  const PartitionImage& image = image_.partition;
  const TimePoint now = world_.time.Now();
  if (partition_ != nullptr && partition_->leader_epoch == image.leader_epoch &&
      partition_->leads == leads) {
    if (leads) partition_->replicas->Changed(image, config_->min_insync_replicas, now);
    return;
  }
  if (led() != nullptr) partition_->replicas->Close();
  fetcher_.Stop();
  Partition next{
      log().topic_partition(), {}, image.leader_epoch, disk_.log(), config_, nullptr, leads};
  if (leads) {
    const auto propose = [this](const std::shared_ptr<ReplicaSet>& replicas) {
      Post([this, replicas] { Propose(replicas); });
    };
    next.replicas = ReplicaSet::Create({next.tp, {}, next.log, {BrokerId(id_), kLagMax}, propose},
                                       image, config_->min_insync_replicas, now);
  }
  partition_ = std::make_shared<const Partition>(std::move(next));
  if (image.leader >= BrokerId(0) && image.leader != BrokerId(id_))
    fetcher_.Follow(world_.broker(image.leader.value()), image.leader_epoch);
}

// As IsrUpdates. A request that has timed out may still arrive, but its response is not read.
void Broker::Propose(const std::shared_ptr<ReplicaSet>& replicas) {
  const std::optional<IsrProposal> asked = replicas->proposal();
  if (!asked || led() == nullptr || partition_->replicas != replicas) return;
  world_.Trace("broker", id_, "proposes an ISR of", asked->isr.size(), "at",
               asked->partition_epoch);
  const auto finish = [this, replicas, asked = *asked, is_over = std::make_shared<bool>(false)](
                          const std::optional<IsrAnswer>& answer) {
    if (std::exchange(*is_over, true) || led() == nullptr || partition_->replicas != replicas)
      return;
    world_.Trace("broker", id_, "gets for AlterPartition",
                 answer ? ToString(answer->error) : "nothing");
    if (answer) replicas->OnAlterPartitionResponse(asked, *answer, world_.time.Now());
    if (replicas->proposal() == asked) Propose(replicas);
  };
  const auto respond = [this, finish,
                        exists = std::weak_ptr(exists_)](const std::optional<IsrAnswer>& answer) {
    if (!exists.expired())
      world_.Send(kController, id_, &process_, std::bind_front(finish, answer));
  };
  const auto request = [this, asked = *asked, epoch = epoch_, respond] {
    world_.controller.AlterPartition(id_, epoch, asked, respond);
  };
  // These are few, so they stall more often than other messages.
  world_.time.After(world_.Delay(world_.odds.metadata / 4),
                    [this, request] { world_.Send(id_, kController, nullptr, request); });
  world_.time.After(kAlterPartitionTimeout, std::bind_front(finish, std::nullopt), &process_);
}

// ---- Requests ----

void Broker::Append(const records::ValidatedBatch& batch, const engine::AppendTerms& terms,
                    engine::AppendDone done) {
  ++pending_appends_;
  const Oracle::BatchId id = batch.header.max_timestamp;
  auto check = [this, id, terms, incarnation = process_.incarnation,
                done = std::move(done)](Result<engine::AppendResult> result) mutable {
    if (incarnation != process_.incarnation) return;  // a stalled read has outlived its process
    --pending_appends_;
    world_.Trace("broker", id_, "responds to batch", id, result ? result->base_offset : kNoOffset,
                 result ? "" : result.error().detail.c_str());
    if (image_.partition.leader_epoch > terms.as + 1) ++world_.coverage.appends_across_epochs;
    if (result) CheckResponse(id, terms.acks, *result);
    done(std::move(result));
  };
  log().Append(batch, terms, std::move(check));
}

void Broker::CheckResponse(Oracle::BatchId id, engine::Acks acks,
                           const engine::AppendResult& result) {
  Oracle& oracle = world_.oracle;
  if (acks == engine::Acks::kWritten) {
    const auto written = log().store().Seek(result.base_offset);
    if (!written || written->header.max_timestamp != id) oracle.Blame("acks=1 precedes the write");
    if (!does_log_lead_) oracle.Blame("a follower acknowledges offset ", result.base_offset);
    return;
  }
  Observe();
  oracle.CheckAcknowledged(id, result);
  ++(result.duplicate ? world_.coverage.duplicates : world_.coverage.acknowledged);
  if (world_.time.OneIn(4)) disk_.Overtake();
  // Coordinators apply their records in the order of the responses.
  if (!result.duplicate &&
      std::exchange(last_acknowledged_, result.base_offset) > result.base_offset)
    oracle.Blame("offset ", result.base_offset, " is acknowledged after a later one");
}

std::optional<FetchedPartition> Broker::Read(const PartitionPtr& partition,
                                             const FetchTarget& target, FetchLimits limits) {
  const std::uint64_t incarnation = process_.incarnation;
  const FetchItem item{&target, partition,
                       partition != nullptr ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower};
  limits.bytes_max = SIZE_MAX;
  limits.clock = &world_.time;
  FetchPass pass({&item, 1}, limits);
  pass.Run();
  if (incarnation != process_.incarnation) return std::nullopt;
  return std::move(pass.TakeAnswers().front());
}

void Broker::Observe() {
  if (partition_ == nullptr) return;
  const engine::LogOffsets was = std::exchange(observed_, log().offsets());
  const engine::LogOffsets& now = observed_;
  if (now.reloads != was.reloads) {
    world_.oracle.CheckProducers(log());
    is_wrong_on_disk_ =
        is_wrong_on_disk_ &&
        log().health().Has(ReplicaMark::kProvenWrong);  // a full truncation clears it
  } else if (now.high_watermark == was.high_watermark && now.log_end == was.log_end) {
    return;
  }
  world_.Trace("broker", id_, "has", now.log_start, now.last_stable, now.high_watermark,
               now.log_end, "reloads", now.reloads);
  const bool was_reset = now.rewind_id != was.rewind_id && now.log_start == now.log_end;
  if (now.high_watermark < was.high_watermark && !was_reset)
    world_.oracle.Blame("a high watermark goes back");
  world_.oracle.NoteCommitted(log(), std::max(was.high_watermark, now.log_start),
                              now.high_watermark, image_.partition.leader_epoch);
}

}  // namespace gneiss::server::replication_simulation
