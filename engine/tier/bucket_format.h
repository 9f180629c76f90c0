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

// ON DISK: never renumber.
enum class ObjectState : std::uint8_t {
  kIntact = 0,
  kLost = 1,     // missing or damaged at the last check
  kSkipped = 2,  // likewise, and a restore has named it, so readers get a gap
};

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
  ObjectState state = ObjectState::kIntact;
  bool is_unstable = false;  // see unstable_objects.h; no stored manifest has such an object
  bool operator==(const RemoteObject&) const = default;

  // Stands for records whose objects are unknown.
  static RemoteObject Placeholder(Offset begin, Offset end, TimestampMs now);
  bool is_placeholder() const { return tail_at == 0; }
  bool is_lost() const { return state != ObjectState::kIntact; }
  std::uint64_t bytes() const { return std::uint64_t{tail_at} + tail_bytes; }
};

// An object that is no part of the log any more, and stays for the delete delay.
struct DroppedObject {
  RemoteObject object;
  TimestampMs dropped_at = 0;
  bool is_replaced = false;  // by other records at its offsets; otherwise it has expired
  bool operator==(const DroppedObject&) const = default;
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
  std::vector<DroppedObject> dropped{};
  bool is_diverged = false;  // the log has lost records that this backup has
  Offset clean_end{0};       // the log's, when it was last uploaded whole
  bool operator==(const Manifest&) const = default;

  Offset end() const { return objects.empty() ? log_start : objects.back().end; }
  // Those that end above `offset`.
  std::span<const RemoteObject> From(Offset offset) const;
  LeaderEpoch EpochAt(Offset offset) const;
  std::uint64_t StoredBytes() const;
  std::uint64_t DroppedBytes() const;
  bool HasLost() const;
  // By offset, and they may overlap or leave gaps: the replaced objects, or else all the others.
  std::vector<RemoteObject> History(bool replaced) const;
  // Sets the fields that a manifest has the values of.
  void Describe(PartitionBackup& out) const;

  void DropBelow(Offset start);
  void Clear(Offset start);
};
// Version 1 has neither the objects' states nor the fields after `objects`.
inline constexpr std::uint8_t kManifestVersion = 2;
std::string EncodeManifest(const Manifest& manifest);
Result<Manifest> DecodeManifest(std::string_view bytes);

// A catalog begins with its head.
inline constexpr std::size_t kCatalogHeadBytes = 33;
std::string EncodeCatalogHead(const CatalogHead& head);
Result<CatalogHead> DecodeCatalogHead(std::string_view bytes);
std::string EncodeCatalog(const Catalog& catalog);
Result<Catalog> DecodeCatalog(std::string_view bytes);

std::string EncodeBrokerReport(const BrokerReport& report);
Result<BrokerReport> DecodeBrokerReport(std::string_view bytes);
std::string EncodeDeletionNote(const DeletionNote& note);
Result<DeletionNote> DecodeDeletionNote(std::string_view bytes);

// Keeps `gaps` sorted and merged.
void AddGap(std::vector<BackupRange>& gaps, BackupRange gap);

inline constexpr char kCatalogKey[] = "catalog";
inline constexpr char kCatalogCopyKey[] = "catalog.copy";
// After an object's key, so that a manifest that is rebuilt leaves another owner's records out.
inline constexpr char kReplacedSuffix[] = ".replaced";
inline constexpr char kUnstableSuffix[] = ".unstable";
inline constexpr char kReportsPrefix[] = "brokers/";
std::string TopicPrefix(std::string_view name, const RemoteTopicId& topic);
std::string PartitionPrefix(const TopicPartition& tp, const RemoteTopicId& topic);
std::string ManifestKey(const std::string& partition_prefix);
std::string ObjectKey(const std::string& partition_prefix, const RemoteObject& object);
// With the begin and nonce of that key. Nothing for an unstable object.
std::optional<RemoteObject> ParseObjectKey(const std::string& partition_prefix,
                                           std::string_view key);

}  // namespace gneiss::engine::tier
