// SPDX-License-Identifier: Apache-2.0
#include "engine/store/segment_recovery.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/database/partition_reader.h"
#include "engine/segment/segment_rewrite.h"
#include "engine/segment/segment_scan.h"
#include "engine/state/holes.h"
#include "engine/state/partition_state.h"
#include "engine/state/read_fact.h"
#include "engine/state/write_facts.h"
#include "protocol/base/process_memory.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

// What was dropped must be gone for good before other batches get the same offsets: if the power
// went once more, the file could come back in the place of a new one.
void Drop(SegmentDirectory& directory, const SegmentFile& file, const Family& family,
          const char* why) {
  LOG(WARNING) << "segment is dropped family=" << family.name() << " file=" << file.Name()
               << " reason=\"" << why << "\"";
  directory.Remove(file);
}

std::string NameInStore(const SegmentFile& file) {
  return std::string(format::kSegmentsDirectory) + "/" + file.Name();
}

// Before a gap is filled, which hides it from the next start. Records are lost from `first_lost`
// on, in `file` or before it.
Status NoteSegmentGaps(const SegmentDirectory& directory, const Family& state, const Family& family,
                       const SegmentFile& file, Offset first_lost) {
  format::DamageNote note{.cause = format::LossCause::kPowerCut, .file = NameInStore(file)};
  if (first_lost < file.begin) {
    note.file = std::string(format::kSegmentsDirectory) + "/, the file before " + file.Name() + ",";
    note.lost = {{first_lost, file.begin}};
    return AddDamageNote(state, family.name(), std::move(note));
  }
  Offset next = file.begin;
  const auto visit = [&](SegmentBlock block) {
    if (block.front().base_offset > next) note.lost.push_back({next, block.front().base_offset});
    next = block.back().last_offset + 1;
    return Status();
  };
  const std::filesystem::path path = directory.PathOf(file);
  GNEISS_ASSIGN_OR_RETURN(const SegmentScan scan, ScanSegment(path, file, visit));
  if (file.sealed || !std::ranges::all_of(scan.damage, std::bind_front(MayBeUnwritten, path)))
    note.cause = format::LossCause::kDamage;
  return AddDamageNote(state, family.name(), std::move(note));
}

// What stands for the records [begin, next.begin()).
Result<std::shared_ptr<Segment>> FillGap(const std::shared_ptr<SegmentDirectory>& directory,
                                         const Family& family, Offset begin, const Segment& next) {
  LOG(ERROR) << "records are lost, what follows is kept family=" << family.name()
             << " first_lost=" << begin << " goes_on_at=" << next.begin();
  GNEISS_ASSIGN_OR_RETURN(const auto first, next.At(0));
  GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(first->contents()));
  return MakeSegmentOfLost(directory, family.id(), begin, next.begin(), header.leader_epoch);
}

// A gap below the log start is none: the power may take what was deleted already, while the log
// goes on where it was.
Result<SegmentList::Segments> FindWhatIsLeft(const std::shared_ptr<SegmentDirectory>& directory,
                                             const Family& family, Offset begin, Offset log_start,
                                             BehindLoss behind_loss,
                                             const BeforeDrop& before_drop) {
  GNEISS_ASSIGN_OR_RETURN(const Offset taken_end, EndInRocks(family));
  Offset next = std::max(begin, taken_end);
  SegmentList::Segments segments;
  bool dropped = false;
  for (const SegmentFile& file : directory->Left(family.id())) {
    if (segments.empty() && file.begin < taken_end) {
      // Log compaction may have taken the last batches of it since.
      GNEISS_ASSIGN_OR_RETURN(const auto taken, Segment::Recover(directory, file));
      if (taken != nullptr) next = std::max(next, taken->end());
      directory->Remove(taken != nullptr ? taken->file() : file);
      continue;
    }
    if (file.begin < next) {
      Drop(*directory, file, family, "the previous segment has its records");
      dropped = true;
      continue;
    }
    if (behind_loss == BehindLoss::kDrop && file.begin > std::max(next, log_start)) {
      GNEISS_RETURN_IF_ERROR(before_drop(file, file.begin));
      Drop(*directory, file, family, "records before it are lost; the leader has them all");
      dropped = true;
      continue;
    }
    // The replay reads everything after an unindexed batch, so Recover has to check it first.
    if (!segments.empty() && !segments.back()->file().sealed &&
        segments.back()->unindexed_bytes() > 0) {
      std::error_code absent;
      std::filesystem::remove(SegmentIndexPath(directory->PathOf(file)), absent);
    }
    GNEISS_ASSIGN_OR_RETURN(auto segment,
                            Segment::Recover(directory, file, behind_loss, before_drop));
    if (segment == nullptr) {
      directory->Remove(file);
      continue;
    }
    segment->Close();
    next = std::max(next, log_start);
    if (segment->begin() > next) {
      GNEISS_RETURN_IF_ERROR(before_drop(segment->file(), next));
      GNEISS_ASSIGN_OR_RETURN(auto lost, FillGap(directory, family, next, *segment));
      segments.push_back(std::move(lost));
    }
    next = segment->end();
    segments.push_back(std::move(segment));
  }
  if (dropped) GNEISS_RETURN_IF_ERROR(directory->SyncNames());
  return segments;
}

// The stored state covers only batches that were fsynced.
Status NoteStateAheadOfLog(const Family& state, const Family& family,
                           const SegmentList::Segments& segments, Offset log_start,
                           const format::Segmented& segmented) {
  GNEISS_ASSIGN_OR_RETURN(
      Offset end, segments.empty() ? EndInRocks(family) : Result<Offset>(segments.back()->end()));
  end = std::max({end, log_start, segmented.begin});
  if (end >= segmented.facts_end) return {};
  const SegmentFile last =
      segments.empty() ? SegmentFile{family.id(), end, true} : segments.back()->file();
  return AddDamageNote(state, family.name(),
                       {.file = NameInStore(last), .lost = {{end, segmented.facts_end}}});
}

// Up to 0.3.0 a segment could have the batches of any number of producers.
bool HasTooManyFacts(const SegmentDirectory& directory, const SegmentList::Segments& segments) {
  constexpr std::size_t kWorthAnFsync = 200;
  std::size_t count = 0;
  for (const auto& segment : segments) count += segment->fact_count();
  return count > (ProcessMemory::Own().IsShort() ? kWorthAnFsync : directory.BusyLimits().facts);
}

// Moves the facts of `list` to the state family, which must not get ahead of what is durable.
Status StoreFactsEarly(SegmentList& list, const Family& state, const format::PartitionRef& ref,
                       const format::Segmented& segmented) {
  const auto segments = list.segments();
  for (const auto& segment : *segments) GNEISS_RETURN_IF_ERROR(segment->Sync());
  StateFacts facts{{format::SegmentedKey(ref), format::EncodeSegmented(segmented)}};
  for (auto& [key, value] : list.facts()) facts.push_back({key, std::move(value)});
  GNEISS_RETURN_IF_ERROR(WriteFacts(state, facts, /*sync=*/true));
  list.SetStoredFactsEnd(segmented.facts_end);
  list.ForgetFacts(facts);
  return {};
}

}  // namespace

Result<std::shared_ptr<ProducerCache>> RecoverSegments(
    const std::shared_ptr<SegmentDirectory>& directory, const Family& state,
    const format::PartitionRef& ref, const std::shared_ptr<Family>& family, TimestampMs now,
    Replication replication, const BeforeDrop& before_drop, bool keeps_gaps) {
  GNEISS_ASSIGN_OR_RETURN(const auto segmented,
                          ReadFact(state, format::SegmentedKey(ref), format::DecodeSegmented));
  if (!segmented) {
    const std::vector<SegmentFile> left = directory->Left(family->id());
    for (const SegmentFile& file : left) {
      // It may also be the second name of a file that RocksDB has ingested.
      GNEISS_RETURN_IF_ERROR(
          before_drop(file, std::max(file.begin, EndInRocks(*family).value_or(file.begin))));
      Drop(*directory, file, *family, "its write-ahead log entry was lost in a power cut");
    }
    if (!left.empty()) GNEISS_RETURN_IF_ERROR(directory->SyncNames());
    return nullptr;
  }
  GNEISS_ASSIGN_OR_RETURN(const auto log_start,
                          ReadFact(state, format::LogStartKey(ref), format::DecodeLogStart));
  const Offset start = log_start ? log_start->offset : Offset(0);
  const bool is_sole = keeps_gaps && replication == Replication::kNone;
  const BeforeDrop before_gap = [&](const SegmentFile& file, Offset first_lost) {
    return NoteSegmentGaps(*directory, state, *family, file, first_lost);
  };
  GNEISS_ASSIGN_OR_RETURN(SegmentList::Segments segments,
                          FindWhatIsLeft(directory, *family, segmented->begin, start,
                                         is_sole ? BehindLoss::kKeep : BehindLoss::kDrop,
                                         is_sole ? before_gap : before_drop));
  GNEISS_RETURN_IF_ERROR(NoteStateAheadOfLog(state, *family, segments, start, *segmented));
  SegmentList& list = family->segments();
  list.Restore(segments, {}, nullptr);
  if (!segments.empty())
    list.SetStoredFactsEnd(std::min(segmented->facts_end, segments.back()->end()));
  // Each segment keeps its own, as if it had been written here: they go into the state family when
  // it is taken over, and not with an earlier one.
  constexpr std::size_t kBatchesPerCheck = 256;
  std::size_t batches = 0;
  Status stored;
  auto producers = std::make_shared<ProducerCache>();
  auto at = segments.begin();
  const auto keep = [&](Offset base_offset, StateFacts facts) {
    if (++batches % kBatchesPerCheck == 0 && stored && HasTooManyFacts(*directory, segments)) {
      stored = StoreFactsEarly(list, state, ref, {segmented->begin, base_offset});
    }
    while (at != segments.end() && (*at)->end() <= base_offset) ++at;
    if (at != segments.end() && (*at)->begin() <= base_offset) {
      return (*at)->AddFacts(std::move(facts));
    }
    list.AddRestored(std::move(facts));
  };
  Offset facts_end = segmented->facts_end;
  for (const auto& segment : segments) facts_end = segment->ContinueFacts(facts_end);
  if (ProcessMemory::Own().IsShort() && HasTooManyFacts(*directory, segments))
    stored = StoreFactsEarly(list, state, ref, {segmented->begin, facts_end});
  const Status told = PartitionState::FactsSince(state, family, ref, facts_end, now, keep,
                                                 replication, producers.get());
  // With a full disk the facts stay in memory.
  if (!told || (!stored && stored.error().code != Errc::kDiskFull)) {
    // The partition stays offline, and the files are there for the next start.
    list.ForgetRestored();
    list.Remove(segments);
    list.End();
    return std::unexpected(told ? stored.error() : told.error());
  }
  list.Restore(std::move(segments), list.FactsWith({}), directory->TakeSeat());
  return producers;
}

}  // namespace gneiss::engine
