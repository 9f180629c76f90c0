// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/bucket_format.h"

#include <algorithm>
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

}  // namespace

std::span<const RemoteObject> Manifest::From(Offset offset) const {
  return {std::ranges::upper_bound(objects, offset, {}, &RemoteObject::end), objects.end()};
}

std::string EncodeManifest(const Manifest& manifest) {
  std::string out = format::NewValue();
  format::PutUuid(out, manifest.owner);
  format::Put(out, manifest.leader_epoch.value());
  format::PutUuid(out, manifest.nonce);
  format::Put(out, manifest.log_start.value());
  for (const RemoteObject& object : manifest.objects) {
    format::Put(out, object.begin.value());
    format::Put(out, object.end.value());
    format::PutUuid(out, object.nonce);
    format::Put(out, object.batch_bytes);
    format::Put(out, object.tail_at);
    format::Put(out, object.tail_bytes);
    format::Put(out, object.last_epoch.value());
    format::Put(out, object.max_timestamp);
    format::Put(out, object.uploaded_at);
  }
  return WithCrc(std::move(out));
}

Result<Manifest> DecodeManifest(std::string_view bytes) {
  GNEISS_ASSIGN_OR_RETURN(auto in, VerifiedReader(bytes, "manifest"));
  Manifest manifest{.owner = in.ReadUuid(),
                    .leader_epoch = LeaderEpoch(in.Read<std::int32_t>()),
                    .nonce = in.ReadUuid(),
                    .log_start = Offset(in.Read<std::int64_t>())};
  while (in.HasMore()) {
    const RemoteObject object{.begin = Offset(in.Read<std::int64_t>()),
                              .end = Offset(in.Read<std::int64_t>()),
                              .nonce = in.ReadUuid(),
                              .batch_bytes = in.Read<std::uint32_t>(),
                              .tail_at = in.Read<std::uint32_t>(),
                              .tail_bytes = in.Read<std::uint32_t>(),
                              .last_epoch = LeaderEpoch(in.Read<std::int32_t>()),
                              .max_timestamp = in.Read<std::int64_t>(),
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
  return manifest;
}

std::string EncodeCatalog(const Catalog& catalog) {
  std::string out = format::NewValue();
  format::PutUuid(out, catalog.owner);
  format::Put(out, catalog.serial);
  return WithCrc(std::move(out));
}

Result<Catalog> DecodeCatalog(std::string_view bytes) {
  GNEISS_ASSIGN_OR_RETURN(auto in, VerifiedReader(bytes, "catalog"));
  const Catalog catalog{.owner = in.ReadUuid(), .serial = in.Read<std::int64_t>()};
  GNEISS_RETURN_IF_ERROR(in.Finish("catalog"));
  return catalog;
}

std::string TopicPrefix(std::string_view name, const Uuid& topic_id) {
  constexpr std::size_t kNameBytesMax = 200;  // with the id it has to fit in a file name
  return "topics/" + std::string(name.substr(0, kNameBytesMax)) + "." + topic_id.ToString() + "/";
}

std::string PartitionPrefix(const TopicPartition& tp, const Uuid& topic_id) {
  return TopicPrefix(tp.topic, topic_id) + std::to_string(tp.partition.value()) + "/";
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
