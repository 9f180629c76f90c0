// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/metadata_checkpoint.h"

#include <algorithm>
#include <chrono>
#include <string>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/controller/snapshot_records.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {
namespace {

using Step = JoinState::Step;

constexpr std::chrono::seconds kInterval{60};

// A recovery may depend on the checkpoint, so it is as recent as its size allows.
std::chrono::seconds CheckpointIntervalOf(const MetadataImage& image) {
  constexpr std::size_t kEntriesPerSecond = 100;
  std::size_t entries = image.acls().size() + image.scram_credentials().size();
  for (const auto& [name, topic] : image.topics()) entries += topic->partitions.size();
  return std::min(kInterval, std::chrono::seconds(1 + entries / kEntriesPerSecond));
}

}  // namespace

void MetadataCheckpoint::Note(const MetadataImagePtr& image, TimePoint now) {
  if (now < next_ || !HasChanged(*image)) return;
  if (Keep(image)) next_ = now + (written_ == image ? CheckpointIntervalOf(*image) : kInterval);
}

void MetadataCheckpoint::Finish(const MetadataImagePtr& image) {
  if (HasChanged(*image)) Keep(image);
}

bool MetadataCheckpoint::Keep(const MetadataImagePtr& image) {
  const Result<JoinState> joining = ReadJoinState(log_);
  const Step step = joining ? joining->step : Step::kNone;
  if (step != Step::kNone && step != Step::kKeepImage) return false;
  Status written = joining ? ReplaceLog(log_, *image) : std::unexpected(joining.error());
  if (written)
    written = log_.SetProperty(kCheckpointOffsetProperty, std::to_string(image->offset().value()));
  if (written && step == Step::kKeepImage) written = WriteJoinState(log_, {});
  if (written) written_ = image;
  LOG_IF(WARNING, !written) << "cannot write the metadata checkpoint error="
                            << written.error().detail;
  return true;
}

// The offset moves twice a second. Images share what is the same in them.
bool MetadataCheckpoint::HasChanged(const MetadataImage& image) const {
  if (written_ == nullptr) return true;
  const MetadataImage& before = *written_;
  return &image.topics() != &before.topics() || &image.all_configs() != &before.all_configs() ||
         &image.client_quotas() != &before.client_quotas() || &image.acls() != &before.acls() ||
         &image.scram_credentials() != &before.scram_credentials() ||
         &image.delegation_tokens() != &before.delegation_tokens() ||
         image.features() != before.features() ||
         image.next_producer_id() != before.next_producer_id();
}

Status ReplaceLog(engine::MetadataLog& log, const MetadataImage& image) {
  // A snapshot stands for records: one at least.
  GNEISS_ASSIGN_OR_RETURN(const std::string nothing, EncodeMetadataRecord(protocol::NoOpRecord()));
  GNEISS_RETURN_IF_ERROR(log.Append({&nothing, 1}));
  return log.WriteSnapshot(
      log.log_end(), [&](const engine::MetadataLog::SnapshotSink& sink) -> Status {
        return VisitSnapshotRecords(image, [&](const MetadataRecord& record) -> Status {
          GNEISS_ASSIGN_OR_RETURN(const std::string bytes, EncodeMetadataRecord(record));
          return sink(bytes);
        });
      });
}

// 0.3.0 did not store it, but broker epochs are offsets too.
Offset CheckpointOffset(engine::MetadataLog& log, const MetadataImage& checkpoint) {
  const std::string stored = log.GetProperty(kCheckpointOffsetProperty).value_or("");
  std::int64_t offset = ParseNumber<std::int64_t>(stored).value_or(-1);
  for (const auto& [id, broker] : checkpoint.brokers()) offset = std::max(offset, broker.epoch);
  return Offset(offset);
}

}  // namespace gneiss::server
