// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/metadata_batches.h"

#include <cstdint>
#include <string>
#include <utility>

#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/record_iterator.h"
#include "protocol/wire/reader.h"
#include "server/cluster/controller/features.h"
#include "server/config/config_records.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {
namespace {

Status ApplyRecord(Offset offset, const records::RecordView& record, MetadataFold& fold,
                   const BrokerConfig* broker) {
  const std::span<const std::byte> bytes = AsBytes(record.value.value_or(""));
  if (IsForOthers(bytes)) return fold.Apply(offset, protocol::NoOpRecord());
  GNEISS_ASSIGN_OR_RETURN(MetadataRecord decoded, DecodeMetadataRecord(bytes));
  IgnoreInvalidConfig(decoded, broker);
  return fold.Apply(offset, decoded);
}

// Control records are between the controllers, but for one: kraft.version is a feature whose level
// only they know, and tell in this way.
constexpr std::int16_t kKraftVersionRecord = 5;

std::optional<protocol::FeatureLevelRecord> KraftVersionIn(const records::RecordView& record) {
  wire::Reader key(SharedBytes::CopyOf(record.key.value_or("")));
  key.ReadInt16();  // the version of the key
  if (key.ReadInt16() != kKraftVersionRecord || !key.status()) return std::nullopt;
  wire::Reader value(SharedBytes::CopyOf(record.value.value_or("")));
  value.ReadInt16();  // the version of the value
  protocol::FeatureLevelRecord feature;
  feature.name = std::string(kKraftVersionFeature);
  feature.feature_level = value.ReadInt16();
  return value.status() ? std::optional(std::move(feature)) : std::nullopt;
}

Status ApplyBatch(const records::RecordBatchView& batch, MetadataFold& fold,
                  const BrokerConfig* broker, std::optional<Offset> all_at) {
  GNEISS_RETURN_IF_ERROR(batch.VerifyCrc());
  const bool is_control = batch.header().is_control();
  GNEISS_ASSIGN_OR_RETURN(auto iterator, records::RecordIterator::Open(batch));
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
    if (!record) return {};
    const Offset offset = all_at.value_or(record->offset);
    const auto kraft_version = is_control ? KraftVersionIn(*record) : std::nullopt;
    const Status applied = kraft_version ? fold.Apply(offset, *kraft_version)
                           : is_control  ? fold.Apply(offset, protocol::NoOpRecord())
                                         : ApplyRecord(offset, *record, fold, broker);
    if (!applied) {
      return Fail(applied.error().code, "offset " + std::to_string(offset.value()) +
                                            " of the metadata log: " + applied.error().detail);
    }
  }
}

}  // namespace

Result<ReadBatches> ApplyBatches(std::span<const std::byte> bytes, Offset end, MetadataFold& fold,
                                 const BrokerConfig* broker, std::optional<Offset> all_at) {
  records::BatchScanner scanner(bytes);
  ReadBatches read;
  while (true) {
    const auto batch = scanner.Next();
    Status applied;
    if (!batch) {
      applied = std::unexpected(batch.error());
    } else if (!*batch || (*batch)->header().last_offset() >= end) {
      return read;
    } else {
      applied = ApplyBatch(**batch, fold, broker, all_at);
    }
    if (!applied) {
      // Whatever is wrong with the bytes, they do not lead to an image.
      const bool is_newer = applied.error().code == Errc::kUnsupportedVersion;
      return Fail(is_newer ? Errc::kUnsupportedVersion : Errc::kCorrupt,
                  std::move(applied.error().detail));
    }
    read.bytes += (*batch)->bytes().size();
    read.next = (*batch)->header().next_offset();
    read.epoch = (*batch)->header().leader_epoch;
  }
}

}  // namespace gneiss::server
