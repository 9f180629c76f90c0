// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_json.h"

#include <algorithm>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace gneiss::server {

HttpResponse JsonErrorResponse(int status, std::string_view message) {
  boost::json::object body;
  body["error"] = message;
  return {.status = status,
          .body = boost::json::serialize(body) + "\n",
          .content_type = kJsonContentType};
}

std::string ErrorIn(std::string_view body) {
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(body, error);  // null after an error
  const boost::json::value* const field =
      parsed.is_object() ? parsed.get_object().if_contains("error") : nullptr;
  if (field == nullptr || !field->is_string()) {
    return std::string(body.substr(0, body.find_last_not_of('\n') + 1));
  }
  std::string message(field->get_string().begin(), field->get_string().end());
  std::ranges::replace_if(message, [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
  return message;
}

}  // namespace gneiss::server
