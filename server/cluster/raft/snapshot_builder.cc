// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/snapshot_builder.h"

#include <utility>

#include "protocol/messages/data/snapshot_footer_record.h"
#include "protocol/messages/data/snapshot_header_record.h"
#include "server/cluster/raft/control_batch.h"

namespace gneiss::server {

SnapshotBuilder::SnapshotBuilder(Offset end_offset, LeaderEpoch epoch, TimestampMs timestamp,
                                 const protocol::VotersRecord& voters)
    : end_offset_(end_offset), epoch_(epoch), timestamp_(timestamp) {
  protocol::SnapshotHeaderRecord header;
  header.last_contained_log_timestamp = timestamp;
  RaftControlBatch batch(Offset(0), epoch_, timestamp_);
  batch.Add(records::ControlType::kSnapshotHeader, header);
  if (!voters.voters.empty()) batch.AddVoterSets({&voters, 1});
  record_count_ += batch.record_count();
  data_ = batch.Build();
}

void SnapshotBuilder::Add(std::string_view record) {
  constexpr std::size_t kBatchBytes = 256 << 10;
  if (batch_ && batch_->size_in_bytes() + record.size() > kBatchBytes) FinishBatch();
  if (!batch_) {
    batch_.emplace(
        records::BatchOptions{.base_offset = Offset(record_count_), .leader_epoch = epoch_});
  }
  batch_->Add(std::nullopt, record, timestamp_);
  ++record_count_;
}

RaftSnapshot SnapshotBuilder::Finish() {
  if (batch_) FinishBatch();
  RaftControlBatch footer(Offset(record_count_), epoch_, timestamp_);
  footer.Add(records::ControlType::kSnapshotFooter, protocol::SnapshotFooterRecord());
  data_ += footer.Build();
  data_.shrink_to_fit();
  return {.end_offset = end_offset_, .epoch = epoch_, .data = SharedBytes::Own(std::move(data_))};
}

void SnapshotBuilder::FinishBatch() {
  const Result<std::string> batch = batch_->Build();
  CHECK(batch) << batch.error().detail;
  data_ += *batch;
  batch_.reset();
}

}  // namespace gneiss::server
