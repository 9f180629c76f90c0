// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/metadata_writer.h"

#include <algorithm>

#include <glog/logging.h>

#include "protocol/base/shared_bytes.h"
#include "server/config/config_records.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kSplitBatchBytesMax = 1 << 20;

std::size_t RecordsOfNextBatch(std::span<const std::string> records, std::size_t count_max) {
  std::size_t count = 1;
  for (std::size_t bytes = records.front().size(); count < std::min(records.size(), count_max);
       ++count) {
    bytes += records[count].size();
    if (bytes > kSplitBatchBytesMax) break;
  }
  return count;
}

}  // namespace

MetadataWriter::MetadataWriter(RaftVoter& voter, MetadataImagePtr committed,
                               std::size_t batch_records_max)
    : voter_(voter),
      batch_records_max_(batch_records_max),
      committed_(std::move(committed)),
      planned_(*committed_) {}

MetadataWriter::~MetadataWriter() {
  for (auto& [offset, completion] : completions_) completion(Fail(Errc::kNotLeader, "resigned"));
}

Status MetadataWriter::Append(std::span<const MetadataRecord> records, Batching batching) {
  if (records.empty()) return {};
  has_copies_ = true;
  const Result<std::vector<std::string>> encoded = EncodeAndReplay(records);
  Status appended =
      encoded ? AppendBatches(*encoded, batching) : Fail(Errc::kCorrupt, encoded.error().detail);
  if (!appended) RollBackToLogEnd();
  return appended;
}

// Replays the bytes, as every voter will: a committed record that fails there stops them all.
Result<std::vector<std::string>> MetadataWriter::EncodeAndReplay(
    std::span<const MetadataRecord> records) {
  std::vector<std::string> encoded;
  encoded.reserve(records.size());
  Offset offset = voter_.log_end_offset();
  for (const MetadataRecord& record : records) {
    GNEISS_ASSIGN_OR_RETURN(encoded.emplace_back(),
                            EncodeMetadataRecord(record, image().metadata_version()));
    GNEISS_ASSIGN_OR_RETURN(MetadataRecord decoded, DecodeMetadataRecord(AsBytes(encoded.back())));
    IgnoreInvalidConfig(decoded, nullptr);
    GNEISS_RETURN_IF_ERROR(planned_.Apply(offset, decoded));
    uncommitted_.emplace_back(offset, std::move(decoded));
    ++offset;
  }
  return encoded;
}

Status MetadataWriter::AppendBatches(std::span<const std::string> records, Batching batching) {
  while (!records.empty()) {
    const std::size_t count = batching == Batching::kAtomic
                                  ? records.size()
                                  : RecordsOfNextBatch(records, batch_records_max_);
    GNEISS_RETURN_IF_ERROR(voter_.Append(records.first(count)));
    records = records.subspan(count);
  }
  return {};
}

void MetadataWriter::RollBackToLogEnd() {
  while (!uncommitted_.empty() && uncommitted_.back().first >= voter_.log_end_offset()) {
    uncommitted_.pop_back();
  }
  planned_ = MetadataFold(*committed_);
  for (const auto& [offset, record] : uncommitted_) {
    const Status applied = planned_.Apply(offset, record);
    CHECK(applied.has_value()) << "an appended record no longer replays: "
                               << applied.error().detail;
  }
}

void MetadataWriter::AfterCommit(Completion completion) {
  if (uncommitted_.empty()) return completion({});
  completions_.emplace_back(uncommitted_.back().first, std::move(completion));
}

void MetadataWriter::OnCommit(MetadataImagePtr committed) {
  committed_ = std::move(committed);
  const Offset last = committed_->offset();
  while (!uncommitted_.empty() && uncommitted_.front().first <= last) uncommitted_.pop_front();
  while (!completions_.empty() && completions_.front().first <= last) {
    Completion completion = std::move(completions_.front().second);
    completions_.pop_front();
    completion({});
  }
}

void MetadataWriter::ReleaseCopies() {
  if (uncommitted_.empty() && std::exchange(has_copies_, false))
    planned_ = MetadataFold(*committed_);
}

}  // namespace gneiss::server
