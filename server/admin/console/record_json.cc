// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_json.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <boost/json/stream_parser.hpp>

#include "protocol/base/hex.h"
#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "protocol/records/control_record.h"
#include "server/admin/console/json_api.h"

namespace gneiss::server::console {
namespace {

constexpr std::int64_t kRenderedFieldBytesMax = 1 << 20;
constexpr std::size_t kRenderedHeadersMax = 100;

enum class JsonExtent { kWhole, kPrefix };

bool IsValidJson(std::string_view text, JsonExtent extent = JsonExtent::kWhole) {
  boost::json::parse_options options;
  options.max_depth = 128;
  boost::json::stream_parser parser({}, options);
  boost::system::error_code error;
  parser.write(text, error);
  if (!error && extent == JsonExtent::kWhole) parser.finish(error);
  return !error;
}

bool IsJsonContainer(std::string_view text, JsonExtent extent) {
  text = TrimWhitespace(text);
  return (text.starts_with('{') || text.starts_with('[')) && IsValidJson(text, extent);
}

boost::json::value RenderField(std::optional<std::string_view> bytes,
                               const RenderOptions& options) {
  if (!bytes) return nullptr;
  const bool is_truncated = bytes->size() > options.field_bytes_max;
  const auto as = [&](std::string_view format, std::string_view data) {
    return boost::json::object{
        {"format", format}, {"data", data}, {"size", bytes->size()}, {"truncated", is_truncated}};
  };
  const std::string_view prefix = bytes->substr(0, options.field_bytes_max);
  const std::string_view text = Utf8Prefix(*bytes, options.field_bytes_max);
  const bool ends_at_character = prefix.size() - text.size() < 4;
  if (options.format == FieldFormat::kText) {
    return as("text", ReplaceInvalidUtf8(ends_at_character ? text : prefix));
  }
  if (options.format != FieldFormat::kHex && ends_at_character && IsPrintableText(text)) {
    if (!is_truncated) return as(IsJsonContainer(text, JsonExtent::kWhole) ? "json" : "text", text);
    boost::json::object field = as("text", text);  // programs parse whatever has the format json
    if (IsJsonContainer(text, JsonExtent::kPrefix)) field["json_prefix"] = true;
    return field;
  }
  boost::json::object field = as("hex", ToHex(prefix));
  if (options.format == FieldFormat::kAuto) {
    if (const auto integer = GuessInteger(*bytes)) field["integer"] = *integer;
  }
  return field;
}

boost::json::value RenderKeyOrValue(std::optional<std::string_view> bytes,
                                    const std::optional<DecodedField>& decoded, FieldFormat format,
                                    RenderOptions options) {
  options.format = format;
  if (!bytes || !decoded) return RenderField(bytes, options);
  boost::json::value rendered = RenderField(decoded->text ? *decoded->text : *bytes, options);
  boost::json::object& field = rendered.get_object();
  field["size"] = bytes->size();
  if (!decoded->schema.empty()) field["schema"] = decoded->schema;
  if (!decoded->record_type.empty()) field["record_type"] = decoded->record_type;
  if (!decoded->text) field["decode_error"] = ReplaceInvalidUtf8(decoded->text.error().detail);
  if (decoded->text && IsFixedWidth(format)) field["format"] = FieldFormatName(format);
  if (decoded->record_type.empty() || format != FieldFormat::kAuto) return rendered;
  // Programs read the bytes of the internal topics from `data`.
  boost::json::value stored = RenderField(bytes, options);
  stored.get_object()["decoded"] = std::move(rendered);
  return stored;
}

boost::json::array RenderHeaders(const records::HeaderRange& headers, RenderOptions options) {
  boost::json::array rendered;
  std::size_t& room = options.field_bytes_max;
  for (const records::HeaderView& header : headers) {
    if (rendered.size() == kRenderedHeadersMax || header.key.size() > room) break;
    room -= header.key.size();
    rendered.emplace_back(boost::json::object{{"key", ReplaceInvalidUtf8(header.key)},
                                              {"value", RenderField(header.value, options)}});
    room -= std::min(room, header.value.value_or("").size());
  }
  return rendered;
}

boost::json::value RenderProducer(const records::BatchHeader& batch, Offset offset) {
  if (!batch.has_producer_id()) return nullptr;
  const auto delta = static_cast<std::int32_t>(offset.value() - batch.base_offset.value());
  std::optional<std::int32_t> sequence;
  if (batch.base_sequence >= 0) sequence = records::AdvanceSequence(batch.base_sequence, delta);
  return boost::json::object{{"id", batch.producer_id.value()},
                             {"epoch", batch.producer_epoch},
                             {"sequence", OrNull(sequence)}};
}

const char* TransactionOutcomeName(TransactionOutcome outcome) {
  if (outcome == TransactionOutcome::kUnstable) return "unstable";
  return outcome == TransactionOutcome::kCommitted ? "committed" : "aborted";
}

}  // namespace

Result<RenderOptions> ParseRenderOptions(const HttpParameters& query, RenderOptions defaults) {
  RenderOptions options = defaults;
  const auto parse = [&](const std::string& name) -> Result<FieldFormat> {
    const std::string_view given = QueryText(query, name);
    return given.empty() ? options.format : ParseFieldFormat(given, name);
  };
  GNEISS_ASSIGN_OR_RETURN(options.format, parse("format"));
  GNEISS_ASSIGN_OR_RETURN(options.key_format, parse("key_format"));
  GNEISS_ASSIGN_OR_RETURN(options.value_format, parse("value_format"));
  GNEISS_ASSIGN_OR_RETURN(const auto bytes_max,
                          QueryInteger(query, "max_field_bytes", {0, kRenderedFieldBytesMax}));
  if (bytes_max) options.field_bytes_max = static_cast<std::size_t>(*bytes_max);
  return options;
}

boost::json::object RenderRecord(std::int32_t partition, const records::BatchHeader& batch,
                                 const records::RecordView& record, TransactionOutcome outcome,
                                 const RenderOptions& options, const DecodedRecord& decoded) {
  const bool is_create_time = batch.timestamp_type() == records::TimestampType::kCreateTime;
  boost::json::object rendered{
      {"partition", partition},
      {"offset", record.offset.value()},
      {"timestamp", record.timestamp},
      {"timestamp_type", is_create_time ? "CreateTime" : "LogAppendTime"},
      {"key", RenderKeyOrValue(record.key, decoded.key, options.key_format, options)},
      {"value", RenderKeyOrValue(record.value, decoded.value, options.value_format, options)},
      {"headers", RenderHeaders(record.headers, options)},
      {"header_count", record.headers.size()},
      {"compression", records::ToString(batch.codec())},
      {"leader_epoch", batch.leader_epoch.value()},
      {"producer", RenderProducer(batch, record.offset)},
      {"transaction", nullptr},
      {"control", nullptr}};
  if (batch.is_control()) {
    if (const auto marker = records::TransactionMarker::Parse(record)) {
      const bool commits = marker->type == records::ControlType::kCommit;
      rendered["control"] = commits ? "commit" : "abort";
      outcome = commits ? TransactionOutcome::kCommitted : TransactionOutcome::kAborted;
    }
  }
  if (batch.is_transactional()) rendered["transaction"] = TransactionOutcomeName(outcome);
  return rendered;
}

Result<std::optional<std::string>> EncodeField(const boost::json::value& field,
                                               const std::string& name) {
  if (field.is_null()) return std::nullopt;
  if (field.is_string()) return std::string(field.get_string());
  boost::json::object object = field.is_object() ? field.get_object() : boost::json::object();
  if (!object["format"].is_string() || !object["data"].is_string()) {
    return Fail(Errc::kInvalidArgument,
                name + " must be a string, null, or an object with the strings format and data");
  }
  if (object["truncated"] == boost::json::value(true)) {
    return Fail(Errc::kInvalidArgument, name + " is truncated");
  }
  if ((object.contains("schema") || object.contains("record_type")) &&
      !object.contains("decode_error")) {
    return Fail(Errc::kInvalidArgument, name + " is decoded; read it with format=hex");
  }
  const std::string format(object["format"].get_string());
  std::optional<std::string> bytes = std::string(object["data"].get_string());
  if (format == "json") {
    if (!IsValidJson(*bytes)) bytes.reset();
  } else if (const auto known = ParseFieldFormat(format, name); known && !UsesSchemas(*known)) {
    bytes = TextToBytes(*known, *bytes);
  } else {
    return Fail(Errc::kInvalidArgument, name +
                                            ".format must be text, json, hex, short, int, long, "
                                            "float, double, uuid or, for a key or value, schema");
  }
  if (!bytes) return Fail(Errc::kInvalidArgument, name + ".data is not valid " + format);
  return bytes;
}

}  // namespace gneiss::server::console
