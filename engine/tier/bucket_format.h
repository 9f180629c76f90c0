// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/api/bucket.h"
#include "engine/format/format.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

// The keys of a bucket, and its manifests and catalog (docs/on-disk-format.md#tiered-storage).
// Pure. Decoders fail with kCorrupt or kUnsupportedVersion.
namespace gneiss::engine::tier {

// One SST with the batches of [begin, end).
struct RemoteObject {
  Offset begin{0};
  Offset end{0};
  Uuid nonce{};
  std::uint32_t batch_bytes = 0;
  std::uint32_t tail_at = 0;  // where the data blocks end
  std::uint32_t tail_bytes = 0;
  TimestampMs max_timestamp = kNoTimestamp;
  TimestampMs begun_at = kNoTimestamp;  // the upload of the first object that it has replaced
  TimestampMs uploaded_at = kNoTimestamp;
  bool operator==(const RemoteObject&) const = default;
};

// The objects of one partition. One that it does not name is garbage.
struct Manifest {
  RemoteOwner owner{};
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // of the last claim
  Uuid nonce{};                               // new in each write, so that no ETag comes back
  std::int32_t tier_epoch = 0;
  bool is_backup = false;
  Offset log_start{0};
  std::vector<format::EpochStart> epochs{};
  std::vector<RemoteObject> objects{};  // without gaps; the first one holds log_start
  bool operator==(const Manifest&) const = default;

  Offset end() const { return objects.empty() ? log_start : objects.back().end; }
  // Those that end above `offset`.
  std::span<const RemoteObject> From(Offset offset) const;
  LeaderEpoch EpochAt(Offset offset) const;
  std::uint64_t StoredBytes() const;

  void DropBelow(Offset start);
  void Clear(Offset start);
};
std::string EncodeManifest(const Manifest& manifest);
Result<Manifest> DecodeManifest(std::string_view bytes);

// A catalog begins with its head.
inline constexpr std::size_t kCatalogHeadBytes = 33;
std::string EncodeCatalogHead(const CatalogHead& head);
Result<CatalogHead> DecodeCatalogHead(std::string_view bytes);
std::string EncodeCatalog(const Catalog& catalog);
Result<Catalog> DecodeCatalog(std::string_view bytes);

inline constexpr char kCatalogKey[] = "catalog";
std::string TopicPrefix(std::string_view name, const RemoteTopicId& topic);
std::string PartitionPrefix(const TopicPartition& tp, const RemoteTopicId& topic);
std::string ManifestKey(const std::string& partition_prefix);
std::string ObjectKey(const std::string& partition_prefix, const RemoteObject& object);

}  // namespace gneiss::engine::tier
