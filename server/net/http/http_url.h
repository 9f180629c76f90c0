// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gneiss::server {

// URLs, by Boost.URL. Characters that RFC 3986 wants escaped are accepted unescaped as well,
// because curl sends them so. Threads: any.

using HttpParameters = std::map<std::string, std::string>;

// The target of a request, decoded.
struct HttpTarget {
  std::vector<std::string> segments{};                 // "/a/b%2Fc" has "a" and "b/c"; "/" has ""
  HttpParameters query{};                              // "+" is a space here, but not in the path
  std::multimap<std::string, std::string> repeated{};  // further values of those, in order
};

enum class RepeatedParameters { kRejected, kAllowed };

// None: no leading slash, an invalid percent-escape, or a rejected repeated query parameter.
std::optional<HttpTarget> ParseHttpTarget(
    std::string_view text, RepeatedParameters repeated = RepeatedParameters::kRejected);

// Percent-encodes the value of a query parameter.
std::string EncodeForQuery(std::string_view text);

// An http or https URL, in the parts that a client needs.
struct HttpUrl {
  bool uses_tls = false;
  std::string authority;  // "host:8080", for the Host header
  std::string target;     // path and query, as written
};

// None: malformed, another scheme, no host, or user information.
std::optional<HttpUrl> ParseHttpUrl(std::string_view text);

}  // namespace gneiss::server
