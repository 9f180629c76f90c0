// SPDX-License-Identifier: Apache-2.0
#include "engine/format/damage_format.h"

#include "engine/format/value_codec.h"

namespace gneiss::engine::format {
namespace {

void PutRange(std::string& out, const OffsetRange& range) {
  Put(out, range.begin.value());
  Put(out, range.end.value());
}

OffsetRange ReadRange(ValueReader& in) {
  return {Offset(in.Read<std::int64_t>()), Offset(in.Read<std::int64_t>())};
}

}  // namespace

std::string DamageNoteKey(std::string_view family_name) {
  return static_cast<char>(KeySpace::kDamageNote) + std::string(family_name);
}

std::string LossMarkerKey(std::string_view family_name) {
  return static_cast<char>(KeySpace::kLossMarker) + std::string(family_name);
}

std::string ReplicaMarksKey(const PartitionRef& ref) {
  return static_cast<char>(KeySpace::kReplicaMarks) + PartitionPrefix(ref).substr(1);
}

Result<PartitionRef> DecodeReplicaMarksKey(std::string_view key) {
  if (!key.starts_with(static_cast<char>(KeySpace::kReplicaMarks)))
    return Fail(Errc::kCorrupt, "replica marks key: wrong key space");
  ValueReader in(key.substr(1));
  const PartitionRef ref{in.ReadUuid(), PartitionId(in.Read<std::int32_t>())};
  GNEISS_RETURN_IF_ERROR(in.Finish("replica marks key"));
  return ref;
}

std::string EncodeReplicaMarks(std::uint8_t marks) {
  std::string out = NewValue();
  Put(out, marks);
  return out;
}

Result<std::uint8_t> DecodeReplicaMarks(std::string_view value) {
  ValueReader in(value);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion("replica marks"));
  const auto marks = in.Read<std::uint8_t>();
  GNEISS_RETURN_IF_ERROR(in.Finish("replica marks"));
  return marks;
}

std::string EncodeDamageNote(const DamageNote& note) {
  std::string out = NewValue();
  Put(out, static_cast<std::uint8_t>(note.cause));
  Put(out, static_cast<std::uint8_t>(note.has_salvaged_state));
  PutSized(out, note.file);
  PutRange(out, note.from_damaged_wal.value_or(OffsetRange{kNoOffset, kNoOffset}));
  for (const OffsetRange& range : note.lost) PutRange(out, range);
  return out;
}

Result<DamageNote> DecodeDamageNote(std::string_view value) {
  ValueReader in(value);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion("damage note"));
  DamageNote note{.cause = static_cast<LossCause>(in.Read<std::uint8_t>()),
                  .has_salvaged_state = in.Read<std::uint8_t>() != 0,
                  .file = in.ReadSized()};
  if (const OffsetRange wal = ReadRange(in); wal.begin != kNoOffset) note.from_damaged_wal = wal;
  while (in.HasMore()) note.lost.push_back(ReadRange(in));
  GNEISS_RETURN_IF_ERROR(in.Finish("damage note"));
  return note;
}

std::string EncodeStateBackup(const StateBackup& backup) {
  std::string out = NewValue();
  PutSized(out, EncodeLogStart(backup.log_start));
  PutSized(out, backup.tier.transform(EncodeTier).value_or(""));
  PutSized(out, EncodeEarlierEpochs(backup.earlier_epochs));
  Put(out, backup.earlier_epochs.producers_from.value());
  Put(out, backup.synced_end.value());
  return out;
}

Result<StateBackup> DecodeStateBackup(std::string_view value) {
  ValueReader in(value);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion("state backup"));
  StateBackup backup;
  GNEISS_ASSIGN_OR_RETURN(backup.log_start, DecodeLogStart(in.ReadSized()));
  if (const std::string tier = in.ReadSized(); !tier.empty()) {
    GNEISS_ASSIGN_OR_RETURN(backup.tier, DecodeTier(tier));
  }
  GNEISS_ASSIGN_OR_RETURN(backup.earlier_epochs, DecodeEarlierEpochs(in.ReadSized()));
  backup.earlier_epochs.producers_from = ProducerId(in.Read<std::int64_t>());
  backup.synced_end = Offset(in.Read<std::int64_t>());
  GNEISS_RETURN_IF_ERROR(in.Finish("state backup"));
  return backup;
}

}  // namespace gneiss::engine::format
