// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/bucket_format.h"

#include <algorithm>
#include <cctype>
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
Result<format::ValueReader> VerifiedReader(std::string_view bytes, const char* what) {
  const std::size_t size = bytes.size() - std::min(bytes.size(), sizeof(std::uint32_t));
  const std::string_view body = bytes.substr(0, size);
  if (format::ValueReader(bytes.substr(size)).Read<std::uint32_t>() != Crc32c(AsBytes(body)))
    return Fail(Errc::kCorrupt, std::string(what) + ": wrong checksum");
  format::ValueReader in(body);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion(what));
  return in;
}

void PutOwner(std::string& out, const RemoteOwner& owner) {
  format::PutUuid(out, owner.id);
  format::Put(out, owner.generation);
}

RemoteOwner ReadOwner(format::ValueReader& in) { return {in.ReadUuid(), in.Read<std::int32_t>()}; }

}  // namespace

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
  for (const RemoteObject& object : objects)
    bytes += std::uint64_t{object.tail_at} + object.tail_bytes;
  return bytes;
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
  std::string out = format::NewValue();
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
  for (const RemoteObject& object : manifest.objects) {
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
  return WithCrc(std::move(out));
}

Result<Manifest> DecodeManifest(std::string_view bytes) {
  GNEISS_ASSIGN_OR_RETURN(auto in, VerifiedReader(bytes, "manifest"));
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
  while (in.HasMore()) {
    const RemoteObject object{.begin = Offset(in.Read<std::int64_t>()),
                              .end = Offset(in.Read<std::int64_t>()),
                              .nonce = in.ReadUuid(),
                              .batch_bytes = in.Read<std::uint32_t>(),
                              .tail_at = in.Read<std::uint32_t>(),
                              .tail_bytes = in.Read<std::uint32_t>(),
                              .max_timestamp = in.Read<std::int64_t>(),
                              .begun_at = in.Read<std::int64_t>(),
                              .uploaded_at = in.Read<std::int64_t>()};
    const bool follows =
        manifest.objects.empty() ? object.begin <= manifest.end() : object.begin == manifest.end();
    if (!follows || object.begin < Offset(0) || object.end <= manifest.end() ||
        object.tail_bytes == 0) {
      return Fail(Errc::kCorrupt, "manifest: an object does not follow the one before");
    }
    manifest.objects.push_back(object);
  }
  GNEISS_RETURN_IF_ERROR(in.Finish("manifest"));
  if (manifest.log_start < Offset(0) || manifest.end() > Offset(INT64_MAX / 2))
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
                  .written_at = in.Read<std::int64_t>(),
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
  constexpr std::size_t kOffsetDigits = 20;
  std::string begin = std::to_string(object.begin.value());
  begin.insert(0, kOffsetDigits - begin.size(), '0');
  return partition_prefix + begin + "-" + object.nonce.ToString() + ".sst";
}

}  // namespace gneiss::engine::tier
