// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/mirror_batches.h"

#include <algorithm>
#include <optional>
#include <string>

#include "protocol/records/record_iterator.h"

namespace gneiss::server {
namespace {

Result<std::optional<records::RecordBatchView>> NextUpstreamBatch(records::BatchScanner& scanner,
                                                                  Offset offset_min) {
  constexpr Offset kOffsetMax{std::int64_t{1} << 62};
  // A message in an old format may be shorter than a batch header.
  if (scanner.rest().size() > records::kMagicPosition &&
      scanner.rest()[records::kMagicPosition] != std::byte{records::kMagic}) {
    return Fail(Errc::kUnsupportedVersion, "the message format is not version 2");
  }
  GNEISS_ASSIGN_OR_RETURN(const auto batch, scanner.Next());
  if (!batch) return batch;
  GNEISS_RETURN_IF_ERROR(batch->VerifyCrc());
  const records::BatchHeader& header = batch->header();
  if (header.base_offset < offset_min || header.base_offset > kOffsetMax ||
      header.last_offset_delta < 0 || header.record_count < 0) {
    return Fail(Errc::kCorrupt, "a batch has invalid offsets or an invalid record count");
  }
  return batch;
}

Result<records::RecordIterator> OpenForComparison(const MirrorBatch& batch) {
  GNEISS_ASSIGN_OR_RETURN(const auto view, records::RecordBatchView::Parse(batch.bytes.view()));
  return records::RecordIterator::Open(view, {.decompressed_bytes_max = 16 << 20});
}

Result<bool> AreCommonRecordsEqual(const MirrorBatch& a, const MirrorBatch& b) {
  GNEISS_ASSIGN_OR_RETURN(auto in_a, OpenForComparison(a));
  GNEISS_ASSIGN_OR_RETURN(auto in_b, OpenForComparison(b));
  GNEISS_ASSIGN_OR_RETURN(auto other, in_b.Next());
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, in_a.Next());
    while (record && other && other->offset < record->offset) {
      GNEISS_ASSIGN_OR_RETURN(other, in_b.Next());
    }
    if (!record || !other) return true;
    if (record->offset != other->offset) continue;
    if (record->timestamp != other->timestamp || record->key != other->key ||
        record->value != other->value ||
        !std::ranges::equal(record->headers.bytes(), other->headers.bytes())) {
      return false;
    }
  }
}

}  // namespace

Result<std::vector<MirrorBatch>> SplitUpstreamBatches(const SharedBytes& fetched) {
  std::vector<MirrorBatch> batches;
  records::BatchScanner scanner(fetched.view());
  for (Offset next(0);; next = batches.back().header.next_offset()) {
    const std::size_t position = fetched.size() - scanner.rest().size();
    const auto scanned = NextUpstreamBatch(scanner, next);
    if (!scanned && batches.empty()) return std::unexpected(scanned.error());
    const auto batch = scanned.value_or(std::nullopt);
    if (!batch) return batches;
    batches.push_back({batch->header(), fetched.Slice(position, batch->bytes().size())});
  }
}

bool IsSameBatch(const MirrorBatch& a, const MirrorBatch& b) {
  return a.header.base_offset == b.header.base_offset &&
         a.bytes.text().substr(records::kMagicPosition) ==
             b.bytes.text().substr(records::kMagicPosition);
}

bool IsSameBeforeCompaction(const MirrorBatch& a, const MirrorBatch& b) {
  if (IsSameBatch(a, b)) return true;
  if (a.header.base_offset != b.header.base_offset ||
      a.header.last_offset() != b.header.last_offset() ||
      a.header.producer_id != b.header.producer_id) {
    return false;
  }
  // Of batches that are too large to decompress, the headers have to suffice.
  const Result<bool> equal = AreCommonRecordsEqual(a, b);
  return equal ? *equal : equal.error().code == Errc::kMessageTooLarge;
}

}  // namespace gneiss::server
