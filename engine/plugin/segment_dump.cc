// SPDX-License-Identifier: Apache-2.0
#include "engine/plugin/segment_dump.h"

#include <rocksdb/slice.h>

#include <cstdint>
#include <cstdio>
#include <optional>

#include "engine/files/manifest_scan.h"
#include "engine/format/format.h"
#include "engine/plugin/tool_arguments.h"
#include "engine/segment/journal_replay.h"
#include "engine/segment/segment_scan.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

std::string InHex(std::string_view bytes) {
  return rocksdb::Slice(bytes.data(), bytes.size()).ToString(/*hex=*/true);
}

}  // namespace

Result<std::vector<fs::path>> SegmentsOfFamily(const fs::path& store, std::string_view family) {
  std::vector<fs::path> paths;
  GNEISS_ASSIGN_OR_RETURN(const auto files, ListSegments(store));
  if (files.empty()) return paths;
  GNEISS_ASSIGN_OR_RETURN(const ManifestScan manifest, ScanManifests(store));
  for (const SegmentFile& file : files) {
    const auto owner = manifest.families.find(file.family_id);
    if (owner == manifest.families.end() || owner->second != family) continue;
    paths.push_back(store / format::kSegmentsDirectory / file.Name());
  }
  return paths;
}

std::string SegmentsNote(const std::vector<fs::path>& segments, std::string_view family) {
  if (segments.empty()) return "";
  const auto oldest = SegmentFile::Parse(segments.front().filename().string());
  std::string note = "The newest batches of " + std::string(family) + ", from offset " +
                     std::to_string(oldest->begin.value()) +
                     " on, are in files that RocksDB takes over later. To see them:\n";
  for (const fs::path& segment : segments) {
    note += "  gneiss-sst-dump --command=scan --file=" + segment.string() + "\n";
  }
  return note;
}

bool IsOpenSegment(const std::vector<std::string>& arguments) {
  const fs::path file(OptionIn(arguments, "--file"));
  const auto segment = SegmentFile::Parse(file.filename().string());
  return segment && !segment->sealed;
}

int DumpOpenSegment(const std::vector<std::string>& arguments) {
  const fs::path path(OptionIn(arguments, "--file"));
  const bool print = OptionIn(arguments, "--command") == "scan";
  const std::string from = KeyIn(arguments, "--from"), to = KeyIn(arguments, "--to");
  std::int64_t left = CountIn(arguments, "--read_num");
  const auto print_block = [&](SegmentBlock block) -> Status {
    for (const SegmentBatch& batch : block) {
      const format::BatchKey encoded = format::EncodeBatchKey(batch.last_offset);
      const std::string_view key(encoded.data(), encoded.size());
      if (!print || key < from || (!to.empty() && key >= to) || left == 0) continue;
      --left;
      std::printf("'%s' seq:0, type:1 => %s\n", InHex(key).c_str(), InHex(batch.bytes).c_str());
    }
    return {};
  };
  const auto scanned = [&]() -> Result<SegmentScan> {
    const SegmentFile file = *SegmentFile::Parse(path.filename().string());
    const fs::path store = fs::absolute(path).lexically_normal().parent_path().parent_path();
    GNEISS_ASSIGN_OR_RETURN(JournaledTails tails, ReadJournaledTails(store));
    GNEISS_ASSIGN_OR_RETURN(SegmentScan scan, ScanSegment(path, file, print_block));
    GNEISS_ASSIGN_OR_RETURN(scan.end, ScanJournaledTail(tails[file], scan.end, print_block));
    return scan;
  }();
  if (!scanned) {
    std::fprintf(stderr, "%s\n", scanned.error().detail.c_str());
    return 1;
  }
  for (const DamagedBytes& damage : scanned->damage) {
    std::fprintf(stderr, "%s: %s\n", path.c_str(), DamageText(damage).c_str());
  }
  return scanned->damage.empty() ? 0 : 1;
}

}  // namespace gneiss::engine
