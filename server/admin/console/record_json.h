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
#include "server/net/http/http_url.h"

// Records in the console's JSON: the only place that renders or encodes keys, values and headers.
namespace gneiss::server::console {

// A key or value that has the id of a known schema.
struct DecodedField {
  boost::json::object schema;
  Result<std::string> json{};
};
struct DecodedRecord {
  std::optional<DecodedField> key{};
  std::optional<DecodedField> value{};
};
using RecordDecoder = std::function<DecodedRecord(const records::RecordView&)>;

struct RenderOptions {
  enum class Format { kAuto, kText, kHex };

  Format format = Format::kAuto;
  std::size_t field_bytes_max = 16 << 10;
};

// From the parameters `format` and `max_field_bytes`, or kInvalidArgument.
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
