// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/error_codes.h"
#include "server/coordinator/group/offsets/offset_store.h"

// The offsets that brokers commit for the link to the upstream cluster.
namespace gneiss::server {

// Its offsets are the cursors of forwarded partitions. It has no members and never expires.
inline constexpr char kUpstreamGroup[] = "gneiss.upstream";
// The member id of an OffsetCommit request that carries positions copied from upstream.
inline constexpr char kCopiedOffsetsMemberId[] = "gneiss.upstream";
// Likewise for the offsets that an undo restores.
inline constexpr char kRestoredOffsetsMemberId[] = "gneiss.undo";
// Likewise for the offsets at which upstream's log was truncated.
inline constexpr char kRewindMemberId[] = "gneiss.upstream.rewind";

// Applies to cursors in place of offset.metadata.max.bytes.
inline constexpr std::size_t kCursorMetadataMax = 1024;
// For a cursor whose serial is not the next one.
inline constexpr protocol::ErrorCode kStaleCursorError = protocol::ErrorCode::kIllegalGeneration;

// ON DISK, as the metadata of a cursor: "serial=7 offset=120 <state>".
struct CursorMetadata {
  std::int64_t serial = 0;
  Offset offset = kNoOffset;  // as the sender last committed it; kNoOffset: it never has
  std::string state{};
};
std::string FormatCursorMetadata(const CursorMetadata& metadata);
std::optional<CursorMetadata> ParseCursorMetadata(std::string_view text);

// These return nothing if `next` is to be written, else the response for its partition.

// Accepts only the serial after the stored one, which fences a former partition leader. A commit
// without a serial is an operator's: `next` gets the stored metadata with the next serial.
std::optional<protocol::ErrorCode> AdmitCursor(const OffsetStore& offsets, const TopicPartition& tp,
                                               CommittedOffset& next);

// A copied offset never replaces one that the group has committed here. An unchanged one is
// rewritten only to keep it from expiring.
std::optional<protocol::ErrorCode> AdmitCopiedOffset(const OffsetStore& offsets,
                                                     const TopicPartition& tp,
                                                     const CommittedOffset& next,
                                                     std::chrono::milliseconds retention);

// Only replaces a higher offset, of which `next` keeps the metadata.
std::optional<protocol::ErrorCode> AdmitRewind(const OffsetStore& offsets, const TopicPartition& tp,
                                               CommittedOffset& next);

}  // namespace gneiss::server
