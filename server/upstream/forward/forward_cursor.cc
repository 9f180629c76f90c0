// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/forward/forward_cursor.h"

#include <limits>
#include <map>
#include <sstream>

#include "protocol/base/text.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

bool HasConsistentRanges(const ForwardCursor& cursor) {
  if (cursor.pending.empty())
    return cursor.pending == ForwardRange() && cursor.batch == ForwardRange();
  return cursor.producer_id != kNoProducerId && cursor.pending.end > cursor.offset &&
         cursor.batch.records <= cursor.pending.records && cursor.batch.end <= cursor.pending.end &&
         cursor.pending.records <= std::numeric_limits<std::int32_t>::max() - cursor.sequence;
}

}  // namespace

std::string FormatForwardCursor(const ForwardCursor& cursor) {
  std::ostringstream out;
  out << "producer=" << cursor.producer_id << " sequence=" << cursor.sequence
      << " pending=" << cursor.pending.records << " pending_end=" << cursor.pending.end
      << " batch=" << cursor.batch.records << " batch_end=" << cursor.batch.end
      << " floor=" << cursor.floor << " topic_id=" << cursor.upstream_topic_id
      << " partition=" << cursor.upstream_partition << " dropped=" << cursor.dropped
      << " doubtful=" << cursor.doubtful << " pending_doubtful=" << cursor.pending_doubtful;
  return out.str();
}

std::optional<ForwardCursor> ParseForwardCursor(Offset offset, std::string_view text) {
  std::map<std::string_view, std::string_view> fields;
  for (const std::string_view field : Split(text, ' ')) {
    const std::size_t equals = field.find('=');
    if (equals != std::string_view::npos)
      fields[field.substr(0, equals)] = field.substr(equals + 1);
  }
  const Result<Uuid> topic_id = Uuid::Parse(fields["topic_id"]);
  bool is_valid = topic_id.has_value();
  const auto number = [&]<class Int>(std::string_view key, Int min) {
    const std::optional<Int> value = ParseNumber<Int>(fields[key]);
    is_valid = is_valid && value && *value >= min;
    return value.value_or(min);
  };
  constexpr std::int64_t kUnset = -1, kZero = 0;
  const ForwardCursor cursor{
      .offset = offset,
      .producer_id = ProducerId(number("producer", kUnset)),
      .sequence = number("sequence", 0),
      .pending = {Offset(number("pending_end", kUnset)), number("pending", 0)},
      .batch = {Offset(number("batch_end", kUnset)), number("batch", 0)},
      .floor = Offset(number("floor", kUnset)),
      .upstream_topic_id = topic_id.value_or(Uuid()),
      .upstream_partition = PartitionId(number("partition", -1)),
      .dropped = number("dropped", kZero),
      .doubtful = number("doubtful", kZero),
      .pending_doubtful = number("pending_doubtful", 0)};
  if (!is_valid || !HasConsistentRanges(cursor)) return std::nullopt;
  return cursor;
}

}  // namespace gneiss::server
