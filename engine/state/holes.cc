// SPDX-License-Identifier: Apache-2.0
#include "engine/state/holes.h"

#include <algorithm>
#include <string>

#include "engine/state/read_fact.h"
#include "engine/state/write_facts.h"

namespace gneiss::engine {

Status NoteHole(const Family& state, const format::PartitionRef& ref, Offset first_lost) {
  const std::string key = format::HoleKey(ref);
  GNEISS_ASSIGN_OR_RETURN(const auto known, ReadFact(state, key, format::DecodeHole));
  if (known && *known <= first_lost) return {};
  return WriteFacts(state, {{key, format::EncodeHole(first_lost)}}, /*sync=*/true);
}

Result<std::optional<format::DamageNote>> ReadDamageNote(const Family& state,
                                                         const std::string& family_name) {
  return ReadFact(state, format::DamageNoteKey(family_name), format::DecodeDamageNote);
}

Status AddDamageNote(const Family& state, const std::string& family_name, format::DamageNote note,
                     bool sync) {
  GNEISS_ASSIGN_OR_RETURN(const auto known, ReadDamageNote(state, family_name));
  if (known) {
    if (note.cause != format::LossCause::kAccepted) note.cause = std::max(note.cause, known->cause);
    note.has_salvaged_state = note.has_salvaged_state || known->has_salvaged_state;
    if (!known->lost.empty()) note.file = known->file;
    if (known->from_damaged_wal) note.from_damaged_wal = known->from_damaged_wal;
    note.lost.insert(note.lost.end(), known->lost.begin(), known->lost.end());
  }
  std::ranges::sort(note.lost);
  note.lost.erase(std::ranges::unique(note.lost).begin(), note.lost.end());
  if (note == known) return {};
  return WriteFacts(state, {{format::DamageNoteKey(family_name), format::EncodeDamageNote(note)}},
                    sync);
}

}  // namespace gneiss::engine
