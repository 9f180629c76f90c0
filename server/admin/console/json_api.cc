// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/json_api.h"

#include <algorithm>
#include <cerrno>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "server/base/text.h"
#include "server/net/http/http_json.h"

namespace gneiss::server::console {
namespace {

int StatusOfApiError(const Error& error) {
  switch (error.code) {
    case Errc::kInvalidArgument:
      return error.os_error == EACCES ? 403 : 400;
    case Errc::kOutOfRange:
      return 400;
    case Errc::kNotFound:
      return 404;
    case Errc::kAlreadyExists:
      return 409;
    case Errc::kMessageTooLarge:
      return 413;
    case Errc::kResourceExhausted:
      return 429;
    case Errc::kCorrupt:
      return 500;
    default:
      return 503;
  }
}

Result<std::optional<std::int64_t>> IntegerInRange(std::optional<std::int64_t> number,
                                                   const std::string& name, IntegerRange range) {
  if (number && *number >= range.min && *number <= range.max) return number;
  return Fail(Errc::kInvalidArgument, name + " must be an integer from " +
                                          std::to_string(range.min) + " to " +
                                          std::to_string(range.max));
}

}  // namespace

HttpResponse JsonResponse(const Result<boost::json::object>& result) {
  if (!result) return JsonErrorResponse(StatusOfApiError(result.error()), result.error().detail);
  return {.body = boost::json::serialize(*result) + "\n", .content_type = kJsonContentType};
}

std::unexpected<Error> KafkaFailure(protocol::ErrorCode code, std::string_view detail) {
  using enum protocol::ErrorCode;
  const std::string text = std::string(protocol::ToString(code)) + ": " + std::string(detail);
  switch (code) {
    case kTopicAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kClusterAuthorizationFailed:
      return Fail(Errc::kInvalidArgument, text, EACCES);
    case kUnknownTopicOrPartition:
    case kUnknownTopicId:
    case kGroupIdNotFound:
      return Fail(Errc::kNotFound, text);
    case kTopicAlreadyExists:
    case kUnknownMemberId:
    case kNonEmptyGroup:
      return Fail(Errc::kAlreadyExists, text);
    case kOffsetOutOfRange:
      return Fail(Errc::kOutOfRange, text);
    case kMessageTooLarge:
    case kRecordListTooLarge:
      return Fail(Errc::kMessageTooLarge, text);
    case kThrottlingQuotaExceeded:
      return Fail(Errc::kResourceExhausted, text);
    case kInvalidTopicException:
    case kInvalidPartitions:
    case kInvalidReplicationFactor:
    case kInvalidConfig:
    case kInvalidRequest:
    case kInvalidRecord:
    case kInvalidTimestamp:
    case kInvalidGroupId:
    case kPolicyViolation:
    case kTopicDeletionDisabled:
      return Fail(Errc::kInvalidArgument, text);
    default:
      return Fail(Errc::kInternal, text);
  }
}

Status CheckErrorCode(std::int16_t code, std::string_view detail) {
  if (code == 0) return {};
  return KafkaFailure(protocol::ErrorCodeFromWire(code), detail);
}

Status CheckQueryNames(const HttpParameters& query, std::span<const std::string_view> names) {
  for (const auto& [name, value] : query) {
    if (std::ranges::find(names, name) != names.end()) continue;
    return Fail(Errc::kInvalidArgument, "unknown parameter " + Quotable(name) +
                                            "; the parameters are " + Join(names, ", "));
  }
  return {};
}

std::string_view QueryText(const HttpParameters& query, const std::string& name) {
  const auto found = query.find(name);
  return found == query.end() ? std::string_view() : found->second;
}

Result<std::optional<std::int64_t>> QueryInteger(const HttpParameters& query,
                                                 const std::string& name, IntegerRange range) {
  if (!query.contains(name)) return std::nullopt;
  return IntegerInRange(ParseNumber<std::int64_t>(query.at(name)), name, range);
}

Result<boost::json::object> ParseBody(std::string_view body,
                                      std::initializer_list<std::string_view> fields) {
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(body, error);
  if (error) return Fail(Errc::kInvalidArgument, "the body is not JSON: " + error.message());
  if (!parsed.is_object()) return Fail(Errc::kInvalidArgument, "the body must be a JSON object");
  for (const auto& field : parsed.get_object()) {
    const std::string_view name = field.key();
    if (std::ranges::find(fields, name) != fields.end()) continue;
    return Fail(Errc::kInvalidArgument,
                "unknown field " + Quotable(name) + "; the fields are " + Join(fields, ", "));
  }
  return std::move(parsed.get_object());
}

Result<std::optional<std::int64_t>> JsonInteger(const boost::json::value& value,
                                                const std::string& name, IntegerRange range) {
  if (value.is_null()) return std::nullopt;
  return IntegerInRange(value.is_int64() ? std::optional(value.get_int64()) : std::nullopt, name,
                        range);
}

Result<std::optional<std::string>> JsonString(const boost::json::value& value,
                                              const std::string& name) {
  if (value.is_null()) return std::nullopt;
  if (!value.is_string() || value.get_string().size() > INT16_MAX) {
    return Fail(Errc::kInvalidArgument, name + " must be a string of at most 32767 bytes");
  }
  return std::string(value.get_string());
}

Result<std::optional<std::string>> JsonConfigValue(const boost::json::value& value,
                                                   const std::string& name) {
  if (value.is_number() || value.is_bool()) return boost::json::serialize(value);
  return JsonString(value, name);
}

Result<bool> IsDryRunElseConfirmed(boost::json::object& body, std::string_view name) {
  const boost::json::value dry_run = body.contains("dry_run") ? body["dry_run"] : false;
  if (!dry_run.is_bool()) return Fail(Errc::kInvalidArgument, "dry_run must be true or false");
  if (dry_run.get_bool()) return true;
  if (body["confirm"] == boost::json::value(name)) return false;
  return Fail(Errc::kInvalidArgument, "confirm must repeat the name " + Quotable(name));
}

}  // namespace gneiss::server::console
