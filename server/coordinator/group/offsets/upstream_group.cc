// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/offsets/upstream_group.h"

#include <charconv>
#include <system_error>
#include <utility>

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

// While another write of the partition is in flight. Clients retry it.
constexpr ErrorCode kConcurrentCommitError = ErrorCode::kCoordinatorLoadInProgress;
constexpr int kRewritesPerRetention = 10;

// Removes "<key><number> " from the front of `text`.
std::optional<std::int64_t> TakeCursorField(std::string_view& text, std::string_view key) {
  const std::size_t end = text.find(' ');
  if (!text.starts_with(key) || end == std::string_view::npos) return std::nullopt;
  std::int64_t value = 0;
  const auto parsed = std::from_chars(text.data() + key.size(), text.data() + end, value);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + end) return std::nullopt;
  text.remove_prefix(end + 1);
  return value;
}

// Ignores the offset of a deleted topic of the same name.
std::optional<CommittedOffset> FindOfTopicId(const OffsetStore& offsets, const TopicPartition& tp,
                                             const Uuid& topic_id) {
  std::optional<CommittedOffset> stored = offsets.Find(tp.topic, tp.partition);
  const bool matches = stored && (stored->topic_id.IsZero() || stored->topic_id == topic_id);
  return matches ? std::move(stored) : std::nullopt;
}

}  // namespace

std::string FormatCursorMetadata(const CursorMetadata& metadata) {
  return "serial=" + std::to_string(metadata.serial) +
         " offset=" + std::to_string(metadata.offset.value()) + " " + metadata.state;
}

std::optional<CursorMetadata> ParseCursorMetadata(std::string_view text) {
  constexpr std::int64_t kSerialMax = std::int64_t{1} << 62;
  const std::optional<std::int64_t> serial = TakeCursorField(text, "serial=");
  const std::optional<std::int64_t> offset = TakeCursorField(text, "offset=");
  if (!serial || !offset || *serial < 0 || *serial > kSerialMax) return std::nullopt;
  return CursorMetadata{.serial = *serial, .offset = Offset(*offset), .state = std::string(text)};
}

std::optional<ErrorCode> AdmitCursor(const OffsetStore& offsets, const TopicPartition& tp,
                                     CommittedOffset& next) {
  if (next.offset < Offset(0)) return ErrorCode::kOffsetOutOfRange;
  if (offsets.IsBeingWritten(tp)) return kConcurrentCommitError;
  const std::optional<CommittedOffset> stored = FindOfTopicId(offsets, tp, next.topic_id);
  CursorMetadata expected;
  if (stored) expected = ParseCursorMetadata(stored->metadata).value_or(expected);
  ++expected.serial;
  next.expire_time = kNoTimestamp;
  if (const std::optional<CursorMetadata> given = ParseCursorMetadata(next.metadata)) {
    if (given->serial != expected.serial) return kStaleCursorError;
  } else {
    next.metadata = FormatCursorMetadata(expected);
    next.leader_epoch = stored ? stored->leader_epoch : kNoLeaderEpoch;
  }
  return std::nullopt;
}

std::optional<ErrorCode> AdmitCopiedOffset(const OffsetStore& offsets, const TopicPartition& tp,
                                           const CommittedOffset& next,
                                           std::chrono::milliseconds retention) {
  const std::optional<CommittedOffset> stored = FindOfTopicId(offsets, tp, next.topic_id);
  if ((stored && !stored->is_copied) || offsets.HasPending(tp)) return ErrorCode::kNone;
  if (offsets.IsBeingWritten(tp)) return kConcurrentCommitError;
  const bool is_current =
      stored && stored->offset == next.offset && stored->metadata == next.metadata &&
      next.commit_time - stored->commit_time < retention.count() / kRewritesPerRetention;
  return is_current ? std::optional(ErrorCode::kNone) : std::nullopt;
}

std::optional<ErrorCode> AdmitRewind(const OffsetStore& offsets, const TopicPartition& tp,
                                     CommittedOffset& next) {
  const std::optional<CommittedOffset> stored = FindOfTopicId(offsets, tp, next.topic_id);
  if (offsets.IsBeingWritten(tp)) return kConcurrentCommitError;
  if (!stored || stored->offset <= next.offset) return ErrorCode::kNone;
  next.metadata = stored->metadata;
  next.is_copied = stored->is_copied;
  return std::nullopt;
}

}  // namespace gneiss::server
