// SPDX-License-Identifier: Apache-2.0
// The metadata store's part of format.h.
#include <cstdint>
#include <string>
#include <string_view>

#include "engine/format/damage_format.h"
#include "engine/format/format.h"
#include "engine/format/value_codec.h"

namespace gneiss::engine::format {
namespace {

std::string PartitionKeyOf(MetadataSpace space, const PartitionRef& ref) {
  std::string key;
  key.reserve(1 + kUuidBytes + 4);
  Put(key, static_cast<std::uint8_t>(space));
  PutUuid(key, ref.topic_id);
  Put(key, ref.partition.value());
  return key;
}

Result<PartitionRef> DecodePartitionKeyOf(MetadataSpace space, std::string_view key,
                                          const char* what) {
  ValueReader in(key);
  const auto found = in.Read<std::uint8_t>();
  PartitionRef ref;
  ref.topic_id = in.ReadUuid();
  ref.partition = PartitionId(in.Read<std::int32_t>());
  GNEISS_RETURN_IF_ERROR(in.Finish(what));
  if (found != static_cast<std::uint8_t>(space)) {
    return Fail(Errc::kCorrupt, std::string(what) + ": wrong key space");
  }
  return ref;
}

}  // namespace

std::string MetadataRecordKey(Offset offset) {
  std::string key;
  Put(key, static_cast<std::uint8_t>(MetadataSpace::kRecord));
  Put(key, offset.value());
  return key;
}

Result<Offset> DecodeMetadataRecordKey(std::string_view key) {
  ValueReader in(key);
  const auto space = in.Read<std::uint8_t>();
  const Offset offset(in.Read<std::int64_t>());
  GNEISS_RETURN_IF_ERROR(in.Finish("metadata key"));
  if (space != static_cast<std::uint8_t>(MetadataSpace::kRecord)) {
    return Fail(Errc::kCorrupt, "metadata key: wrong key space");
  }
  return offset;
}

std::string MetadataSnapshotKey() { return {static_cast<char>(MetadataSpace::kSnapshot)}; }

std::string EncodeMetadataSnapshot(const MetadataSnapshot& snapshot) {
  std::string out = NewValue(16);
  Put(out, snapshot.end.value());
  Put(out, snapshot.records);
  return out;
}

Result<MetadataSnapshot> DecodeMetadataSnapshot(std::string_view value) {
  ValueReader in(value);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion("metadata snapshot"));
  MetadataSnapshot snapshot;
  snapshot.end = Offset(in.Read<std::int64_t>());
  snapshot.records = in.Read<std::int64_t>();
  GNEISS_RETURN_IF_ERROR(in.Finish("metadata snapshot"));
  if (snapshot.end < Offset(0) || snapshot.records < 0) {
    return Fail(Errc::kCorrupt, "metadata snapshot: negative numbers");
  }
  return snapshot;
}

std::string MetadataSnapshotRecordsBegin() {
  return {static_cast<char>(MetadataSpace::kSnapshotRecord)};
}

std::string MetadataSnapshotRecordKey(const SnapshotRecordRef& ref) {
  std::string key = MetadataSnapshotRecordsBegin();
  Put(key, ref.snapshot_end.value());
  Put(key, ref.index);
  return key;
}

Result<SnapshotRecordRef> DecodeMetadataSnapshotRecordKey(std::string_view key) {
  ValueReader in(key);
  const auto space = in.Read<std::uint8_t>();
  SnapshotRecordRef ref;
  ref.snapshot_end = Offset(in.Read<std::int64_t>());
  ref.index = in.Read<std::int64_t>();
  GNEISS_RETURN_IF_ERROR(in.Finish("snapshot record key"));
  if (space != static_cast<std::uint8_t>(MetadataSpace::kSnapshotRecord)) {
    return Fail(Errc::kCorrupt, "snapshot record key: wrong key space");
  }
  return ref;
}

std::string MetadataPropertyKey(std::string_view name) {
  std::string key;
  key.reserve(1 + name.size());
  Put(key, static_cast<std::uint8_t>(MetadataSpace::kProperty));
  key.append(name);
  return key;
}

std::string PlacementsBegin() { return {static_cast<char>(MetadataSpace::kPlacement)}; }

std::string PlacementKey(const PartitionRef& ref) {
  return PartitionKeyOf(MetadataSpace::kPlacement, ref);
}

Result<PartitionRef> DecodePlacementKey(std::string_view key) {
  return DecodePartitionKeyOf(MetadataSpace::kPlacement, key, "placement key");
}

std::string StateBackupsBegin() { return {static_cast<char>(MetadataSpace::kStateBackup)}; }

std::string StateBackupKey(const PartitionRef& ref) {
  return PartitionKeyOf(MetadataSpace::kStateBackup, ref);
}

Result<PartitionRef> DecodeStateBackupKey(std::string_view key) {
  return DecodePartitionKeyOf(MetadataSpace::kStateBackup, key, "state backup key");
}

std::string LogEndsBegin() { return {static_cast<char>(MetadataSpace::kLogEnd)}; }

std::string LogEndKey(const PartitionRef& ref) {
  return PartitionKeyOf(MetadataSpace::kLogEnd, ref);
}

Result<PartitionRef> DecodeLogEndKey(std::string_view key) {
  return DecodePartitionKeyOf(MetadataSpace::kLogEnd, key, "log end key");
}

std::string EncodeLogEnd(const Checkpoint& reached) {
  std::string out = EncodeOffset(reached.log_end);
  if (reached.high_watermark != reached.log_end) Put(out, reached.high_watermark.value());
  return out;
}

Result<Checkpoint> DecodeLogEnd(std::string_view value) {
  ValueReader in(value);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion("log end"));
  Checkpoint reached;
  reached.log_end = reached.high_watermark = Offset(in.Read<std::int64_t>());
  if (in.HasMore()) reached.high_watermark = Offset(in.Read<std::int64_t>());
  GNEISS_RETURN_IF_ERROR(in.Finish("log end"));
  return reached;
}

std::string EncodePlacement(const Placement& placement) {
  std::string out = NewValue();
  PutUuid(out, placement.directory_id);
  Put(out, placement.store);
  return out;
}

Result<Placement> DecodePlacement(std::string_view value) {
  ValueReader in(value);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion("placement"));
  Placement placement;
  placement.directory_id = in.ReadUuid();
  placement.store = in.Read<std::int32_t>();
  GNEISS_RETURN_IF_ERROR(in.Finish("placement"));
  return placement;
}

std::string MovesBegin() { return {static_cast<char>(MetadataSpace::kMove)}; }

std::string MoveKey(const PartitionRef& ref) { return PartitionKeyOf(MetadataSpace::kMove, ref); }

Result<PartitionRef> DecodeMoveKey(std::string_view key) {
  return DecodePartitionKeyOf(MetadataSpace::kMove, key, "move key");
}

std::string EncodeMove(const Uuid& directory_id) {
  std::string out = NewValue();
  PutUuid(out, directory_id);
  return out;
}

Result<Uuid> DecodeMove(std::string_view value) {
  ValueReader in(value);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion("move"));
  const Uuid directory_id = in.ReadUuid();
  GNEISS_RETURN_IF_ERROR(in.Finish("move"));
  return directory_id;
}

std::string CopiesBegin() { return {static_cast<char>(MetadataSpace::kCopy)}; }

std::string CopyKey(const Copy& copy) {
  std::string key = PartitionKeyOf(MetadataSpace::kCopy, copy.partition);
  PutUuid(key, copy.place.directory_id);
  Put(key, copy.place.store);
  return key;
}

Result<Copy> DecodeCopyKey(std::string_view key) {
  constexpr std::size_t kPartitionKeyBytes = 1 + kUuidBytes + 4;
  Copy copy;
  GNEISS_ASSIGN_OR_RETURN(
      copy.partition,
      DecodePartitionKeyOf(MetadataSpace::kCopy, key.substr(0, kPartitionKeyBytes), "copy key"));
  ValueReader in(key.substr(kPartitionKeyBytes));
  copy.place.directory_id = in.ReadUuid();
  copy.place.store = in.Read<std::int32_t>();
  GNEISS_RETURN_IF_ERROR(in.Finish("copy key"));
  return copy;
}

std::string EncodeCopy() { return NewValue(); }

}  // namespace gneiss::engine::format
