// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/committed_log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/base/crc32c.h"
#include "protocol/messages/gneiss/raft_snapshot_metadata.h"
#include "protocol/records/record_batch.h"
#include "server/cluster/raft/voters_records.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kRaftEpochsKept = 10'000;
constexpr std::size_t kRaftEntryOverheadBytes = 256;              // in memory, on both heaps
constexpr std::int64_t kRaftPositionMax = std::int64_t{1} << 62;  // of indexes and offsets

}  // namespace

engine::QuorumSnapshot AppliedState::ToSnapshot(SharedBytes data) const {
  protocol::RaftSnapshotMetadata metadata;
  metadata.index = static_cast<std::int64_t>(index);
  metadata.term = static_cast<std::int64_t>(term);
  metadata.membership = EncodeRaftData(membership);
  for (const RaftEpochEnd& known : epoch_ends) {
    metadata.epoch_ends.push_back({known.epoch.value(), known.end_offset.value()});
  }
  metadata.size = static_cast<std::int64_t>(data.size());
  metadata.crc = Crc32c(data.view());
  return {.index = index, .metadata = EncodeRaftData(metadata), .data = std::move(data)};
}

Result<CommittedLog> CommittedLog::FromSnapshot(const SharedBytes& metadata,
                                                const SharedBytes& data) {
  GNEISS_ASSIGN_OR_RETURN(const auto decoded,
                          DecodeRaftData<protocol::RaftSnapshotMetadata>(metadata));
  if (std::cmp_not_equal(decoded.size, data.size()) || decoded.crc != Crc32c(data.view())) {
    return Fail(Errc::kCorrupt, "the snapshot does not match its checksum");
  }
  if (decoded.index < 1 || decoded.index > kRaftPositionMax || decoded.term < 1) {
    return Fail(Errc::kCorrupt, "the snapshot has an invalid index or term");
  }
  CommittedLog log;
  AppliedState& applied = log.applied_;
  applied.index = log.start_index_ = static_cast<std::uint64_t>(decoded.index);
  applied.term = static_cast<std::uint64_t>(decoded.term);
  GNEISS_ASSIGN_OR_RETURN(applied.membership, DecodeMembership(decoded.membership));
  for (const auto& [epoch, end_offset] : decoded.epoch_ends) {
    if (LeaderEpoch(epoch) < applied.end().epoch || epoch > decoded.term ||
        Offset(end_offset) < log.end_offset() || end_offset > kRaftPositionMax) {
      return Fail(Errc::kCorrupt, "the snapshot's epochs are out of order");
    }
    applied.epoch_ends.push_back({LeaderEpoch(epoch), Offset(end_offset)});
  }
  log.snapshot_ = {log.end_offset(), applied.end().epoch, data};
  log.stored_snapshot_ = {applied.index, metadata, data};
  log.ReadVoters(data);
  return log;
}

CommittedLog::Effect CommittedLog::Apply(const RaftEntry& entry) {
  applied_.index = entry.index;
  applied_.term = entry.term;
  bytes_since_snapshot_ += entry.payload.size() + kRaftEntryOverheadBytes;
  if (entry.is_membership) return {.change = ApplyMembership(entry)};
  return {.batch = ApplyBatch(entry)};
}

std::optional<RaftBatch> CommittedLog::ApplyBatch(const RaftEntry& entry) {
  const auto view = records::RecordBatchView::Parse(entry.payload.view());
  if (!view || view->bytes().size() != entry.payload.size() || !view->VerifyCrc()) {
    return std::nullopt;
  }
  const records::BatchHeader& header = view->header();
  if (header.base_offset != end_offset() || header.last_offset_delta < 0 ||
      std::cmp_not_equal(header.leader_epoch.value(), entry.term)) {
    return std::nullopt;
  }
  std::vector<RaftEpochEnd>& ends = applied_.epoch_ends;
  if (!ends.empty() && ends.back().epoch == header.leader_epoch) ends.pop_back();
  if (ends.size() >= kRaftEpochsKept) ends.erase(ends.begin());
  ends.push_back({header.leader_epoch, header.next_offset()});
  last_timestamp_ = header.max_timestamp;
  ReadVoters(entry.payload);
  // A copy, because the payload is a slice of a larger buffer.
  batches_.push_back({entry.index,
                      {header.base_offset, header.next_offset(), header.leader_epoch,
                       SharedBytes::CopyOf(entry.payload.view())}});
  return batches_.back().batch;
}

std::optional<MemberChange> CommittedLog::ApplyMembership(const RaftEntry& entry) {
  Result<RaftMembership> next = DecodeMembership(entry.payload);
  if (!next) return std::nullopt;
  const std::optional<MemberChange> change = SingleChangeBetween(applied_.membership, *next);
  if (change) applied_.membership = std::move(*next);
  return change;
}

void CommittedLog::ReadVoters(const SharedBytes& batches) {
  std::vector<protocol::VotersRecord> found = VotersRecordsIn(batches);
  if (!found.empty()) last_voters_ = std::move(found.back());
}

std::uint64_t CommittedLog::Compact(SharedBytes data, std::size_t retained_bytes) {
  snapshot_ = {end_offset(), applied_.end().epoch, data};
  stored_snapshot_ = applied_.ToSnapshot(std::move(data));
  bytes_since_snapshot_ = 0;
  auto first = batches_.end();
  for (std::size_t bytes = 0; first != batches_.begin() && bytes < retained_bytes;) {
    bytes += (--first)->batch.data.size() + kRaftEntryOverheadBytes;
  }
  if (first != batches_.begin()) start_index_ = std::prev(first)->index;
  batches_.erase(batches_.begin(), first);
  return start_index_;
}

Offset CommittedLog::start_offset() const {
  return batches_.empty() ? end_offset() : batches_.front().batch.base_offset;
}

Offset CommittedLog::EndOffsetAt(std::uint64_t index) const {
  if (index < start_index_) return kNoOffset;
  const auto next = std::ranges::upper_bound(batches_, index, {}, &Retained::index);
  return next == batches_.end() ? end_offset() : next->batch.base_offset;
}

std::optional<RaftEpochEnd> CommittedLog::FindDivergence(Offset offset, LeaderEpoch epoch) const {
  if (offset == Offset(0)) return std::nullopt;
  const std::vector<RaftEpochEnd>& ends = applied_.epoch_ends;
  if (ends.empty()) return RaftEpochEnd();
  const auto later = std::ranges::upper_bound(ends, epoch, {}, &RaftEpochEnd::epoch);
  if (later == ends.begin()) {
    // Older than all known epochs: it can only have ended within the snapshot.
    const Offset limit = std::min(ends.front().end_offset, start_offset());
    return offset < limit ? std::nullopt : std::optional(RaftEpochEnd{epoch, Offset(0)});
  }
  const RaftEpochEnd& known = *std::prev(later);
  return known.epoch == epoch && offset <= known.end_offset ? std::nullopt : std::optional(known);
}

wire::Records CommittedLog::Read(Offset offset, std::size_t bytes_max) const {
  wire::Records read;
  const auto end_of = [](const Retained& retained) { return retained.batch.end_offset; };
  for (auto it = std::ranges::upper_bound(batches_, offset, {}, end_of); it != batches_.end();
       ++it) {
    if (!read.empty() && read.size() + it->batch.data.size() > bytes_max) break;
    read.Append(it->batch.data);
  }
  return read;
}

}  // namespace gneiss::server
