// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "protocol/base/result.h"
#include "protocol/records/record_iterator.h"
#include "server/admin/console/field_format.h"
#include "server/net/http/http_url.h"
#include "server/registry/schema/schema.h"

// Records in the console's JSON: the only place that renders or encodes keys, values and headers.
namespace gneiss::server::console {

// A key or value that is not shown as it is stored.
struct DecodedField {
  Result<std::string> text{};    // JSON, unless the format has a fixed width
  boost::json::object schema{};  // the version that decoded it, if any
  registry::SchemaPtr parsed_schema{};
  std::string_view record_type{};  // in an internal topic
};
struct DecodedRecord {
  std::optional<DecodedField> key{};
  std::optional<DecodedField> value{};
};
using RecordDecoder = std::function<DecodedRecord(const records::RecordView&)>;

struct RenderOptions {
  FieldFormat format = FieldFormat::kAuto;  // of headers
  FieldFormat key_format = FieldFormat::kAuto;
  FieldFormat value_format = FieldFormat::kAuto;
  std::size_t field_bytes_max = 16 << 10;
};

// From the parameters `format`, `key_format`, `value_format` and `max_field_bytes`.
Result<RenderOptions> ParseRenderOptions(const HttpParameters& query, RenderOptions defaults = {});

// kUnstable: at or above the last stable offset, where Fetch reports no outcome.
enum class TransactionOutcome { kCommitted, kAborted, kUnstable };

// `outcome` is ignored unless the batch is transactional.
boost::json::object RenderRecord(std::int32_t partition, const records::BatchHeader& batch,
                                 const records::RecordView& record, TransactionOutcome outcome,
                                 const RenderOptions& options, const DecodedRecord& decoded);

// The bytes of a key, value or header value in a request; none for null. `name` is for errors.
Result<std::optional<std::string>> EncodeField(const boost::json::value& field,
                                               const std::string& name);

}  // namespace gneiss::server::console
