// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/log_replay.h"

#include <cstddef>
#include <span>
#include <string>
#include <variant>

#include "server/cluster/controller/node_properties.h"
#include "server/config/config_records.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {

Result<MetadataSnapshots::Replayed> ReplayLog(engine::MetadataLog& log, LeaderEpoch leader_epoch) {
  MetadataFold fold;
  MetadataSnapshots::Replayed replayed;
  const auto apply = [&](Offset offset, std::span<const std::byte> bytes) -> Status {
    GNEISS_ASSIGN_OR_RETURN(MetadataRecord record, DecodeMetadataRecord(bytes));
    IgnoreInvalidConfig(record, nullptr);  // 0.2.0 stored what the controllers had
    const auto* removal = std::get_if<protocol::RemoveTopicRecord>(&record);
    if (removal != nullptr) replayed.removed.push_back(removal->topic_id);
    const bool of_snapshot = offset < log.snapshot_end();
    (of_snapshot ? replayed.snapshot_bytes : replayed.bytes_behind) += bytes.size();
    if (of_snapshot && removal != nullptr) return {};  // of a topic that is not in the snapshot
    return fold.Apply(offset, record);
  };
  GNEISS_RETURN_IF_ERROR(log.Replay([&](Offset offset, std::span<const std::byte> bytes) -> Status {
    const Status applied = apply(offset, bytes);
    if (applied) return {};
    return Fail(applied.error().code, "offset " + std::to_string(offset.value()) +
                                          " of the metadata log: " + applied.error().detail);
  }));
  GNEISS_RETURN_IF_ERROR(fold.CheckComplete());
  fold.RaiseLeaderEpochs(leader_epoch);
  replayed.image = fold.Publish();
  return replayed;
}

Status CheckIsNotBeingRestored(engine::MetadataLog& log) {
  const std::string flags = log.GetProperty(kRestoringProperty).value_or("");
  if (flags.empty()) return {};
  return Fail(Errc::kInvalidArgument,
              "the restore of this data directory is incomplete: run it again with " + flags);
}

}  // namespace gneiss::server
