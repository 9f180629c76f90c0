// SPDX-License-Identifier: Apache-2.0
#include "engine/log/log_recovery.h"

#include <glog/logging.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "engine/database/batch_cursor.h"
#include "engine/database/file_cut.h"
#include "engine/log/in_doubt.h"
#include "engine/log/state_rebuild.h"
#include "engine/state/holes.h"
#include "engine/state/read_fact.h"
#include "engine/state/write_facts.h"

namespace gneiss::engine {

using format::LossCause;

LogRecovery::LogRecovery(Parts parts)
    : parts_(std::move(parts)),
      name_(parts_.family != nullptr ? parts_.family->name()
                                     : format::FamilyName(parts_.tp, parts_.ref.topic_id)) {}

Status LogRecovery::RestoreBackup() {
  GNEISS_ASSIGN_OR_RETURN(auto note, ReadDamageNote(state(), name_));
  if (!note) return {};
  is_noted_ = true;
  note_ = std::move(*note);
  const format::PartitionRef& ref = parts_.ref;
  GNEISS_ASSIGN_OR_RETURN(const auto start,
                          ReadFact(state(), format::LogStartKey(ref), format::DecodeLogStart));
  if (start) log_start_ = start->offset;
  if (!note_.has_salvaged_state) return {};

  const format::StateBackup& backup = parts_.options.backup;
  StateFacts facts;
  if (backup.log_start.offset > log_start_) {
    log_start_ = backup.log_start.offset;
    facts.push_back({format::LogStartKey(ref), format::EncodeLogStart(backup.log_start)});
  }
  GNEISS_ASSIGN_OR_RETURN(const auto tier,
                          ReadFact(state(), format::TierKey(ref), format::DecodeTier));
  const auto age = [](const format::Tier& of) {
    return std::tuple(of.epoch, of.end, of.log_start.offset);
  };
  if (backup.tier && (!tier || age(*backup.tier) > age(*tier)))
    facts.push_back({format::TierKey(ref), format::EncodeTier(*backup.tier)});
  if (const auto& earlier = backup.earlier_epochs; earlier.end > Offset(0)) {
    facts.push_back({format::EarlierEpochsKey(ref, earlier.producers_from),
                     format::EncodeEarlierEpochs(earlier)});
  }
  return facts.empty() ? Status() : WriteFacts(state(), facts);
}

Result<bool> LogRecovery::Run(const PartitionState& loaded) {
  FindLosses(loaded);
  is_outdated_ = IsOutdated(loaded);
  if (!is_noted_ && loaded.lost_at_end() == 0) return false;
  if (is_sole()) GNEISS_RETURN_IF_ERROR(CheckLossIsAccepted(loaded));
  if (parts_.family == nullptr) {
    // No batch can fill the gap, so each start finds it again.
    note_.cause = LossCause::kAccepted;
    if (is_sole() && !note_.lost.empty()) std::ignore = AddDamageNote(state(), name_, note_);
    return false;
  }
  const bool rebuilds = NeedsRebuild(loaded);
  if (rebuilds) GNEISS_RETURN_IF_ERROR(Rebuild(loaded));
  if (rebuilds || is_noted_)
    GNEISS_RETURN_IF_ERROR(WriteFacts(state(), {{format::DamageNoteKey(name_), std::nullopt}},
                                      /*sync=*/!note_.lost.empty()));
  return rebuilds;
}

void LogRecovery::FindLosses(const PartitionState& loaded) {
  const Offset end = loaded.found_end();
  if (loaded.lost_at_end() > 0) note_.lost.push_back({end, end + loaded.lost_at_end()});
  // A marker at the very end leaves no gap, and its coordinator may have completed the transaction.
  const auto is_open = [](const auto& entry) { return entry.second.txn_first_offset != kNoOffset; };
  const auto& wal = note_.from_damaged_wal;
  if (is_sole() && wal && end <= std::max(wal->begin, wal->end) && loaded.lost_at_end() == 0 &&
      loaded.checkpointed_end() != end &&
      std::ranges::any_of(loaded.producers().entries(), is_open))
    note_.lost.push_back({end, end + 1});
  for (format::OffsetRange& range : note_.lost) range.begin = std::max(range.begin, log_start_);
  // A mirrored log fetches its tail again.
  std::erase_if(note_.lost, [&](const format::OffsetRange& range) {
    return range.begin >= range.end ||
           (is_sole() && parts_.config.is_mirrored && range.begin >= end);
  });
  std::ranges::sort(note_.lost);
  const Offset synced = std::max(parts_.options.backup.synced_end, loaded.checkpointed_end());
  if (note_.cause == LossCause::kPowerCut && !note_.lost.empty() &&
      note_.lost.front().begin < synced)
    note_.cause = LossCause::kDamage;
}

Status LogRecovery::CheckLossIsAccepted(const PartitionState& loaded) {
  const Offset uploaded =
      loaded.tier() ? loaded.tier()->end : Offset(0);  // the bucket serves these
  const auto lost =
      std::ranges::find_if(note_.lost, [&](const auto& range) { return range.end > uploaded; });
  if (lost == note_.lost.end() || note_.cause != LossCause::kDamage ||
      parts_.options.skips_lost_records)
    return {};
  GNEISS_RETURN_IF_ERROR(AddDamageNote(state(), name_, note_));
  const std::filesystem::path& store = parts_.store.path();
  return Fail(
      Errc::kCorrupt,
      parts_.tp.ToString() + " has lost offsets " + std::to_string(lost->begin.value()) + " to " +
          std::to_string(lost->end.value() - 1) + ": " +
          (note_.file.empty() ? "a segment or WAL file in " + store.string()
                              : (store / note_.file).string()) +
          " is damaged. Restore a snapshot, or stop the broker and run `gneiss repair --data_dir=" +
          store.parent_path().string() + "` to serve the other records.");
}

// A power cut leaves a prefix of the WAL, with the state that belongs to it. Segments are lost
// independently of the transaction coordinator's log, which then does not repeat a lost marker.
bool LogRecovery::NeedsRebuild(const PartitionState& loaded) const {
  if (note_.has_salvaged_state || note_.cause != LossCause::kPowerCut) return true;
  if (!is_sole() || note_.lost.empty() || !parts_.family->segments().segmented()) return false;
  const bool has_gap = note_.lost.front().begin < loaded.found_end();
  return (has_gap && loaded.producers().has_cold()) ||
         std::ranges::any_of(loaded.producers().entries(), [has_gap](const auto& entry) {
           return entry.second.txn_first_offset != kNoOffset ||
                  (has_gap && entry.second.coordinator_epoch >= 0);
         });
}

Status LogRecovery::Rebuild(const PartitionState& loaded) {
  const format::PartitionRef& ref = parts_.ref;
  // From here on the stored state is incomplete.
  if (!std::exchange(note_.has_salvaged_state, true))
    GNEISS_RETURN_IF_ERROR(AddDamageNote(state(), name_, note_));
  GNEISS_ASSIGN_OR_RETURN(const auto ingested, parts_.store.TakeSegmentsOver(parts_.family));
  if (loaded.left_in_files() == format::LeftInFiles::kDeletedRange)
    GNEISS_RETURN_IF_ERROR(RewriteAtCut(*parts_.family, loaded.cut()->end));
  std::vector<format::OffsetRange> gaps = note_.lost;
  if (!is_sole())
    std::erase_if(gaps, [&](const auto& gap) { return gap.begin >= loaded.found_end(); });
  // A replica fetches all of it again, and is no candidate for an election beyond its hole.
  const auto note_hole = [&](Offset offset) {
    return is_sole() ? Status() : NoteHole(state(), ref, offset);
  };
  if (!gaps.empty() || (!note_.lost.empty() && note_.cause != LossCause::kPowerCut))
    GNEISS_RETURN_IF_ERROR(note_hole(note_.lost.front().begin));
  GNEISS_RETURN_IF_ERROR(
      RemoveTransactionsInDoubt(parts_.store, ref, loaded.log_start(), gaps, note_hole));
  GNEISS_ASSIGN_OR_RETURN(
      const RebuildFindings found,
      RebuildPartitionState(state(), parts_.family, ref, loaded, note_, parts_.now));
  LOG(INFO) << "partition state rebuilt from the log partition=" << parts_.tp;
  if (found.mixed_from) GNEISS_RETURN_IF_ERROR(note_hole(*found.mixed_from));
  if (parts_.config.cleanup_compact) {
    is_outdated_ = is_outdated_ || (!is_sole() && found.mixed_from);
    // Without a MANIFEST, the input files of the last compaction may have come back.
    StateFacts facts{{format::FirstDirtyKey(ref), format::EncodeFirstDirty(loaded.log_start())}};
    if (is_sole() && !gaps.empty() && note_.cause != LossCause::kPowerCut)
      facts.push_back({format::LossMarkerKey(name_), format::EncodeHole(gaps.front().begin)});
    return WriteFacts(state(), facts);
  }
  if (!found.gap) return {};
  if (!is_sole()) return note_hole(found.gap->begin);
  // Only the MANIFEST would have shown that a file is missing.
  if (!note_.file.starts_with("MANIFEST") || note_.cause == LossCause::kAccepted) return {};
  note_.lost.push_back(*found.gap);
  note_.cause = LossCause::kDamage;
  return CheckLossIsAccepted(loaded);
}

bool LogRecovery::IsOutdated(const PartitionState& loaded) const {
  if (is_sole() || !parts_.config.cleanup_compact || parts_.family == nullptr) return false;
  if (note_.lost.empty() && !loaded.hole() && !note_.from_damaged_wal) return false;
  if (!note_.lost.empty() && note_.cause != LossCause::kPowerCut) return true;
  Offset intact_end = loaded.hole().value_or(loaded.found_end());
  if (!note_.lost.empty()) intact_end = std::min(intact_end, note_.lost.front().begin);
  return MayHaveExpiredTombstones(loaded.log_start(), intact_end);
}

// A tombstone stays for delete.retention.ms, and the lost ones are newer than the last intact
// batch.
bool LogRecovery::MayHaveExpiredTombstones(Offset log_start, Offset intact_end) const {
  if (intact_end <= log_start) return false;
  const auto cursor = BatchCursor::Open(parts_.family, ReadTier::kAll, Pinning::kPass);
  if (!cursor->Seek(intact_end - 1) || !cursor->valid() || cursor->base_offset() >= intact_end)
    return true;
  const auto last = records::BatchHeader::Parse(cursor->bytes());
  return !last || last->max_timestamp > parts_.now ||
         last->max_timestamp <= parts_.now - parts_.config.delete_retention_ms;
}

}  // namespace gneiss::engine
