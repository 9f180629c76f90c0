// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "engine/api/bucket.h"
#include "engine/tier/bucket_owner.h"

namespace gneiss::engine {
namespace {

std::string NotesPrefix(const std::string& name, const RemoteTopicId& topic) {
  return tier::TopicPrefix(name, topic) + "groups/";
}

}  // namespace

Status WriteDeletionNote(ObjectStore& store, const std::string& name, const RemoteTopicId& topic,
                         BrokerId writer, const DeletionNote& note) {
  return tier::Overwrite(store, NotesPrefix(name, topic) + std::to_string(writer.value()),
                         tier::EncodeDeletionNote(note));
}

Status RemoveDeletionNote(ObjectStore& store, const std::string& name, const RemoteTopicId& topic,
                          BrokerId writer) {
  return store.Delete(NotesPrefix(name, topic) + std::to_string(writer.value()));
}

Result<std::optional<DeletionNote>> ReadDeletionNotes(ObjectStore& store, const std::string& name,
                                                      const RemoteTopicId& topic) {
  GNEISS_ASSIGN_OR_RETURN(const auto keys, store.List(NotesPrefix(name, topic)));
  std::optional<DeletionNote> all;
  for (const std::string& key : keys) {
    GNEISS_ASSIGN_OR_RETURN(const auto stored, store.Get(key, std::nullopt));
    Result<DeletionNote> note = tier::DecodeDeletionNote(stored.bytes);
    if (!note) continue;  // its coordinators are then missing
    if (all) {
      for (const auto& [id, end] : all->log_ends)
        note->log_ends[id] = std::max(note->log_ends[id], end);
      note->coordinators.merge(all->coordinators);
      std::ranges::move(all->offsets, std::back_inserter(note->offsets));
    }
    all = std::move(*note);
  }
  return all;
}

void ApplyDeletionNote(const DeletionNote& note, PartitionBackup& backup) {
  const auto end = note.log_ends.find(backup.tp.partition);
  backup.log_end = end == note.log_ends.end() ? kNoOffset : end->second;
  if (backup.log_end == kNoOffset)
    backup.problem = "its leader did not reach the bucket before the deletion";
}

}  // namespace gneiss::engine
