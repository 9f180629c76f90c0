// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "server/net/http/http_message.h"

namespace gneiss::server {

inline constexpr char kJsonContentType[] = "application/json";

// A response with the body {"error":"MESSAGE"}.
HttpResponse JsonErrorResponse(int status, std::string_view message);

// The message of such a body, on one line. Any other body is returned without its final newline.
std::string ErrorIn(std::string_view body);

}  // namespace gneiss::server
