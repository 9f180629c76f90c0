// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/preserved_checkpoint.h"

#include <algorithm>
#include <vector>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/cluster/member/metadata_checkpoint.h"
#include "server/cluster/member/metadata_warnings.h"
#include "server/cluster/migration/broker_log.h"
#include "server/metadata/metadata_recovery.h"

namespace gneiss::server {
namespace {

bool HasOlderPartition(const TopicImage& topic, const TopicImage& known) {
  if (topic.partitions.size() < known.partitions.size()) return true;
  for (std::size_t i = 0; i < known.partitions.size(); ++i) {
    if (topic.partitions[i].partition_epoch < known.partitions[i].partition_epoch) return true;
  }
  return false;
}

// Offsets alone do not tell: another log may have grown past the checkpoint.
bool IsOlderOrUnrelated(const MetadataImage& image, const MetadataImage& checkpoint, Offset offset,
                        const PreservedCheckpoint::IsRemoved& is_removed) {
  if (image.offset() < offset || image.next_producer_id() < checkpoint.next_producer_id())
    return true;
  bool knows_a_topic = checkpoint.topics().empty();
  for (const auto& [name, known] : checkpoint.topics()) {
    const auto topic = image.FindTopic(known->id);
    if (topic != nullptr && !IsInRecovery(image) && HasOlderPartition(*topic, *known)) return true;
    knows_a_topic = knows_a_topic || topic != nullptr || is_removed(known->id);
  }
  return !knows_a_topic;
}

}  // namespace

Status PreservedCheckpoint::Open(engine::MetadataLog& log, const MetadataImage& checkpoint,
                                 const MetadataImage& image, const IsRemoved& is_removed) {
  const Offset offset = CheckpointOffset(log, checkpoint);
  const bool is_other_log = IsOlderOrUnrelated(image, checkpoint, offset, is_removed);
  GNEISS_ASSIGN_OR_RETURN(const EncodedCheckpoint stored, ReadPreservedCheckpoint(log));
  offset_ = stored.offset.value();
  if (offset_ >= 0) {
    if (!is_other_log) Follow(log, checkpoint, image);
    SourceLog copy;
    if (AdoptCheckpoint(stored, copy) && MetadataDifferences(*copy.image, image).empty()) Drop(log);
    return {};
  }
  const std::vector<std::string> changes = is_other_log
                                               ? MetadataDifferences(checkpoint, image)
                                               : ChangesLostInRecovery(checkpoint, offset, image);
  if (changes.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(const EncodedCheckpoint copy, EncodeCheckpoint(log));
  if (copy.offset < Offset(0)) return {};  // the metadata of a standalone broker that is joining
  for (const std::string& change : changes) {
    LOG(ERROR) << "the " << (IsInRecovery(image) ? "recovered" : "controllers'")
               << " metadata is older than this broker's, in which " << change;
  }
  offset_ = copy.offset.value();
  return log.SetProperty(kPreservedCheckpointProperty,
                         std::to_string(offset_) + ":" + std::string(copy.data.text()));
}

void PreservedCheckpoint::Follow(engine::MetadataLog& log, const MetadataImage& before,
                                 const MetadataImage& after) {
  if (offset_ >= 0 && IsInRecovery(before) && !IsInRecovery(after)) Drop(log);
}

void PreservedCheckpoint::Drop(engine::MetadataLog& log) {
  const Status dropped = log.SetProperty(kPreservedCheckpointProperty, "");
  LOG_IF(WARNING, !dropped) << "cannot drop the preserved metadata checkpoint error="
                            << dropped.error().detail;
  if (dropped) offset_ = -1;
}

std::string PreservedCheckpoint::Notice(BrokerId self) const {
  const std::int64_t offset = offset_;
  if (offset < 0) return "";
  return "node " + std::to_string(self.value()) +
         " has preserved metadata that the controllers lack, up to offset " +
         std::to_string(offset) + ": see docs/cluster/lost-majority.md\n";
}

Result<EncodedCheckpoint> ReadPreservedCheckpoint(engine::MetadataLog& log) {
  const Result<std::string> stored = log.GetProperty(kPreservedCheckpointProperty);
  if (!stored && stored.error().code != Errc::kNotFound) return std::unexpected(stored.error());
  if (!stored || stored->empty()) return EncodedCheckpoint();
  const std::size_t colon = stored->find(':');
  const auto offset = ParseNumber<std::int64_t>(stored->substr(0, colon));
  if (!offset || colon == std::string::npos)
    return Fail(Errc::kCorrupt, "the preserved metadata checkpoint has no offset");
  return EncodedCheckpoint{Offset(*offset), SharedBytes::Own(stored->substr(colon + 1))};
}

}  // namespace gneiss::server
