// SPDX-License-Identifier: Apache-2.0
#include "engine/repair/table_scan.h"

#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <fstream>
#include <memory>
#include <optional>
#include <string>

#include "engine/base/rocks_status.h"
#include "engine/files/compressed_blocks.h"
#include "engine/files/data_blocks.h"
#include "engine/files/unreadable_table.h"
#include "engine/format/format.h"
#include "engine/segment/segment_scan.h"

namespace gneiss::engine {
namespace {

// What RocksDB demands of a file that it takes over, and puts into no other.
constexpr char kIngested[] = "rocksdb.external_sst_file.version";
// It is 0 in ours. No checksum covers it, and RocksDB opens no store in which it is wrong.
constexpr char kSequence[] = "rocksdb.external_sst_file.global_seqno";

using EntryFunction = std::function<void(std::string_view, std::string_view)>;

std::unique_ptr<rocksdb::Iterator> NewIterator(rocksdb::SstFileReader& reader) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  return std::unique_ptr<rocksdb::Iterator>(reader.NewIterator(options));
}

// Whether something can be read at `offset` or behind it.
bool IsReadableFrom(rocksdb::SstFileReader& reader, Offset offset) {
  const auto it = NewIterator(reader);
  const format::BatchKey key = format::EncodeBatchKey(offset);
  it->Seek(rocksdb::Slice(key.data(), key.size()));
  return it->Valid();
}

// The first offset behind the damage at `from`, below `end`: doubling steps, then halving.
std::optional<Offset> NextReadable(rocksdb::SstFileReader& reader, Offset from, Offset end) {
  std::int64_t step = 1;
  while (from + step < end && !IsReadableFrom(reader, from + step)) step *= 2;
  std::int64_t bad = step / 2;
  std::int64_t good = std::min(step, end - from);
  if (!IsReadableFrom(reader, from + good)) return std::nullopt;
  while (bad + 1 < good) {
    const std::int64_t middle = bad + (good - bad) / 2;
    (IsReadableFrom(reader, from + middle) ? good : bad) = middle;
  }
  return from + good;
}

// From the iterator's place to the first damage. The last key that was read.
std::string ReadOn(rocksdb::Iterator& it, const EntryFunction& entry) {
  std::string last;
  for (; it.Valid(); it.Next()) {
    last = it.key().ToString();
    entry(ToText(it.key()), ToText(it.value()));
  }
  return last;
}

std::vector<format::OffsetRange> SalvageOffsets(rocksdb::SstFileReader& reader,
                                                const BatchProperties& batches,
                                                const EntryFunction& entry) {
  std::vector<format::OffsetRange> skipped;
  Offset at = batches.min_offset;
  while (at <= batches.max_offset) {
    const auto it = NewIterator(reader);
    const format::BatchKey key = format::EncodeBatchKey(at);
    it->Seek(rocksdb::Slice(key.data(), key.size()));
    const Result<Offset> last = format::DecodeBatchKey(ReadOn(*it, entry));
    if (it->status().ok()) break;
    if (last) at = *last + 1;
    const auto next = NextReadable(reader, at, batches.max_offset);
    skipped.push_back({at, next.value_or(batches.max_offset + 1)});
    at = skipped.back().end;
  }
  return skipped;
}

void SalvageEnds(rocksdb::SstFileReader& reader, const EntryFunction& entry) {
  const auto it = NewIterator(reader);
  it->SeekToFirst();
  ReadOn(*it, entry);
  if (it->status().ok()) return;
  const auto back = NewIterator(reader);
  for (back->SeekToLast(); back->Valid(); back->Prev()) {
    entry(ToText(back->key()), ToText(back->value()));
  }
}

// A file that was a segment can be read without its index.
void SalvageBlocks(const std::filesystem::path& file, const EntryFunction& entry) {
  const auto give = [&](SegmentBlock block) -> Status {
    for (const SegmentBatch& batch : block) {
      const format::BatchKey key = format::EncodeBatchKey(batch.last_offset);
      entry({key.data(), key.size()}, batch.bytes);
    }
    return {};
  };
  if (!ScanSegment(file, SegmentFile(), give)) return;  // nothing can be read at all
}

// So can a compressed one, up to the first block that is damaged or not compressed.
void SalvageCompressedBlocks(const std::filesystem::path& file, const EntryFunction& entry) {
  const auto table = FileMapping::OpenWhole(file);
  if (!table) return;
  for (auto block = sst::CompressedBlockAt(**table, 0); block;
       block = sst::CompressedBlockAt(**table, block->at + block->bytes + sst::kTrailerBytes)) {
    const auto contents = sst::LoadBlock(*table, *block);
    if (!contents) return;
    for (sst::DataBlockReader reader(contents->view()); reader.NextBatch();) {
      const format::BatchKey key = format::EncodeBatchKey(reader.last_offset());
      entry({key.data(), key.size()}, AsText(reader.batch()));
    }
  }
}

// The footer has no checksum: with a wrong one blocks may seem to be empty.
rocksdb::Status ReadThrough(rocksdb::SstFileReader& reader,
                            const std::optional<BatchProperties>& batches) {
  const auto it = NewIterator(reader);
  it->SeekToFirst();
  const Result<Offset> last = format::DecodeBatchKey(ReadOn(*it, [](auto, auto) {}));
  if (it->status().ok() && batches && (!last || *last != batches->max_offset)) {
    return rocksdb::Status::Corruption("the last batch is not found");
  }
  return it->status();
}

rocksdb::Status CheckFooter(const std::filesystem::path& file) {
  if (ExtendedFooterVersionOf(file)) return rocksdb::Status::OK();  // RocksDB verifies its checksum
  const std::optional<sst::Footer> footer = FooterOf(file);
  return footer && footer->is_canonical ? rocksdb::Status::OK()
                                        : rocksdb::Status::Corruption("the footer is damaged");
}

// Damage of the properties that is no matter to who reads the file alone, but to RocksDB.
rocksdb::Status CheckProperties(const rocksdb::TableProperties& properties) {
  if (properties.column_family_name.empty()) {
    return rocksdb::Status::Corruption("the properties are not readable");
  }
  const auto sequence = properties.user_collected_properties.find(kSequence);
  if (sequence != properties.user_collected_properties.end() &&
      sequence->second.find_first_not_of('\0') != std::string::npos) {
    return rocksdb::Status::Corruption("the sequence number is wrong");
  }
  return rocksdb::Status::OK();
}

// As RocksDB names it, without the leading zeros.
std::string NumberOf(const std::filesystem::path& file) {
  const std::string name = file.stem();
  return name.substr(std::min(name.find_first_not_of('0'), name.size()));
}

TableScan FromProperties(const std::filesystem::path& file,
                         const rocksdb::TableProperties& properties) {
  TableScan scan;
  scan.family = properties.column_family_name;
  const std::string number = std::to_string(properties.orig_file_number);
  if (properties.user_collected_properties.contains(kIngested)) {
    scan.segment = properties.db_session_id + "-" + number;
  } else {
    scan.imported = properties.orig_file_number != 0 && number != NumberOf(file);
  }
  scan.batches = ReadBatchProperties(properties);
  return scan;
}

}  // namespace

TableScan CheckTable(const std::filesystem::path& file) {
  TableScan scan;
  // Not a store's options: their block cache may hold the index of an intact copy of the file.
  rocksdb::SstFileReader reader{rocksdb::Options()};
  rocksdb::Status status = OpenTable(file, reader);
  if (status.ok()) {
    const auto properties = reader.GetTableProperties();
    scan = FromProperties(file, *properties);
    status = CheckProperties(*properties);
    if (status.ok()) status = CheckFooter(file);
    if (status.ok()) status = reader.VerifyChecksum();
  }
  if (status.ok()) status = ReadThrough(reader, scan.batches);
  if (!status.ok()) scan.damage = status.ToString();
  const auto footer = scan.family.empty() ? FooterOf(file) : std::nullopt;
  scan.is_unfinished = scan.family.empty() && std::ifstream(file).good() &&
                       !(footer && footer->has_checksums && footer->rest_is_empty);
  return scan;
}

std::optional<TableScan> DescribeTable(const std::filesystem::path& file) {
  rocksdb::SstFileReader reader{rocksdb::Options()};
  if (!OpenTable(file, reader).ok()) return std::nullopt;
  return FromProperties(file, *reader.GetTableProperties());
}

std::optional<std::vector<format::OffsetRange>> SalvageTable(const std::filesystem::path& file,
                                                             const rocksdb::Options& options,
                                                             const EntryFunction& entry) {
  bool any = false;
  const EntryFunction count = [&](std::string_view key, std::string_view value) {
    any = true;
    entry(key, value);
  };
  rocksdb::SstFileReader reader(options);
  if (OpenTable(file, reader, Checksums::kDoWithout).ok()) {
    const auto batches = ReadBatchProperties(*reader.GetTableProperties());
    if (!batches) {
      SalvageEnds(reader, count);
    } else if (auto skipped = SalvageOffsets(reader, *batches, count); any) {
      return skipped;
    }
  }
  if (!any) SalvageCompressedBlocks(file, count);
  if (!any) SalvageBlocks(file, entry);
  return std::nullopt;
}

}  // namespace gneiss::engine
