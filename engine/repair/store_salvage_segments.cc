// SPDX-License-Identifier: Apache-2.0
//
// The part of StoreSalvage that brings back what a killed broker has left in segments.
#include <algorithm>
#include <memory>

#include "engine/base/rocks_status.h"
#include "engine/database/partition_reader.h"
#include "engine/repair/store_salvage.h"
#include "protocol/base/clock.h"

namespace gneiss::engine {
namespace {

std::filesystem::path PathOf(const std::filesystem::path& store, const SegmentFile& file) {
  return store / format::kSegmentsDirectory / file.Name();
}

}  // namespace

Status StoreSalvage::CheckSegments() {
  GNEISS_ASSIGN_OR_RETURN(tails_, ReadJournaledTails(source_));
  GNEISS_ASSIGN_OR_RETURN(const auto files, ListSegments(source_));
  for (const SegmentFile& file : files) {
    segments_[file.family_id].push_back(file);
    const std::filesystem::path path = PathOf(source_, file);
    GNEISS_ASSIGN_OR_RETURN(const SegmentScan scan,
                            ScanSegment(path, file, [](const auto&) { return Status(); }));
    for (const DamagedBytes& damage : scan.damage) {
      segment_damage_.push_back(
          {file, DamageText(damage), !file.sealed && MayBeUnwritten(path, damage)});
    }
    if (!file.sealed || !scan.damage.empty()) continue;
    const TableScan table = CheckTable(path);  // its index may be damaged, too
    if (!table.damage.empty()) segment_damage_.push_back({file, table.damage});
  }
  return {};
}

Status StoreSalvage::SalvageSegments(RepairReport& report) {
  for (const auto& [file, damage, may_be_power_cut] : segment_damage_) {
    const auto name = names_.find(file.family_id);
    report.files.push_back({std::string(format::kSegmentsDirectory) + "/" + file.Name(),
                            name == names_.end() ? "" : name->second, damage});
    if (may_be_power_cut && name != names_.end()) ++suspects_[name->second].unwritten_ranges;
  }
  for (const auto& [name, old_id] : bound_ids_) {
    GNEISS_ASSIGN_OR_RETURN(const auto ref, PartitionOf(name));
    if (!ref) continue;
    GNEISS_ASSIGN_OR_RETURN(const auto known, StateValue(format::SegmentedKey(*ref)));
    const SegmentFiles files = std::exchange(segments_[old_id], {});
    format::Segmented segmented;
    if (known) {
      GNEISS_ASSIGN_OR_RETURN(segmented, format::DecodeSegmented(*known));
    } else if (!files.empty() && MayLackFacts()) {
      segmented = {.begin = files.front().begin, .facts_end = files.front().begin};
    } else {
      continue;  // nobody was told of what is in them, or there are none
    }
    GNEISS_ASSIGN_OR_RETURN(const auto family, FamilyNamed(name));
    Offset log_start;
    GNEISS_ASSIGN_OR_RETURN(const auto started, StateValue(format::LogStartKey(*ref)));
    if (started) {
      GNEISS_ASSIGN_OR_RETURN(const auto start, format::DecodeLogStart(*started));
      log_start = start.offset;
    }
    GNEISS_RETURN_IF_ERROR(SalvageSegmentsOf(*family, files, segmented.begin, log_start));
    // In the new store the partition has no segments.
    GNEISS_RETURN_IF_ERROR(FromRocks(
        family->db().Delete(rocksdb::WriteOptions(), families_.at(format::kStateFamily)->handle(),
                            format::SegmentedKey(*ref)),
        "write the partition state of " + name));
  }
  for (const auto& [old_id, files] : segments_) {  // whose binding is lost, or was never written
    if (files.empty() || dropped_.contains(old_id) || !MayLackFacts()) continue;
    GNEISS_ASSIGN_OR_RETURN(const auto family, FamilyOf(old_id));
    GNEISS_RETURN_IF_ERROR(SalvageSegmentsOf(*family, files, files.front().begin, Offset(0)));
  }
  return {};
}

// What counts is what a start would take up (RecoverSegments): all that lies behind RocksDB's
// batches.
Status StoreSalvage::SalvageSegmentsOf(Family& family, const SegmentFiles& files, Offset begin,
                                       Offset log_start) {
  GNEISS_ASSIGN_OR_RETURN(const Offset taken_end, EndInRocks(family));
  Offset next = std::max(begin, taken_end);
  bool any = false;
  for (const SegmentFile& file : files) {
    const bool taken = !any && file.begin < taken_end;  // RocksDB has it
    const bool joins = !taken && file.begin >= next;
    any = any || joins;
    if (joins && file.begin > std::max(next, log_start)) {
      suspects_[family.name()].files.emplace_back(std::max(next, log_start), file.begin - 1);
    }
    const auto put = [&](SegmentBlock block) -> Status {
      rocksdb::WriteOptions past_the_log;
      past_the_log.disableWAL = true;  // it is flushed below
      for (const SegmentBatch& batch : block) {
        if (!joins) return {};
        const format::BatchKey key = format::EncodeBatchKey(batch.last_offset);
        GNEISS_RETURN_IF_ERROR(
            FromRocks(family.db().Put(past_the_log, family.handle(), {key.data(), key.size()},
                                      {batch.bytes.data(), batch.bytes.size()}),
                      "write to " + family.name()));
      }
      return {};
    };
    GNEISS_ASSIGN_OR_RETURN(SegmentScan scan, ScanSegment(PathOf(source_, file), file, put));
    GNEISS_ASSIGN_OR_RETURN(scan.end, ScanJournaledTail(tails_[file], scan.end, put));
    const bool lossy = !scan.damage.empty() || (!taken && !joins);
    if (lossy && scan.end > next) {
      suspects_[family.name()].files.emplace_back(next, scan.end - 1);
    }
    if (taken || joins) next = std::max(next, scan.end);
  }
  if (!any) return {};
  return FromRocks(family.db().Flush(rocksdb::FlushOptions(), family.handle()),
                   "flush " + family.name());
}

}  // namespace gneiss::engine
