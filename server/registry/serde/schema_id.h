// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/records/record_iterator.h"
#include "server/registry/store/state.h"

// How Confluent's serializers name the schema of a key or value.
namespace gneiss::registry {

enum class RecordPart : std::uint8_t { kKey, kValue };

std::string RecordPartName(RecordPart part);
std::optional<std::string_view> BytesOf(const records::RecordView& record, RecordPart part);
// The subject under TopicNameStrategy.
std::string TopicSubject(std::string_view topic, RecordPart part);

// Borrows from the record.
struct SerializedData {
  std::int32_t id = 0;
  std::optional<Uuid> guid{};  // in place of the id
  std::string_view after_id{};
  std::string_view body{};  // the key or value, if the id is in a header

  std::string Payload() const { return std::string(after_id).append(body); }
  std::string IdText() const;
};

// From the schema id header, or else from the prefix. None for null, or without a schema id.
std::optional<SerializedData> ReadSchemaId(const records::RecordView& record, RecordPart part);
std::optional<SerializedData> ReadSchemaIdPrefix(std::string_view bytes);

// The versions that have this id, in the context where a client that asks for `subject` finds it.
const State::Entries& VersionsWithId(const State& state, const SerializedData& data,
                                     std::string_view subject);

// The prefix and the payload. `message` as in Schema::JsonToPayload.
Result<std::string> SerializeJson(const Schema& schema, std::int32_t id, std::string_view json,
                                  std::string_view message);
Result<std::string> SerializeValue(const Schema& schema, std::int32_t id, const Json& value,
                                   const PayloadOptions& options);

}  // namespace gneiss::registry
