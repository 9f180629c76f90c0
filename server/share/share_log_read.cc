// SPDX-License-Identifier: Apache-2.0
#include "server/share/share_log_read.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "engine/api/aborted_in_view.h"
#include "protocol/records/aborted_filter.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/record_iterator.h"
#include "server/base/limits.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kHashedKeysPerReadMax = 16'384;

// Returns about the size of the records.
Result<std::size_t> HashBatch(const SharedBytes& bytes, HashedKeys& hashed) {
  GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(bytes.view()));
  GNEISS_ASSIGN_OR_RETURN(auto iterator,
                          records::RecordIterator::Open(
                              batch, {.decompressed_bytes_max = limits::kEventBatchBytesMax}));
  std::size_t size = 0;
  while (!batch.header().is_control()) {
    if (hashed.keys.size() >= kHashedKeysPerReadMax) return size;
    GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
    if (!record) break;
    size += record->size_of_fields();
    if (!record->key || record->offset.value() < hashed.end) continue;
    hashed.keys.push_back({record->offset.value(), std::hash<std::string_view>()(*record->key)});
    hashed.end = record->offset.value() + 1;
  }
  hashed.end = batch.header().next_offset().value();
  return size;
}

// Uncompressed. `acquired` begins with the first range that may overlap it. A damaged batch fails,
// since a new CRC would hide the damage.
Result<std::string> TrimmedBatch(const SharedBytes& bytes,
                                 std::span<const AcquiredRange> acquired) {
  GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(bytes.view()));
  const records::BatchHeader& header = batch.header();
  if (header.is_control() || !batch.VerifyCrc())
    return Fail(Errc::kInvalidArgument, "it stays whole");
  GNEISS_ASSIGN_OR_RETURN(auto iterator,
                          records::RecordIterator::Open(
                              batch, {.decompressed_bytes_max = limits::kEventBatchBytesMax}));
  records::BatchBuilder builder({.base_offset = header.base_offset,
                                 .leader_epoch = header.leader_epoch,
                                 .timestamp_type = header.timestamp_type(),
                                 .log_append_time = header.max_timestamp,
                                 .producer_id = header.producer_id,
                                 .producer_epoch = header.producer_epoch,
                                 .base_sequence = header.base_sequence,
                                 .is_transactional = header.is_transactional()});
  std::vector<records::HeaderView> headers;
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
    while (record && !acquired.empty() && acquired.front().last < record->offset.value())
      acquired = acquired.subspan(1);
    if (!record || acquired.empty()) break;
    if (record->offset.value() < acquired.front().first) continue;
    headers.assign(record->headers.begin(), record->headers.end());
    builder.AddAt(record->offset, {record->timestamp, record->key, record->value, headers});
  }
  if (builder.record_count() == 0) return Fail(Errc::kInvalidArgument, "it stays whole");
  builder.SetLastOffset(header.last_offset());
  return builder.Build();
}

}  // namespace

Result<HashedKeys> HashKeys(const ShareLogRead& read, std::int64_t from) {
  HashedKeys hashed{.end = from};
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < read.batches.size(); ++i) {
    if (read.batches[i].last < from) continue;
    const Result<std::size_t> size = HashBatch(read.view.batches[i], hashed);
    if (!size && hashed.end == from) return std::unexpected(size.error());
    bytes += size.value_or(0);
    if (hashed.end <= read.batches[i].last || bytes >= limits::kEventBatchBytesMax) break;
  }
  return hashed;
}

Result<ShareLogRead> ReadForShareFetch(const engine::PartitionLog& log, const ShareReadRange& range,
                                       std::size_t bytes_max, engine::ReadTier tier,
                                       std::size_t memory_max) {
  const engine::LogOffsets before = log.offsets();
  engine::ReadLimits bounds{.bytes_max = bytes_max,
                            .upper_bound = range.wanted_end,
                            .tier = tier,
                            .memory_max = memory_max};
  Result<engine::ReadView> view = log.Read(range.from, bounds);
  if (view && view->batches.empty()) {  // compacted: the next batch may be far away
    bounds = {.bytes_max = 1, .upper_bound = range.readable_end, .tier = tier};
    view = log.Read(range.from, bounds);
  }
  if (!view) return std::unexpected(view.error());

  ShareLogRead read{.view = std::move(*view), .batches = {}};
  read.batches.reserve(read.view.batches.size());
  for (const SharedBytes batch : read.view.batches) {
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(batch.view()));
    // An empty batch may span 2^31 offsets, which a client would acknowledge one by one.
    const bool is_skipped = header.record_count == 0 ||
                            (range.read_committed && IsAbortedBatch(log, read.view, header));
    read.batches.push_back({header.base_offset.value(), header.last_offset().value(), is_skipped});
  }
  if (!range.read_committed || read.view.aborted) return read;
  if (engine::WereRecordsRemoved(range.from, before, log.offsets())) {
    return Fail(Errc::kOutOfRange, "aborted transactions were removed during the read");
  }
  return read;
}

ShareLogRead ReadForShareFetch(const UpstreamRecords& upstream, const ShareReadRange& range,
                               std::size_t bytes_max) {
  ShareLogRead read;
  records::AbortedFilter aborted(upstream.aborted);
  for (const auto& [header, bytes] : upstream.batches) {
    const bool is_aborted = aborted.IsAborted(header) && !header.is_control();
    if (header.last_offset() < range.from) continue;
    const bool fits =
        header.base_offset < range.wanted_end && read.view.bytes + bytes.size() <= bytes_max;
    if (!fits && !read.batches.empty()) break;
    read.view.batches.push_back(bytes);
    read.view.bytes += bytes.size();
    read.batches.push_back({header.base_offset.value(), header.last_offset().value(),
                            is_aborted || header.record_count == 0});
  }
  return read;
}

bool MayTrimOnLoop(const ShareLogRead& read) {
  if (read.view.bytes > limits::kValidatedBytesOnLoopMax) return false;
  for (const SharedBytes batch : read.view.batches) {
    const auto header = records::BatchHeader::Parse(batch.view());
    if (!header || header->codec() != records::Codec::kNone) return false;
  }
  return true;
}

engine::BatchList AcquiredBatches(const ShareLogRead& read, std::span<const AcquiredRange> acquired,
                                  bool trims) {
  engine::BatchList selected;
  selected.ShareChargeOf(read.view.batches);
  auto range = acquired.begin();
  for (std::size_t i = 0; i < read.batches.size(); ++i) {
    while (range != acquired.end() && range->last < read.batches[i].first) ++range;
    if (range == acquired.end()) break;
    if (range->first > read.batches[i].last) continue;
    const bool is_whole =
        range->first <= read.batches[i].first && range->last >= read.batches[i].last;
    if (trims && !is_whole) {
      const SharedBytes stored = read.view.batches[i];
      Result<std::string> trimmed = TrimmedBatch(stored, {range, acquired.end()});
      if (trimmed && trimmed->size() < stored.size()) {
        selected.push_back(SharedBytes::Own(std::move(*trimmed)));
        continue;
      }
    }
    selected.AddFrom(read.view.batches, i);
  }
  return selected;
}

}  // namespace gneiss::server
