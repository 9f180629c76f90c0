// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/bucket_format.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

#include "engine/format/value_codec.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine::tier {
namespace {

std::string WithCrc(std::string bytes) {
  format::Put(bytes, Crc32c(AsBytes(bytes)));
  return bytes;
}

// Positioned after the version.
Result<format::ValueReader> VerifiedReader(std::string_view bytes, const char* what,
                                           std::uint8_t newest = format::kValueVersion) {
  const std::size_t size = bytes.size() - std::min(bytes.size(), sizeof(std::uint32_t));
  const std::string_view body = bytes.substr(0, size);
  if (format::ValueReader(bytes.substr(size)).Read<std::uint32_t>() != Crc32c(AsBytes(body)))
    return Fail(Errc::kCorrupt, std::string(what) + ": wrong checksum");
  format::ValueReader in(body);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion(what, newest));
  return in;
}

void PutOwner(std::string& out, const RemoteOwner& owner) {
  format::PutUuid(out, owner.id);
  format::Put(out, owner.generation);
}

RemoteOwner ReadOwner(format::ValueReader& in) { return {in.ReadUuid(), in.Read<std::int32_t>()}; }

constexpr Offset kBucketOffsetMax{INT64_MAX / 2};
constexpr std::size_t kKeyOffsetDigits = 20;

// Times are subtracted from one another.
TimestampMs ReadTime(format::ValueReader& in) {
  return std::clamp<TimestampMs>(in.Read<std::int64_t>(), kNoTimestamp, INT64_MAX / 2);
}

void PutObject(std::string& out, const RemoteObject& object) {
  format::Put(out, object.begin.value());
  format::Put(out, object.end.value());
  format::PutUuid(out, object.nonce);
  format::Put(out, object.batch_bytes);
  format::Put(out, object.tail_at);
  format::Put(out, object.tail_bytes);
  format::Put(out, object.max_timestamp);
  format::Put(out, object.begun_at);
  format::Put(out, object.uploaded_at);
}

Result<RemoteObject> ReadObjectEntry(format::ValueReader& in) {
  const RemoteObject object{.begin = Offset(in.Read<std::int64_t>()),
                            .end = Offset(in.Read<std::int64_t>()),
                            .nonce = in.ReadUuid(),
                            .batch_bytes = in.Read<std::uint32_t>(),
                            .tail_at = in.Read<std::uint32_t>(),
                            .tail_bytes = in.Read<std::uint32_t>(),
                            .max_timestamp = in.Read<std::int64_t>(),
                            .begun_at = ReadTime(in),
                            .uploaded_at = ReadTime(in)};
  if (object.begin < Offset(0) || object.end <= object.begin || object.end > kBucketOffsetMax ||
      object.tail_bytes == 0)
    return Fail(Errc::kCorrupt, "manifest: an object is invalid");
  return object;
}

void PutFieldsOfVersion2(std::string& out, const Manifest& manifest) {
  format::Put(out, static_cast<std::uint8_t>(manifest.is_diverged));
  format::Put(out, manifest.clean_end.value());
  format::Put(out, static_cast<std::uint32_t>(manifest.dropped.size()));
  for (const DroppedObject& one : manifest.dropped) {
    PutObject(out, one.object);
    format::Put(out, one.dropped_at);
    format::Put(out, static_cast<std::uint8_t>(one.is_replaced));
  }
}

Status ReadFieldsOfVersion2(format::ValueReader& in, Manifest& manifest) {
  manifest.is_diverged = in.Read<std::uint8_t>() != 0;
  manifest.clean_end = Offset(in.Read<std::int64_t>());
  for (auto count = in.Read<std::uint32_t>(); count > 0; --count) {
    GNEISS_ASSIGN_OR_RETURN(const RemoteObject object, ReadObjectEntry(in));
    manifest.dropped.push_back({object, ReadTime(in), in.Read<std::uint8_t>() != 0});
  }
  return {};
}

}  // namespace

RemoteObject RemoteObject::Placeholder(Offset begin, Offset end, TimestampMs now) {
  return {.begin = begin,
          .end = end,
          .nonce = Uuid::Random(),
          .tail_bytes = 1,
          .begun_at = now,
          .uploaded_at = now,
          .state = ObjectState::kLost};
}

void AddGap(std::vector<BackupRange>& gaps, BackupRange gap) {
  if (gap.begin >= gap.end) return;
  const auto first = std::ranges::lower_bound(gaps, gap.begin, {}, &BackupRange::end);
  const auto last = std::ranges::upper_bound(gaps, gap.end, {}, &BackupRange::begin);
  if (first != last) gap = {std::min(gap.begin, first->begin), std::max(gap.end, (last - 1)->end)};
  gaps.insert(gaps.erase(first, last), gap);
}

std::span<const RemoteObject> Manifest::From(Offset offset) const {
  return {std::ranges::upper_bound(objects, offset, {}, &RemoteObject::end), objects.end()};
}

LeaderEpoch Manifest::EpochAt(Offset offset) const {
  const auto above =
      std::ranges::upper_bound(epochs, offset, {}, &format::EpochStart::start_offset);
  return above == epochs.begin() ? kNoLeaderEpoch : std::prev(above)->epoch;
}

std::uint64_t Manifest::StoredBytes() const {
  std::uint64_t bytes = 0;
  for (const RemoteObject& object : objects) bytes += object.bytes();
  return bytes;
}

std::uint64_t Manifest::DroppedBytes() const {
  std::uint64_t bytes = 0;
  for (const DroppedObject& one : dropped) bytes += one.object.bytes();
  return bytes;
}

bool Manifest::HasLost() const { return std::ranges::any_of(objects, &RemoteObject::is_lost); }

std::vector<RemoteObject> Manifest::History(bool replaced) const {
  std::vector<RemoteObject> all;
  if (!replaced) all = objects;
  for (const DroppedObject& one : dropped) {
    if (one.is_replaced == replaced) all.push_back(one.object);
  }
  std::ranges::sort(all, {}, &RemoteObject::begin);
  return all;
}

void Manifest::Describe(PartitionBackup& out) const {
  out.stored = {log_start, end()};
  out.bytes = StoredBytes();
  out.dropped_bytes = DroppedBytes();
  out.expired_from = objects.empty() ? log_start : objects.front().begin;
  for (const DroppedObject& one : dropped) {
    if (!one.is_replaced) out.expired_from = std::min(out.expired_from, one.object.begin);
  }
  for (const RemoteObject& one : objects) {
    if (one.is_lost()) AddGap(out.gaps, {std::max(one.begin, log_start), one.end});
    if (!one.is_placeholder()) out.uploaded_at = one.uploaded_at;
  }
}

void Manifest::DropBelow(Offset start) {
  if (start >= end()) return Clear(start);
  log_start = start;
  std::erase_if(objects, [start](const RemoteObject& one) { return one.end <= start; });
  std::erase_if(epochs, [first = EpochAt(start)](const auto& one) { return one.epoch < first; });
}

void Manifest::Clear(Offset start) {
  log_start = start;
  objects.clear();
  epochs.clear();
}

std::string EncodeManifest(const Manifest& manifest) {
  std::string out;
  format::Put(out, kManifestVersion);
  PutOwner(out, manifest.owner);
  format::Put(out, manifest.leader_epoch.value());
  format::PutUuid(out, manifest.nonce);
  format::Put(out, manifest.tier_epoch);
  format::Put(out, static_cast<std::uint8_t>(manifest.is_backup));
  format::Put(out, manifest.log_start.value());
  format::Put(out, static_cast<std::uint32_t>(manifest.epochs.size()));
  for (const format::EpochStart& start : manifest.epochs) {
    format::Put(out, start.epoch.value());
    format::Put(out, start.start_offset.value());
  }
  PutFieldsOfVersion2(out, manifest);
  for (const RemoteObject& object : manifest.objects) {
    format::Put(out, std::to_underlying(object.state));
    PutObject(out, object);
  }
  return WithCrc(std::move(out));
}

Result<Manifest> DecodeManifest(std::string_view bytes) {
  GNEISS_ASSIGN_OR_RETURN(auto in, VerifiedReader(bytes, "manifest", kManifestVersion));
  const bool is_extended = bytes.front() >= 2;
  Manifest manifest{.owner = ReadOwner(in),
                    .leader_epoch = LeaderEpoch(in.Read<std::int32_t>()),
                    .nonce = in.ReadUuid(),
                    .tier_epoch = in.Read<std::int32_t>(),
                    .is_backup = in.Read<std::uint8_t>() != 0,
                    .log_start = Offset(in.Read<std::int64_t>())};
  for (auto count = in.Read<std::uint32_t>(); count > 0 && in.HasMore(); --count) {
    manifest.epochs.push_back(
        {LeaderEpoch(in.Read<std::int32_t>()), Offset(in.Read<std::int64_t>())});
  }
  if (is_extended) GNEISS_RETURN_IF_ERROR(ReadFieldsOfVersion2(in, manifest));
  while (in.HasMore()) {
    const auto state = static_cast<ObjectState>(is_extended ? in.Read<std::uint8_t>() : 0);
    GNEISS_ASSIGN_OR_RETURN(RemoteObject object, ReadObjectEntry(in));
    object.state = state;
    const bool follows =
        manifest.objects.empty() ? object.begin <= manifest.end() : object.begin == manifest.end();
    if (!follows || object.end <= manifest.end()) {
      return Fail(Errc::kCorrupt, "manifest: an object does not follow the one before");
    }
    manifest.objects.push_back(object);
  }
  GNEISS_RETURN_IF_ERROR(in.Finish("manifest"));
  if (manifest.log_start < Offset(0) || manifest.end() > kBucketOffsetMax)
    return Fail(Errc::kCorrupt, "manifest: its offsets are out of range");
  return manifest;
}

std::string EncodeCatalogHead(const CatalogHead& head) {
  std::string out = format::NewValue();
  PutOwner(out, head.owner);
  format::Put(out, head.serial);
  return WithCrc(std::move(out));
}

Result<CatalogHead> DecodeCatalogHead(std::string_view bytes) {
  GNEISS_ASSIGN_OR_RETURN(auto in, VerifiedReader(bytes, "catalog"));
  const CatalogHead head{ReadOwner(in), in.Read<std::int64_t>()};
  GNEISS_RETURN_IF_ERROR(in.Finish("catalog"));
  if (head.owner.generation == INT32_MAX || head.serial == INT64_MAX)
    return Fail(Errc::kCorrupt, "catalog: its head is out of range");
  return head;
}

std::string EncodeCatalog(const Catalog& catalog) {
  std::string out = format::NewValue();
  format::Put(out, catalog.written_at);
  format::Put(out, catalog.metadata_offset.value());
  format::PutSized(out, catalog.content.cluster_id);
  format::PutSized(out, catalog.content.metadata);
  for (const auto& [id, topic] : catalog.content.topics) {
    format::PutUuid(out, id.id);
    format::Put(out, id.epoch);
    format::PutSized(out, topic.name);
    format::Put(out, std::to_underlying(topic.use));
    format::PutSized(out, topic.metadata);
    format::Put(out, static_cast<std::uint8_t>(topic.is_live));
    format::Put(out, topic.deleted_at);
  }
  return EncodeCatalogHead(catalog.head) + WithCrc(std::move(out));
}

Result<Catalog> DecodeCatalog(std::string_view bytes) {
  GNEISS_ASSIGN_OR_RETURN(const auto head, DecodeCatalogHead(bytes.substr(0, kCatalogHeadBytes)));
  GNEISS_ASSIGN_OR_RETURN(auto in, VerifiedReader(bytes.substr(kCatalogHeadBytes), "catalog"));
  Catalog catalog{.head = head,
                  .written_at = ReadTime(in),
                  .metadata_offset = Offset(in.Read<std::int64_t>()),
                  .content = {in.ReadSized(), in.ReadSized()}};
  // A name becomes a part of keys that are deleted.
  const auto is_legal = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  };
  while (in.HasMore()) {
    const RemoteTopicId id{in.ReadUuid(), in.Read<std::int32_t>()};
    CatalogTopic topic{.name = in.ReadSized(),
                       .use = static_cast<RemoteUse>(in.Read<std::uint8_t>()),
                       .metadata = in.ReadSized(),
                       .is_live = in.Read<std::uint8_t>() != 0,
                       .deleted_at = in.Read<std::int64_t>()};
    if (!std::ranges::all_of(topic.name, is_legal) || topic.deleted_at < kNoTimestamp)
      return Fail(Errc::kCorrupt, "catalog: a topic is invalid");
    catalog.content.topics[id] = std::move(topic);
  }
  GNEISS_RETURN_IF_ERROR(in.Finish("catalog"));
  return catalog;
}

std::string EncodeBrokerReport(const BrokerReport& report) {
  std::string out = format::NewValue();
  format::PutSized(out, EncodeCatalogHead(report.head));
  format::Put(out, report.written_at);
  format::Put(out, report.interval_ms);
  for (const auto& [partition, end] : report.log_ends) {
    format::PutUuid(out, partition.first);
    format::Put(out, partition.second.value());
    format::Put(out, end.value());
  }
  return WithCrc(std::move(out));
}

Result<BrokerReport> DecodeBrokerReport(std::string_view bytes) {
  GNEISS_ASSIGN_OR_RETURN(auto in, VerifiedReader(bytes, "report"));
  GNEISS_ASSIGN_OR_RETURN(const CatalogHead head, DecodeCatalogHead(in.ReadSized()));
  BrokerReport report{head, ReadTime(in), in.Read<std::int32_t>()};
  while (in.HasMore()) {
    const std::pair partition{in.ReadUuid(), PartitionId(in.Read<std::int32_t>())};
    report.log_ends[partition] = Offset(in.Read<std::int64_t>());
  }
  GNEISS_RETURN_IF_ERROR(in.Finish("report"));
  return report;
}

std::string EncodeDeletionNote(const DeletionNote& note) {
  std::string out = format::NewValue();
  format::Put(out, note.replication_factor);
  format::Put(out, note.coordinator_count);
  format::Put(out, static_cast<std::uint32_t>(note.coordinators.size()));
  for (const std::int32_t coordinator : note.coordinators) format::Put(out, coordinator);
  format::Put(out, static_cast<std::uint32_t>(note.log_ends.size()));
  for (const auto& [partition, end] : note.log_ends) {
    format::Put(out, partition.value());
    format::Put(out, end.value());
  }
  for (const DeletionNote::GroupOffset& one : note.offsets) {
    format::PutSized(out, one.group);
    format::Put(out, static_cast<std::uint8_t>(one.is_share_group));
    format::Put(out, one.partition.value());
    format::Put(out, one.offset.value());
    format::PutSized(out, one.metadata);
  }
  return WithCrc(std::move(out));
}

Result<DeletionNote> DecodeDeletionNote(std::string_view bytes) {
  GNEISS_ASSIGN_OR_RETURN(auto in, VerifiedReader(bytes, "deletion note"));
  DeletionNote note{.replication_factor = in.Read<std::int16_t>(),
                    .coordinator_count = in.Read<std::int32_t>()};
  for (auto count = in.Read<std::uint32_t>(); count > 0 && in.HasMore(); --count)
    note.coordinators.insert(in.Read<std::int32_t>());
  for (auto count = in.Read<std::uint32_t>(); count > 0 && in.HasMore(); --count)
    note.log_ends.insert({PartitionId(in.Read<std::int32_t>()), Offset(in.Read<std::int64_t>())});
  while (in.HasMore()) {
    note.offsets.push_back({in.ReadSized(), in.Read<std::uint8_t>() != 0,
                            PartitionId(in.Read<std::int32_t>()), Offset(in.Read<std::int64_t>()),
                            in.ReadSized()});
  }
  GNEISS_RETURN_IF_ERROR(in.Finish("deletion note"));
  return note;
}

std::string TopicPrefix(std::string_view name, const RemoteTopicId& topic) {
  constexpr std::size_t kNameBytesMax = 200;  // with the id it has to fit in a file name
  return "topics/" + std::string(name.substr(0, kNameBytesMax)) + "." + topic.id.ToString() +
         (topic.epoch == 0 ? "" : "." + std::to_string(topic.epoch)) + "/";
}

std::string PartitionPrefix(const TopicPartition& tp, const RemoteTopicId& topic) {
  return TopicPrefix(tp.topic, topic) + std::to_string(tp.partition.value()) + "/";
}

std::string ManifestKey(const std::string& partition_prefix) {
  return partition_prefix + "manifest";
}

std::string ObjectKey(const std::string& partition_prefix, const RemoteObject& object) {
  std::string begin = std::to_string(object.begin.value());
  begin.insert(0, kKeyOffsetDigits - begin.size(), '0');
  return partition_prefix + begin + "-" + object.nonce.ToString() + ".sst" +
         (object.is_unstable ? kUnstableSuffix : "");
}

std::optional<RemoteObject> ParseObjectKey(const std::string& partition_prefix,
                                           std::string_view key) {
  if (key.size() <= partition_prefix.size() + kKeyOffsetDigits) return std::nullopt;
  std::string_view name = key.substr(partition_prefix.size());
  std::int64_t begin = -1;
  std::from_chars(name.data(), name.data() + kKeyOffsetDigits, begin);
  name.remove_prefix(kKeyOffsetDigits + 1);
  const Result<Uuid> nonce = Uuid::Parse(name.substr(0, name.find('.')));
  if (!nonce || begin < 0) return std::nullopt;
  const RemoteObject object{.begin = Offset(begin), .nonce = *nonce};
  return ObjectKey(partition_prefix, object) == key ? std::optional(object) : std::nullopt;
}

}  // namespace gneiss::engine::tier
