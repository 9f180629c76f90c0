// SPDX-License-Identifier: Apache-2.0
//
// The part of StoreSalvage that tells what is lost.
#include <algorithm>
#include <optional>

#include "engine/database/batch_cursor.h"
#include "engine/repair/store_salvage.h"
#include "engine/state/holes.h"

namespace gneiss::engine {

// Gaps are what retention and log compaction leave as well: only where there was damage they are
// losses.
Status StoreSalvage::ReportFamily(const Family& family, RepairReport& report) const {
  const auto known = families_.find(family.name());
  const auto cursor = BatchCursor::Open(known->second, ReadTier::kAll, Pinning::kPass);
  std::optional<Offset> end;
  for (Status at = cursor->Seek(Offset(0)); cursor->valid() || !at; at = cursor->Next()) {
    GNEISS_RETURN_IF_ERROR(at);
    ++report.batches_kept;
    const Offset begin = cursor->base_offset();
    if (begin > end.value_or(Offset(0)) &&
        IsSuspect(family.name(), end.value_or(Offset(0)), begin)) {
      report.lost.push_back({family.name(), end.value_or(Offset(0)), begin});
    }
    end = cursor->last_offset() + 1;
  }
  return ReportTail(family, end.value_or(Offset(0)), report);
}

// Also adds to the report what an earlier start has found lost.
Status StoreSalvage::NoteDamage(const std::string& family, RepairReport& report,
                                bool accepts_loss) {
  format::DamageNote note;
  auto file = std::ranges::find(report.files, family, &DamagedFile::partition);
  if (accepts_loss) {
    note.cause = format::LossCause::kAccepted;
  } else if (std::ranges::count(report.files, family, &DamagedFile::partition) ==
                 suspects_[family].unwritten_ranges &&
             !unknown_damage_ &&
             std::ranges::all_of(logs_.of_wal, &LogCheck::Damage::may_be_power_cut)) {
    note.cause = format::LossCause::kPowerCut;
  }
  if (file == report.files.end())
    file = std::ranges::find(report.files, "", &DamagedFile::partition);
  if (file != report.files.end()) note.file = file->name;
  if (!logs_.of_wal.empty())
    note.from_damaged_wal = {suspects_[family].wal_from, suspects_[family].wal_to};
  for (const LostRange& lost : report.lost) {
    if (lost.partition == family) note.lost.push_back({lost.from, lost.to});
  }
  if (const auto earlier = noted_losses_.find(family); earlier != noted_losses_.end()) {
    report.files.push_back({earlier->second.file, family, "found at an earlier start"});
    for (const format::OffsetRange& lost : earlier->second.lost) {
      if (std::ranges::count(note.lost, lost) == 0)
        report.lost.push_back({family, lost.begin, lost.end});
    }
  }
  note.has_salvaged_state = true;
  return AddDamageNote(*families_.at(format::kStateFamily), family, std::move(note),
                       /*sync=*/false);
}

// The log ended before it has ended at a clean shutdown, or before a damaged file does.
Status StoreSalvage::ReportTail(const Family& family, Offset end, RepairReport& report) const {
  Offset expected = end;
  GNEISS_ASSIGN_OR_RETURN(const auto partition, PartitionOf(family.name()));
  if (partition) {
    GNEISS_ASSIGN_OR_RETURN(const auto value, StateValue(format::CheckpointKey(*partition)));
    if (value) {
      GNEISS_ASSIGN_OR_RETURN(const auto checkpoint, format::DecodeCheckpoint(*value));
      expected = std::max(expected, checkpoint.log_end);
    }
  }
  if (const auto suspect = suspects_.find(family.name()); suspect != suspects_.end()) {
    for (const auto& [from, to] : suspect->second.files) expected = std::max(expected, to + 1);
  }
  if (expected > end) report.lost.push_back({family.name(), end, expected});
  return {};
}

bool StoreSalvage::IsSuspect(const std::string& family, Offset from, Offset to) const {
  if (unknown_damage_) return true;
  const auto suspect = suspects_.find(family);
  const Offset wal_from = suspect == suspects_.end() ? Offset(0) : suspect->second.wal_from;
  if (!logs_.of_wal.empty() && to > wal_from) return true;
  if (suspect == suspects_.end()) return false;
  return std::ranges::any_of(suspect->second.files, [&](const auto& file) {
    return file.first < to && file.second >= from;
  });
}

}  // namespace gneiss::engine
