// SPDX-License-Identifier: Apache-2.0
#include "engine/plugin/segment_view.h"

#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/files/manifest_scan.h"
#include "engine/plugin/tool_store.h"
#include "engine/segment/journal_replay.h"
#include "engine/segment/segment_scan.h"
#include "engine/state/partition_state.h"

namespace gneiss::engine {
namespace {

struct MappedSegment {
  struct Bytes {
    std::shared_ptr<const FileMapping> mapping;  // outlives a removal of the file
    std::string tail;                            // from the journal
  };
  SegmentFile file;
  std::shared_ptr<const Bytes> bytes;
};
using MappedSegments = std::map<std::string, std::vector<MappedSegment>>;  // by column family

// A running broker renames a segment when it is sealed, and a listing may then have neither name.
// So two listings are joined, and both names are tried.
Result<MappedSegments> MapSegments(const std::filesystem::path& store, std::string_view family) {
  GNEISS_ASSIGN_OR_RETURN(JournaledTails tails, ReadJournaledTails(store));
  std::set<SegmentFile> files;
  for (int listing = 0; listing < 2; ++listing) {
    GNEISS_ASSIGN_OR_RETURN(const auto listed, ListSegments(store));
    for (const SegmentFile& file : listed) files.insert({file.family_id, file.begin});
  }
  MappedSegments mapped;
  if (files.empty()) return mapped;
  GNEISS_ASSIGN_OR_RETURN(const ManifestScan manifest, ScanManifests(store));
  for (SegmentFile file : files) {
    const auto owner = manifest.families.find(file.family_id);
    if (owner == manifest.families.end() || (!family.empty() && owner->second != family)) continue;
    std::string& tail = tails[file];
    for (const bool sealed : {false, true}) {
      file.sealed = sealed;
      const std::filesystem::path path = store / format::kSegmentsDirectory / file.Name();
      if (auto mapping = FileMapping::OpenWhole(path)) {
        mapped[owner->second].push_back(
            {file, std::make_shared<MappedSegment::Bytes>(std::move(*mapping), std::move(tail))});
        break;
      } else if (std::error_code error; std::filesystem::exists(path, error) || error) {
        return std::unexpected(mapping.error());
      }
    }
  }
  return mapped;
}

Status VisitSegment(const MappedSegment& segment,
                    const std::function<Status(const SegmentBatch&)>& visit) {
  const auto visit_block = [&](SegmentBlock block) -> Status {
    for (const SegmentBatch& batch : block) GNEISS_RETURN_IF_ERROR(visit(batch));
    return {};
  };
  GNEISS_ASSIGN_OR_RETURN(const auto scan,
                          ScanMapped(*segment.bytes->mapping, segment.file, visit_block));
  for (const DamagedBytes& damage : scan.damage) {
    std::fprintf(stderr, "DAMAGED segment %s: %s\n", segment.file.Name().c_str(),
                 DamageText(damage).c_str());
  }
  GNEISS_RETURN_IF_ERROR(ScanJournaledTail(segment.bytes->tail, scan.end, visit_block));
  return {};
}

std::string KeyOfOffset(Offset offset) {
  const format::BatchKey key = format::EncodeBatchKey(offset);
  return {key.data(), key.size()};
}

// As a start derives them, but a producer's last update is the time of its batch.
Result<SegmentList::Facts> ReplaySegments(const StateReader& reader,
                                          const format::PartitionRef& ref,
                                          const std::vector<MappedSegment>& segments) {
  PartitionState state(ref);
  std::optional<format::Segmented> segmented;
  const auto take = [&](std::string_view key, std::string_view value) -> Status {
    if (key != format::SegmentedKey(ref)) return state.TakeFact(key, value);
    GNEISS_ASSIGN_OR_RETURN(segmented, format::DecodeSegmented(value));
    return {};
  };
  GNEISS_RETURN_IF_ERROR(reader.Visit(format::PartitionPrefix(ref), take));
  SegmentList::Facts changed;
  if (!segmented) return changed;
  const auto replay = [&](const SegmentBatch& stored) -> Status {
    if (stored.last_offset < segmented->facts_end) return {};
    GNEISS_ASSIGN_OR_RETURN(const auto batch,
                            records::RecordBatchView::Parse(AsBytes(stored.bytes)));
    GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
    for (auto& [key, value] : state.Take(batch.header(), marker, batch.header().max_timestamp)) {
      changed.insert_or_assign(std::move(key), std::move(value));
    }
    return {};
  };
  for (const MappedSegment& segment : segments) {
    GNEISS_RETURN_IF_ERROR(VisitSegment(segment, replay));
  }
  return changed;
}

}  // namespace

Result<std::vector<VirtualWrite>> BatchesInSegments(const std::filesystem::path& store,
                                                    std::string_view family,
                                                    const KeyRange& range) {
  GNEISS_ASSIGN_OR_RETURN(MappedSegments mapped, MapSegments(store, family));
  const std::vector<MappedSegment>& segments = mapped[std::string(family)];
  std::vector<VirtualWrite> writes;
  const auto is_beyond = [&](const std::string& key) {
    return std::ssize(writes) >= range.count || (!range.to.empty() && key >= range.to);
  };
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const MappedSegment& segment = segments[i];
    if (is_beyond(KeyOfOffset(segment.file.begin))) break;
    if (i + 1 < segments.size() && KeyOfOffset(segments[i + 1].file.begin) <= range.from) continue;
    const auto take = [&](const SegmentBatch& batch) -> Status {
      std::string key = KeyOfOffset(batch.last_offset);
      if (key < range.from || is_beyond(key)) return {};
      writes.push_back({segment.file.family_id, std::move(key), batch.bytes, segment.bytes});
      return {};
    };
    GNEISS_RETURN_IF_ERROR(VisitSegment(segment, take));
  }
  return writes;
}

Result<std::vector<VirtualWrite>> StateInSegments(const std::filesystem::path& store,
                                                  std::string_view family) {
  GNEISS_ASSIGN_OR_RETURN(const MappedSegments mapped, MapSegments(store, family));
  std::vector<VirtualWrite> writes;
  if (mapped.empty()) return writes;
  GNEISS_ASSIGN_OR_RETURN(const auto reader, StateReader::Open(store));
  for (const auto& [name, segments] : mapped) {
    const Result<format::PartitionRef> ref = reader->FindPartition(name);
    if (!ref) continue;  // it is being deleted
    auto changed = ReplaySegments(*reader, *ref, segments);
    if (!changed) {  // what is stored is still to be shown
      std::fprintf(stderr, "the state of %s lacks what its segments add: %s\n", name.c_str(),
                   changed.error().detail.c_str());
      continue;
    }
    const auto owner = std::make_shared<const SegmentList::Facts>(std::move(*changed));
    for (const auto& [key, value] : *owner) {
      writes.push_back(
          {reader->family_id(), key, value ? *value : std::string_view(), value ? owner : nullptr});
    }
  }
  return writes;
}

}  // namespace gneiss::engine
