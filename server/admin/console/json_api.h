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
// Likewise for the results of a request about one resource.
Status CheckOnlyResult(const auto& results, const std::string& resource) {
  if (results.size() != 1) return Fail(Errc::kMalformed, "the response lacks " + resource);
  const std::string message = results[0].error_message.value_or("");
  return CheckErrorCode(results[0].error_code, message.empty() ? resource : message);
}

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
// Also takes a number or a boolean.
Result<std::optional<std::string>> JsonConfigValue(const boost::json::value& value,
                                                   const std::string& name);

// Whether a change is only to be checked (`dry_run`). If not, `confirm` has to repeat `name`.
Result<bool> IsDryRunElseConfirmed(boost::json::object& body, std::string_view name);

template <class T>
boost::json::value OrNull(const std::optional<T>& value) {
  return value ? boost::json::value(*value) : boost::json::value();
}

}  // namespace gneiss::server::console
