// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_query.h"

#include <string_view>
#include <utility>

#include "server/admin/console/json_api.h"
#include "server/base/text.h"

namespace gneiss::server::console {
namespace {

constexpr std::int64_t kQueryRecordsMax = 500;
constexpr std::string_view kRecordParameters[] = {
    "partition",       "direction",  "offset",       "timestamp", "cursor",
    "limit",           "key",        "contains",     "isolation", "format",
    "max_field_bytes", "key_format", "value_format", "where",     "key_index"};

// For a parameter with two values, of which `usual` is the default.
Result<bool> QueryChooses(const HttpParameters& query, const std::string& name,
                          const std::string& choice, const std::string& usual) {
  const std::string_view given = QueryText(query, name);
  if (given.empty() || given == usual || given == choice) return given == choice;
  return Fail(Errc::kInvalidArgument, name + " must be " + usual + " or " + choice);
}

Result<ScanOptions> ParseScanOptions(const HttpParameters& query) {
  ScanOptions options;
  GNEISS_ASSIGN_OR_RETURN(options.is_backward,
                          QueryChooses(query, "direction", "backward", "forward"));
  GNEISS_ASSIGN_OR_RETURN(const bool reads_all,
                          QueryChooses(query, "isolation", "read_uncommitted", "read_committed"));
  if (!reads_all) options.isolation = Isolation::kCommitted;
  GNEISS_ASSIGN_OR_RETURN(const auto limit, QueryInteger(query, "limit", {1, kQueryRecordsMax}));
  if (limit) options.limit = static_cast<std::size_t>(*limit);
  options.filter.contains = SearchFor(QueryText(query, "contains"));
  GNEISS_ASSIGN_OR_RETURN(options.filter.where, FieldFilter::Parse(QueryText(query, "where")));
  GNEISS_ASSIGN_OR_RETURN(options.render, ParseRenderOptions(query));
  return options;
}

Result<StartPosition> ParseStartPosition(const HttpParameters& query, const ScanOptions& options) {
  GNEISS_ASSIGN_OR_RETURN(const auto timestamp, QueryInteger(query, "timestamp"));
  std::string_view offset = QueryText(query, "offset");
  if (timestamp) {
    if (!offset.empty()) return Fail(Errc::kInvalidArgument, "give offset or timestamp, not both");
    return StartPosition{.value = *timestamp, .is_timestamp = true};
  }
  if (offset.empty()) offset = options.is_backward ? "latest" : "earliest";
  if (offset == "earliest") return StartPosition{};
  if (offset == "latest") return StartPosition{.value = StartPosition::kLatestOffset};
  const std::int64_t number = ParseNumber<std::int64_t>(offset).value_or(-1);
  if (number >= 0) return StartPosition{.value = number};
  return Fail(Errc::kInvalidArgument, "offset must be earliest, latest or an integer from 0");
}

Result<RecordCursor> CursorOfQuery(const HttpParameters& query, const ScanOptions& options,
                                   std::size_t partition_count) {
  if (query.contains("cursor")) return ParseRecordCursor(query.at("cursor"));
  GNEISS_ASSIGN_OR_RETURN(const StartPosition start, ParseStartPosition(query, options));
  RecordCursor cursor;
  for (const std::string_view index : SplitList(QueryText(query, "partition"))) {
    const auto partition = ParseNumber<std::int32_t>(index);
    if (!partition) return Fail(Errc::kInvalidArgument, "partition must be a list of integers");
    cursor[*partition] = start;
  }
  if (!cursor.empty()) return cursor;
  for (std::int32_t i = 0; std::cmp_less(i, partition_count); ++i) cursor[i] = start;
  return cursor;
}

}  // namespace

Result<RecordCursor> ParseRecordCursor(std::string_view text) {
  RecordCursor cursor;
  for (auto [index, position] : SplitPairs(text).value_or(Pairs{})) {
    const bool is_timestamp = position.starts_with('t');
    if (is_timestamp) position.remove_prefix(1);
    const auto partition = ParseNumber<std::int32_t>(index);
    const std::size_t at = position.find('@');
    const std::int64_t value = ParseNumber<std::int64_t>(position.substr(0, at)).value_or(-1);
    if (!partition || value < 0) {
      cursor.clear();
      break;
    }
    cursor[*partition] = {value, is_timestamp};
    if (at != position.npos)
      cursor[*partition].reached = ParseNumber<std::int64_t>(position.substr(at + 1));
  }
  if (cursor.empty()) return Fail(Errc::kInvalidArgument, "cursor must be that of a response");
  return cursor;
}

std::string FormatCursor(const RecordCursor& cursor) {
  return Join(cursor, ",", [](const RecordCursor::value_type& entry) {
    const auto& [value, is_timestamp, reached] = entry.second;
    return std::to_string(entry.first) + (is_timestamp ? ":t" : ":") + std::to_string(value) +
           (reached ? "@" + std::to_string(*reached) : "");
  });
}

Result<RecordQuery> ParseRecordQuery(const HttpParameters& query, std::size_t partition_count) {
  GNEISS_RETURN_IF_ERROR(CheckQueryNames(query, kRecordParameters));
  RecordQuery parsed;
  GNEISS_ASSIGN_OR_RETURN(parsed.options, ParseScanOptions(query));
  GNEISS_ASSIGN_OR_RETURN(parsed.cursor, CursorOfQuery(query, parsed.options, partition_count));
  GNEISS_ASSIGN_OR_RETURN(parsed.uses_key_index, QueryChooses(query, "key_index", "true", "false"));
  for (const auto& [partition, start] : parsed.cursor) {
    if (partition >= 0 && std::cmp_less(partition, partition_count)) continue;
    return KafkaFailure(protocol::ErrorCode::kUnknownTopicOrPartition,
                        "partition " + std::to_string(partition));
  }
  return parsed;
}

}  // namespace gneiss::server::console
