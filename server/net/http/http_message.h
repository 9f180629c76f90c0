// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/net/http/http_caller.h"
#include "server/net/http/http_url.h"

namespace gneiss::server {

using HttpHeaders = std::map<std::string, std::string>;

struct HttpRequest {
  std::string method;  // "GET"; a HEAD is a GET whose response body is not sent
  HttpTarget target{};
  HttpParameters path_parameters{};  // by the names in the route's path
  HttpHeaders headers{};             // by lower-case name; the first of repeated ones
  HttpPeer peer{};
  HttpCaller caller{};
  std::string body{};  // empty unless the route accepts a body

  // Empty if it is absent.
  std::string_view Header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view() : std::string_view(found->second);
  }
};

// The next part of a streamed body. Empty: no data yet, ask again shortly. None: the body is
// complete. An error closes the connection without the final chunk.
using HttpChunk = Result<std::optional<std::string>>;

struct HttpResponse {
  int status = 200;
  std::string body{};  // in text and JSON, invalid UTF-8 is replaced
  std::string content_type = "text/plain; charset=utf-8";
  HttpHeaders headers{};
  // If set, it supplies the body. It is called on a handler thread each time the previous chunk has
  // been written, and must not wait for data. It outlives the request, and is destroyed when the
  // body ends, the client disconnects or the server stops.
  std::function<HttpChunk()> next_chunk{};
  // Of a route for applications. If set, this response is not sent: the server calls it after a
  // pause, in which the request holds no thread. It is sent if the server stops.
  std::function<HttpResponse()> retry{};
  bool is_for_application = false;  // set by the server
};

}  // namespace gneiss::server
