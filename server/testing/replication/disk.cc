// SPDX-License-Identifier: Apache-2.0
#include "server/testing/replication/disk.h"

#include <utility>

namespace gneiss::server::replication_simulation {

void Disk::Open() {
  engine::LogConfig config;
  config.syncs_appends = world_.syncs_each_batch;
  store_->Sync();  // as a start fsyncs the WAL that it finds
  const engine::ReplicaLog::Options options{.tp = {"t", PartitionId(0)},
                                            .topic_id = {},
                                            .ended_at = saved_.log_end,
                                            .high_watermark = saved_.high_watermark,
                                            .replication = engine::Replication::kReplicated,
                                            .clock = &world_.time};
  log_ = std::make_shared<testing::SteppedLog>(options, config, store_);
  log_->SetReadHook(std::bind_front(&Disk::Read, this));
  is_writing_ = is_writing_ahead_ = is_truncating_ = false;
  if (unreadable_from_) DamageAt(*unreadable_from_);
}

void Disk::Close(Shutdown how) {
  is_completing_ = true;
  if (how == Shutdown::kControlled) log_->Close();
  is_completing_ = false;
  if (world_.time.OneIn(2)) store_->Write();
  store_->Crash(how == Shutdown::kPowerCut ? world_.time.Pick(0UZ, store_->unsynced_changes()) : 0);
  if (how == Shutdown::kDamage) MakeHole();
  log_.reset();
}

void Disk::Replace() {
  store_ = std::make_shared<testing::MemoryStore>();
  saved_ = {};
  unreadable_from_.reset();
  Open();
}

// What LogRecovery leaves: the hole, and the state of the batches that are left.
void Disk::MakeHole() {
  namespace format = engine::format;
  Open();
  auto batches = store_->batches(log_->offsets().log_start);
  if (batches.empty()) return;
  const auto back = world_.time.Pick(
      1Z, world_.time.OneIn(2) ? std::ssize(batches) : std::min(4Z, std::ssize(batches)));
  const records::BatchHeader lost = (batches.end() - back)->header;
  batches.erase(batches.end() - back);
  store_->Apply({.facts = {{format::HoleKey(log_->ref()), format::EncodeHole(lost.base_offset)}},
                 .removed = {lost.last_offset()}});
  for (const auto& [key, value] : store_->facts()) {
    using enum format::FactKind;
    const auto fact = format::DecodeFactKey(key);
    if (fact && (fact->kind == kProducer || fact->kind == kProducersAt ||
                 fact->kind == kAbortedTransaction || fact->kind == kLeaderEpoch))
      store_->Apply({.facts = {{key, std::nullopt}}});
  }
  engine::PartitionState rebuilt(log_->ref());
  for (const auto& [header, bytes] : batches) {
    const auto marker = records::ReadMarker(records::RecordBatchView::Parse(bytes.view()).value());
    store_->Apply({.facts = rebuilt.Take(header, marker.value(), world_.time.WallMs())});
  }
  store_->Sync();
  ++world_.coverage.holes;
  world_.Trace("hole at", lost.base_offset);
}

void Disk::Schedule(int stall_odds, Task step) {
  world_.time.At(std::max(world_.time.Now(), stalled_until_) + world_.Delay(stall_odds),
                 std::move(step), &process_);
}

void Disk::Wake() {
  if (!is_writing_ && (store_->has_commits() || !store_->is_writable())) {
    is_writing_ = true;
    Schedule(store_->has_commits() ? world_.odds.write : 1, [this] { Write(); });
  }
  if (!is_writing_ahead_ && store_->can_write_ahead()) {
    is_writing_ahead_ = true;
    Schedule(world_.odds.write, [this] {
      is_writing_ahead_ = false;
      store_->WriteAhead();
    });
  }
  if (!is_truncating_ && log_->has_truncation_step()) {
    is_truncating_ = true;
    Schedule(world_.odds.sync, [this] {
      is_truncating_ = false;
      log_->StepTruncation();
    });
  }
}

void Disk::Write() {
  if (!store_->has_commits() && !store_->is_writable()) log_->ResumeStore();
  if (world_.time.OneIn(world_.odds.full_disk)) Fill();
  if (!store_->Write()) return Complete();
  // Truncations are rare, and they are the fsyncs that matter most.
  const int rarity = log_->is_truncating() ? 1 : 20;
  if (world_.time.OneIn(world_.odds.full_disk * rarity / 20)) Fill();
  Schedule(world_.odds.sync * rarity, [this] { Complete(); });
}

// A group of any size.
void Disk::Complete() {
  is_writing_ = false;
  do {
    Overtake();
  } while (store_->has_commits() && !world_.time.OneIn(5));
}

void Disk::Overtake() {
  if (!store_->has_commits() || std::exchange(is_completing_, true)) return;
  store_->Complete();
  is_completing_ = false;
}

void Disk::Fill() {
  world_.Trace("a disk is full");
  if (world_.time.OneIn(2)) store_->Write();
  store_->Fail();
}

// The background scan finds it at once.
void Disk::DamageAt(Offset offset) {
  unreadable_from_ = offset;
  log_->read_failures().Report(log_->topic_partition(), offset, {Errc::kCorrupt, "bad block"});
}

void Disk::Patch() { log_->read_failures().Forget(*std::exchange(unreadable_from_, std::nullopt)); }

Status Disk::Read(Offset from) {
  if (unreadable_from_ && from >= *unreadable_from_) return Fail(Errc::kCorrupt, "bad block");
  if (is_reading_ || !world_.time.OneIn(world_.odds.read)) return {};
  is_reading_ = true;
  process_.after_task();  // for what it has done so far
  world_.Trace("a read stalls at", from);
  world_.time.RunFor(world_.Stall());
  world_.Trace("a read resumes at", from);
  is_reading_ = false;
  return {};
}

}  // namespace gneiss::server::replication_simulation
