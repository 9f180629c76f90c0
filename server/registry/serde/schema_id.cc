// SPDX-License-Identifier: Apache-2.0
#include "server/registry/serde/schema_id.h"

#include <cstring>

#include "protocol/base/big_endian.h"
#include "server/registry/store/queries.h"

namespace gneiss::registry {
namespace {

constexpr char kIdMagic = 0;
constexpr char kGuidMagic = 1;
constexpr std::size_t kIdPrefixBytes = 1 + sizeof(std::int32_t);
constexpr std::size_t kGuidPrefixBytes = 1 + sizeof(Uuid::bytes);

}  // namespace

std::string RecordPartName(RecordPart part) { return part == RecordPart::kKey ? "key" : "value"; }

std::optional<std::string_view> BytesOf(const records::RecordView& record, RecordPart part) {
  return part == RecordPart::kKey ? record.key : record.value;
}

std::string TopicSubject(std::string_view topic, RecordPart part) {
  return std::string(topic) + "-" + RecordPartName(part);
}

std::string SerializedData::IdText() const { return guid ? GuidText(*guid) : std::to_string(id); }

std::optional<SerializedData> ReadSchemaIdPrefix(std::string_view bytes) {
  if (bytes.size() >= kIdPrefixBytes && bytes[0] == kIdMagic) {
    return SerializedData{.id = LoadBigEndian<std::int32_t>(&bytes[1]),
                          .after_id = bytes.substr(kIdPrefixBytes)};
  }
  if (bytes.size() < kGuidPrefixBytes || bytes[0] != kGuidMagic) return std::nullopt;
  Uuid guid;
  std::memcpy(guid.bytes.data(), &bytes[1], guid.bytes.size());
  return SerializedData{.guid = guid, .after_id = bytes.substr(kGuidPrefixBytes)};
}

std::optional<SerializedData> ReadSchemaId(const records::RecordView& record, RecordPart part) {
  const std::optional<std::string_view> bytes = BytesOf(record, part);
  if (!bytes) return std::nullopt;
  const std::string_view name = part == RecordPart::kKey ? "__key_schema_id" : "__value_schema_id";
  std::optional<std::string_view> last;
  for (const records::HeaderView& header : record.headers) {
    if (header.key == name) last = header.value;
  }
  std::optional<SerializedData> data = ReadSchemaIdPrefix(last.value_or(*bytes));
  if (data && last) data->body = *bytes;
  return data;
}

const State::Entries& VersionsWithId(const State& state, const SerializedData& data,
                                     std::string_view subject) {
  if (data.guid) return state.WithGuid(*data.guid);
  const Outcome<EntryPtr> entry = GetById(state, data.id, subject);
  return state.WithId(entry ? SplitSubject((*entry)->subject).context : kDefaultContext, data.id);
}

Result<std::string> SerializeJson(const Schema& schema, std::int32_t id, std::string_view json,
                                  std::string_view message) {
  GNEISS_ASSIGN_OR_RETURN(const Json value, ParseJson(json));
  return SerializeValue(schema, id, value, {.message = message});
}

Result<std::string> SerializeValue(const Schema& schema, std::int32_t id, const Json& value,
                                   const PayloadOptions& options) {
  GNEISS_ASSIGN_OR_RETURN(const std::string payload, schema.ValueToPayload(value, options));
  std::string prefix(kIdPrefixBytes, kIdMagic);
  StoreBigEndian(&prefix[1], id);
  return prefix + payload;
}

}  // namespace gneiss::registry
