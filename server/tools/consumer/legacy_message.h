// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "protocol/base/result.h"

namespace gneiss::tools::consumer {

// A log entry in message format v0 or v1, which Kafka brokers still serve from old segments:
//
//   offset i64 | length i32 | crc u32 | magic i8 | attributes i8 | timestamp i64 (v1) | key | value
//
// The value of a compressed message is a sequence of such entries.
struct LegacyMessage {
  std::int64_t offset = 0;  // if compressed, that of the last inner message
  std::int8_t magic = 0;
  std::span<const std::byte> body{};  // from the crc on
};

// Removes a message from the front of `bytes`. None if it is truncated or of another format.
std::optional<LegacyMessage> TakeLegacyMessage(std::span<const std::byte>& bytes);

Status VerifyLegacyCrc(const LegacyMessage& message);

// The same records as an uncompressed v2 batch.
Result<std::string> UpConvert(const LegacyMessage& message);

}  // namespace gneiss::tools::consumer
