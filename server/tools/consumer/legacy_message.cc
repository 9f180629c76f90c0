// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/legacy_message.h"

#include <string_view>

#include <zlib.h>

#include "protocol/records/batch_builder.h"
#include "protocol/records/compression.h"
#include "protocol/wire/reader.h"

namespace gneiss::tools::consumer {
namespace {

constexpr std::size_t kLegacyCrcBytes = 4;

struct LegacyFields {
  records::Codec codec = records::Codec::kNone;
  bool has_log_append_time = false;
  records::NewRecord record;
};

std::optional<std::string_view> ReadLegacyBytes(wire::Reader& in) {
  const std::int32_t size = in.ReadInt32();
  if (size < 0) return std::nullopt;
  return AsText(in.ReadRaw(static_cast<std::size_t>(size)));
}

Result<LegacyFields> ParseLegacyFields(const LegacyMessage& message) {
  wire::Reader in(message.body.subspan(kLegacyCrcBytes + sizeof message.magic));
  const std::int8_t attributes = in.ReadInt8();
  LegacyFields fields;
  fields.codec = static_cast<records::Codec>(attributes & records::kCodecMask);
  if (fields.codec > records::Codec::kLz4) in.Fail("invalid compression type");
  if (message.magic == 1) {
    fields.has_log_append_time = (attributes & records::kLogAppendTimeBit) != 0;
    fields.record.timestamp = in.ReadInt64();
  }
  fields.record.key = ReadLegacyBytes(in);
  fields.record.value = ReadLegacyBytes(in);
  GNEISS_RETURN_IF_ERROR(in.status());
  return fields;
}

Result<std::string> DecompressLegacyValue(const LegacyFields& fields, std::int8_t magic) {
  std::string value(fields.record.value.value_or(""));
  // In format v0, Kafka wrote a wrong checksum after this LZ4 frame descriptor (KIP-57).
  constexpr std::string_view kLz4Descriptor = "\x04\x22\x4d\x18\x60\x40";
  if (magic == 0 && fields.codec == records::Codec::kLz4 && value.starts_with(kLz4Descriptor)) {
    value.replace(kLz4Descriptor.size(), 1, "\x82");
  }
  return records::Decompress(fields.codec, AsBytes(value),
                             records::IterateOptions().decompressed_bytes_max);
}

struct InnerOffsets {
  std::int64_t first = -1;
  std::int64_t last = -1;
};

Result<InnerOffsets> CheckInnerOffsets(std::span<const std::byte> inner) {
  InnerOffsets offsets;
  while (const auto message = TakeLegacyMessage(inner)) {
    if (offsets.first < 0) offsets.first = message->offset;
    if (message->offset <= offsets.last || message->offset - offsets.first >= INT32_MAX) {
      return Fail(Errc::kCorrupt, "invalid offsets in a compressed message");
    }
    offsets.last = message->offset;
  }
  if (offsets.first < 0 || !inner.empty()) {
    return Fail(Errc::kCorrupt, "a compressed message is empty or truncated");
  }
  return offsets;
}

// Inner offsets are absolute in v0 and relative in v1. In both, the last is the wrapper's.
Result<std::string> UpConvertInner(std::span<const std::byte> inner, std::int64_t wrapper_offset,
                                   records::BatchOptions options) {
  GNEISS_ASSIGN_OR_RETURN(const InnerOffsets offsets, CheckInnerOffsets(inner));
  if (wrapper_offset < offsets.last) {
    return Fail(Errc::kCorrupt, "an inner offset is above that of its compressed message");
  }
  const std::int64_t shift = wrapper_offset - offsets.last;
  options.base_offset = Offset(offsets.first + shift);
  records::BatchBuilder builder(options);
  while (const auto message = TakeLegacyMessage(inner)) {
    GNEISS_ASSIGN_OR_RETURN(const LegacyFields fields, ParseLegacyFields(*message));
    if (fields.codec != records::Codec::kNone) return Fail(Errc::kCorrupt, "nested compression");
    builder.AddAt(Offset(message->offset + shift), fields.record);
  }
  return builder.Build();
}

}  // namespace

std::optional<LegacyMessage> TakeLegacyMessage(std::span<const std::byte>& bytes) {
  wire::Reader in(bytes);
  LegacyMessage message{.offset = in.ReadInt64()};
  message.body = in.ReadRaw(in.ReadUint32());
  if (message.body.size() <= kLegacyCrcBytes) return std::nullopt;
  message.magic = static_cast<std::int8_t>(message.body[kLegacyCrcBytes]);
  if (message.magic != 0 && message.magic != 1) return std::nullopt;
  bytes = bytes.subspan(in.position());
  return message;
}

Status VerifyLegacyCrc(const LegacyMessage& message) {
  const auto covered = message.body.subspan(kLegacyCrcBytes);
  const auto crc = ::crc32_z(0, reinterpret_cast<const Bytef*>(covered.data()), covered.size());
  if (crc == LoadBigEndian<std::uint32_t>(message.body.data())) return {};
  return Fail(Errc::kCorrupt, "the message's CRC does not match");
}

Result<std::string> UpConvert(const LegacyMessage& message) {
  if (message.offset < 0 || message.offset == INT64_MAX) {
    return Fail(Errc::kCorrupt, "invalid message offset");
  }
  GNEISS_ASSIGN_OR_RETURN(const LegacyFields fields, ParseLegacyFields(message));
  records::BatchOptions options{.base_offset = Offset(message.offset)};
  if (fields.has_log_append_time) {
    options.timestamp_type = records::TimestampType::kLogAppendTime;
    options.log_append_time = fields.record.timestamp;
  }
  if (fields.codec != records::Codec::kNone) {
    GNEISS_ASSIGN_OR_RETURN(const std::string inner, DecompressLegacyValue(fields, message.magic));
    return UpConvertInner(AsBytes(inner), message.offset, options);
  }
  records::BatchBuilder builder(options);
  builder.Add(fields.record);
  return builder.Build();
}

}  // namespace gneiss::tools::consumer
