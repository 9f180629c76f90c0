// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "protocol/base/result.h"
#include "protocol/error_codes.h"
#include "server/net/http/http_message.h"

// Parameters, bodies and errors of the console's routes.
namespace gneiss::server::console {

HttpResponse JsonResponse(const Result<boost::json::object>& result);

// An error for which JsonResponse chooses a fitting status. `detail` follows the error's name.
std::unexpected<Error> KafkaFailure(protocol::ErrorCode code, std::string_view detail);
// Likewise for the error code of a response, unless that is NONE.
Status CheckErrorCode(std::int16_t code, std::string_view detail);

struct IntegerRange {
  std::int64_t min = 0;
  std::int64_t max = INT64_MAX;
};

// Refuses parameters other than `names`.
Status CheckQueryNames(const HttpParameters& query, std::span<const std::string_view> names);
// Empty if it is absent.
std::string_view QueryText(const HttpParameters& query, const std::string& name);
Result<std::optional<std::int64_t>> QueryInteger(const HttpParameters& query,
                                                 const std::string& name, IntegerRange range = {});

// Refuses fields other than `fields`.
Result<boost::json::object> ParseBody(std::string_view body,
                                      std::initializer_list<std::string_view> fields);
// None for null, which is also what object[name] yields for an absent field.
Result<std::optional<std::int64_t>> JsonInteger(const boost::json::value& value,
                                                const std::string& name, IntegerRange range = {});
Result<std::optional<std::string>> JsonString(const boost::json::value& value,
                                              const std::string& name);

template <class T>
boost::json::value OrNull(const std::optional<T>& value) {
  return value ? boost::json::value(*value) : boost::json::value();
}

}  // namespace gneiss::server::console
